"""An unreliable receiver of webhooks, for the two retry examples."""

import itertools
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

from examples.scaffold.example import Example

GOOD = [f"good-{number}" for number in range(20)]
# The failing webhooks come first, where they could hold up the others.
WEBHOOKS = ["down", "flaky", "invalid", *GOOD]
RECORDS = [f'{key}:{{"event": "{key}"}}' for key in WEBHOOKS]


class Receiver:
    """`flaky` fails twice with 503. Until `repaired` is set, `down` fails with 503 and `invalid` with 400."""

    def __init__(self, example: Example) -> None:
        self.repaired = False
        self.accepted: list[str] = []
        self.attempts: dict[str, list[float]] = {key: [] for key in WEBHOOKS}
        respond = self._respond

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["Content-Length"]))
                self.send_response(respond(self.headers["Idempotency-Key"]))
                self.end_headers()

            def log_message(self, format: str, *arguments: object) -> None:
                pass

        server = example.cleanup.enter_context(HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        example.cleanup.callback(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}/"

    def waits(self, key: str) -> list[float]:
        """The seconds between the attempts to deliver a webhook."""
        return [later - earlier for earlier, later in itertools.pairwise(self.attempts[key])]

    def _respond(self, key: str) -> int:
        self.attempts[key].append(time.monotonic())
        status = 200 if self.repaired else {"down": 503, "invalid": 400}.get(key, 200)
        if key == "flaky" and len(self.attempts[key]) <= 2:
            status = 503
        if key not in GOOD:
            wait = "".join(f", {seconds:.2f} s after the previous one" for seconds in self.waits(key)[-1:])
            print(f"{key:8} gets HTTP {status} on attempt {len(self.attempts[key])}{wait}")
        if status == 200:
            self.accepted.append(key)
        return status
