"""The same as read.mjs."""

import sys
import time
import traceback
from os import environ as env
from pathlib import Path

from dcann import Company, DcannError

real_time = time.time
time.time = lambda: real_time() + int(env.get("CLOCK_SHIFT", 0))

company = Company(
    id=env["shop"], signing_key=Path(env["shop_key"]).read_bytes(), resolver=env["RESOLVER"],
    allow_localhost=True, max_retries=0, proxy=env.get("PROXY"), proxy_by_name=env.get("BY_NAME") == "true",
)
try:
    print(company.resume(sys.argv[1]).read("a.txt").decode())
except DcannError as error:
    print(error.reason)
    traceback.print_exc()
