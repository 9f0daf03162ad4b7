# daily.py
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from os import environ as env
from pathlib import Path

from dcann import Company, DcannError

key = Path("sign.pem").read_bytes()
company = Company(id=env["COMPANY"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)  # for the demo


def load(file: Path) -> dict[str, str]:
    try:
        return json.loads(file.read_text())
    except ValueError:
        return {"text": "", "provider": ""}  # status rejects it, and the other grants are still checked


def check(file: Path) -> str:
    try:
        status = company.status(rows[file]["text"], deadline=10)
    except DcannError as error:
        print(f"failed {file}: {error}", file=sys.stderr)
        return "failed"

    grant = status.grant
    if status.state == "active" and grant.text != rows[file]["text"]:  # a successor
        file.write_text(json.dumps({"text": grant.text, "name": grant.name, "provider": grant.provider}))
    if status.state == "ended":
        file.unlink()  # first delete all data that you have read under this grant
    if status.state != "active":
        print(f"{status.state} {file}: {status.reason}")
    return status.state


def check_provider(provider: str) -> list[str]:
    return [check(file) for file, row in rows.items() if row["provider"] == provider]


rows = {file: load(file) for file in Path("grants").iterdir()}
with ThreadPoolExecutor(max_workers=100) as pool:
    providers = {row["provider"] for row in rows.values()}
    states = [state for checked in pool.map(check_provider, providers) for state in checked]
if "failed" in states or states.count("paused") > len(states) / 10:
    sys.exit(1)
