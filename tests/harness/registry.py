"""The schema registry's REST API by hand. Set `registry = True` in a ClusterTest to have one on every broker."""

import base64
import contextlib
import http.client
import json
import struct
import urllib.parse

import secure_clients
import secure_mode

UNREACHABLE = (OSError, http.client.HTTPException)


def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()


def framed(schema_id, payload):
    """A record's value, as serializers write it."""
    return struct.pack(">bi", 0, schema_id) + payload


def avro(name, doc="", /, **fields):
    """The text of an Avro record, as the registry stores it. Schemas that differ only in `doc` are compatible."""
    described = [{"name": field, "type": kind} for field, kind in fields.items()]
    return json.dumps({"type": "record", "name": name, **({"doc": doc} if doc else {}), "fields": described},
                      separators=(",", ":"))


class Registry:
    """One broker's listener. Each request has a connection of its own."""

    def __init__(self, url, tls=None, authorization=None, seconds=40):
        self.url, self.tls, self.seconds = url, tls, seconds
        self.headers = {"Content-Type": "application/vnd.schemaregistry.v1+json"}
        if authorization:
            self.headers["Authorization"] = authorization

    @classmethod
    def of(cls, cluster, node):
        """In secure mode, as the operator."""
        login = (secure_clients.tls_context(), secure_clients.basic_header()) if secure_mode.ON else ()
        return cls(cluster.registry_url(node), *login)

    def connect(self):
        address = urllib.parse.urlsplit(self.url).netloc
        if self.tls:
            return http.client.HTTPSConnection(address, timeout=self.seconds, context=self.tls)
        return http.client.HTTPConnection(address, timeout=self.seconds)

    def call(self, method, path, body=None):
        """The status and the JSON of the response. A dict is sent as JSON, any other body as it is."""
        with contextlib.closing(self.connect()) as connection:
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, self.headers)
            response = connection.getresponse()
            return response.status, None if response.status == 204 else json.load(response)

    def ok(self, method, path, body=None):
        status, document = self.call(method, path, body)
        assert status in (200, 204), f"{method} {self.url}{path}: {status} {document}"
        return document

    def register(self, subject, text, kind="AVRO"):
        return self.ok("POST", f"/subjects/{subject}/versions", {"schema": text, "schemaType": kind})["id"]

    def text_of(self, schema_id):
        return self.ok("GET", f"/schemas/ids/{schema_id}")["schema"]
