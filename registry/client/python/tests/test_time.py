"""Tests the library's deadlines, and its calls with a wrong clock."""

import threading
from concurrent.futures import ThreadPoolExecutor
from email.utils import formatdate

from dcann._grants import DAY
from dcann._jws import JWS

from .server import GATE, SHARED, ServerTest

FILE = "/one/s/1/a.txt"
TOKEN = "/one/dcann/token"
GRANT = SHARED["grants"]["minimal"]
PATIENT = {"timeout": 3600, "max_retries": 1000}  # so that only a deadline ends a call
REFUSED = {"error": "invalid_client", "reason": "unauthorised"}


def silent(handler):
    pass


class Deadlines(ServerTest):
    def test_deadline_ends_each_call_at_a_silent_server(self):
        company = self.company(**PATIENT)
        access = company.resume(GRANT)
        record = f"/v1/records/{SHARED['company']}"
        wanted = {"purpose": "Marketing", "classes": ["Name"], "life": "P1D", "redirect_uri": "https://shop.example/"}

        for route, call in [
            (record, lambda **limit: company.resolve(SHARED["company"], **limit)),
            (record, lambda **limit: company.request(**wanted, **limit)),
            (record, lambda **limit: company.accept(SHARED["requests"]["minimal"], "/back", **limit)),
            (TOKEN, lambda **limit: company.resume(GRANT, **limit)),
            (TOKEN, lambda **limit: company.changes(access.grant.provider, **limit)),
            (TOKEN, lambda **limit: company.give_up(GRANT, **limit)),
            (FILE, lambda **limit: access.read("a.txt", **limit)),
            (FILE, lambda **limit: list(access.stream("a.txt", **limit))),
            ("/one/s/1/?after=", lambda **limit: list(access.files(**limit))),
            ("/one/s/1/purchase/?after=", lambda **limit: list(access.records("purchase", **limit))),
        ]:
            self.routes = {route: silent}
            with self.subTest(route), self.fails("aborted"):
                call(deadline=0.15)

    def test_deadline_covers_a_stalled_body_and_the_pauses_between_retries(self):
        access = self.resume(**PATIENT)
        for response in [(200, "he", GATE | {"Content-Length": 5}), (503, {"reason": "unavailable"}, GATE | {"Retry-After": 5})]:
            self.routes[FILE] = response
            with self.fails("aborted") as caught:
                access.read("a.txt", deadline=0.2)
            self.assertTrue(caught.exception.retryable)

    def test_deadline_must_be_seconds_from_now(self):
        for deadline in ["5", self.now, float("nan")]:
            with self.subTest(deadline), self.fails("invalid"):
                self.company().resume(GRANT, deadline=deadline)

    def test_deadline_of_the_renewing_thread_fails_no_other(self):
        arrived = threading.Event()
        access = self.resume(**PATIENT)
        self.now += 290

        def silent_once(handler):
            del self.routes[TOKEN]
            arrived.set()

        self.routes = {FILE: (200, "hello"), TOKEN: silent_once}
        with ThreadPoolExecutor() as pool:
            first = pool.submit(access.read, "a.txt", deadline=2)
            self.assertTrue(arrived.wait(60))
            self.assertEqual(access.read("a.txt"), b"hello")
        self.assertEqual(first.exception().reason, "aborted")

    def test_deadline_ends_the_wait_for_another_threads_renewal(self):
        arrived = threading.Event()
        released = threading.Event()
        access = self.resume(**PATIENT)
        self.now += 290

        def respond_late(handler):
            arrived.set()
            released.wait()
            handler.send(*handler.play(self.vector, handler.form))

        self.routes = {FILE: (200, "hello"), TOKEN: respond_late}
        with ThreadPoolExecutor() as pool:
            first = pool.submit(access.read, "a.txt")
            try:
                self.assertTrue(arrived.wait(60))
                with self.fails("aborted"):
                    access.read("a.txt", deadline=0.1)
            finally:
                released.set()
        self.assertEqual(first.result(), b"hello")


class Clocks(ServerTest):
    def shift_gate(self, shift):
        """Let the gate's clock run ahead by some seconds. Return the assertions' times, relative to the company's clock."""
        times = []

        def token(handler):
            times.append(JWS(handler.form["client_assertion"][0], "assertion", "invalid").claims["iat"] - self.now)
            response = handler.play(self.vector, handler.form) if abs(times[-1] - shift) <= 60 else (401, REFUSED)
            handler.send(*response[:2], GATE | {"Date": formatdate(self.now + shift, usegmt=True)})

        self.routes[TOKEN] = token
        return times

    def test_refused_assertion_is_repeated_once_with_the_gates_time_at_most_a_day_away(self):
        for shift in [600, -DAY]:
            times = self.shift_gate(shift)
            self.resume()
            self.assertEqual(times, [0, shift])

        for shift, limit in {-2 * DAY: -DAY, 1000 * DAY: DAY}.items():  # the second date is after the grant's expiry
            times = self.shift_gate(shift)
            with self.fails("unauthorised"):
                self.resume()
            self.assertEqual(times, [0, limit])

    def test_unknown_grant_is_expired_only_by_the_companys_clock_and_if_the_company_can_log_in(self):
        expiry = JWS(GRANT, "grant", "invalid").claims["exp"]
        can_log_in = True

        def token(handler):
            is_allowed = can_log_in and handler.form["scope"] == ["grantee"]
            response = (200, {"access_token": "token", "expires_in": 300}) if is_allowed else (401, REFUSED)
            handler.send(*response[:2], GATE | {"Date": formatdate(expiry + 600, usegmt=True)})

        self.routes[TOKEN] = token
        self.now = expiry - 1
        with self.fails("unauthorised"):
            self.resume()

        self.now = expiry
        with self.fails("expired"):
            self.resume()
        self.company().give_up(GRANT)

        can_log_in = False
        with self.fails("unauthorised"):
            self.resume()
