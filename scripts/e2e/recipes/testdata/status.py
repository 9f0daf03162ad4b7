"""The same as status.mjs."""

import sys
import time
from os import environ as env
from pathlib import Path

from dcann import Company

real_time = time.time
time.time = lambda: real_time() + int(env.get("CLOCK_SHIFT", 0))

key = Path(env["shop_key"]).read_bytes()
company = Company(id=env["shop"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)
status = company.status(sys.argv[1], deadline=int(env["DEADLINE"]))
print(status.state, status.reason or "-", status.grant.name)
