# daily.py
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from os import environ as env
from pathlib import Path

from dcann import Company, DcannError

key = Path("sign.pem").read_bytes()
company = Company(id=env["COMPANY"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)  # for the demo


def load(file: Path) -> dict[str, str]:
    try:
        row = json.loads(file.read_text())
        return {"text": str(row["text"]), "provider": str(row["provider"])}
    except (OSError, ValueError, KeyError, TypeError):
        return {"text": "", "provider": ""}  # status rejects it, and the other grants are still checked


def save(file: Path, row: dict[str, str]) -> None:
    new = file.with_name(f".{file.name}.new")  # a failed write must leave the stored grant whole
    with new.open("w") as out:
        json.dump(row, out)
        out.flush()
        os.fsync(out.fileno())
    new.replace(file)


def try_check(file: Path) -> str:
    try:
        return check(file)
    except (DcannError, OSError) as error:
        print(f"failed {file}: {error}", file=sys.stderr)
        return "failed"


def check(file: Path) -> str:
    status = company.status(rows[file]["text"], deadline=10)
    grant = status.grant
    if status.state == "active" and grant.text != rows[file]["text"]:  # a successor
        save(file, {"text": grant.text, "name": grant.name, "provider": grant.provider})
    if status.state == "ended":
        file.unlink()  # first delete all data that you have read under this grant
    if status.state != "active":
        print(f"{status.state} {file}: {status.reason}")
    return status.state


def check_provider(provider: str) -> list[str]:
    return [try_check(file) for file, row in rows.items() if row["provider"] == provider]


rows = {file: load(file) for file in Path("grants").glob("[!.]*") if file.is_file()}
with ThreadPoolExecutor(max_workers=100) as pool:
    providers = {row["provider"] for row in rows.values()}
    states = [state for checked in pool.map(check_provider, providers) for state in checked]
if "failed" in states or states.count("paused") > len(states) / 10:
    sys.exit(1)
