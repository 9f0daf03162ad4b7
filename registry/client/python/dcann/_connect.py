"""Opens TCP connections to the addresses that a caller has resolved and checked."""

import math
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, wait
from itertools import zip_longest
from typing import TypeVar
from urllib.parse import SplitResult

from ._deadline import Deadline, seconds_until
from ._errors import DcannError

T = TypeVar("T")

ATTEMPT_TIMEOUT = 2.0  # seconds for an address's first turn, if others are waiting


def connect_to(deadline: Deadline, url: SplitResult, timeout: float) -> socket.socket:
    """Connect to a trusted server."""
    addresses = addresses_of(deadline, url)
    return connect(addresses, port_of(url), deadline.limit(timeout))


def connect(addresses: list[str], port: int, end: float) -> socket.socket:
    """Connect to the first address that responds. end is on the clock time.monotonic."""
    return try_each(addresses, end, lambda address, end: socket.create_connection((address, port), seconds_until(end)))


def port_of(url: SplitResult) -> int:
    return url.port or (443 if url.scheme == "https" else 80)


def addresses_of(deadline: Deadline, url: SplitResult) -> list[str]:
    """Resolve a name. The option timeout does not apply: if a name server is down, the system asks the next only after 5 s."""
    def look_up() -> list[str]:
        return [str(found[4][0]) for found in socket.getaddrinfo(url.hostname, None, type=socket.SOCK_STREAM)]

    if deadline.end == math.inf:
        return look_up()

    lookup = in_thread(look_up)  # getaddrinfo cannot be interrupted
    while not lookup.done():
        wait([lookup], deadline.remaining())
    return lookup.result()


def try_each(addresses: list[str], end: float, open_one: Callable[[str, float], socket.socket]) -> socket.socket:
    """Call open_one with each address and the end of its attempt, until one succeeds. Otherwise raise the first one's error."""
    errors: dict[str, Exception] = {}
    waiting = [(address, ATTEMPT_TIMEOUT) for address in alternate_families(addresses)]
    while waiting:
        address, seconds = waiting.pop(0)
        limit = min(end, time.monotonic() + seconds) if waiting else end
        try:
            return open_one(address, limit)
        except (OSError, DcannError) as error:
            errors[address] = error
            if limit < end and isinstance(error.__cause__ or error, TimeoutError):  # it may only be slow
                waiting.append((address, 4 * seconds))
    raise errors[addresses[0]]


def alternate_families(addresses: list[str]) -> list[str]:
    first_is_ipv6 = ":" in addresses[0]
    preferred = [address for address in addresses if (":" in address) == first_is_ipv6]
    others = [address for address in addresses if (":" in address) != first_is_ipv6]
    return [address for pair in zip_longest(preferred, others) for address in pair if address]


def in_thread(call: Callable[[], T]) -> Future[T]:
    """Unlike an executor's thread, this one does not delay the process's exit."""
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(call())
        except Exception as error:
            future.set_exception(error)

    try:
        threading.Thread(target=run, daemon=True).start()
    except RuntimeError:  # as in an atexit handler
        run()
    return future
