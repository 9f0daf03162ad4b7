"""Limits the time of a whole call. Internal functions take its Deadline as their first argument."""

import math
import time

from ._errors import check

MAX_SECONDS = 7 * 86400  # more is probably a point in time


class Deadline:
    """The end of a call, on the clock time.monotonic."""

    def __init__(self, seconds: float | None) -> None:
        is_valid = seconds is None or (isinstance(seconds, (int, float)) and seconds <= MAX_SECONDS)
        check(is_valid, "invalid", "deadline: expected the seconds from now, up to a week")
        self.end = math.inf if seconds is None else time.monotonic() + seconds

    def remaining(self) -> float:
        """Return the seconds that are left, or raise "aborted"."""
        seconds = self.end - time.monotonic()
        check(seconds > 0, "aborted", "the call's deadline has passed")
        return seconds

    def check(self) -> None:
        self.remaining()

    def half(self) -> "Deadline":
        """Return a deadline for a step that may take half of the remaining time."""
        return self if self.end == math.inf else Deadline(self.remaining() / 2)

    def limit(self, timeout: float) -> float:
        """Return the end of a step that may take timeout seconds."""
        return min(self.end, time.monotonic() + timeout)


def seconds_until(end: float) -> float:
    seconds = end - time.monotonic()
    if seconds <= 0:
        raise TimeoutError("timed out")
    return seconds
