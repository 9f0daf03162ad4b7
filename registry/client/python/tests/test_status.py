"""Tests status with silent servers and wrong input. The shared vectors have its rule."""

import threading

from dcann._grants import parse_grant

from .server import SHARED, VECTORS, ServerTest

STORED = SHARED["grants"]["old"]
TOKEN = "/one/dcann/token"
COMPANY = "/v1/records/" + SHARED["company"]
PASSPORT = "/v1/records/" + parse_grant(STORED, "invalid").claims["iss"]


class Status(ServerTest):
    def status_with_silent(self, url, vector):
        test_ended = threading.Event()
        self.addCleanup(test_ended.set)
        self.vector = VECTORS[vector]
        self.routes = {url: lambda _: test_ended.wait()}

        status = self.company(timeout=3600).status(STORED, deadline=2)
        return status.state, status.reason

    def test_deadline_at_the_vault_is_an_outage(self):
        self.assertEqual(self.status_with_silent(TOKEN, "status: unavailable until the grace ends"), ("paused", "aborted"))
        self.assertEqual(self.status_with_silent(TOKEN, "status: unavailable after the grace"), ("ended", "expired"))

    def test_deadline_at_the_companys_record_is_an_error(self):
        with self.fails("aborted"):
            self.status_with_silent(COMPANY, "status: unavailable after the grace")

    def test_silent_vault_does_not_hide_an_erased_passport(self):
        self.assertEqual(self.status_with_silent(TOKEN, "status: erased passport"), ("ended", "passport-inactive"))

    def test_silent_country_does_not_hide_a_revocation(self):
        self.assertEqual(self.status_with_silent(PASSPORT, "status: revoked"), ("ended", "revoked"))

    def test_text_that_is_no_grant_is_an_error(self):
        with self.fails("invalid"):
            self.company().status("a.b.c")

    def test_proof_without_a_time_is_an_error(self):
        self.routes[COMPANY] = (200, SHARED["records"][SHARED["company"]] | {"proof": {}})
        with self.fails("resolver-unreachable"):
            self.company().status(STORED)

    def test_each_call_requests_each_record_once(self):
        company = self.company()
        for calls in (1, 2):
            self.assertEqual(company.status(SHARED["grants"]["minimal"]).state, "active")
            self.assertEqual((self.requests.count(COMPANY), self.requests.count(PASSPORT)), (calls, calls))
