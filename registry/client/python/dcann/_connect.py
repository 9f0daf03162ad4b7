"""Opens TCP connections. socket.create_connection waits for a dead address before it tries the next."""

import math
import socket
import threading
from collections.abc import Callable
from concurrent.futures import FIRST_COMPLETED, Future, wait
from functools import partial
from itertools import zip_longest
from typing import TypeVar
from urllib.parse import SplitResult

from ._deadline import Deadline, seconds_until

T = TypeVar("T")

ATTEMPT_DELAY = 0.25


def connect_to(deadline: Deadline, url: SplitResult, timeout: float) -> socket.socket:
    """Connect to a trusted server."""
    addresses = addresses_of(deadline, url)
    return connect(addresses, port_of(url), deadline.limit(timeout))


def connect(addresses: list[str], port: int, end: float) -> socket.socket:
    """Connect to the first address that responds. end is on the clock time.monotonic."""
    return race(addresses, lambda address: socket.create_connection((address, port), seconds_until(end)))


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


def race(addresses: list[str], open_one: Callable[[str], socket.socket]) -> socket.socket:
    """Start an attempt every 250 ms, or as soon as one has failed, and keep the earlier ones running (RFC 8305).

    If all fail, raise the error of the first.
    """
    if len(addresses) == 1:
        return open_one(addresses[0])

    waiting = alternate_families(addresses)
    running: set[Future[socket.socket]] = set()
    started = []
    try:
        while waiting or running:
            if waiting:
                started.append(in_thread(partial(open_one, waiting.pop(0))))
                running.add(started[-1])

            for attempt in wait(running, ATTEMPT_DELAY if waiting else None, FIRST_COMPLETED).done:
                running.remove(attempt)
                if not attempt.exception():
                    return attempt.result()
        return started[0].result()
    finally:
        for attempt in running:
            attempt.add_done_callback(close_unused)


def close_unused(attempt: Future[socket.socket]) -> None:
    if not attempt.exception():
        attempt.result().close()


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
