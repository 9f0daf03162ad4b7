# customers.py keeps the records of your customers fresh in customers.db. Run one copy of it.
# Your application inserts and deletes identifiers in the table customers, and reads the view usable.
import json
import os
import re
import sqlite3
import sys
import time
from base64 import b64encode
from datetime import datetime
from http.client import HTTPException
from typing import Any
from urllib.error import HTTPError
from urllib.parse import unquote_to_bytes, urlsplit
from urllib.request import Request, urlopen

url = urlsplit(os.environ["RESOLVER"].rstrip("/"))  # it may have USER:PASSWORD@, for a proxy in front of the resolver
credentials, _, host = url.netloc.rpartition("@")
if re.fullmatch(r"localhost|127(\.\d+){3}|::1", url.hostname or ""):
    os.environ["no_proxy"] = "*"  # urllib would send even this host's requests to http_proxy

RESOLVER = url._replace(netloc=host).geturl()
RATE = float(os.environ.get("RATE", 50))  # lookups a second: half of the resolver's --misses-per-second
BURST = 100 * RATE
RESERVE = 20 * RATE  # the part of the burst that is only for customers whose own token has changed
BATCH = 200  # small, because the feed is not read during a batch
DAY = 86400
NO_TOKENS = "the result is stale or incomplete, or the resolver does not follow the country of the passport or of a provider"

db = sqlite3.connect("customers.db", timeout=60)
db.executescript("""
    PRAGMA journal_mode = WAL;
    CREATE TABLE IF NOT EXISTS customers (
        id TEXT PRIMARY KEY NOT NULL, record TEXT,
        problem TEXT,  -- why the last lookup has left the row unusable
        clean INTEGER DEFAULT 0,  -- the feed has shown no change since the record was looked up
        due REAL DEFAULT 0, urgent INTEGER DEFAULT 0, failures INTEGER DEFAULT 0);
    CREATE INDEX IF NOT EXISTS queue ON customers (urgent, due);
    CREATE TABLE IF NOT EXISTS watch (token TEXT, id TEXT, PRIMARY KEY (token, id)) WITHOUT ROWID;
    CREATE INDEX IF NOT EXISTS watcher ON watch (id);
    CREATE TRIGGER IF NOT EXISTS forget AFTER DELETE ON customers BEGIN DELETE FROM watch WHERE id = old.id; END;
    CREATE TABLE IF NOT EXISTS countries (code TEXT PRIMARY KEY, as_of REAL);
    CREATE TABLE IF NOT EXISTS feed (cursor TEXT);
    CREATE VIEW IF NOT EXISTS usable AS SELECT id, record FROM customers WHERE clean AND NOT EXISTS (
        SELECT 1 FROM watch LEFT JOIN countries ON code = substr(token, 1, 2)
        WHERE watch.id = customers.id AND coalesce(as_of, 0) < strftime('%s', 'now') - 90);
""")


def call(path: str, body: list[str] | None = None) -> Any:
    data = json.dumps(body).encode() if body else None
    request = Request(RESOLVER + path, data, {"Content-Type": "application/json", "User-Agent": "dcann-customers"})
    if credentials:
        request.add_unredirected_header("Authorization", "Basic " + b64encode(unquote_to_bytes(credentials)).decode())

    try:
        with urlopen(request, timeout=30) as response:
            return json.load(response)
    except HTTPError as error:
        print(f"{error.code}: {error.read(1000).decode(errors='replace')}", file=sys.stderr)
        raise


def read_changes(wait: bool) -> tuple[str, bool]:
    after = "".join(f"&after={cursor}" for (cursor,) in db.execute("SELECT cursor FROM feed"))
    feed = call(f"/v1/changes?wait={json.dumps(wait)}{after}")

    with db:  # one transaction: a cursor must never be stored without its changes
        dirty = "UPDATE customers SET clean = 0, due = 0, failures = 0"
        for code in feed["recheck"]:
            db.execute(f"{dirty} WHERE id GLOB ? OR id IN (SELECT id FROM watch WHERE token GLOB ?)",
                       (f"did:dcann:{code}:*", f"{code}:*"))
        for token in feed["changed"]:
            ids = db.execute("SELECT id FROM watch WHERE token = ?", (token,)).fetchall()
            urgent = len(ids) == 1  # a provider's token matches all its customers, who must not delay a removed key
            db.executemany(f"{dirty}, urgent = urgent OR ? WHERE id = ?", [(urgent, id) for (id,) in ids])
        for code, as_of in feed["asOf"].items():
            seconds = datetime.strptime(as_of, "%Y-%m-%dT%H:%M:%S.%f%z").timestamp()
            db.execute("REPLACE INTO countries VALUES (?, ?)", (code, seconds))
        db.execute("REPLACE INTO feed (rowid, cursor) VALUES (1, ?)", (feed["cursor"],))
    return feed["cursor"], feed["more"]


def due_rows(urgent: bool, allowed: float, at: float) -> list[str]:
    limit = max(0, min(int(allowed), BATCH))
    rows = db.execute("SELECT id FROM customers WHERE urgent = ? AND due <= ? ORDER BY due LIMIT ?", (urgent, at, limit))
    return [id for (id,) in rows]


def look_up(ids: list[str], cursor: str) -> None:
    lines = call(f"/v1/resolve.json?after={cursor}", ids)

    with db:
        for id, line in zip(ids, lines, strict=True):
            if "watch" not in line:  # try again after 1 s, 2 s, 4 s and so on, and at least hourly
                problem = line.get("problem", {}).get("detail", NO_TOKENS)
                db.execute("""UPDATE customers SET problem = ?, clean = 0, due = ? + min(1 << min(failures, 12), 3600),
                    failures = failures + 1, urgent = urgent AND failures < 3 WHERE id = ?""", (problem, time.time(), id))
                continue
            db.execute("""UPDATE customers SET record = ?, problem = NULL, clean = 1, due = ?, urgent = 0, failures = 0
                WHERE id = ?""", (json.dumps(line["record"]), time.time() + DAY, id))
            db.execute("DELETE FROM watch WHERE id = ?", (id,))
            db.executemany("INSERT INTO watch SELECT ?, id FROM customers WHERE id = ?", [(t, id) for t in line["watch"]])


allowance, allowed_at = BURST, time.monotonic()
while True:
    try:
        soon = time.time() + 10  # the longest wait of the feed
        cursor, more = read_changes(wait=not (due_rows(True, 1, soon) or due_rows(False, 1, soon)))

        now = time.monotonic()
        allowance, allowed_at = min(allowance + (now - allowed_at) * RATE, BURST), now
        ids = due_rows(True, allowance, time.time()) or due_rows(False, allowance - RESERVE, time.time())
        allowance -= len(ids)
        if ids:
            look_up(ids, cursor)
        if len(ids) < BATCH and not more:
            time.sleep(0.2)
    except HTTPError as error:
        from_resolver = error.headers.get_content_type() == "application/problem+json"  # a proxy's page proves nothing
        if from_resolver and error.code < 500 and error.code not in (408, 429):
            sys.exit(1)
        seconds = error.headers.get("Retry-After", "")  # a proxy may send a date, or ask for hours
        time.sleep(min(max(int(seconds), 1), 60) if seconds.isdecimal() else 1)
    except (OSError, HTTPException, json.JSONDecodeError, UnicodeDecodeError) as error:
        print(f"the resolver cannot be reached: {error}", file=sys.stderr)
        time.sleep(1)
