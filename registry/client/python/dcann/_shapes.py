"""The standard kinds of record (apps/FORMAT.md, "Shapes"). The JSON Schemas in registry/shape have the same rules."""

import calendar
import hashlib
import json
import re
from typing import Any, NamedTuple

from ._errors import DcannError, check
from ._jws import JWS, to_base64
from ._rules import JSON, Rule, exactly, is_currency, is_month, matches, members

CLASS_PREFIX = "https://w3id.org/dpv/pd#"
MAX_LINE = 64 << 10
CLOCK = r"T([01]\d|2[0-3]):[0-5]\d:[0-5]\dZ"


class Shape(NamedTuple):
    data_class: str
    date_member: str | None
    is_valid: Rule


def date(suffix: str = "") -> Rule:
    has_format = matches(r"\d{4}-(0[1-9]|1[0-2])-\d\d" + suffix)

    def is_valid(value: Any) -> bool:
        if not has_format(value):
            return False
        year, month, day = map(int, value[:10].split("-"))
        return 1 <= day <= calendar.monthrange(year, month)[1]
    return is_valid


def is_quantity(value: Any) -> bool:
    return type(value) in (int, float) and 1 <= value <= 10**9 and value == int(value)


def is_address(value: Any) -> bool:
    parts = texts("street_address", "locality", "region", "postal_code", "country", "formatted")
    return members({}, parts)(value) and any(part in value for part in parts)


def texts(*names: str) -> dict[str, Rule]:
    return dict.fromkeys(names, matches(r".{1,1000}"))


def define(data_class: str, date_member: str | None, required: dict[str, Rule], optional: dict[str, Rule]) -> Shape:
    return Shape(CLASS_PREFIX + data_class, date_member, members({"id": matches(r"[\w-]{1,64}"), **required}, optional))


is_amount = matches(r"-?(0|[1-9]\d{0,14})(\.\d{1,8})?")
is_duration = matches(r"PT\d{1,7}S")
is_signature = exactly(dcann_signature=matches(".*"))

SHAPES = {
    "name": define("Name", None, texts("name"), texts("given_name", "family_name")),
    "email": define("EmailAddress", None, {"email": matches(r"[^@\x00-\x20]{1,64}@[^@\x00-\x20]{1,255}")}, {}),
    "address": define("PhysicalAddress", None, {"address": is_address}, {}),
    "purchase": define(
        "PurchasesAndSpendingHabit", "orderDate",
        {"orderDate": date(), "orderQuantity": is_quantity, "price": is_amount, "priceCurrency": is_currency,
         **texts("seller", "name")},
        texts("orderNumber", "productID"),
    ),
    "transaction": define(
        "Transaction", "bookingDate",
        {"bookingDate": date(), "transactionAmount": members({"amount": is_amount, "currency": is_currency})},
        {"valueDate": date(), **texts("creditorName", "debtorName", "remittanceInformationUnstructured")},
    ),
    "listening": define(
        "FavouriteMusic", "endTime",
        {"endTime": date(CLOCK), **texts("name")},
        {"duration": is_duration, **texts("byArtist", "inAlbum")},
    ),
    "viewing": define(
        "TVViewingBehaviour", "endTime",
        {"endTime": date(f"({CLOCK})?"), **texts("name")},
        {"duration": is_duration},
    ),
}


def shape_named(name: str) -> Shape:
    check(name in SHAPES, "invalid", f"unknown shape {name!r:.80}: expected one of {', '.join(SHAPES)}")
    return SHAPES[name]


def month_of_file(shape: str, name: str) -> str | None:
    """Return the month in a file's name, "" for a shape without dates, or None if the file has no records."""
    if not SHAPES[shape].date_member:
        return "" if name == f"{shape}/current.ndjson" else None
    found = re.fullmatch(rf"{shape}/(.{{7}})\.[a-z0-9-]+\.ndjson", name)
    return found[1] if found and is_month(found[1]) else None


def refuse_constant(name: str) -> None:
    raise ValueError(f"{name} is not JSON")


def is_well_formed(record: JSON) -> bool:
    """Whether no string has a lone surrogate, which UTF-8 cannot encode."""
    try:
        json.dumps(record, ensure_ascii=False).encode()
    except (UnicodeEncodeError, RecursionError):
        return False
    return True


def parse_line(line: bytes) -> Any:
    try:
        return json.loads(line.decode(), parse_constant=refuse_constant) if len(line) <= MAX_LINE else None
    except (ValueError, RecursionError):
        return None


def parse_records(shape: Shape, content: bytes, month: str) -> tuple[list[JSON], int]:
    """Return a file's valid records, and the number of its invalid lines."""
    records: list[JSON] = []
    skipped = 0
    for line in re.split(rb"\r?\n", content.removeprefix(b"\xef\xbb\xbf")):
        if not line.strip(b" \t\r"):
            continue
        record = parse_line(line)
        if is_signature(record):
            continue

        if not shape.is_valid(record):
            skipped += 1
        elif shape.date_member and not record[shape.date_member].startswith(month):
            skipped += 1
        elif not shape.date_member and (records or month):
            skipped += 1
        else:
            records.append(record)

    valid = list(filter(is_well_formed, records))
    return valid, skipped + len(records) - len(valid)


def claimed_signer(content: bytes) -> str | None:
    """Return the seller that a file's signature names, if the signature is for these lines. It is not verified."""
    lines, line_end, last = content.rstrip().rpartition(b"\n")
    signature = parse_line(last)
    if not is_signature(signature):
        return None

    try:
        claims = JWS(signature["dcann_signature"], "signature", "invalid").claims
    except DcannError:
        return None
    digest = to_base64(hashlib.sha256(lines + line_end).digest())
    return str(claims.get("iss")) if claims.get("s256") == digest else None
