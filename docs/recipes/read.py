"""Gets a token for a grant, checks the grant that comes with it, and prints each file that it covers.

    pip install 'pyjwt[crypto]' requests
    RESOLVER=URL python3 read.py PROVIDER GRANT_NAME NONCE COMPANY KEY_FILE

The wallet's answer has the provider and the grant's name. The nonce is that of your request.
KEY_FILE is a P-256 sign key of your company.
"""
import os
import re
import secrets
import sys
import time
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

import jwt
import requests

# Only for Ed25519 keys, whose algorithm PyJWT knows as EdDSA.
if "Ed25519" not in jwt.algorithms.get_default_algorithms():
    jwt.register_algorithm("Ed25519", jwt.algorithms.OKPAlgorithm())


def call(method: str, url: str, **options: Any) -> requests.Response:
    answer = requests.request(method, url, timeout=30, allow_redirects=False, **options)
    if answer.status_code != 200:
        sys.exit(f"{answer.status_code}: {answer.text}")
    return answer


def record_url(did: str) -> str:
    return f"{os.environ['RESOLVER']}/v1/records/{quote(did, safe='')}"


def find_gate(provider: str) -> str:
    """Returns the URL of the provider's gate, which is its OAuth issuer."""
    vault = call("GET", record_url(provider)).json()
    accredited = vault["status"] == "active" and vault.get("organisation", {}).get("status") == "active"
    if not accredited or "provider" not in vault["record"]["roles"]:
        sys.exit("her vault is not an accredited provider")

    # Anybody can register another's URL, so ask the gate whose it is.
    issuer: str = vault["record"]["endpoints"][0]["url"]
    url = urlsplit(issuer)
    metadata = call("GET", f"{url.scheme}://{url.netloc}/.well-known/oauth-authorization-server{url.path[:-1]}").json()
    if metadata["issuer"] != issuer or metadata["dcann_provider"] != provider:
        sys.exit("this is another's gate")
    return issuer


def get_token(issuer: str, grant_name: str, company: str, key: str) -> Any:
    """Returns the gate's answer, which has the access token and the grant."""
    claims = {"iss": company, "sub": company, "aud": issuer, "jti": secrets.token_urlsafe()}
    assertion = jwt.encode({**claims, "exp": int(time.time()) + 60}, key, algorithm="ES256")
    form = {
        "grant_type": "client_credentials",
        "scope": f"grant:{grant_name}",
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        "client_assertion": assertion,
    }
    return call("POST", f"{issuer}dcann/token", data=form).json()


def check_grant(text: str, provider: str, company: str, nonce: str) -> dict[str, Any]:
    """Returns the claims of a grant that the holder has signed for this request."""
    passport = jwt.decode(text, options={"verify_signature": False})["iss"]
    keys = jwt.PyJWKClient(f"{record_url(passport)}/jwks?consistency=linearizable")
    key = keys.get_signing_key_from_jwt(text).key
    grant = jwt.decode(text, key, ["ES256", "Ed25519"], audience=provider, leeway=60, options={"require": ["exp"]})

    if jwt.get_unverified_header(text).get("typ") != "dcann-grant+jwt":
        sys.exit("this is not a grant")
    if grant.get("grantee", {}).get("id") != company or grant.get("nonce") != nonce:
        sys.exit("the grant answers another request")

    # She writes the paths herself, and none may lead out of the endpoint.
    for path in grant.get("paths", []):
        for segment in path.split("/"):
            if not re.fullmatch(r"[A-Za-z0-9_.~-]+", segment) or segment in (".", ".."):
                sys.exit("the grant has an invalid path")
    return grant


def print_folder(url: str, access_token: str) -> None:
    headers = {"Authorization": f"Bearer {access_token}"}
    after = ""
    while True:
        page = call("GET", url, headers=headers, params={"after": after}).json()
        for item in page["items"]:
            if item["name"].endswith("/"):
                print_folder(url + quote(item["name"]), access_token)
            else:
                sys.stdout.buffer.write(call("GET", url + quote(item["name"]), headers=headers).content)

        after = page.get("next", "")
        if not after:
            return


def main(provider: str, grant_name: str, nonce: str, company: str, key_file: str) -> None:
    issuer = find_gate(provider)
    token = get_token(issuer, grant_name, company, Path(key_file).read_text(encoding="ascii"))
    grant = check_grant(token["grant"], provider, company, nonce)
    print(f"granted by {grant['iss']}", file=sys.stderr)

    # The gate lists those folders of the grant that it allows now.
    for path in grant.get("paths", []):
        folder = f"{issuer}{path}/"
        if folder in token["authorization_details"][0]["locations"]:
            print_folder(folder, token["access_token"])


if len(sys.argv) != 6:
    sys.exit(__doc__)
main(*sys.argv[1:])
