"""Tests the cause_code of errors, above all after a write that may have been stored."""

from .server import SHARED, ServerTest

FULL = (507, {"reason": "full", "cause": "disk-full"})


def cut(handler):
    handler.close_connection = True


class Causes(ServerTest):
    def test_give_up_says_whether_it_may_be_stored(self):
        responses = []

        def respond(handler):
            response = responses.pop(0)
            response(handler) if callable(response) else handler.send(*response)

        self.routes["/one/dcann/token"] = (200, {"access_token": "token", "expires_in": 300})
        self.routes["/one/dcann/grants/" + self.vector["grant"]] = respond
        for planned, reason, code in [
            ([FULL], "full", "disk-full"),
            ([(404, {"reason": "not-found"})], "not-found", None),
            ([cut, FULL], "full", "outcome-unknown"),
            ([(504, "Gateway Timeout", {}), FULL], "full", "outcome-unknown"),
            ([(200, {"receipt": "none"})], "wrong-gate", "outcome-unknown"),
        ]:
            responses[:] = planned
            with self.fails(reason) as caught:
                self.company(max_retries=1).give_up(SHARED["grants"]["minimal"])
            self.assertEqual(caught.exception.cause_code, code, planned)

    def test_read_has_only_the_cause_that_the_resolver_sends(self):
        problem = {"type": "https://dcann.org/problems/unavailable"}
        for response, reason, code in [
            ((503, problem | {"cause": "timeout"}), "country-unreachable", "timeout"),
            ((503, problem | {"cause": ["no code"]}), "country-unreachable", None),
            ((503, {"cause": "of-a-proxy"}), "resolver-unreachable", None),
            (cut, "resolver-unreachable", None),
        ]:
            self.routes["/v1/records/" + SHARED["company"]] = response
            with self.fails(reason) as caught:
                self.company().resolve(SHARED["company"])
            self.assertEqual(caught.exception.cause_code, code)
