"""The checks of apps/FORMAT.md, "Reading with any OAuth client". They do no I/O.

Each call of check has a vector in resolver/company/testdata/vectors.json that fails without it.
"""

import math
from typing import Any, NamedTuple
from urllib.parse import parse_qs

from ._errors import check
from ._grants import DAY, TERMS, days_of
from ._jws import JWS
from ._rules import JSON, is_id, is_name

CLOCK_SKEW = 60
MAX_CLOCK_LEAD = 25 * 3600  # a wallet adopts its gate's clock, if that is off by up to a day
MAX_SUCCESSORS = 32


class GrantAddress(NamedTuple):
    provider: str
    name: str


def read_callback(url: str, state: str) -> GrantAddress:
    values = parse_qs(url.partition("#")[0].split("?", 1)[-1], keep_blank_values=True)
    for name in ("state", "error", "provider", "grant"):
        check(len(values.get(name, [])) <= 1, "wrong-answer", f"the callback has the parameter {name} twice")

    query = {name: found[0] for name, found in values.items()}
    check(query.get("state") == state, "wrong-answer", "the callback's state is not that of this request")
    check(query.get("error") != "access_denied", "access-denied", "the customer declined the request")
    check("error" not in query, "wrong-answer", f"the wallet returned the error {query.get('error')!r:.80}")
    check(is_id(query.get("provider")), "wrong-answer", "the callback has no valid parameter provider")
    check(is_name(query.get("grant")), "wrong-answer", "the callback has no valid parameter grant")
    return GrantAddress(query["provider"], query["grant"])


def check_fresh(party: JSON) -> None:
    is_stale = party.get("proof", {}).get("stale")
    check(not is_stale, "country-unreachable", f"the resolver has only a stale record of {party['id']}: try again later")


def issuer_of(party: JSON) -> str:
    """Return the URL of an accredited provider's gate."""
    name = party["id"]
    check(party.get("status") == "active", "provider-inactive", f"the provider {name} does not exist, or has closed")
    check(party.get("organisation", {}).get("status") == "active", "provider-inactive", f"the provider {name} is not accredited")
    check("provider" in party["record"]["roles"], "provider-inactive", f"{name} is not a vault provider")
    return str(party["record"]["endpoints"][0]["url"])


def check_metadata(metadata: JSON, provider: str, issuer: str) -> None:
    """Anybody can register another provider's URL, so the gate must confirm whose it is."""
    check(metadata["issuer"] == issuer, "wrong-gate", f"the gate at {issuer} names another issuer")
    check(metadata.get("dcann_provider") == provider, "wrong-gate", f"the gate at {issuer} does not belong to {provider}")


def check_claims(grant: JWS, address: GrantAddress, company: str, now: float) -> None:
    claims = grant.claims
    check(grant.name == address.name, "wrong-gate", f"the gate returned another grant than {address.name}")
    check(claims["aud"] == address.provider, "wrong-gate", "the gate returned a grant for another vault")
    check(claims["grantee"]["id"] == company, "wrong-gate", "the gate returned a grant for another company")
    check(now < claims["exp"], "expired", "the grant has expired: send a new request")
    check(claims["iat"] <= now + MAX_CLOCK_LEAD, "wrong-gate", "the gate returned a grant that is dated in the future")


def check_signature(grant: JWS, holder: JSON) -> None:
    name = holder["id"]
    check(holder.get("status") == "active", "passport-inactive", f"{name} does not exist, or was deactivated or erased")

    keys = {f"{name}#{key['id']}": key for key in holder["record"].get("keys", [])}
    kid = grant.header["kid"]
    check(kid in keys, "key-gone", f"the passport does not list the key {kid}, which signed the grant")
    check("grant" in keys[kid]["use"], "key-gone", f"the key {kid} may not sign grants")
    check(grant.is_signed_by(keys[kid]["key"]), "wrong-gate", f"the gate returned a grant that {name} has not signed")

    last_use = keys[kid].get("retired", math.inf) + CLOCK_SKEW
    check(grant.claims["iat"] <= last_use, "key-gone", f"the key {kid} was retired before it signed the grant")


def check_epoch(grant: JWS, company: JSON) -> None:
    is_same = grant.claims["grantee"]["epoch"] == company.get("organisation", {}).get("epoch")
    check(is_same, "epoch-changed", "the grant is for another owner of this company: send a new request")


def usable_paths(grant: JWS, issuer: str, details: list[JSON]) -> dict[str, list[str]]:
    """Return the granted paths that a token opens now, each with the classes of its data."""
    usable = {}
    for path in grant.claims["paths"]:
        location = f"{issuer}{path}/"
        for detail in details:
            if location in detail.get("locations", []):
                usable[path] = detail.get("dcann_classes", {}).get(location, grant.claims["class"])
    check(usable, "wrong-gate", f"the gate at {issuer} returned no strand URL of the grant")
    return usable


def check_answers(grant: JSON, request: JSON) -> None:
    offered = request["authorization_details"][0]
    check(grant["nonce"] == request["nonce"], "wrong-answer", "the grant answers another request")
    check(grant["exp"] - grant["iat"] <= days_of(offered["life"]) * DAY, "wrong-answer", "the grant lasts longer than requested")
    check("links" not in grant, "wrong-answer", "the grant has identity links that were not requested")
    check_same_terms(grant, offered, "wrong-answer")


def read_successor(problem: JSON, followed: int) -> GrantAddress:
    check(followed < MAX_SUCCESSORS, "false-successor", f"the gates name more than {MAX_SUCCESSORS} successors in a row")
    check(is_id(problem.get("provider")), "false-successor", "the grant was replaced, but the gate names no provider")
    check(is_name(problem.get("successor")), "false-successor", "the grant was replaced, but the gate names no successor")
    return GrantAddress(problem["provider"], problem["successor"])


def read_named_successor(provider: str, name: str) -> GrantAddress:
    message = "expected the new grant's provider, such as did:dcann:fr:bciq…, and then its name, such as bciq…"
    check(is_id(provider) and is_name(name), "false-successor", message)
    return GrantAddress(provider, name)


def check_succeeds(successor: JSON, stored: JSON, previous: str) -> None:
    """A gate does not return replaced grants, so the last grant of a chain is compared with the stored one."""
    check(successor.get("replaces") == previous, "false-successor", f"the new grant does not replace {previous}")
    check(successor["iss"] == stored["iss"], "false-successor", "the new grant is from another passport")
    check(successor["grantee"] == stored["grantee"], "false-successor", "the new grant is for another company")
    check(successor["nonce"] == stored["nonce"], "false-successor", "the new grant answers another request")
    check_same_terms(successor, stored, "false-successor")


def check_same_terms(granted: JSON, offered: JSON, reason: str) -> None:
    """Compare every term, also those that only one side has. The gate cannot do that, since it never sees the request."""
    check(granted.get("since", "") >= offered.get("since", ""), reason, "the grant starts in an earlier month than agreed")
    for term in sorted(TERMS.keys() - {"since"}):
        is_same = unordered(granted.get(term)) == unordered(offered.get(term))
        check(is_same, reason, f"the grant's {term} is not what the company offered")


def unordered(value: Any) -> Any:
    return set(value) if isinstance(value, list) else value
