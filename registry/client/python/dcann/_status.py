"""Decides whether a stored grant has ended (apps/FORMAT.md, "The state of a stored grant")."""

from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from ._deadline import Deadline
from ._errors import DcannError, check
from ._grants import DAY, MAX_LIFE_DAYS, Grant, describe
from ._jws import JWS
from ._resolver import Resolver
from ._rules import JSON
from ._vaults import Connection, Vaults

EXPIRY_GRACE = 7 * DAY  # a vault that is down may have a renewal


@dataclass(frozen=True)
class Status:
    """What to do with the data that was read under a grant.

    Attributes:
        state: With "paused", keep the data and ask again tomorrow. With "ended", delete it.
        reason: Why the grant is not active, as in DcannError. Log it, and act only on state.
        grant: The stored grant. If state is "active", it may be a successor, which you store in its place.
    """

    state: Literal["active", "paused", "ended"]
    reason: str | None
    grant: Grant


def status_of(deadline: Deadline, resolver: Resolver, vaults: Vaults, stored: JWS) -> Status:
    company = resolver.party(deadline, stored.claims["grantee"]["id"], fresh=False)
    now = registry_time(company)
    if voided := voided_by(company, stored):
        return Status("ended", voided, describe(stored))

    vaults.check_own_key(deadline)

    # The passport comes first and gets half the time, since either its country or the vault can use up the deadline.
    passport_ended = passport_has_ended(deadline.half(), resolver, stored.claims["iss"])
    outcome, is_replaced = vaults.try_follow(deadline, stored, now)
    if isinstance(outcome, Connection):
        return Status("active", None, describe(outcome.grant))

    grant = describe(stored)
    is_from_gate = bool(outcome.problem)
    end = stored.claims["exp"] + EXPIRY_GRACE + (MAX_LIFE_DAYS * DAY if is_replaced else 0)
    successor_exp = outcome.problem.get("exp") if is_replaced else None  # only the gate knows it
    exp = successor_exp if isinstance(successor_exp, int) else stored.claims["exp"]
    if is_from_gate and outcome.has_reason("revoked"):
        return Status("ended", "revoked", grant)
    if is_from_gate and outcome.has_reason("expired") and now >= exp:
        return Status("ended", "expired", grant)
    if now >= end:
        return Status("ended", "expired", grant)
    if passport_ended:
        return Status("ended", "passport-inactive", grant)
    return Status("paused", outcome.reason, grant)


def registry_time(party: JSON) -> float:
    """Return the time of the proof of the company's own record. It is never ahead of the registry's clock."""
    company = party["id"]
    check("proof" in party, "grantee-inactive", f"the company {company} does not exist")

    try:
        return datetime.fromisoformat(str(party["proof"].get("asOf")).replace("Z", "+00:00")).timestamp()
    except ValueError:
        raise DcannError("resolver-unreachable", f"the resolver's proof for {company} has no valid time") from None


def voided_by(company: JSON, stored: JWS) -> str | None:
    """Return why the company's own record has ended a grant, if it has.

    A gate gives the same reasons for states that can pass: a suspension, or an epoch that is lower than the grant's because
    the registry was restored.
    """
    organisation = company.get("organisation")
    if not organisation or company["proof"].get("stale"):
        return None
    if organisation.get("epoch", 0) > stored.claims["grantee"]["epoch"]:
        return "epoch-changed"
    return "grantee-inactive" if organisation.get("status") == "revoked" else None


def passport_has_ended(deadline: Deadline, resolver: Resolver, id: str) -> bool:
    """Whether a passport is proved to be gone permanently. An absent one may return after a restore."""
    try:
        passport = resolver.resolve_once(deadline, id, fresh=False)
    except DcannError:
        return False

    # The company deletes its data on this result, so a stale record is not enough.
    is_final = not passport.get("finalAt") and not passport["proof"].get("stale")
    status = passport.get("status")
    return status == "erased" or (status == "deactivated" and is_final)
