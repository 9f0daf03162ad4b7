"""Verifies a grant, and prints the URLs of its data.

    pip install 'pyjwt[crypto]'
    RESOLVER=URL python3 verify.py GRANT PASSPORT COMPANY

GRANT is the grant's text, or a file that has it. PASSPORT and COMPANY are identifiers, did:….
"""
import json
import os
import re
import sys
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit
from urllib.request import HTTPBasicAuthHandler, HTTPPasswordMgrWithPriorAuth, build_opener, install_opener, urlopen

import jwt

# Only for Ed25519 keys, whose algorithm PyJWT knows as EdDSA.
if "Ed25519" not in jwt.algorithms.get_default_algorithms():
    jwt.register_algorithm("Ed25519", jwt.algorithms.OKPAlgorithm())

if len(sys.argv) != 4 or "RESOLVER" not in os.environ:
    sys.exit(__doc__)
grant, passport, company = sys.argv[1:]
if os.path.isfile(grant):
    grant = Path(grant).read_text(encoding="utf-8-sig").strip()
if grant.count(".") != 2 or not passport.startswith("did:") or not company.startswith("did:"):
    sys.exit(__doc__)

url = urlsplit(os.environ["RESOLVER"].rstrip("/"))
records = url._replace(netloc=url.netloc.rpartition("@")[2]).geturl() + "/v1/records"

# PyJWT uses urllib too, which cannot read USER:PASSWORD@, and would send even this host's requests to http_proxy.
if re.fullmatch(r"localhost|127(\.\d+){3}|::1", url.hostname or ""):
    os.environ["no_proxy"] = "*"
passwords = HTTPPasswordMgrWithPriorAuth()
if url.username is not None:
    passwords.add_password(None, records, unquote(url.username), unquote(url.password or ""), is_authenticated=True)
opener = build_opener(HTTPBasicAuthHandler(passwords))
opener.addheaders = [("User-Agent", "dcann-verify")]
install_opener(opener)

# A key that the resolver has not cached may belong to a new device.
cached = jwt.PyJWKClient(f"{records}/{passport}/jwks", lifespan=60)
fresh = jwt.PyJWKClient(f"{records}/{passport}/jwks?consistency=linearizable", cache_jwk_set=False)
try:
    key = cached.get_signing_key_from_jwt(grant).key
except jwt.PyJWTError:
    key = fresh.get_signing_key_from_jwt(grant).key

claims = jwt.decode(grant, key, algorithms=["ES256", "Ed25519"], issuer=passport, leeway=60,
                    options={"require": ["exp"], "verify_aud": False})
if jwt.get_unverified_header(grant).get("typ") != "dcann-grant+jwt":
    sys.exit("this is not a grant")
if claims.get("grantee", {}).get("id") != company:
    sys.exit("the grant is for another company")

with urlopen(f"{records}/{quote(claims['aud'], safe='')}", timeout=30) as answer:
    vault = json.load(answer)
accredited = vault["status"] == "active" and vault.get("organisation", {}).get("status") == "active"
if not accredited or "provider" not in vault["record"]["roles"]:
    sys.exit("the vault has no accredited provider")

# The holder writes the paths, and none may lead out of the endpoint.
paths = claims.get("paths", [])
for path in paths:
    for segment in path.split("/"):
        if not re.fullmatch(r"[A-Za-z0-9_.~-]+", segment) or segment in (".", ".."):
            sys.exit("the grant has an invalid path")
for path in paths:
    print(f"{vault['record']['endpoints'][0]['url']}{path}/")
