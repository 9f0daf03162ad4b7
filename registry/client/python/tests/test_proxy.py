"""Tests what the library sends to a proxy. This proxy opens no tunnel: the suite recipes uses a real one."""

import base64
import time
import traceback
from contextlib import contextmanager
from unittest import mock

from .server import SHARED, ServerTest

TARGET = "vault.example:443"


class Proxy(ServerTest):
    def setUp(self):
        super().setUp()
        self.proxy = f"http://user:s3cret%40@127.0.0.1:{self.port}"

    @contextmanager
    def fails_without_password(self, reason):
        with self.fails(reason) as caught:
            yield
        self.assertNotIn("s3cret", "".join(traceback.format_exception(caught.exception)))

    def test_refusal_has_a_reason_and_no_password(self):
        def refuse(handler):
            credentials.append(handler.headers["Proxy-Authorization"])
            handler.send(status, "", {})

        self.origin = "https://vault.example"
        self.routes[TARGET] = refuse
        company = self.company(proxy=self.proxy, proxy_by_name=True)
        for status, reason in {407: "proxy-refused", 403: "proxy-refused", 502: "unreachable"}.items():
            credentials = []
            with self.fails_without_password(reason):
                company.resume(SHARED["grants"]["minimal"])
            self.assertEqual(credentials, ["Basic " + base64.b64encode(b"user:s3cret@").decode()])

        self.routes[TARGET] = lambda handler: None
        with self.fails_without_password("aborted"):
            company.resume(SHARED["grants"]["minimal"], deadline=0.3)

    def test_slow_proxy_is_awaited_although_the_next_address_fails(self):
        def refuse_slowly(handler):
            time.sleep(2.5)
            handler.send(407, "", {})

        self.origin = "https://vault.example"
        self.routes["11.0.0.2:443"] = refuse_slowly
        self.routes["[2600::1]:443"] = (503, "", {})
        with mock.patch("dcann._proxy.gate_addresses", return_value=["11.0.0.2", "2600::1"]), self.fails("proxy-refused"):
            self.resume(proxy=self.proxy)

    def test_proxy_gets_no_private_address_and_no_call_to_the_resolver(self):
        self.resume(proxy=self.proxy)
        for by_name in [False, True]:
            for origin in ["https://127.0.0.1", "https://[::1]", "https://0x7f.1", "http://vault.example"]:
                self.origin = f"{origin}:{self.port}"
                with self.subTest(origin), self.fails_without_password("private-address"):
                    self.resume(proxy=self.proxy, proxy_by_name=by_name)
        self.assertEqual([target for target in self.requests if not target.startswith("/")], [])

    def test_invalid_proxy_is_refused_and_not_quoted(self):
        for proxy in ["socks5://u:s3cret@proxy", "http://u:s3cret/@proxy", "http://u:s3cret@proxy:99999", ""]:
            with self.subTest(proxy), self.fails_without_password("invalid"):
                self.company(proxy=proxy, proxy_by_name=True)
