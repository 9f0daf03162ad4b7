"""Keeps a grant usable over time: renews its token, and moves on to its successors."""

import threading
import time
from collections.abc import Callable

from ._deadline import Deadline
from ._errors import DcannError, check
from ._grants import Grant, describe
from ._http import Reply, T
from ._rules import JSON
from ._vaults import Connection, Vaults

OnReplaced = Callable[[Grant], object]
Paths = dict[str, str]  # from a strand's current or former path to its current one

MAX_WAIT = 3600  # a lock takes no infinite timeout


class Session:
    def __init__(self, vaults: Vaults, connection: Connection, on_replaced: OnReplaced | None) -> None:
        self._vaults = vaults
        self._on_replaced = on_replaced

        self._renewing = threading.Lock()  # held during a renewal, so that threads share it
        self._last_failure: DcannError | None = None
        self._paths = {path: path for path in connection.grant.claims["paths"]}
        self.connection = connection

    def current(self, deadline: Deadline, rejected: Connection | None = None) -> tuple[Connection, Paths]:
        """Return a connection with a valid token. rejected is one that has just failed."""
        earlier_failure = self._last_failure
        while not self._renewing.acquire(timeout=min(deadline.remaining(), MAX_WAIT)):
            deadline.check()
        try:
            if self.connection is rejected or time.time() >= self.connection.renew_at:
                # Share a failure that came while this thread waited, or each thread would wait for a dead gate in turn.
                if self._last_failure and self._last_failure is not earlier_failure:
                    raise self._last_failure
                self._renew(deadline)
            return self.connection, self._paths
        finally:
            self._renewing.release()

    def _renew(self, deadline: Deadline) -> None:
        old = self.connection.grant
        try:
            renewed = self._vaults.follow(deadline, old)
        except DcannError as error:
            if error.reason != "aborted":  # the next thread may have more time
                self._last_failure = error
            raise

        if renewed.grant.name != old.name and self._on_replaced:
            self._on_replaced(describe(renewed.grant))  # if it fails, the next call reports the successor again
        self._paths = move_paths(self._paths, old.claims, renewed.grant.claims)
        self.connection = renewed

    def get(self, deadline: Deadline, strand: str, route: str, consume: Callable[[Reply], T]) -> T:
        """Get a route below a strand. Try once more if a new token, grant or URL may help."""
        def send(connection: Connection, paths: Paths) -> T:
            check(strand in paths, "outside-grant", f"the grant does not cover the strand {strand}: list the files again")
            return connection.gate.call(deadline, "GET", f"{paths[strand]}/{route}", connection.token, consume)

        connection, paths = self.current(deadline)
        try:
            return send(connection, paths)
        except DcannError as error:
            gate = connection.gate
            if error.status not in (401, 403) and not self._vaults.new_issuer(deadline, gate.provider, gate.issuer, error):
                raise
        return send(*self.current(deadline, rejected=connection))


def move_paths(paths: Paths, old: JSON, new: JSON) -> Paths:
    """Keep listed files readable after a vault move. The paths of a successor correspond by position."""
    moved = {}
    for strand, path in paths.items():
        if old["aud"] == new["aud"] and path in new["paths"]:
            moved[strand] = path
        elif len(old["paths"]) == len(new["paths"]):
            moved[strand] = new["paths"][old["paths"].index(path)]
    return moved | {path: path for path in new["paths"]}
