"""Any Kafka request by its field names. A test that imports this needs SCHEMAS of tests/e2e/BUILD.bazel."""

import os
import sys

import harness
import wire

sys.path.append(os.path.join(harness.ROOT, "tests", "e2e", "limits"))
from schemas import Decoder, Encoder

TOPIC, BROKER, LOGGER, CLIENT_METRICS = 2, 4, 8, 16  # types of config resources
SET, DELETE = 0, 1
CLIENT_ID = "limits"  # Encoder's


def call(connection, api, version=0, **fields):
    frame = connection.ask(Encoder(api, version).request(fields))
    assert frame is not None, f"the broker closed the connection at {api}"
    return Decoder(api, version, frame).response


def alter_configs(connection, kind, name, changes):
    """The error code. A value of None deletes the key."""
    configs = [{"name": key, "configOperation": DELETE if value is None else SET, "value": value}
               for key, value in changes.items()]
    response = call(connection, "IncrementalAlterConfigs", 1,
                    resources=[{"resourceType": kind, "resourceName": name, "configs": configs}])
    return response["responses"][0]["errorCode"]


def describe_configs(connection, kind, name):
    """The entries by key, with their synonyms."""
    result, = call(connection, "DescribeConfigs", 4, includeSynonyms=True,
                   resources=[{"resourceType": kind, "resourceName": name}])["results"]
    assert result["errorCode"] == 0, result
    return {entry["name"]: entry for entry in result["configs"]}


def connect(case, broker=1):
    """A TLS connection to a broker of a LoginTest that has not logged in. It is closed when the case ends."""
    connection = wire.Connection(case.cluster.node("broker", broker).port)
    connection.socket = case.cluster.security.context().wrap_socket(connection.socket, server_hostname="localhost")
    return case.enterContext(connection)


def log_in(case, user, password):
    connection = connect(case)
    connection.log_in("PLAIN", f"\0{user}\0{password}")
    return connection
