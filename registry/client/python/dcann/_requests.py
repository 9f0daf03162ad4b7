"""The company's identity, and the requests that it signs (apps/FORMAT.md, "Request")."""

import math
import secrets
import time
from dataclasses import dataclass
from urllib.parse import urlsplit

from ._deadline import Deadline
from ._errors import DcannError, check
from ._grants import DAY, DAYS, MAX_LIFE_DAYS, check_permission, days_of, is_web_url
from ._jws import JWS, SigningKey, decode_multikey
from ._resolver import Resolver
from ._rules import JSON, integer, is_http_url, is_id, matches
from ._shapes import shape_named


@dataclass(frozen=True)
class Terms:
    """Your privacy notice: its URL, and the content that is served there."""

    uri: str
    document: str | bytes


@dataclass(frozen=True)
class SignedRequest:
    """A request for one customer. Keep text in the customer's session, for Company.accept."""

    text: str

    @property
    def state(self) -> str:
        """The callback's query has the same state. It tells a session's requests apart."""
        return str(JWS(self.text, "request", "invalid").claims["state"])

    def link(self, wallet_url: str) -> str:
        """Return the URL to which you redirect the customer."""
        scheme, _, rest = str(wallet_url).strip().partition("://")
        url = f"{scheme.lower()}://{rest}"
        check(is_http_url(url), "invalid", "expected a wallet's URL, such as https://wallet.example/")
        return f"{url.partition('#')[0]}#request={self.text}"


class Identity:
    def __init__(self, id: str, pem: str | bytes, resolver: Resolver) -> None:
        check(is_id(id), "invalid", "id: expected your company's identifier, as dcann org create prints it")
        self.id = id
        self.key = SigningKey(pem)
        self._resolver = resolver

    def kid(self, deadline: Deadline) -> str:
        """Return the name under which the company's record lists the key."""
        def find(company: JSON) -> str:
            for key in signing_keys(company):
                if decode_multikey(key["key"]) == self.key.public and "retired" not in key:
                    return f"{self.id}#{key['id']}"
            raise DcannError("key-gone", f"signing_key is not a current signing key of {self.id}: see dcann org show")
        return self._resolver.with_party(deadline, self.id, find)

    def sign_request(self, deadline: Deadline, detail: JSON, redirect_uri: str, valid_for: int) -> SignedRequest:
        """Check a request as a wallet will, and sign it."""
        is_life = matches(DAYS)(detail.get("life")) and days_of(detail["life"]) <= MAX_LIFE_DAYS
        check(is_life, "invalid", f"life: expected P1D to P{MAX_LIFE_DAYS}D")
        check(integer(1, 30 * DAY)(valid_for), "invalid", "valid_for: expected seconds, up to 30 days")
        check(is_web_url(redirect_uri) and "#" not in redirect_uri, "invalid", "redirect_uri: expected an https URL without #")
        check_permission(detail, "invalid")
        for name in detail.get("shapes", []):
            needed = shape_named(name).data_class
            check(needed in detail["class"], "invalid", f"the shape {name} needs the class {needed}")

        kid = self.kid(deadline)
        self._resolver.with_party(deadline, self.id, lambda company: check_accredited(company, detail, redirect_uri))

        now = int(time.time())
        claims = {
            "iss": self.id, "client_id": self.id, "aud": "urn:dcann:wallet", "response_type": "none",
            "iat": now, "exp": now + valid_for, "state": secrets.token_urlsafe(16), "nonce": secrets.token_urlsafe(16),
            "redirect_uri": redirect_uri, "authorization_details": [detail],
        }
        return SignedRequest(self.key.sign(kid, "oauth-authz-req+jwt", claims))

    def read_request(self, deadline: Deadline, text: str | None) -> JSON:
        """Parse a request from a session. Check its signature, in case the customer can edit the session."""
        check(text, "wrong-answer", "this session has no open request: send a new one")
        request = JWS(text, "request", "invalid")
        is_request = request.claims.get("aud") == "urn:dcann:wallet" and "state" in request.claims
        check(is_request, "invalid", "expected the text of a request")

        def check_own(company: JSON) -> None:
            is_signed = any(request.is_signed_by(key["key"]) for key in signing_keys(company))
            is_own = is_signed and request.claims.get("iss") == self.id
            check(is_own, "wrong-answer", "the request is not signed with a key of this company: send a new one")
        self._resolver.with_party(deadline, self.id, check_own)

        types = [detail["type"] for detail in request.claims["authorization_details"]]
        check(types == ["urn:dcann:strand"], "invalid", "sign-in and identity links need the connector")
        return request.claims


def signing_keys(company: JSON) -> list[JSON]:
    check("record" in company, "grantee-inactive", f"{company['id']} does not exist, or was deactivated")
    return [key for key in company["record"].get("keys", []) if "sign" in key["use"]]


def check_accredited(company: JSON, detail: JSON, redirect_uri: str) -> None:
    record = company.get("record", {})
    is_active = company.get("organisation", {}).get("status") == "active" and "recipient" in record.get("roles", [])
    check(is_active, "grantee-inactive", f"{company['id']} is not an active, accredited company: see dcann org show")

    bounds = [
        use.get("max", {}) for use in company.get("accreditedUses", [])
        if detail["purpose"] in use["purpose"] and set(detail["class"]) <= set(use["class"])
    ]
    wanted = detail["purpose"] + ":" + "+".join(detail["class"])
    check(bounds, "use-not-accredited", f"the company has no accredited use {wanted}: see dcann org show")
    is_allowed = any(is_within(detail, bound) for bound in bounds)
    check(is_allowed, "use-not-accredited", f"the company is accredited for this use only with at most {bounds[0]}")

    url = urlsplit(redirect_uri)
    domain = record.get("domain", "")
    if domain.startswith("localhost:"):
        is_own = url.scheme == "http" and url.netloc == domain
    else:
        is_own = url.scheme == "https" and f".{url.hostname}".endswith(f".{domain}")
    check(is_own, "foreign-redirect", f"redirect_uri is not on the accredited domain {domain}")


def is_within(detail: JSON, bound: JSON) -> bool:
    if not bound.keys() <= detail.keys():
        return False
    if any(days_of(detail[term]) > days_of(bound[term]) for term in ("life", "retention") if term in bound):
        return False
    if "frequency" not in bound:
        return True

    # An average would not do: 48/P360D allows 48 accesses on one day, and 4/P30D does not.
    times, period = detail["frequency"].split("/")
    max_times, window = bound["frequency"].split("/")
    return int(times) * math.ceil(days_of(window) / days_of(period)) <= int(max_times)
