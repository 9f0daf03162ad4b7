"""Reads a gate's feed for the names of ended grants (apps/FORMAT.md, "News and notices").

It verifies no receipt: that takes the provider's former keys, which a resolver does not serve.
"""

import time
from dataclasses import dataclass
from urllib.parse import urlencode

from ._deadline import Deadline
from ._errors import check
from ._gate import read_json
from ._jws import JWS
from ._rules import is_name, matches, members, or_null
from ._vaults import Vaults

# These limit the time and memory that a feed can take.
MAX_PAGES = 1000
MAX_RECEIPTS = 1000

is_feed_cursor = matches(r"[!-~]{0,128}")
is_line = members({"receipt": matches(".*")})
is_page = members(
    {"next": is_feed_cursor},
    {"receipts": or_null(lambda lines: isinstance(lines, list) and len(lines) <= MAX_RECEIPTS and all(map(is_line, lines)))},
)


@dataclass(frozen=True)
class Changes:
    """grants has names, as in access.grant.name. Store cursor only with or after what you do about them."""

    grants: list[str]
    cursor: str


def read_feed(deadline: Deadline, vaults: Vaults, provider: str, cursor: str) -> tuple[Changes, bool]:
    """Read a feed to its end. The second result is False if grants may have ended that the first does not name."""
    login = vaults.login(deadline, provider)

    names = []
    was_reset = False
    for _ in range(MAX_PAGES):
        if time.time() >= login.renew_at:
            login = vaults.login(deadline, provider)
        route = "dcann/news?" + urlencode({"after": cursor, "rewind": "short"})
        page = login.gate.call(deadline, "GET", route, login.token, lambda reply: read_json(reply, "next"))

        advances = page["next"] != cursor or page.get("reset") or not page.get("more")
        check(is_page(page) and advances, "wrong-gate", "the gate returned an invalid page of its grant feed")

        for line in page.get("receipts") or []:
            receipt = JWS(line["receipt"], "receipt in the grant feed", "wrong-gate").claims
            if receipt.get("event") in ("revoked", "replaced") and is_name(receipt.get("grant")):
                names.append(receipt["grant"])
        was_reset = was_reset or bool(page.get("reset"))
        cursor = page["next"]
        if not page.get("more"):
            break

    is_complete = not was_reset and not page.get("more")
    return Changes(list(dict.fromkeys(names)), cursor), is_complete
