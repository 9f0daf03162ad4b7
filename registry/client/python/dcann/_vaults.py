"""Finds a grant's gate, gets a token there, verifies the grant, and follows its successors."""

import time
from dataclasses import dataclass, field

from . import _checks as checks
from ._checks import GrantAddress
from ._deadline import Deadline
from ._errors import DcannError, check
from ._gate import Gate, read_json
from ._grants import parse_grant
from ._http import Reply, Transport
from ._jws import JWS
from ._requests import Identity
from ._resolver import Resolver
from ._rules import JSON

DISCOVERY_TTL = 600
RECHECK_INTERVAL = 5  # for each provider, so that a vault's outage does not load the registry
MAX_TOKEN_SECONDS = 3600


@dataclass(frozen=True)
class Connection:
    """A verified grant, with a token for it. paths has the usable ones, with their classes."""

    grant: JWS
    gate: Gate
    token: str = field(repr=False)
    renew_at: float
    paths: dict[str, list[str]]


@dataclass(frozen=True)
class Login:
    """A token for the company itself, which opens no data."""

    gate: Gate
    token: str = field(repr=False)
    renew_at: float


@dataclass(frozen=True)
class Replacement:
    """A gate's error document for a replaced grant, and whether its provider is inactive."""

    problem: JSON
    is_inactive: bool


class Vaults:
    def __init__(self, identity: Identity, resolver: Resolver, transport: Transport) -> None:
        self._identity = identity
        self._resolver = resolver
        self._transport = transport

        # Both are by provider. A race between threads only repeats a request.
        self._gates: dict[str, tuple[Gate, float]] = {}
        self._recheck_at: dict[str, float] = {}

    def connect(
        self, deadline: Deadline, address: GrantAddress, is_new: bool, stored: JWS | None = None, now: float | None = None,
    ) -> Connection:
        """Get a token, and verify its grant. No record may be stale for a grant that is new to the company.

        stored is this grant or a predecessor, with which a gate that has lost the grant can report its end.
        now is the time at which the grant must be valid; by default, that of this machine.
        """
        params = {"scope": f"grant:{address.name}"}
        if stored and stored.claims["aud"] == address.provider:
            params["dcann_grant"] = stored.text

        requested_at = time.time()
        gate, token = self._token(deadline, address.provider, params, is_new)
        grant = parse_grant(token.get("grant"), "wrong-gate")

        checks.check_claims(grant, address, self._identity.id, now or time.time())
        self._resolver.with_party(deadline, grant.claims["iss"], lambda holder: checks.check_signature(grant, holder), is_new)
        self._resolver.with_party(deadline, self._identity.id, lambda company: checks.check_epoch(grant, company), is_new)
        paths = checks.usable_paths(grant, gate.issuer, token.get("authorization_details", []))

        renew_at = min(requested_at + usable_life(token), grant.claims["exp"])
        return Connection(grant, gate, token["access_token"], renew_at, paths)

    def login(self, deadline: Deadline, provider: str) -> Login:
        requested_at = time.time()
        gate, token = self._token(deadline, provider, {"scope": "grantee"}, refuse_stale=False)
        return Login(gate, token["access_token"], requested_at + usable_life(token))

    def check_own_key(self, deadline: Deadline) -> None:
        """Fail if the company's record lacks its signing key.

        No gate would name a successor then, so a renewed grant would seem to end with its first expiry. A closed company
        has no keys, and its grants do end.
        """
        try:
            self._identity.kid(deadline)
        except DcannError as error:
            if error.reason != "grantee-inactive":
                raise

    def follow(self, deadline: Deadline, stored: JWS, successor: GrantAddress | None = None) -> Connection:
        """Connect to a stored grant, or to the grant that has replaced it.

        With a successor that the holder has named, the stored grant's vault is not contacted.
        """
        outcome, is_replaced = self.try_follow(deadline, stored, successor=successor)
        if isinstance(outcome, Connection):
            return outcome

        if not is_replaced and outcome.reason == "unauthorised" and has_expired(stored):
            # Gates forget old grants. A login rules out the other causes, such as the company's key.
            self.login(deadline, stored.claims["aud"])
            raise DcannError("expired", "the grant has expired: send a new request")
        raise outcome

    def try_follow(
        self, deadline: Deadline, stored: JWS, now: float | None = None, successor: GrantAddress | None = None,
    ) -> tuple[Connection | DcannError, bool]:
        """Return the connection or the error of follow, and whether a gate has said that the grant was replaced."""
        address = successor or GrantAddress(stored.claims["aud"], stored.name)
        replaced = [stored.name] if successor else []
        via_inactive = False
        try:
            while True:
                outcome = self._reconnect(deadline, address, bool(replaced), stored, now)
                if isinstance(outcome, Connection):
                    break
                replaced.append(address.name)
                via_inactive = via_inactive or outcome.is_inactive
                address = checks.read_successor(outcome.problem, len(replaced) - 1)

            if replaced:
                checks.check_succeeds(outcome.grant.claims, stored.claims, replaced[-1])
            return outcome, bool(replaced)
        except DcannError as error:
            # A gate does not return a grant that has ended, so nothing shows that it was this customer's.
            if via_inactive and error.has_reason("revoked", "expired"):
                message = "an inactive provider names a successor that has ended, and so cannot be verified"
                return DcannError("provider-inactive", message), True
            return error, bool(replaced)

    def revoke(self, deadline: Deadline, grant: JWS) -> bool:
        """End a grant at its gate. Return False if the grant may live on in a successor."""
        def read_end(reply: Reply) -> bool:
            receipt = JWS(read_json(reply, "receipt")["receipt"], "receipt", "wrong-gate").claims
            is_for_grant = receipt.get("iss") == login.gate.provider and receipt.get("grant") == grant.name
            has_ended = receipt.get("event") in ("revoked", "replaced")
            check(is_for_grant and has_ended, "wrong-gate", "the gate returned no receipt for the end of the grant")
            return receipt.get("event") == "revoked"

        try:
            login = self.login(deadline, grant.claims["aud"])
            return login.gate.call(deadline, "DELETE", f"dcann/grants/{grant.name}", login.token, read_end)
        except DcannError as error:
            is_forgotten = error.reason == "not-found" and has_expired(grant)
            if not is_forgotten and error.reason != "provider-inactive":
                raise
            return False

    def new_issuer(self, deadline: Deadline, provider: str, issuer: str, error: DcannError) -> str | None:
        """Return the provider's new URL, if a change of URL explains an error at the old one."""
        if error.reason not in ("unreachable", "wrong-gate", "unauthorised", "not-found"):
            return None

        fresh = time.time() >= self._recheck_at.get(provider, 0)
        if fresh:
            self._recheck_at[provider] = time.time() + RECHECK_INTERVAL
        try:
            party = self._resolver.resolve_once(deadline, provider, fresh)
            checks.check_fresh(party)
            current = checks.issuer_of(party)
        except DcannError:
            deadline.check()
            return None  # the caller reports the gate's error
        return None if current == issuer else current

    def _reconnect(
        self, deadline: Deadline, address: GrantAddress, is_new: bool, stored: JWS, now: float | None,
    ) -> Connection | Replacement:
        """As connect, but for a replaced grant return the gate's error document, also that of an inactive provider."""
        try:
            return self.connect(deadline, address, is_new, stored, now)
        except DcannError as error:
            is_inactive = error.reason == "provider-inactive"
            outcome = self._error_at_inactive(deadline, address) if is_inactive else error
            if not outcome or outcome.reason != "replaced":
                raise
            return Replacement(outcome.problem, is_inactive)

    def _token(self, deadline: Deadline, provider: str, params: dict[str, str], refuse_stale: bool) -> tuple[Gate, JSON]:
        issuer = self._resolver.with_party(deadline, provider, checks.issuer_of, refuse_stale)
        try:
            return self._token_at(deadline, provider, issuer, params)
        except DcannError as error:
            moved = self.new_issuer(deadline, provider, issuer, error)
            if not moved:
                raise
        return self._token_at(deadline, provider, moved, params)

    def _token_at(self, deadline: Deadline, provider: str, issuer: str, params: dict[str, str]) -> tuple[Gate, JSON]:
        gate, expiry = self._gates.get(provider, (None, 0.0))
        if not gate or gate.issuer != issuer or time.time() >= expiry:
            gate = Gate(self._transport, provider, issuer)
            gate.discover(deadline)
            self._gates[provider] = (gate, time.time() + DISCOVERY_TTL)
        return gate, gate.token(deadline, self._identity, params)

    def _error_at_inactive(self, deadline: Deadline, address: GrantAddress) -> DcannError | None:
        """Ask a suspended or closed provider for a token, only to learn of a successor from the error.

        That needs no trust in the provider, since the holder has signed the successor.
        """
        party = self._resolver.party(deadline, address.provider, fresh=False)
        endpoints = party.get("record", {}).get("endpoints") or party.get("lastEndpoints")
        if not endpoints or party.get("organisation", {}).get("status") == "pending":  # nobody has accredited that URL
            return None

        try:
            self._token_at(deadline, address.provider, endpoints[0]["url"], {"scope": f"grant:{address.name}"})
        except DcannError as error:
            deadline.check()
            return error
        return None


def usable_life(token: JSON) -> float:
    return float(min(token["expires_in"], MAX_TOKEN_SECONDS)) * 0.75


def has_expired(grant: JWS) -> bool:
    return bool(time.time() >= grant.claims["exp"])
