"""Lists and reads files and records under a grant."""

import base64
import hashlib
import json
import re
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from ._deadline import Deadline
from ._errors import DcannError, check
from ._gate import is_file, read_json
from ._grants import Grant, describe
from ._http import Chunks, Reply, read_all
from ._rules import JSON, integer, is_month, matches, members, or_null
from ._session import Session
from ._shapes import claimed_signer, month_of_file, parse_records, shape_named

MAX_BYTES = 16 << 20

# These limit the time and memory that a gate's listing can take.
MAX_PAGES = 10_000
MAX_RECORD_FILES = 100_000
is_cursor = matches(r"[^\ud800-\udfff]{0,2048}")
is_short = or_null(matches(r".{0,64}"))

# A part of a file name (apps/FORMAT.md, "Files"). No server or disk can read it as another path.
SEGMENT = r"(?![. ]*(;|/|$))(?!(\.|%2[eE])+(/|$))[^/\\\x00-\x1f\x7f-\x9f\ud800-\udfff]{1,255}"
is_file_name = matches(rf"(?=.{{1,1024}}$){SEGMENT}(/{SEGMENT})*")
is_item = members({"name": matches(SEGMENT + "/?")}, {"size": integer(-1, 2**63), "modified": is_short, "sha256": is_short})
is_page = members({"items": lambda items: isinstance(items, list) and all(map(is_item, items))}, {"next": or_null(is_cursor)})


@dataclass(frozen=True)
class VaultFile:
    """A listed file. strand is the granted folder that has it, modified an RFC 3339 time, and sha256 hexadecimal."""

    name: str
    strand: str
    size: int
    modified: str | None = None
    sha256: str | None = None


OnSkipped = Callable[[VaultFile, int], object]


class Access:
    """Reads under one grant and its successors. Get it from Company.accept or Company.resume.

    It is thread-safe. Keep it for further reads, since it caches the access token. deadline is as for Company's methods.
    files, stream and records do their I/O as you iterate, and their deadline includes that time.
    """

    def __init__(self, session: Session) -> None:
        self._session = session

    @property
    def grant(self) -> Grant:
        """The verified grant, or its newest successor."""
        return describe(self._session.connection.grant)

    def files(self, *, deadline: float | None = None) -> Iterator[VaultFile]:
        """List all granted files, including those in subfolders. Pages are fetched as you iterate."""
        return self._files(Deadline(deadline))

    def read(self, file: VaultFile | str, *, max_bytes: int = MAX_BYTES, deadline: float | None = None) -> bytes:
        """Read a whole file, and check its digest. A name is enough if the grant has one strand."""
        return self._read(Deadline(deadline), file, max_bytes)

    def stream(self, file: VaultFile | str, *, deadline: float | None = None) -> Generator[bytes, None, None]:
        """Read a file of any size in chunks. The digest is checked after the last chunk, so discard them after an error."""
        return self._stream(Deadline(deadline), file)

    def records(
        self, shape: str, *, from_month: str | None = None, to_month: str | None = None,
        on_skipped: OnSkipped | None = None, deadline: float | None = None,
    ) -> Iterator[dict[str, Any]]:
        """Yield the valid records of a shape, such as "purchase", oldest month first. Months are written 2026-01.

        on_skipped gets each file that has invalid lines, and their number. A file that is damaged or larger than 16 MiB is
        left out, and its error is raised at the end. Sellers' signatures on records are not verified.
        """
        return self._records(Deadline(deadline), shape, from_month or "0000-01", to_month or "9999-12", on_skipped)

    def _files(self, deadline: Deadline) -> Iterator[VaultFile]:
        connection, _ = self._session.current(deadline)
        for strand in connection.paths:
            yield from self._list(deadline, strand, "")

    def _read(self, deadline: Deadline, file: VaultFile | str, max_bytes: int) -> bytes:
        strand, name = self._locate(file)
        route = encode_name(name)
        return self._session.get(deadline, strand, route, lambda reply: read_all(content_of(reply, name), max_bytes, name))

    def _stream(self, deadline: Deadline, file: VaultFile | str) -> Chunks:
        strand, name = self._locate(file)
        yield from self._session.get(deadline, strand, encode_name(name), lambda reply: content_of(reply, name))

    def _records(self, deadline: Deadline, shape: str, first: str, last: str, on_skipped: OnSkipped | None) -> Iterator[JSON]:
        signed: set[str] = set()  # a seller may repeat an append, so its records count once
        current_month = None
        left_out: DcannError | None = None

        for file, month in self._record_files(deadline, shape, first, last):
            try:
                content = self._read(deadline, file, MAX_BYTES)
            except DcannError as error:
                if error.reason in ("damaged", "too-large"):
                    left_out = left_out or error
                elif error.reason != "not-found":  # deleted since the listing
                    raise
                continue

            if month != current_month:
                signed.clear()
            current_month = month

            records, skipped = parse_records(shape_named(shape), content, month)
            if skipped and on_skipped:
                on_skipped(file, skipped)

            signer = claimed_signer(content)
            for record in records:
                if signer:
                    key = signer + json.dumps(record)
                    if key in signed:
                        continue
                    signed.add(key)
                yield record

        if left_out:
            raise left_out

    def _record_files(self, deadline: Deadline, shape: str, first: str, last: str) -> list[tuple[VaultFile, str]]:
        is_range = is_month(first) and is_month(last) and first <= last
        check(is_range, "invalid", "from_month and to_month: expected months such as 2026-03, the earlier one first")
        needed, date_member, _ = shape_named(shape)

        connection, _ = self._session.current(deadline)
        claims = connection.grant.claims
        since = claims.get("since", "")
        is_covered = needed in claims["class"] and shape in claims.get("shapes", [shape])
        check(is_covered, "outside-grant", f"the grant does not cover {shape} records, which have the class {needed}")
        check(not date_member or since <= last, "outside-grant", f"the grant covers only records from {since} on")

        strands = [path for path, classes in connection.paths.items() if needed in classes]
        check(strands, "strand-gone", f"the grant currently covers no strand for {shape} records")

        files = []
        for strand in strands:
            for file in self._list(deadline, strand, f"{shape}/"):
                month = month_of_file(shape, file.name)
                if month is not None and (not date_member or max(first, since) <= month <= last):
                    files.append((file, month))
                check(len(files) <= MAX_RECORD_FILES, "too-large", f"more than {MAX_RECORD_FILES} files: read fewer months")
        return sorted(files, key=lambda found: found[0].name)

    def _list(self, deadline: Deadline, strand: str, start: str) -> Iterator[VaultFile]:
        pages = [(start, "")]
        for folder, after in pages:  # the loop also visits the pages that it appends
            page = self._page(deadline, strand, folder, after)
            for item in page["items"]:
                name = folder + shown_name(item["name"])
                if name.endswith("/"):
                    pages.append((name, ""))
                else:
                    yield VaultFile(name, strand, item.get("size", 0), item.get("modified"), item.get("sha256"))

            if page.get("next"):
                pages.append((folder, page["next"]))
            check(len(pages) <= MAX_PAGES, "too-large", f"the listing has more than {MAX_PAGES} folders and pages")

    def _page(self, deadline: Deadline, strand: str, folder: str, after: str) -> JSON:
        path = encode_name(folder[:-1]) + "/" if folder else ""
        route = f"{path}?after={quote(after, safe='')}"
        try:
            page = self._session.get(deadline, strand, route, lambda reply: read_json(reply, "items"))
        except DcannError as error:
            if folder and error.reason == "not-found":
                return {"items": []}
            raise

        advances = not after or page.get("next") != after
        check(is_page(page) and advances, "wrong-gate", "the gate returned an invalid listing")
        return page

    def _locate(self, file: VaultFile | str) -> tuple[str, str]:
        if isinstance(file, VaultFile):
            return file.strand, file.name
        paths = self._session.connection.grant.claims["paths"]
        check(len(paths) == 1, "invalid", "the grant has several strands: pass a file from files(), not a name")
        return paths[0], file


def encode_name(name: str) -> str:
    """In URLs and listings, U+2052 stands for a % that a server could decode again."""
    check(is_file_name(name), "invalid", f"invalid file name {name!r:.80}: expected one such as 2026/march.json")
    return quote(re.sub("%(?=[0-9a-fA-F]{2})", "\u2052", name))


def shown_name(stored: str) -> str:
    shown = re.sub("\u2052(?=[0-9a-fA-F]{2})", "%", stored)
    return shown if is_file_name(shown.rstrip("/")) else stored


def content_of(reply: Reply, name: str) -> Chunks:
    """Yield a file's chunks, and then check its digest (RFC 9530)."""
    digest = hashlib.sha256()
    with closing(reply.chunks):
        check(is_file(reply), "unreachable", f"the response for {name} is not from the vault's gate")
        for chunk in reply.chunks:
            digest.update(chunk)
            yield chunk

    expected = re.search(r"(?:^|,)\s*sha-256=:([^:]*):", reply.getheader("Repr-Digest", ""))
    is_intact = not expected or expected[1] == base64.b64encode(digest.digest()).decode()
    check(is_intact, "damaged", f"{name} does not match its digest")
