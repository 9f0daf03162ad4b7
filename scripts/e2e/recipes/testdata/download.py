"""The same as download.mjs."""

import resource
import subprocess
import sys
from os import environ as env
from pathlib import Path

from dcann import Company, DcannError

grant, command = sys.argv[1:]
key = Path(env["shop_p256_key"]).read_bytes()
company = Company(id=env["shop"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)

access = company.resume(grant)
files = list(access.files())
subprocess.check_output(command, shell=True)

for file in files:
    print(file.name, sum(map(len, access.stream(file))))

company.give_up(grant)
company.give_up(grant)
try:
    access.read(files[0])
except DcannError as error:
    print(error.reason)
print(resource.getrusage(resource.RUSAGE_SELF).ru_maxrss)
