"""The registry on a secured cluster: logins, the guide's table of permissions, the audit log and bad requests."""

import contextlib
import http.client
import json
import os
import struct

import harness
import wire
from harness import wait_until
from logins import PASSWORD, LoginTest
from registry import Registry, avro, basic
from schemacase import SchemaTest

CLUSTER_AUTHORIZATION_FAILED = 31
GRANTS = {"reader": "--topic=orders --op=read", "writer": "--topic=orders --op=write",
          "deleter": "--topic=orders --op=delete", "configurer": "--topic=orders --op=alter-configs",
          "cluster-configurer": "--cluster --op=alter-configs", "cluster-changer": "--cluster --op=alter",
          "stranger": "--topic=unrelated --op=all"}
DESCRIBERS = {"reader", "writer", "deleter"}  # AlterConfigs does not imply Describe
ORDER = {"schema": avro("Order")}


class SecuredRegistry(LoginTest):
    registry = True
    settings = {"listener.name.registry.ssl.client.auth": "requested"}
    assert_error = SchemaTest.assert_error

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for user, grant in GRANTS.items():
            cls.cluster.barnabas("user", "add", user, stdin=PASSWORD)
            cls.cluster.barnabas("acl", "add", user, *grant.split())
        cls.cluster.security.barnabas("tls", "init", os.path.join(cls.cluster.directory, "tls"), "--client", "reader")
        cls.cluster.barnabas("acl", "add", "User:CN=reader", *GRANTS["reader"].split())
        cls.wait_applied()
        cls.order = cls.rest("alice").register("orders-value", ORDER["schema"])
        cls.secret = cls.rest("alice").register("secrets-value", avro("Secret"))

    @classmethod
    def rest(cls, user=None, authorization=None, certificate="", broker=1):
        return Registry(cls.cluster.registry_url(cls.cluster.node("broker", broker)),
                        cls.cluster.security.context(certificate), basic(user, PASSWORD) if user else authorization)

    def wait_audited(self, **fields):
        def lines():
            with open(os.path.join(self.cluster.directory, "broker-2/logs/audit.log"), encoding="utf-8") as file:
                return list(map(json.loads, file))

        wait_until(f"the audit log has {fields}", lambda: any(fields.items() <= line.items() for line in lines()))

    def test_a_password_a_token_or_a_certificate_logs_in(self):
        for authorization in (None, basic("reader", "wrong"), basic("unknown", PASSWORD), "Bearer wrong", "Basic !"):
            self.assert_error(self.rest(authorization=authorization).call("GET", f"/schemas/ids/{self.order}"), 40101)
        for rest in (self.rest("reader"), self.rest(authorization="Bearer " + self.provider.token("reader")),
                     self.rest(certificate="client-reader")):
            self.assertEqual(rest.text_of(self.order), ORDER["schema"])

    def test_each_request_needs_the_permission_in_the_guide(self):
        self.rest("alice").register(":.emptied:s", avro("R"))
        for path in ("/subjects/:.emptied:s", "/subjects/:.emptied:s?permanent=true"):
            self.rest("alice").ok("DELETE", path)
        for allowed, *request in [
            (DESCRIBERS, "GET", "/subjects/orders-value/versions/1"),
            (DESCRIBERS, "GET", "/config/orders-value?defaultToGlobal=true"),
            (DESCRIBERS, "POST", "/subjects/orders-value", ORDER),
            (DESCRIBERS, "POST", "/compatibility/subjects/orders-value/versions/1", ORDER),
            (DESCRIBERS, "GET", f"/schemas/ids/{self.order}"),
            (set(), "GET", f"/schemas/ids/{self.secret}"),
            ({"writer"}, "POST", "/subjects/orders-key/versions", ORDER),
            (set(), "POST", "/subjects/:.staging:orders-key/versions", ORDER),
            ({"deleter"}, "DELETE", "/subjects/orders-key"),
            ({"configurer"}, "PUT", "/config/orders-value", {"compatibility": "FULL"}),
            ({"configurer"}, "PUT", "/mode/orders-value", {"mode": "READWRITE"}),
            ({"cluster-configurer"}, "PUT", "/mode/orders", {"mode": "IMPORT"}),
            ({"cluster-configurer"}, "PUT", "/config", {"compatibility": "FULL"}),
            ({"cluster-configurer"}, "PUT", "/mode/:.staging:", {"mode": "READONLY"}),
            ({"cluster-changer"}, "DELETE", "/contexts/.emptied"),
        ]:
            with self.subTest(request[:2]):
                statuses = {user: self.rest(user).call(*request)[0] for user in GRANTS}
                self.assertEqual({user: status // 100 == 2 or status for user, status in statuses.items()},
                                 {user: user in allowed or 403 for user in GRANTS})

    def test_changes_denials_and_failed_logins_are_audited(self):
        """On broker 2, because the other cases exceed the audit log's rate limit on broker 1."""
        for user in ("stranger", "reader", "unknown"):
            self.rest(user, broker=2).call("POST", "/subjects/unrelated-key/versions", {"schema": '"int"'})
        self.wait_audited(event="change", principal="User:stranger", api="RegisterSchema", subject="unrelated-key")
        self.wait_audited(event="denied", principal="User:reader", operation="Write", resource="unrelated")
        self.wait_audited(event="login_failed", principal="User:unknown", api="REGISTRY")

    def test_listings_omit_the_subjects_of_others(self):
        self.rest("alice").register("secrets-key", ORDER["schema"])
        reader = self.rest("reader")
        self.assertEqual(reader.ok("GET", "/subjects"), ["orders-value"])
        self.assertEqual(reader.ok("GET", f"/schemas/ids/{self.order}/subjects"), ["orders-value"])
        for path in ("/schemas", f"/schemas/ids/{self.order}/versions"):
            self.assertEqual([one["subject"] for one in reader.ok("GET", path)], ["orders-value"])
        self.assertEqual(self.rest("cluster-changer").ok("GET", "/subjects"), [])

    def test_only_brokers_may_use_the_schema_log_api(self):
        def error(certificate="", user=None):
            with wire.Connection(self.cluster.node("broker", 1).port) as connection:
                connection.socket = self.cluster.security.context(certificate).wrap_socket(
                    connection.socket, server_hostname="127.0.0.1")
                if user:
                    connection.log_in("PLAIN", f"\0{user}\0{PASSWORD}")
                # As broker 2, it asks whether another registry runs.
                response = connection.ask(wire.header(15001, 0) + struct.pack(">xi?33x", 2, True) + b"\1\0")
            return struct.unpack_from(">h", response, 9)[0]

        self.assertEqual(error(certificate="broker-2"), 0)
        for user in ("writer", "cluster-changer"):
            self.assertEqual(error(user=user), CLUSTER_AUTHORIZATION_FAILED)

    def test_bad_requests_get_json_errors(self):
        rest = self.rest("writer")
        self.assert_error(rest.call("GET", "/unknown"), 404)
        self.assert_error(rest.call("PUT", "/subjects"), 405)
        self.assert_error(rest.call("POST", "/subjects/orders/versions", b'{"schema": '), 400)
        for code, request in [(413, b"POST /subjects/orders/versions HTTP/1.1\r\nContent-Length: 99000000\r\n\r\n"),
                              (431, b"GET / HTTP/1.1\r\nLong: " + b"x" * 70_000 + b"\r\n\r\n"),
                              (400, b"not HTTP\r\n\r\n")]:
            with self.subTest(code), contextlib.closing(rest.connect()) as connection:
                connection.send(request)
                response = http.client.HTTPResponse(connection.sock)
                response.begin()
                self.assert_error((response.status, json.load(response)), code)

    def test_huge_deep_and_cyclic_schemas_are_refused(self):
        """A 4xx shows that a limit ended the work. The request's time limit would give a 5xx."""
        depth = 20_000
        for name, kind, text, more in [
            ("huge", "AVRO", avro("R", **{f"field{n}": "int" for n in range(90_000)}), {}),
            ("deep", "AVRO", '{"type":"array","items":' * depth + '"int"' + "}" * depth, {}),
            ("deep", "JSON", '{"not":' * depth + "{}" + "}" * depth, {}),
            ("deep", "PROTOBUF", "message M {" * depth + "}" * depth, {}),
            ("cyclic", "JSON", '{"$ref":"#/$defs/a","$defs":{"a":{"$ref":"#/$defs/b"},"b":{"$ref":"#/$defs/a"}}}', {}),
            ("cyclic", "PROTOBUF", 'import "self.proto"; message M {}',
             {"references": [{"name": "self.proto", "subject": "orders-key", "version": 99}]}),
        ]:
            with self.subTest(name, kind=kind):
                self.assert_error(self.rest("writer").call("POST", "/subjects/orders-key/versions",
                                                           {"schema": text, "schemaType": kind, **more}),
                                  42201 if name == "cyclic" else 42209)


if __name__ == "__main__":
    harness.main()
