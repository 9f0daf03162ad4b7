"""Tests how the library opens and reuses connections."""

import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from .server import SHARED, ServerTest

FIRST = "/one/s/1/first"
SECOND = "/one/s/1/second"
EARLY_HINTS = b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n"


def response(body, headers=b""):
    return b"HTTP/1.1 200 OK\r\nDcann-Gate: 1\r\nContent-Length: %d\r\n%s\r\n%s" % (len(body), headers, body)


class Reuse(ServerTest):
    def setUp(self):
        super().setUp()
        self.routes[SECOND] = (200, "second")
        self.access = self.resume()

    def respond(self, raw):
        self.routes[FIRST] = lambda handler: handler.wfile.write(raw)

    def expect_second(self, new_connections):
        before = self.connections
        self.assertEqual(self.access.read("second"), b"second")
        self.assertEqual(self.connections - before, new_connections)

    def test_interim_responses_are_skipped(self):
        interim = b"".join(b"HTTP/1.1 %d Interim\r\n\r\n" % status for status in (100, 102, 199))
        self.respond(interim + EARLY_HINTS + response(b"first"))
        self.assertEqual(self.access.read("first"), b"first")
        self.expect_second(new_connections=0)

    def test_no_reuse_without_a_final_response(self):
        for raw in [b"HTTP/1.1 101 Switching Protocols\r\n\r\n", EARLY_HINTS * 1000]:
            self.respond(raw)
            with self.fails("unreachable"):
                self.access.read("first")
            self.expect_second(new_connections=1)

    def test_no_reuse_after_surplus_bytes_or_two_lengths(self):
        chunked = b"HTTP/1.1 200 OK\r\nDcann-Gate: 1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nfirst\r\n0\r\n\r\n"
        for raw in [response(b"first") + response(b"surplus"), chunked + b"x", response(b"first", b"Content-Length: 99\r\n")]:
            self.respond(raw)
            self.assertEqual(self.access.read("first"), b"first")
            self.expect_second(new_connections=1)

    def test_no_reuse_after_bytes_on_an_idle_connection(self):
        handlers = []

        def respond(handler):
            handlers.append(handler)
            handler.wfile.write(response(b"first"))

        self.routes[FIRST] = respond
        self.access.read("first")
        handlers[0].wfile.write(response(b"surplus"))
        self.expect_second(new_connections=1)

    def test_no_reuse_after_an_abandoned_body(self):
        self.respond(response(b"x" * 70_000)[:-1])
        chunks = self.access.stream("first")
        next(chunks)
        chunks.close()
        self.expect_second(new_connections=1)


class Addresses(ServerTest):
    def stall(self):
        """Fill the queue of a listener at 127.0.0.2, so that the kernel drops further attempts until it accepts one."""
        listener = socket.create_server(("127.0.0.2", self.port), backlog=0)
        self.addCleanup(listener.close)
        self.addCleanup(socket.create_connection(listener.getsockname()).close)
        return listener

    def resolve_at(self, addresses, timeout):
        """Resolve a record at a server whose name has these addresses."""
        real = socket.getaddrinfo

        def getaddrinfo(host, *args, **options):
            hosts = addresses if host == "several.example" else [host]
            return [found for name in hosts for found in real(name, *args, **options)]

        company = self.company(resolver=f"http://several.example:{self.port}", timeout=timeout)
        with mock.patch("socket.getaddrinfo", getaddrinfo):
            self.assertEqual(company.resolve(SHARED["company"])["id"], SHARED["company"])

    def test_slow_address_is_reached_although_the_next_one_fails(self):
        listener = self.stall()

        def accept():
            listener.accept()[0].close()
            self.server.process_request(*listener.accept())

        timer = threading.Timer(2.5, accept)
        timer.daemon = True
        timer.start()
        self.resolve_at(["127.0.0.2"] + ["::1"], timeout=30)

    def test_dead_address_does_not_hold_up_the_next_one(self):
        with ThreadPoolExecutor() as pool, self.stall():
            pool.submit(self.resolve_at, ["127.0.0.2", "127.0.0.1"], timeout=3600).result(timeout=30)

    def test_address_families_take_turns(self):
        with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
            self.resolve_at(["::1", "::1", "127.0.0.1"], timeout=30)
        self.assertEqual([call.args[0][0] for call in connect.call_args_list[:2]], ["::1", "127.0.0.1"])


class Lookups(ServerTest):
    def test_slow_lookup_does_not_use_up_the_timeout(self):
        real_lookup = socket.getaddrinfo
        real_clock = time.monotonic
        lookups = []

        def getaddrinfo(host, *args, **options):
            lookups.append(host)
            return real_lookup(host, *args, **options)

        def monotonic():  # each lookup of a name takes a minute
            return real_clock() + 60 * lookups.count("localhost")

        for deadline in [None, 3600]:
            company = self.company(resolver=f"http://localhost:{self.port}", timeout=30)
            with self.subTest(deadline), mock.patch("socket.getaddrinfo", getaddrinfo), mock.patch("time.monotonic", monotonic):
                company.resume(SHARED["grants"]["minimal"], deadline=deadline)

    def test_deadline_ends_a_lookup(self):
        released = threading.Event()
        self.addCleanup(released.set)

        with mock.patch("socket.getaddrinfo", lambda *args, **options: released.wait()), self.fails("aborted"):
            self.company().resolve(SHARED["company"], deadline=0.1)


class ResolverCredentials(ServerTest):
    def test_credentials_in_the_url_are_sent_and_never_shown(self):
        received = []

        def refuse(handler):
            received.append((handler.headers["Host"], handler.headers["Authorization"]))
            handler.close_connection = True

        self.routes[f"/v1/records/{SHARED['company']}"] = refuse
        with self.fails("resolver-unreachable") as caught:
            self.company(resolver=f"http://shop:s3cret%40@127.0.0.1:{self.port}/").resolve(SHARED["company"])
        self.assertEqual(received, [(f"127.0.0.1:{self.port}", "Basic c2hvcDpzM2NyZXRA")])
        self.assertNotIn("s3cret", str(caught.exception))
