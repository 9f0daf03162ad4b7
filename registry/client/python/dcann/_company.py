"""The library's entry point."""

import hashlib
import inspect
from collections.abc import Callable
from functools import partial
from typing import Any, Literal, Protocol

from ._access import Access
from ._changes import Changes, is_feed_cursor, read_feed
from ._checks import GrantAddress, check_answers, check_signature, read_callback, read_named_successor
from ._deadline import Deadline
from ._errors import DcannError, check
from ._grants import describe, parse_grant
from ._http import Transport
from ._jws import JWS, to_base64
from ._proxy import Proxy, connect_to_gate
from ._requests import Identity, SignedRequest, Terms
from ._resolver import Resolver, remembering
from ._session import OnReplaced, Session
from ._shapes import CLASS_PREFIX
from ._status import Status, status_of
from ._vaults import Vaults


class URL(Protocol):
    """An object whose str is a URL, such as Starlette's request.url."""

    @property
    def query(self) -> object: ...


class Company:
    """Acts for one accredited company. It is thread-safe, so create one for the whole process. Methods raise DcannError.

    A method's deadline is the number of seconds that the whole call may take. After that, the reason is "aborted".

    Args:
        id: Your company's identifier, did:dcann:….
        signing_key: The content of a PEM file with an Ed25519 or P-256 private key.
        resolver: The URL of your own dcann resolver, which the library trusts.
        allow_localhost: Also connect to gates at localhost. Set it only for the demo.
        timeout: Seconds to wait for a connection, for a response, and for each 64 KiB of its body.
        max_retries: How often an HTTP request is repeated after a retryable error.
        proxy: An HTTP proxy for all gates: http://HOST:PORT, optionally with USER:PASSWORD@.
        proxy_by_name: Let the proxy resolve names. It must then block private addresses.
    """

    def __init__(
        self, *, id: str, signing_key: str | bytes, resolver: str,
        allow_localhost: bool = False, timeout: float = 30, max_retries: int = 2,
        proxy: str | None = None, proxy_by_name: bool = False,
    ) -> None:
        check(isinstance(allow_localhost, bool), "invalid", "allow_localhost: expected True or False")
        check(isinstance(timeout, (int, float)) and 0 < timeout < 2**31, "invalid", "timeout: expected seconds, more than 0")
        check(isinstance(max_retries, int) and max_retries >= 0, "invalid", "max_retries: expected 0 or more")

        proxy_url = trim(proxy or "")
        check(isinstance(proxy_by_name, bool), "invalid", "proxy_by_name: expected True or False")
        check(proxy_url or not proxy_by_name, "invalid", "proxy_by_name needs the option proxy")
        tunnels = Proxy(proxy_url, proxy_by_name) if proxy_url else None

        dial = partial(connect_to_gate, allow_localhost=allow_localhost, proxy=tunnels)
        self._transport = Transport(timeout, max_retries, "unreachable", dial)
        self._resolver = Resolver(trim(resolver), timeout, max_retries)
        self._identity = Identity(trim(id), signing_key, self._resolver)
        self._vaults = Vaults(self._identity, self._resolver, self._transport)

    def resolve(self, id: str, *, fresh: bool = False, deadline: float | None = None) -> dict[str, Any]:
        """Return the verified record of a passport or an organisation. fresh includes every acknowledged write.

        Look at its "status". While its country is unreachable, its "proof" has "stale".
        """
        return self._resolver.resolve(Deadline(deadline), trim(id), fresh)

    def request(
        self, *, purpose: str, classes: list[str], life: str, redirect_uri: str,
        shapes: list[str] | None = None, since: str | None = None, frequency: str | None = None, retention: str | None = None,
        onward: Literal["none", "processors"] | None = None, terms: Terms | None = None,
        consideration: dict[str, Any] | None = None, valid_for: int = 3600, deadline: float | None = None,
    ) -> SignedRequest:
        """Sign a request for one customer. It fails if a wallet would reject it, as with "use-not-accredited".

        Args:
            purpose: Such as "ServicePersonalisation". dcann vocabulary lists the names.
            classes: The kinds of data, such as ["PurchasesAndSpendingHabit"].
            life: How long the grant lasts: "P1D" to "P397D".
            redirect_uri: Your callback, on your accredited domain.
            shapes: Limits the grant to records of these shapes, such as ["purchase"].
            since: With shapes: the first month, such as "2026-01".
            frequency: Such as "4/P30D", for four accesses in any 30 days.
            retention: How long you keep the data, such as "P30D".
            onward: Who else gets the data.
            terms: Your privacy notice.
            consideration: What the customer gets in return, such as {"kind": "discount", "percent": 10}.
            valid_for: Seconds in which the customer can answer.
        """
        check(isinstance(classes, (list, tuple)), "invalid", 'classes: expected a list such as ["PurchasesAndSpendingHabit"]')
        detail: dict[str, Any] = {
            "type": "urn:dcann:strand", "actions": ["read"], "life": life,
            "purpose": to_iri("https://w3id.org/dpv#", purpose), "class": [to_iri(CLASS_PREFIX, name) for name in classes],
            "shapes": shapes, "since": since, "frequency": frequency, "retention": retention, "onward": onward,
            "consideration": consideration,
        }
        if terms is not None:
            check(isinstance(terms, Terms), "invalid", "terms: expected dcann.Terms(uri, document)")
            document = terms.document.encode() if isinstance(terms.document, str) else terms.document
            detail["terms"] = {"uri": terms.uri, "s256": to_base64(hashlib.sha256(document).digest())}

        given = {term: value for term, value in detail.items() if value is not None}
        return self._identity.sign_request(Deadline(deadline), given, redirect_uri, valid_for)

    def accept(
        self, request_text: str | None, callback: str | URL, *,
        on_replaced: OnReplaced | None = None, deadline: float | None = None,
    ) -> Access:
        """Fetch the grant that a callback names, and verify that it has exactly the requested terms.

        The reason is "access-denied" if the customer declined.

        Args:
            request_text: Take it from the open requests of this browser's session, and close it afterwards. With another
                session's request, an attacker could attach a foreign grant to a customer's account.
            callback: The URL at which the browser has returned, or its path and query.
            on_replaced: As for resume.
        """
        is_url = isinstance(callback, str) or str(callback).startswith(("http://", "https://", "/"))
        check(is_url, "invalid", "callback: expected the URL at which the browser has returned, such as request.url")
        check_function("on_replaced", on_replaced)

        limit = Deadline(deadline)
        request = self._identity.read_request(limit, request_text)
        try:
            connection = self._vaults.connect(limit, read_callback(str(callback).strip(), request["state"]), is_new=True)
        except DcannError as error:
            if error.reason != "replaced":
                raise
            raise DcannError("replaced", "the grant was replaced before it was accepted: send a new request") from None

        check_answers(connection.grant.claims, request)
        return Access(Session(self._vaults, connection, on_replaced))

    def resume(self, grant_text: str, *, on_replaced: OnReplaced | None = None, deadline: float | None = None) -> Access:
        """Continue with a stored grant, or with the grant that has replaced it.

        Args:
            grant_text: Pass only what accept or on_replaced gave you. Its terms are trusted, so it must never come from
                the customer.
            on_replaced: Called after a renewal or a vault move. Store the new grant in place of the old one, whose vault
                may close. It must not read through the same Access.
        """
        return self._resume(read_stored(grant_text), None, on_replaced, deadline)

    def resume_at(
        self, grant_text: str, provider: str, name: str, *, on_replaced: OnReplaced | None = None, deadline: float | None = None,
    ) -> Access:
        """Like resume, for a grant whose vault is gone and so cannot name the successor.

        The customer sends you its provider and name. They need no trust, because the successor is verified against the
        stored grant.
        """
        stored = read_stored(grant_text)
        successor = read_named_successor(trim(provider), trim(name))
        is_stored = successor == (stored.claims["aud"], stored.name)
        return self._resume(stored, None if is_stored else successor, on_replaced, deadline)

    def _resume(
        self, stored: JWS, successor: GrantAddress | None, on_replaced: OnReplaced | None, deadline: float | None,
    ) -> Access:
        check_function("on_replaced", on_replaced)
        connection = self._vaults.follow(Deadline(deadline), stored, successor)
        if connection.grant.name != stored.name and on_replaced:
            on_replaced(describe(connection.grant))
        return Access(Session(self._vaults, connection, on_replaced))

    def check_signer(self, grant_text: str, *, deadline: float | None = None) -> None:
        """Fail with "key-gone" if the key that signed a grant has left the passport. Call it after resume.

        End the browser's session then: its device may be stolen, and the customer may have kept the permission with a
        successor. grant_text is the grant that accept returned in this session, not its successor.
        """
        grant = read_stored(grant_text)
        self._resolver.with_party(Deadline(deadline), grant.claims["iss"], partial(check_signature, grant))

    def status(self, grant_text: str, *, deadline: float | None = None) -> Status:
        """Return whether a stored grant is "active", "paused" or "ended". This machine's clock never ends a grant.

        grant_text is as for resume. If the deadline passes at the vault, the result is as for any other outage. The call
        fails only if the text is not a grant to this company, or if the company's own record cannot be resolved.
        """
        stored = read_stored(grant_text)
        own = self._identity.id
        check(stored.claims["grantee"]["id"] == own, "invalid", f"the stored grant is for another company than {own}")
        with remembering():
            return status_of(Deadline(deadline), self._resolver, self._vaults, stored)

    def changes(
        self, provider: str, cursor: str | None = None, *,
        on_reset: Callable[[], object] | None = None, deadline: float | None = None,
    ) -> Changes:
        """Return the grants that a provider reports as revoked or replaced since a cursor.

        They are unverified hints: call status for those that you have stored for this provider, and act on its result.

        Args:
            provider: As in access.grant.provider.
            cursor: From the last call for this provider, or None at first.
            on_reset: Called if the feed may lack changes, as after the vault's restore. You must then check all grants of
                the provider. Without it, the call fails with the reason "reset".
        """
        check_function("on_reset", on_reset)
        check(cursor is None or is_feed_cursor(cursor), "invalid", "cursor: expected the cursor of an earlier call, or None")

        changes, is_complete = read_feed(Deadline(deadline), self._vaults, trim(provider), cursor or "")
        if is_complete:
            return changes
        if not on_reset:
            message = f"the grant feed of {provider} is incomplete: pass on_reset, and check all grants of that provider"
            raise DcannError("reset", message)
        on_reset()
        return changes

    def give_up(self, grant_text: str, *, deadline: float | None = None) -> None:
        """End a stored grant permanently, or its successor. It also succeeds if the grant has already ended."""
        stored = read_stored(grant_text)
        limit = Deadline(deadline)
        try:
            if not self._vaults.revoke(limit, stored):
                # Verify the successor first, or a gate could make the company give up another customer's grant.
                successor = self._vaults.follow(limit, stored).grant
                check(self._vaults.revoke(limit, successor), "unavailable", "the grant was replaced meanwhile: try again")
        except DcannError as error:
            if error.reason not in ("revoked", "expired"):
                raise

    def close(self) -> None:
        """Close the idle connections."""
        self._transport.close()
        self._resolver.transport.close()

    def __enter__(self) -> "Company":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def trim(text: str) -> str:
    return str(text).lstrip("\ufeff").strip()


def to_iri(prefix: str, name: str) -> str:
    return name if "#" in str(name) else f"{prefix}{name}"


def check_function(name: str, value: object) -> None:
    check(value is None or callable(value), "invalid", f"{name}: expected a function")
    check(not inspect.iscoroutinefunction(value), "invalid", f"{name} is never awaited: pass an ordinary function")


def read_stored(text: str) -> JWS:
    check(isinstance(text, str), "invalid", "expected a stored grant: the string access.grant.text")
    return parse_grant(trim(text), "invalid")
