"""Keys and compact JWS (FORMAT.md, "Signed text" and "Keys"). It is stricter than a general JWT library."""

import base64
import hashlib
import json
import re
from typing import Any

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, utils
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_private_key

from ._errors import DcannError
from ._rules import JSON

MAX_TEXT = 8192
BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
ED25519_PREFIX = b"\xed\x01"
P256_PREFIX = b"\x80\x24"


def to_base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def from_base64(text: str) -> bytes:
    data = base64.urlsafe_b64decode(text + "==")
    if to_base64(data) != text:
        raise ValueError("not canonical base64url")
    return data


def decode_multikey(multikey: str) -> bytes:
    number = 0
    for digit in multikey[1:]:
        number = number * 58 + BASE58.index(digit)
    return number.to_bytes((number.bit_length() + 7) // 8, "big")


def unique_members(pairs: list[tuple[str, Any]]) -> JSON:
    value = dict(pairs)
    if len(value) != len(pairs):
        raise ValueError("a JSON member appears twice")
    return value


def decode_object(part: str) -> JSON:
    value = json.loads(from_base64(part).decode(), object_pairs_hook=unique_members)
    if not isinstance(value, dict):
        raise ValueError("expected a JSON object")
    return value


class JWS:
    """A parsed JWS whose signature is not verified yet. what and reason describe a parse error."""

    def __init__(self, text: Any, what: str, reason: str) -> None:
        try:
            if not isinstance(text, str) or len(text) > MAX_TEXT or text.count(".") != 2:
                raise ValueError(f"expected a JWT as a string of at most {MAX_TEXT} bytes")
            header, claims, signature = text.split(".")
            self.header = decode_object(header)
            self.claims = decode_object(claims)
            self._signature = from_base64(signature)
        except (ValueError, RecursionError) as error:
            raise DcannError(reason, f"invalid {what}: {error}") from None

        self.text = text
        self._input = f"{header}.{claims}".encode()
        multihash = b"\x12\x20" + hashlib.sha256(self._input).digest()
        self.name = "b" + base64.b32encode(multihash).decode().rstrip("=").lower()

    def is_signed_by(self, multikey: str) -> bool:
        key = decode_multikey(multikey)
        algorithm = self.header.get("alg")
        try:
            if key.startswith(ED25519_PREFIX) and algorithm in ("Ed25519", "EdDSA"):
                ed25519.Ed25519PublicKey.from_public_bytes(key[2:]).verify(self._signature, self._input)
            elif key.startswith(P256_PREFIX) and algorithm == "ES256" and len(self._signature) == 64:
                r = int.from_bytes(self._signature[:32], "big")
                s = int.from_bytes(self._signature[32:], "big")
                public = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), key[2:])
                public.verify(utils.encode_dss_signature(r, s), self._input, ec.ECDSA(SHA256()))
            else:
                return False
        except InvalidSignature:
            return False
        return True


class SigningKey:
    """A private key. public has the bytes of its Multikey."""

    def __init__(self, pem: str | bytes) -> None:
        expected = "signing_key: expected the content of a PEM file with an unencrypted Ed25519 or P-256 private key"
        text = (pem.decode(errors="replace") if isinstance(pem, bytes) else str(pem or "")).lstrip("\ufeff")
        try:
            lines = text.replace("\\n", "\n").splitlines()  # environment variables often have \n
            key = load_pem_private_key("\n".join(line.strip() for line in lines).encode(), None)
        except (ValueError, TypeError, UnsupportedAlgorithm):
            label = re.search(r"-----BEGIN ([A-Z ]{1,40})-----", text)
            raise DcannError("invalid", f"{expected}, but {f'cannot use this {label[1]}' if label else 'found no PEM'}") from None

        if isinstance(key, ed25519.Ed25519PrivateKey):
            self._algorithm = "Ed25519"
            self.public = ED25519_PREFIX + key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        elif isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(key.curve, ec.SECP256R1):
            self._algorithm = "ES256"
            self.public = P256_PREFIX + key.public_key().public_bytes(Encoding.X962, PublicFormat.CompressedPoint)
        else:
            raise DcannError("invalid", f"{expected}, but found a key of another algorithm: create one with dcann key new")
        self._key = key

    def sign(self, kid: str, typ: str, claims: JSON) -> str:
        parts = [{"alg": self._algorithm, "kid": kid, "typ": typ}, claims]
        signed = ".".join(to_base64(json.dumps(part, separators=(",", ":")).encode()) for part in parts)

        if isinstance(self._key, ed25519.Ed25519PrivateKey):
            signature = self._key.sign(signed.encode())
        else:
            r, s = utils.decode_dss_signature(self._key.sign(signed.encode(), ec.ECDSA(SHA256())))
            signature = r.to_bytes(32, "big") + s.to_bytes(32, "big")
        return f"{signed}.{to_base64(signature)}"
