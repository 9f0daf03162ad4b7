"""Gets records from the company's own dcann resolver, which has verified their proofs."""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from ._checks import check_fresh
from ._connect import connect_to
from ._deadline import Deadline
from ._errors import DcannError, check
from ._http import T, Transport, basic_authorization
from ._rules import JSON, cause_in, is_http_url, is_id

REASONS = {
    400: "invalid", 403: "country-suspended", 404: "not-found", 409: "passport-moving", 410: "not-found",
    421: "country-suspended", 429: "rate", 502: "unverifiable", 503: "country-unreachable",
}

remembered: ContextVar[dict[str, JSON]] = ContextVar("remembered")


@contextmanager
def remembering() -> Iterator[None]:
    """Within this block, party requests each record once, unless it must be fresh. Other threads are not affected."""
    token = remembered.set({})
    try:
        yield
    finally:
        remembered.reset(token)


class Resolver:
    def __init__(self, url: str, timeout: float, max_retries: int) -> None:
        self._headers: dict[str, str] = {}
        if parts := re.fullmatch(r"(https?://)([^/?#]*)@(.*)", url):
            url = parts[1] + parts[3]  # without the credentials, which must reach no message
            self._headers["Authorization"] = basic_authorization(parts[2])

        check(is_http_url(url), "invalid", "resolver: expected the URL of your dcann resolver, such as http://127.0.0.1:7506")
        self._url = url.rstrip("/")
        self.transport = Transport(timeout, max_retries, "resolver-unreachable", connect_to)

    def resolve(self, deadline: Deadline, id: str, fresh: bool) -> JSON:
        return self.transport.retrying(deadline, lambda: self.resolve_once(deadline, id, fresh))

    def resolve_once(self, deadline: Deadline, id: str, fresh: bool) -> JSON:
        check(is_id(id), "invalid", f"{id!r:.80}: expected an identifier such as did:dcann:fr:bciq…")
        query = "?consistency=linearizable" if fresh else ""
        reply = self.transport.send(deadline, "GET", f"{self._url}/v1/records/{id}{query}", self._headers)
        body = reply.json()

        if reply.status == 200 and body.get("id") == id:
            check("proof" in body, "invalid", "resolver: this is a registry node, which verifies nothing: run dcann resolver")
            if "Dcann-Stale" in reply.headers:
                body["proof"]["stale"] = True
            remembered.get({})[id] = body
            return body

        reason = "resolver-unreachable"
        detail = f"the response (status {reply.status}) is not a resolver's"
        cause_code = None
        if "dcann" in str(body.get("type")):  # a proxy's 404 does not prove that a record is absent
            reason = REASONS.get(reply.status, reason)
            detail = body.get("detail", "")
            cause_code = cause_in(body)

        message = f"cannot resolve {id}: {detail}"
        raise DcannError(
            reason, message, status=reply.status, retry_after=reply.retry_after, request_id=reply.request_id,
            cause_code=cause_code,
        )

    def party(self, deadline: Deadline, id: str, fresh: bool) -> JSON:
        """Return a record, which has only its id if it does not exist."""
        known = remembered.get({}).get(id)
        if known and not fresh:
            return known

        try:
            return self.resolve(deadline, id, fresh)
        except DcannError as error:
            if error.reason != "not-found":
                raise
            return {"id": id}

    def with_party(self, deadline: Deadline, id: str, validate: Callable[[JSON], T], refuse_stale: bool = False) -> T:
        """Call validate with a record. The cached record may lack a new key, so after a failure bypass the cache once."""
        def attempt(party: JSON) -> T:
            if refuse_stale:
                check_fresh(party)
            return validate(party)

        cached = self.party(deadline, id, fresh=False)
        try:
            return attempt(cached)
        except DcannError:
            pass
        return attempt(self.party(deadline, id, fresh=True))
