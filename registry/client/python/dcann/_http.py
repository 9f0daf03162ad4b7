"""HTTP with timeouts, size limits and bounded retries. It follows no redirect, and decompresses nothing.

It uses http.client, because it must choose the address that it connects to, and limit a response that trickles.
"""

import base64
import io
import json
import os
import random
import selectors
import socket
import ssl
import threading
import time
from collections.abc import Callable, Generator
from contextlib import closing
from email.utils import mktime_tz, parsedate_tz
from functools import cached_property, partial
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any, TypeVar, cast
from urllib.parse import SplitResult, unquote_to_bytes, urlsplit

from ._deadline import Deadline, seconds_until
from ._errors import DcannError, check
from ._rules import JSON, matches

T = TypeVar("T")
Chunks = Generator[bytes, None, None]
Dial = Callable[[Deadline, SplitResult, float], socket.socket]  # connects to a URL's host, with a timeout in seconds

CHUNK = 64 << 10
MAX_JSON = 8 << 20
MAX_INTERIM_RESPONSES = 100
MAX_IDLE_CONNECTIONS = 16  # for each server
MAX_IDLE_SECONDS = 30
FIRST_RETRY_DELAY = 0.5
MAX_RETRY_DELAY = 5
NETWORK_ERRORS = (OSError, HTTPException, ValueError)


class TimedReader(io.RawIOBase):
    """Reads a socket for timeout seconds, and never after end. A socket's own timeout starts again with every byte."""

    def __init__(self, sock: socket.socket, timeout: float, end: float) -> None:
        self._socket = sock
        self._file = sock.makefile("rb", buffering=0)
        self._timeout = timeout
        self._end = end
        self._received = 0
        self.restart_timeout()

    def restart_timeout(self) -> None:
        self._until = min(time.monotonic() + self._timeout, self._end)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        self._socket.settimeout(seconds_until(self._until))
        size = self._file.readinto(buffer)
        self._received += size or 0
        return size

    def tell(self) -> int:
        return self._received

    def close(self) -> None:
        self._file.close()
        super().close()


class ReplyBuffer(io.BufferedReader):
    """Notes whether it has read beyond the response. http.client closes it at the response's end."""

    has_surplus = False

    def close(self) -> None:
        if not self.closed:
            self.has_surplus = self.tell() < self.raw.tell()
        super().close()


class Reply(HTTPResponse):
    """A final response. Read it through chunks, which releases the connection at its end."""

    chunks: Chunks

    def __init__(self, sock: socket.socket, *args: Any, timeout: float, end: float, **kwargs: Any) -> None:
        super().__init__(sock, *args, **kwargs)
        self.fp.close()
        self.reader = TimedReader(sock, timeout, end)
        self._buffer = ReplyBuffer(self.reader)
        self.fp = self._buffer

    def begin(self) -> None:
        """Skip interim responses. http.client takes all but 100 for the final one, which would then reach the next caller."""
        for _ in range(MAX_INTERIM_RESPONSES):
            super().begin()
            if self.status >= 200:
                return
            if self.status == 101:
                raise HTTPException("the server has switched protocols")
            self.headers = cast(Any, None)  # or begin does nothing
        raise HTTPException("too many interim responses")

    def ended_exactly(self) -> bool:
        """Whether the response that was just read had one clear length, and nothing has followed it."""
        lengths = [name for name in self.headers.keys() if name.lower() in ("content-length", "transfer-encoding")]
        return len(lengths) == 1 and not self._buffer.has_surplus

    @property
    def date(self) -> int | None:
        return parse_date(self.headers.get("Date", ""))

    @property
    def retry_after(self) -> int | None:
        value = self.headers.get("Retry-After", "")
        if matches(r"\d{1,9}")(value):
            return int(value)

        seconds = (parse_date(value) or 0) - (self.date or int(time.time()))
        return seconds if seconds > 0 else None

    @property
    def request_id(self) -> str | None:
        """The X-Request-Id, if it is safe to log."""
        value = self.getheader("X-Request-Id", "").strip()
        return value if matches(r"[\w.-]{1,64}")(value) else None

    def json(self) -> JSON:
        """Return the body's JSON object, or an empty one for anything else, such as a proxy's page."""
        try:
            value = json.loads(read_all(self.chunks, MAX_JSON, "the response"))
        except (ValueError, RecursionError):
            return {}
        return value if isinstance(value, dict) else {}


def parse_date(text: str) -> int | None:
    try:
        parts = parsedate_tz(text)
        return mktime_tz(parts) if parts else None
    except (ValueError, OverflowError):
        return None


def basic_authorization(credentials: str) -> str:
    """Return the header's value for the percent-encoded USER:PASSWORD of a URL (RFC 7617)."""
    user, _, password = credentials.partition(":")
    return "Basic " + base64.b64encode(unquote_to_bytes(f"{user}:{password}")).decode()


def read_all(chunks: Chunks, max_bytes: int, what: str) -> bytes:
    content = bytearray()
    with closing(chunks):
        for chunk in chunks:
            content += chunk
            check(len(content) <= max_bytes, "too-large", f"{what} is larger than the limit of {max_bytes} bytes")
    return bytes(content)


class Transport:
    """A thread-safe pool of connections to one kind of server. reason is that of a network failure."""

    def __init__(self, timeout: float, max_retries: int, reason: str, dial: Dial) -> None:
        self._timeout = timeout
        self._max_retries = max_retries
        self._reason = reason
        self._dial = dial

        self._lock = threading.Lock()
        self._idle: dict[tuple[int, str, str], list[tuple[HTTPConnection, float]]] = {}

    def send(self, deadline: Deadline, method: str, address: str, headers: dict[str, str], body: bytes | None = None) -> Reply:
        deadline.check()
        url = urlsplit(address)
        target = f"{url.path}?{url.query}" if url.query else url.path
        connection = None
        try:
            connection = self._take_idle(url) or self._connect(deadline, url)
            connection.sock.settimeout(seconds_until(deadline.limit(self._timeout)))
            connection.response_class = cast(Any, partial(Reply, timeout=self._timeout, end=deadline.end))
            connection.request(method, target, body, {"Host": url.netloc, "User-Agent": "dcann-python", **headers})
            reply = cast(Reply, connection.getresponse())
        except NETWORK_ERRORS as error:
            if connection:
                connection.close()
            deadline.check()
            raise DcannError(self._reason, f"the request to {url.netloc} failed: {error}") from error

        reply.chunks = self._chunks(deadline, url, connection, reply)
        next(reply.chunks)  # starts the generator, so that closing it closes the connection
        return reply

    def retrying(self, deadline: Deadline, call: Callable[[], T]) -> T:
        """Repeat a call after retryable errors. A long Retry-After is left to the application."""
        for retries in range(self._max_retries):
            try:
                return call()
            except DcannError as error:
                backoff = min(FIRST_RETRY_DELAY * 2**retries, MAX_RETRY_DELAY) * random.uniform(0.5, 1)
                delay = max(backoff, error.retry_after or 0)
                if not error.retryable or delay > MAX_RETRY_DELAY:
                    raise
            time.sleep(min(delay, deadline.remaining()))
        return call()

    def close(self) -> None:
        with self._lock:
            pools = list(self._idle.values())
            self._idle.clear()
        for pool in pools:
            for connection, _ in pool:
                connection.close()

    @cached_property
    def _tls(self) -> ssl.SSLContext:
        return ssl.create_default_context()

    def _connect(self, deadline: Deadline, url: SplitResult) -> HTTPConnection:
        sock = self._dial(deadline, url, self._timeout)
        sock.settimeout(seconds_until(deadline.limit(self._timeout)))
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if url.scheme == "https":
            sock = self._tls.wrap_socket(sock, server_hostname=url.hostname)

        connection = HTTPConnection(url.netloc)
        connection.auto_open = 0  # it must never resolve the name itself
        connection.sock = sock
        return connection

    def _chunks(self, deadline: Deadline, url: SplitResult, connection: HTTPConnection, reply: Reply) -> Chunks:
        is_complete = False
        try:
            yield b""
            while chunk := reply.read(CHUNK):
                yield chunk
                reply.reader.restart_timeout()
            if reply.length:
                raise ConnectionError("the connection was closed")
            is_complete = True
        except NETWORK_ERRORS as error:
            deadline.check()
            raise DcannError(self._reason, f"the response from {url.netloc} is incomplete: {error}") from error
        finally:
            reply.close()
            is_reusable = is_complete and reply.ended_exactly()
            if not is_reusable or not self._keep_idle(url, connection):
                connection.close()

    def _pool(self, url: SplitResult) -> list[tuple[HTTPConnection, float]]:
        return self._idle.setdefault((os.getpid(), url.scheme, url.netloc), [])  # a forked worker shares no socket

    def _keep_idle(self, url: SplitResult, connection: HTTPConnection) -> bool:
        with self._lock:
            if not connection.sock or len(self._pool(url)) >= MAX_IDLE_CONNECTIONS:
                return False
            self._pool(url).append((connection, time.monotonic() + MAX_IDLE_SECONDS))
            return True

    def _take_idle(self, url: SplitResult) -> HTTPConnection | None:
        while True:
            with self._lock:
                if not self._pool(url):
                    return None
                connection, expiry = self._pool(url).pop()

            if time.monotonic() < expiry and not is_readable(connection.sock):
                return connection
            connection.close()


def is_readable(sock: socket.socket) -> bool:
    """Whether the server has closed an idle connection, or sent bytes that belong to no request."""
    if isinstance(sock, ssl.SSLSocket) and sock.pending():
        return True
    with selectors.DefaultSelector() as selector:
        selector.register(sock, selectors.EVENT_READ)
        return bool(selector.select(0))
