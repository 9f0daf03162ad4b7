"""A resolver and gates on loopback that play the vectors of resolver/company/testdata."""

import json
import threading
import unittest
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qs

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from dcann import Company, DcannError


def load(path):
    return json.loads((Path(__file__).resolve().parents[4] / path).read_bytes())


SHARED = load("resolver/company/testdata/vectors.json")
VECTORS = {vector["name"]: vector for vector in SHARED["vectors"] + SHARED["statusVectors"]}
KEY = Ed25519PrivateKey.from_private_bytes(bytes.fromhex(SHARED["seed"]))
PEM = KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()
GATE = {"Dcann-Gate": "1"}


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.test.connections += 1
        with suppress(ConnectionError):
            super().handle()

    def do_GET(self):
        test = self.server.test
        test.requests.append(self.path)
        self.form = parse_qs(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
        route = test.routes.get(self.path) or self.play(test.vector, self.form)
        if callable(route):
            route(self)
        else:
            self.send(*route)

    do_POST = do_DELETE = do_CONNECT = do_GET

    def play(self, vector, form):
        path, _, query = self.path.partition("?")
        last = path.split("/")[-1]
        if path.startswith("/v1/records/"):
            cached = {} if query == "consistency=linearizable" else vector.get("cached", {})
            record = (SHARED["records"] | vector.get("records", {}) | cached).get(last)
            return (200, record) if record else (404, {"type": "https://dcann.org/problems/not-found"})
        if "discovery" in vector:
            return 400, vector["discovery"]

        headers = {} if vector.get("unmarked") else GATE
        if path.startswith("/.well-known/"):
            return 200, SHARED["metadata"]["/" + last] | vector.get("metadata", {}), headers

        token = vector["tokens"].get(path.removesuffix("/dcann/token") + " " + form.get("scope", [""])[0])
        if not token:
            return 404, {"reason": "not-found"}
        return 400 if "error" in token else 200, token, headers

    def send(self, status, body, headers=GATE):
        text = body if isinstance(body, str) else json.dumps(body)
        content = text.replace("https://gates.example", self.server.test.origin).encode("latin-1")
        self.send_response_only(status)
        for name, value in {"Content-Length": len(content), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, *_):
        pass


class ServerTest(unittest.TestCase):
    """An entry of routes takes over the requests for its URL: a function, or the arguments of Handler.send."""

    def setUp(self):
        self.vector = VECTORS["resume: in force"]
        self.routes = {}
        self.requests = []
        self.connections = 0

        self.now = SHARED["now"]
        clock = mock.patch("time.time", lambda: self.now)
        clock.start()
        self.addCleanup(clock.stop)

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.test = self
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.server = server
        self.port = server.server_port
        self.origin = f"http://localhost:{self.port}"

    def company(self, **options):
        defaults = {"signing_key": PEM, "resolver": f"http://127.0.0.1:{self.port}", "allow_localhost": True, "max_retries": 0}
        company = Company(id=SHARED["company"], **defaults | options)
        self.addCleanup(company.close)
        return company

    def resume(self, on_replaced=None, **options):
        return self.company(**options).resume(SHARED["grants"]["minimal"], on_replaced=on_replaced)

    @contextmanager
    def fails(self, reason):
        with self.assertRaises(DcannError) as caught:
            yield caught
        self.assertEqual(caught.exception.reason, reason, caught.exception)
