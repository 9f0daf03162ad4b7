"""Calls one provider's gate, and tells its responses from a proxy's (FORMAT.md, "Whose answer it is")."""

import secrets
import time
from collections.abc import Callable
from urllib.parse import urlencode, urlsplit

from ._checks import check_metadata
from ._errors import DcannError, check
from ._http import Reply, T, Transport
from ._requests import Identity
from ._rules import JSON, integer, is_label, matches, members

is_detail = members({}, {
    "locations": lambda value: isinstance(value, list),
    "dcann_classes": lambda value: isinstance(value, dict) and all(isinstance(classes, list) for classes in value.values()),
})
is_token = members(
    {"access_token": matches(r"[\w.~+/=-]+"), "expires_in": integer(0, 2**53)},
    {"authorization_details": lambda value: isinstance(value, list) and all(map(is_detail, value))},
)


class Gate:
    def __init__(self, transport: Transport, provider: str, issuer: str) -> None:
        self._transport = transport
        self._expect_gate_headers = False
        self.provider = provider
        self.issuer = issuer

    def discover(self) -> None:
        """Fetch the gate's metadata (RFC 8414), and check that the gate is the provider's."""
        url = urlsplit(self.issuer)

        def attempt() -> None:
            reply = self._send("GET", f"{url.scheme}://{url.netloc}/.well-known/oauth-authorization-server{url.path[:-1]}", {})
            check_metadata(read_json(reply, "issuer"), self.provider, self.issuer)
            self._expect_gate_headers = has_gate_headers(reply)
        self._transport.retrying(attempt)

    def token(self, company: Identity, scope: str) -> JSON:
        kid = company.kid()

        def attempt() -> JSON:
            now = int(time.time())
            jti = secrets.token_urlsafe(16)  # a gate accepts an assertion only once
            claims = {"iss": company.id, "sub": company.id, "aud": self.issuer, "jti": jti, "iat": now, "exp": now + 60}
            form = urlencode({
                "grant_type": "client_credentials", "scope": scope, "client_id": company.id,
                "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                "client_assertion": company.key.sign(kid, "JWT", claims),
            })
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
            return read_json(self._send("POST", f"{self.issuer}dcann/token", headers, form.encode()), "access_token")

        token = self._transport.retrying(attempt)
        check(is_token(token), "wrong-gate", f"the gate at {self.issuer} returned an invalid token")
        return token

    def call(self, method: str, route: str, token: str, consume: Callable[[Reply], T]) -> T:
        """Call a route below the issuer. A failure of consume is retried too."""
        is_listing = "?" in route
        headers = {"Authorization": f"Bearer {token}", "Accept": "application/json" if is_listing else "*/*"}
        return self._transport.retrying(lambda: consume(self._send(method, self.issuer + route, headers)))

    def _send(self, method: str, url: str, headers: dict[str, str], body: bytes | None = None) -> Reply:
        reply = self._transport.send(method, url, headers, body)
        if reply.status == 200 and (has_gate_headers(reply) or not self._expect_gate_headers):
            return reply

        problem = reply.json()
        reason = rejection_reason(reply, problem)
        if reason:
            message = str(problem.get("detail") or problem.get("error_description") or "the vault rejected the request")
            raise DcannError(reason, message, status=reply.status, retry_after=reply.retry_after, problem=problem)

        message = f"the response from {self.issuer} (status {reply.status}) is not from the vault's gate"
        raise DcannError("rate" if reply.status == 429 else "unreachable", message, retry_after=reply.retry_after)


def rejection_reason(reply: Reply, problem: JSON) -> str | None:
    reason: str = problem.get("reason", "")
    if reply.status >= 400 and is_label(reason):
        if "Dcann-Gate" in reply.headers or "error" in problem or str(problem.get("type")).endswith(reason):
            return reason
    if reply.status == 401 and problem.get("error") == "invalid_client":
        return "unauthorised"
    return None


def has_gate_headers(reply: Reply) -> bool:
    def has(name: str, value: str) -> bool:
        return value in map(str.strip, reply.getheader(name, "").split(","))

    if "Dcann-Gate" in reply.headers:
        return True
    return has("Content-Security-Policy", "sandbox") and has("Access-Control-Expose-Headers", "*")


def is_file(reply: Reply) -> bool:
    headers = reply.headers
    if "Dcann-Gate" in headers or "Repr-Digest" in headers or headers["Cache-Control"] == "private, no-cache":
        return True
    return "ETag" in headers and headers.get_content_type() != "text/html"


def read_json(reply: Reply, member: str) -> JSON:
    value = reply.json()
    check(member in value, "unreachable", f"the response has no {member}, so it is not from the vault's gate")
    return value
