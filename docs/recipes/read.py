"""Gets a token for a grant, checks the grant that comes with it, and prints each file that it covers.

    pip install 'pyjwt[crypto]' requests
    RESOLVER=URL python3 read.py PROVIDER GRANT_NAME NONCE COMPANY KEY_FILE

The wallet's answer has the provider and the grant's name. `dcann request -o json` prints the nonce.
PROVIDER and COMPANY are identifiers, did:…. KEY_FILE is a sign key of your company, Ed25519 or P-256.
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
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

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


def get_token(issuer: str, grant_name: str, company: str, key_file: str) -> Any:
    """Returns the gate's answer, which has the access token and the grant."""
    key: Any = serialization.load_pem_private_key(Path(key_file).read_bytes(), password=None)
    algorithm = "EdDSA" if isinstance(key, ed25519.Ed25519PrivateKey) else "ES256"

    claims = {"iss": company, "sub": company, "aud": issuer, "jti": secrets.token_urlsafe()}
    assertion = jwt.encode({**claims, "exp": int(time.time()) + 60}, key, algorithm=algorithm)
    form = {
        "grant_type": "client_credentials",
        "scope": f"grant:{grant_name}",
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        "client_assertion": assertion,
    }
    return call("POST", f"{issuer}dcann/token", data=form).json()


def decode_multikey(text: str) -> Any:
    """A Multikey is z and the base58 of two bytes that name the algorithm, and of the key."""
    digits = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
    number = 0
    for digit in text[1:]:
        number = number * 58 + digits.index(digit)

    data = bytes.fromhex(f"{number:x}")
    if data.startswith(b"\xed\x01"):
        return ed25519.Ed25519PublicKey.from_public_bytes(data[2:])
    return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), data[2:])


def find_key(text: str) -> Any:
    """Returns the key of a grant from her record. The JWK Set lacks retired keys, whose earlier grants stay in force."""
    claims = jwt.decode(text, options={"verify_signature": False})
    kid = jwt.get_unverified_header(text).get("kid")
    passport = call("GET", record_url(claims["iss"]), params={"consistency": "linearizable"}).json()
    if passport["status"] != "active":
        sys.exit("her passport is not active")

    for listed in passport["record"].get("keys", []):
        if kid == f"{claims['iss']}#{listed['id']}" and "grant" in listed["use"]:
            if "retired" in listed and claims["iat"] > listed["retired"] + 60:
                sys.exit("the key was retired before the grant")
            return decode_multikey(listed["key"])
    sys.exit("her passport does not list the key of the grant")


def check_grant(text: str, provider: str, company: str, nonce: str) -> dict[str, Any]:
    """Returns the claims of a grant that the holder has signed for this request."""
    key = find_key(text)
    grant = jwt.decode(text, key, ["ES256", "Ed25519"], audience=provider, leeway=60, options={"require": ["exp"]})

    if jwt.get_unverified_header(text).get("typ") != "dcann-grant+jwt":
        sys.exit("this is not a grant")

    # In your own code, also compare its permission with the request's: actions, class, purpose and the other terms.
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
    if not provider.startswith("did:") or not company.startswith("did:") or not os.path.isfile(key_file):
        sys.exit(__doc__)

    issuer = find_gate(provider)
    token = get_token(issuer, grant_name, company, key_file)
    grant = check_grant(token["grant"], provider, company, nonce)
    print(f"granted by {grant['iss']}", file=sys.stderr)

    # The gate lists those folders of the grant that it allows now.
    for path in grant.get("paths", []):
        folder = f"{issuer}{path}/"
        if folder in token["authorization_details"][0]["locations"]:
            print_folder(folder, token["access_token"])


if len(sys.argv) != 6 or "RESOLVER" not in os.environ:
    sys.exit(__doc__)
main(*sys.argv[1:])
