"""A company in Python without our code. PyJWT signs and verifies; PyJWT or Authlib gets the tokens.

    oauth.py RESOLVER COMPANY KEY-ID=ALGORITHM=FILE                 prints a request
    oauth.py RESOLVER COMPANY KEY-ID=ALGORITHM=FILE REQUEST ANSWER  prints her files, once with each library

It reaches any address, as the test's gate is on localhost. In production, send these requests through a proxy that
refuses private addresses.
"""
import base64
import hashlib
import secrets
import sys
import time
from urllib.parse import parse_qsl, quote, urlsplit

import jwt
import requests
from authlib.integrations.requests_client import OAuth2Session
from authlib.oauth2.rfc7523 import PrivateKeyJWT
from cryptography.hazmat.primitives.asymmetric import ec, ed25519

RESOLVER, COMPANY = sys.argv[1:3]
KEY_ID, ALGORITHM, KEY_FILE = sys.argv[3].split("=", 2)  # the algorithm is EdDSA or ES256
with open(KEY_FILE, encoding="ascii") as file:
    KEY = file.read()
HTTP = {"timeout": 30, "allow_redirects": False}

jwt.register_algorithm("Ed25519", jwt.algorithms.OKPAlgorithm())  # the name of RFC 9864, which grants use


def demand(holds, what):
    if not holds:
        raise ValueError(f"expected {what}")


def get(url, **more):
    answer = requests.get(url, **more, **HTTP)
    demand(answer.status_code == 200, f"200 from {url}, not {answer.status_code}: {answer.text[:200]}")
    return answer


def active(did):
    found = get(f"{RESOLVER}/v1/records/{quote(did, safe=':')}").json()
    demand(found["status"] == "active", f"{did} to be active")
    return found


def sign_request():
    """Step 1."""
    now = int(time.time())
    return jwt.encode({
        "iss": COMPANY, "client_id": COMPANY, "aud": "urn:dcann:wallet", "iat": now, "exp": now + 3600,
        "response_type": "none", "redirect_uri": "https://shop.example/back",
        "state": secrets.token_urlsafe(), "nonce": secrets.token_urlsafe(),
        "authorization_details": [{
            "type": "urn:dcann:strand", "actions": ["read"], "life": "P90D",
            "class": ["https://w3id.org/dpv/pd#Interest"], "purpose": "https://w3id.org/dpv#Marketing",
        }],
    }, KEY, ALGORITHM, {"kid": KEY_ID, "typ": "oauth-authz-req+jwt"})


def issuer_of(provider):
    """Steps 2 and 3."""
    found = active(provider)
    demand(found.get("organisation", {}).get("status") == "active" and "provider" in found["record"]["roles"],
           "an accredited provider")
    issuer = found["record"]["endpoints"][0]["url"]
    url = urlsplit(issuer)
    said = get(f"{url.scheme}://{url.netloc}/.well-known/oauth-authorization-server{url.path[:-1]}").json()
    demand((said["issuer"], said["dcann_provider"]) == (issuer, provider), "the provider's own gate")
    return issuer


def token_with_pyjwt(issuer, scope):
    """Step 4."""
    claims = {"iss": COMPANY, "sub": COMPANY, "aud": issuer, "jti": secrets.token_urlsafe(), "exp": int(time.time()) + 60}
    answer = requests.post(issuer + "dcann/token", {
        "grant_type": "client_credentials", "scope": scope,
        "client_assertion_type": "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
        "client_assertion": jwt.encode(claims, KEY, ALGORITHM, {"kid": KEY_ID}),
    }, **HTTP)
    demand(answer.status_code == 200, f"a token, not {answer.text[:200]}")
    return answer.json()


def token_with_authlib(issuer, scope):
    """Step 4. A PrivateKeyJWT with claims keeps its first jti, so each token needs a new one."""
    method = PrivateKeyJWT(issuer, claims={"exp": int(time.time()) + 60}, alg=ALGORITHM)
    session = OAuth2Session(COMPANY, KEY, token_endpoint_auth_method=method, scope=scope)
    return session.fetch_token(issuer + "dcann/token", grant_type="client_credentials", **HTTP)


def public_key(multikey):
    """Returns the key and its algorithm."""
    number = 0
    for digit in multikey[1:]:
        number = 58 * number + "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz".index(digit)
    raw = number.to_bytes((number.bit_length() + 7) // 8, "big")
    if raw[:2] == b"\xed\x01":
        return ed25519.Ed25519PublicKey.from_public_bytes(raw[2:]), "Ed25519"
    return ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), raw[2:]), "ES256"


def name_of(text):
    digest = hashlib.sha256(text.rpartition(".")[0].encode()).digest()
    return "b" + base64.b32encode(b"\x12\x20" + digest).decode().rstrip("=").lower()


def verify_grant(text, answer, request):
    """Step 5."""
    header, passport = jwt.get_unverified_header(text), jwt.decode(text, options={"verify_signature": False})["iss"]
    listed = {f"{passport}#{k['id']}": k for k in active(passport)["record"]["keys"] if "grant" in k["use"]}
    demand(header["typ"] == "dcann-grant+jwt" and header["kid"] in listed, "a grant by a listed grant key")
    signer = listed[header["kid"]]
    key, algorithm = public_key(signer["key"])
    grant = jwt.decode(text, key, [algorithm], audience=answer["provider"], leeway=60)
    demand(grant["iat"] - 60 <= signer.get("retired", grant["iat"]), "a key that was not retired before the grant")
    demand((name_of(text), grant["nonce"]) == (answer["grant"], request["nonce"]), "the grant for this request")
    demand(grant["grantee"] == {"id": COMPANY, "epoch": active(COMPANY)["organisation"]["epoch"]}, "a grant for this company")
    asked = request["authorization_details"][0]
    demand(grant["exp"] - grant["iat"] <= int(asked["life"][1:-1]) * 86400, "at most the life asked for")
    demand(grant.get("since", "") >= asked.get("since", ""), "no earlier month than asked for")
    granted = terms_of(grant, {"v", "iss", "aud", "grantee", "nonce", "jti", "iat", "exp", "replaces", "paths", "since"})
    demand(granted == terms_of(asked, {"type", "life", "since"}), "the permission asked for, and no further term")
    return grant


def terms_of(claims, others):
    """Every member but the others, so that an added or unknown term counts too. The order of a list does not."""
    return {name: sorted(value) if isinstance(value, list) else value for name, value in claims.items() if name not in others}


def files(folder, bearer):
    """Step 6. Yields the URLs of all files below a folder."""
    after = ""
    while after is not None:
        page = get(folder, params={"after": after}, headers=bearer).json()
        for item in page["items"]:
            name = item["name"].removesuffix("/")
            demand(name not in ("", ".", "..") and "/" not in name, "a plain name")
            url = folder + quote(item["name"])
            yield from files(url, bearer) if url.endswith("/") else [url]
        after = page.get("next")


def read(request, answer):
    demand(secrets.compare_digest(answer["state"], request["state"]) and "error" not in answer, "a yes to this request")
    issuer = issuer_of(answer["provider"])
    for get_token in token_with_pyjwt, token_with_authlib:
        token = get_token(issuer, "grant:" + answer["grant"])
        grant = verify_grant(token["grant"], answer, request)
        bearer = {"Authorization": "Bearer " + token["access_token"]}
        for location in token["authorization_details"][0]["locations"]:
            demand(location in [f"{issuer}{path}/" for path in grant["paths"]], "a location of the grant")
            for url in files(location, bearer):
                print(get_token.__name__, get(url, headers=bearer).text)


if len(sys.argv) == 4:
    print(sign_request())
else:
    read(jwt.decode(sys.argv[4], options={"verify_signature": False}), dict(parse_qsl(urlsplit(sys.argv[5]).query)))
