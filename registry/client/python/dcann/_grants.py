"""The format of permissions and grants (apps/FORMAT.md, "The permission" and "Grant")."""

import copy
from dataclasses import dataclass, field
from datetime import datetime, timezone
from typing import Any

from ._errors import check
from ._jws import JWS
from ._rules import JSON, Rule, exactly, integer, is_currency, is_id, is_label, is_month, is_name, matches, members, unique_list

DAY = 86400
MAX_LIFE_DAYS = 397
DAYS = r"P[1-9]\d{0,4}D"

is_time = integer(1, 2**36)
is_path = matches(r"(?!(.*/)?\.\.?(/|$))[\w.~-]{1,64}(/[\w.~-]{1,64}){0,3}")  # no segment is . or ..
is_web_url = matches(r"(?=.{1,512}$)(https://[\w.-]+|http://localhost)(:\d+)?([/?#][!#-;=?-\[\]-~]*)?")
is_discount = exactly(kind=matches("discount"), percent=integer(1, 100))
is_amount = matches(r"(0|[1-9]\d{0,8})(\.\d{1,4})?")
is_money = exactly(kind=matches("money"), amount=is_amount, currency=is_currency, per=matches(f"once|access|{DAYS}"))

# Each term of a permission, with its rule and what an error says is expected.
TERMS: dict[str, tuple[Rule, str]] = {
    "actions": (unique_list(matches("read|append|subscribe"), 3), "read, append or subscribe"),
    "class": (unique_list(matches(r"https://w3id\.org/dpv/pd#\w+"), 16), "1 to 16 different classes"),
    "purpose": (matches(r"https://w3id\.org/dpv#\w+"), "a name such as ServicePersonalisation"),
    "shapes": (unique_list(is_label, 16), "a list of 1 to 16 different shapes"),
    "since": (is_month, "a month such as 2026-01"),
    "frequency": (matches(r"([1-9]\d{0,2}|1000)/" + DAYS), "a rate such as 4/P30D"),
    "retention": (matches(DAYS), "days such as P90D"),
    "onward": (matches("none|processors"), "none or processors"),
    "terms": (exactly(uri=is_web_url, s256=matches(r"[\w-]{43}")), "an https URL and a document"),
    "consideration": (
        lambda value: is_discount(value) or is_money(value),
        '{"kind": "discount", "percent": 10} or {"kind": "money", "amount": "2.50", "currency": "EUR", "per": "once"}',
    ),
}
CLAIMS = {
    "v": integer(1, 1),
    "iss": is_id,
    "aud": is_id,
    "grantee": exactly(id=is_id, epoch=integer(1, 2**53)),
    "nonce": matches(r"[ -~]{1,256}"),
    "jti": matches(r"[\w-]{22}"),
    "iat": is_time,
    "exp": is_time,
    "paths": unique_list(is_path, 64),
}
OPTIONAL_CLAIMS = {"replaces": is_name, "links": unique_list(matches(".+"), 16)}
is_header = exactly(alg=matches("Ed25519|ES256"), kid=matches(".+"), typ=matches(r"dcann-grant\+jwt"))


@dataclass(frozen=True)
class Grant:
    """A verified grant. Store text, for Company.resume. name is the grant's ID, and passport the customer's."""

    text: str = field(repr=False)
    name: str
    passport: str
    provider: str
    expires_at: datetime
    permission: dict[str, Any]


def describe(grant: JWS) -> Grant:
    claims = grant.claims
    permission = {term: copy.deepcopy(claims[term]) for term in TERMS if term in claims}
    expires_at = datetime.fromtimestamp(claims["exp"], timezone.utc)
    return Grant(grant.text, grant.name, claims["iss"], claims["aud"], expires_at, permission)


def days_of(period: str) -> int:
    return int(period[1:-1])


def check_permission(permission: JSON, reason: str) -> None:
    for term, (is_valid, expected) in TERMS.items():
        if term in permission or term in ("actions", "class", "purpose"):
            check(is_valid(permission.get(term)), reason, f"invalid {term}: expected {expected}")
    check("since" not in permission or "shapes" in permission, reason, "since is only valid with shapes")


def parse_grant(text: Any, reason: str) -> JWS:
    """Check a grant's format, but not its signature."""
    grant = JWS(text, "grant", reason)
    claims = grant.claims
    unknown = claims.keys() - CLAIMS.keys() - OPTIONAL_CLAIMS.keys() - TERMS.keys()

    check(is_header(grant.header), reason, "the JWT's header is not that of a grant")
    check(not unknown, reason, f"the grant has the unknown members {sorted(unknown)}")
    check(members(CLAIMS, OPTIONAL_CLAIMS)(claims), reason, "a member of the grant is missing or invalid")
    check(grant.header["kid"].startswith(claims["iss"] + "#"), reason, "the grant names a key of another passport")
    check(0 < claims["exp"] - claims["iat"] <= MAX_LIFE_DAYS * DAY, reason, "the grant has an invalid lifetime")
    check_permission(claims, reason)
    return grant
