"""Calls one provider's gate, and tells its responses from a proxy's (apps/FORMAT.md, "Whose answer it is")."""

import secrets
import time
from collections.abc import Callable
from urllib.parse import urlencode, urlsplit

from ._checks import check_metadata
from ._deadline import Deadline
from ._errors import OUTCOME_UNKNOWN, DcannError, check, may_be_stored
from ._grants import DAY
from ._http import Reply, T, Transport
from ._requests import Identity
from ._rules import JSON, cause_in, integer, is_label, matches, members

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

    def discover(self, deadline: Deadline) -> None:
        """Fetch the gate's metadata (RFC 8414), and check that the gate is the provider's."""
        url = urlsplit(self.issuer)
        address = f"{url.scheme}://{url.netloc}/.well-known/oauth-authorization-server{url.path[:-1]}"

        def attempt() -> None:
            reply = self._transport.send(deadline, "GET", address, {})
            try:
                self._check_success(reply)
            except DcannError as error:  # this request names no grant that could have ended
                check(not error.has_reason("revoked", "expired"), "wrong-gate", f"the provider runs no gate at {self.issuer}")
                raise
            metadata = read_json(reply, "issuer")
            check_metadata(metadata, self.provider, self.issuer)

            self._expect_gate_headers = has_gate_headers(reply)
        self._transport.retrying(deadline, attempt)

    def token(self, deadline: Deadline, company: Identity, params: dict[str, str]) -> JSON:
        """Get an access token. If this machine's clock may be why the gate refuses, try once more with the gate's."""
        kid = company.kid(deadline)

        def send(iat: int) -> Reply:
            jti = secrets.token_urlsafe(16)  # a gate accepts an assertion only once
            claims = {"iss": company.id, "sub": company.id, "aud": self.issuer, "jti": jti, "iat": iat, "exp": iat + 60}
            form = urlencode({
                "grant_type": "client_credentials", **params, "client_id": company.id,
                "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
                "client_assertion": company.key.sign(kid, "JWT", claims),
            })
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
            return self._transport.send(deadline, "POST", f"{self.issuer}dcann/token", headers, form.encode())

        def attempt() -> JSON:
            iat = int(time.time())
            reply = send(iat)
            try:
                self._check_success(reply)
            except DcannError as error:
                gate_time = time_of(reply) or iat
                if error.reason != "unauthorised" or gate_time == iat:
                    raise
                reply = send(gate_time)
                self._check_success(reply)
            return read_json(reply, "access_token")

        token = self._transport.retrying(deadline, attempt)
        check(is_token(token), "wrong-gate", f"the gate at {self.issuer} returned an invalid token")
        return token

    def call(self, deadline: Deadline, method: str, route: str, token: str, consume: Callable[[Reply], T]) -> T:
        """Call a route below the issuer. A failure of consume is retried too."""
        is_listing = "?" in route
        headers = {"Authorization": f"Bearer {token}", "Accept": "application/json" if is_listing else "*/*"}
        in_doubt = False

        def attempt() -> T:
            nonlocal in_doubt
            try:
                reply = self._transport.send(deadline, method, self.issuer + route, headers)
                self._check_success(reply)
                return consume(reply)
            except DcannError as error:
                if method != "GET" and may_be_stored(error):
                    in_doubt = True
                raise

        try:
            return self._transport.retrying(deadline, attempt)
        except DcannError as error:
            if in_doubt:
                error.cause_code = OUTCOME_UNKNOWN
            raise

    def _check_success(self, reply: Reply) -> None:
        if reply.status == 200 and (has_gate_headers(reply) or not self._expect_gate_headers):
            return

        problem = reply.json()
        reason = rejection_reason(reply, problem)
        if reason:
            message = str(problem.get("detail") or problem.get("error_description") or "the vault rejected the request")
            raise DcannError(
                reason, message, status=reply.status, retry_after=reply.retry_after, problem=problem, request_id=reply.request_id,
                cause_code=cause_in(problem),
            )

        message = f"the response from {self.issuer} (status {reply.status}) is not from the vault's gate"
        reason = "rate" if reply.status == 429 else "unreachable"
        raise DcannError(reason, message, retry_after=reply.retry_after, request_id=reply.request_id)


def time_of(reply: Reply) -> int | None:
    """Return a reply's Date, at most a day from this machine's time. Otherwise a gate could get assertions for any date."""
    now = int(time.time())
    return None if reply.date is None else min(max(reply.date, now - DAY), now + DAY)


def rejection_reason(reply: Reply, problem: JSON) -> str | None:
    reason: str = problem.get("reason", "")

    # A company deletes data on these words, and an API gateway may use them for its own credentials.
    if reason in ("revoked", "expired") and not has_gate_headers(reply):
        return None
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
