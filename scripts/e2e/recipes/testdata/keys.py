"""Prints the IDs of a passport's keys from a fresh lookup, or the reason for its failure."""

import sys
from os import environ as env
from pathlib import Path

from dcann import Company, DcannError

passport = sys.argv[1]
company = Company(id=passport, signing_key=Path("new.pem").read_bytes(), resolver=env["RESOLVER"], max_retries=0)
try:
    print(*(key["id"] for key in company.resolve(passport, fresh=True)["record"]["keys"]))
except DcannError as error:
    print(error.reason)
