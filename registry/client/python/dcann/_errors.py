"""The library's one error type."""

from typing import Any, Literal

# The known values of DcannError.reason.
Reason = Literal[
    "aborted", "access-denied", "class-changed", "country-suspended", "country-unreachable", "damaged", "epoch-changed",
    "expired", "false-successor", "foreign-redirect", "frequency", "grantee-inactive", "internal", "invalid", "key-gone",
    "not-found", "outside-grant", "passport-inactive", "passport-moving", "paused", "private-address", "provider-inactive",
    "proxy-refused", "quota", "rate", "replaced", "reset", "resolver-unreachable", "revoked", "strand-gone", "too-large",
    "unauthorised", "unavailable", "unreachable", "unverifiable", "upstream", "use-not-accredited", "wrong-answer", "wrong-gate",
]

RETRYABLE = {
    "aborted", "country-unreachable", "frequency", "internal", "passport-moving", "paused", "rate",
    "resolver-unreachable", "unavailable", "unreachable", "unverifiable", "upstream",
}

# After these reasons, a write may have been stored, unless the error's cause says otherwise.
UNSETTLED = {"aborted", "internal", "unavailable", "unreachable", "upstream", "wrong-gate"}
OUTCOME_UNKNOWN = "outcome-unknown"


class DcannError(Exception):
    """Every failure of a Company or an Access. Branch on reason: the message may change, and may quote a vault.

    Attributes:
        reason: A stable code, such as "revoked", "access-denied" or "unreachable". A newer gate may send an unknown one.
        cause_code: A stable code that says why, such as "outcome-unknown" or "no-leader". A missing code promises nothing.
        retryable: Whether the same call may succeed later without any change.
        retry_after: How many seconds to wait, if the server has said so.
        status: The HTTP status, if a server has rejected the request.
        request_id: The response's X-Request-Id, by which the server's operator can find the request in the log.
        problem: The gate's error document. It is not verified.
    """

    def __init__(
        self, reason: str, message: str, *,
        status: int | None = None, retry_after: int | None = None, problem: dict[str, Any] | None = None,
        request_id: str | None = None, cause_code: str | None = None,
    ) -> None:
        self.message = "".join(c if c.isprintable() else " " for c in message[:800])
        super().__init__(reason, self.message)
        self.reason = reason
        self.cause_code = cause_code
        self.retryable = reason in RETRYABLE
        self.retry_after = retry_after
        self.status = status
        self.request_id = request_id
        self.problem = problem or {}

    def has_reason(self, *reasons: Reason) -> bool:
        """Whether the reason is one of these. Unlike with ==, a type checker rejects a misspelt one."""
        return self.reason in reasons

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


def may_be_stored(error: DcannError) -> bool:
    """Whether the write that has failed with this error may have been stored."""
    return error.cause_code == OUTCOME_UNKNOWN if error.cause_code else error.reason in UNSETTLED


def check(condition: object, reason: str, message: str) -> None:
    if not condition:
        raise DcannError(reason, message)
