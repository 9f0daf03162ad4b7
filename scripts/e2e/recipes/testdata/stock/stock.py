"""As stock.mjs."""
import json
import sys
from urllib.request import urlopen

library, url, token = sys.argv[1:]


def with_pyjwt():
    import jwt
    key = jwt.PyJWKClient(url).get_signing_key_from_jwt(token)
    jwt.decode(token, key.key, algorithms=["ES256", "Ed25519"], options={"verify_aud": False})


def with_jwcrypto():
    from jwcrypto import jwk, jwt
    jwt.JWT(jwt=token, key=jwk.JWKSet.from_json(urlopen(url).read()))


def with_authlib():
    from authlib.jose import JsonWebKey, jwt
    jwt.decode(token, JsonWebKey.import_key_set(json.load(urlopen(url)))).validate()


{"PyJWT 2": with_pyjwt, "jwcrypto 1": with_jwcrypto, "Authlib 1": with_authlib}[library]()
