"""The same as resolve in causes.mjs."""

import sys
from pathlib import Path

from dcann import Company, DcannError

url, id, key_file = sys.argv[1:]
try:
    Company(id=id, signing_key=Path(key_file).read_bytes(), resolver=url, max_retries=0).resolve(id)
except DcannError as error:
    print(error.cause_code or error)
