# changes.py: a daily job for many grants, which checks only those that are due
import json
import logging
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from os import environ as env
from pathlib import Path
from typing import Any

from dcann import Company, DcannError

key = Path("sign.pem").read_bytes()
company = Company(id=env["COMPANY"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)  # for the demo
now = time.time()
failures: list[Path] = []
unconfirmed: set[Path] = set()  # paused, or not checked although its provider's feed is unreadable


def load(file: Path) -> dict[str, Any] | None:
    try:
        row = json.loads(file.read_text())
        return row | {name: str(row[name]) for name in ("text", "name", "provider")}
    except (OSError, ValueError, KeyError, TypeError) as error:
        logging.error("%s: not a stored grant: %r", file, error)
        failures.append(file)
        return None


def save(file: Path, value: object) -> None:
    new = file.with_name(f".{file.name}.new")  # a failed write must leave the file whole
    with new.open("w") as out:
        json.dump(value, out)
        out.flush()
        os.fsync(out.fileno())
    new.replace(file)


def update(file: Path, **fields: object) -> None:
    rows[file].update(fields)
    save(file, rows[file])


def mark_changed(provider: str, stored: list[Path]) -> None:
    def mark_all() -> None:
        for file in stored:
            update(file, due=0)

    changes = company.changes(provider, cursors.get(provider), on_reset=mark_all)
    for file in stored:
        if rows[file]["name"] in changes.grants:
            update(file, due=0)
    cursors[provider] = changes.cursor


def check(file: Path) -> None:
    status = company.status(rows[file]["text"], deadline=10)
    grant = status.grant
    if status.state == "active":
        due = min(now + 7 * 86_400, grant.expires_at.timestamp()) if grant.name == rows[file]["name"] else 0
        update(file, text=grant.text, name=grant.name, provider=grant.provider, due=due)
    if status.state == "paused":
        unconfirmed.add(file)
    else:
        unconfirmed.discard(file)
    if status.state == "ended":
        file.unlink()  # first delete all data that you have read under this grant
    if status.state != "active":
        print(f"{status.state} {file}: {status.reason}")


def sync(provider: str) -> None:
    stored = [file for file, row in rows.items() if row["provider"] == provider]
    try:
        mark_changed(provider, stored)
    except (DcannError, OSError) as error:
        logging.error("%s: %s", provider, error)
        unconfirmed.update(stored)

    for file in stored:
        try:
            if rows[file].get("due", 0) <= now:
                check(file)
        except (DcannError, OSError, TypeError) as error:
            logging.error("%s: %s", provider, error)
            failures.append(file)


rows = {file: row for file in Path("grants").glob("[!.]*") if file.is_file() and (row := load(file))}
cursor_file = Path("cursors.json")
cursors = json.loads(cursor_file.read_text()) if cursor_file.exists() else {}
with ThreadPoolExecutor(max_workers=100) as pool:
    list(pool.map(sync, {row["provider"] for row in rows.values()}))
save(cursor_file, cursors)
if failures or len(unconfirmed) > len(rows) / 10:
    sys.exit(1)
