"""The library's one error type."""

from typing import Any

RETRYABLE = {
    "country-unreachable", "frequency", "internal", "passport-moving", "paused", "rate",
    "resolver-unreachable", "unavailable", "unreachable", "unverifiable", "upstream",
}


class DcannError(Exception):
    """Every failure of a Company or an Access. Branch on reason: the message may change, and may quote a vault.

    Attributes:
        reason: A stable code, such as "revoked", "access-denied" or "unreachable".
        retryable: Whether the same call may succeed later without any change.
        retry_after: How many seconds to wait, if the server has said so.
        status: The HTTP status, if a server has rejected the request.
        problem: The gate's error document. It is not verified.
    """

    def __init__(
        self, reason: str, message: str, *,
        status: int | None = None, retry_after: int | None = None, problem: dict[str, Any] | None = None,
    ) -> None:
        self.message = "".join(c if c.isprintable() else " " for c in message[:800])
        super().__init__(reason, self.message)
        self.reason = reason
        self.retryable = reason in RETRYABLE
        self.retry_after = retry_after
        self.status = status
        self.problem = problem or {}

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


def check(condition: object, reason: str, message: str) -> None:
    if not condition:
        raise DcannError(reason, message)
