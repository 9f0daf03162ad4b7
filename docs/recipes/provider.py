# provider.py
import hashlib
import ipaddress
import json
import os
import socket
import sys
import time
from datetime import datetime
from collections.abc import Callable
from email.utils import parsedate_to_datetime
from pathlib import Path
from urllib.parse import urlsplit

import jwt
import requests
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from jwt.utils import base64url_decode, base64url_encode


def require_p256(key: object, file: str) -> None:
    if not isinstance(getattr(key, "curve", None), ec.SECP256R1):
        sys.exit(f"{file} is not a P-256 key: generate one with dcann key new --alg ES256")


registry = os.environ["DCANN_REGISTRY"].split(",")[0].strip().rstrip("/")  # any node accepts writes
is_local = urlsplit(registry).hostname in ("localhost", "127.0.0.1", "::1")
# requests would use http_proxy even for this host.
os.environ["no_proxy"] = "localhost,127.0.0.1,::1," + os.environ.get("no_proxy", os.environ.get("NO_PROXY", ""))
command, key_file, *args = sys.argv[1:]
private_key = serialization.load_pem_private_key(Path(key_file).read_bytes(), password=None)
require_p256(private_key, key_file)


def multikey(public_key):
    """A public P-256 key: "z", and base58 of the bytes 80 24 and the compressed point."""
    digits = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
    point = public_key.public_bytes(serialization.Encoding.X962, serialization.PublicFormat.CompressedPoint)
    number = int.from_bytes(b"\x80\x24" + point, "big")

    text = ""
    while number:
        number, digit = divmod(number, 58)
        text = digits[digit] + text
    return "z" + text


def endpoints_at(*urls):
    return [{"protocol": "urn:ietf:rfc:9110", "url": url} for url in urls]


def sign_key(key_id, file):
    public_key = serialization.load_pem_public_key(Path(file).read_bytes())
    require_p256(public_key, file)
    return {"id": key_id, "key": multikey(public_key), "use": ["sign"]}


def call(method, path, **options):
    answer = requests.request(method, registry + path, timeout=60, **options)
    if not answer.ok:
        sys.exit(f"{answer.status_code}: {answer.text}")
    return answer


def sign(typ, kid, claims):
    return jwt.encode({"v": 1, **claims}, private_key, algorithm="ES256", headers={"kid": kid, "typ": typ})


def post(path, media_type, body):
    return call("POST", path, headers={"Content-Type": media_type}, data=body).json()


def sign_operation(**operation: object) -> str:
    return sign("dcann-op+sd-jwt", multikey(private_key.public_key()), operation) + "~"


def submit(**operation):
    return post("/v1/operations", "application/sd-jwt", sign_operation(**operation))


def register(url, public_key_file):
    about = call("GET", "/.well-known/dcann-registry").json()
    address = urlsplit(url)
    record = {
        "kind": "organisation",
        "name": "Vault One",
        "jurisdiction": "fr",
        "roles": ["provider"],
        "domain": address.netloc if address.hostname == "localhost" else address.hostname,
        "endpoints": endpoints_at(url),
        "rotation": [multikey(private_key.public_key())],
        "keys": [sign_key("sign-1", public_key_file)],
    }
    print(submit(act="create", country=about["country"], seq=0, iat=int(time.time()), record=record)["id"])
    if "contact" in about:
        print("to apply for accreditation, send your identifier to", about["contact"], file=sys.stderr)


def fetch_bundle(provider: str) -> list[object]:
    """The proof of the provider's record, in pages, from its own registry."""
    pages: list[object] = []
    query = "sealed=true"
    while True:
        page = call("GET", f"/v1/records/{provider}/bundle?{query}").json()
        pages.append(page)
        record = page["record"]
        if not record.get("more"):
            return pages
        count = sum(2 if entry.get("standing") else 1 for entry in record["entries"])
        query = f"from={record.get('from', 0) + count}"


def may_follow(url: str) -> bool:
    """A registry chooses the URLs of a referral, and must not reach your network with them. A local test registry may."""
    if is_local:
        return True
    try:
        # The URL is parsed as it will be sent.
        target = urlsplit(requests.Request("POST", url).prepare().url or "")
        found = socket.getaddrinfo(target.hostname, None)
    except (OSError, ValueError):
        return False
    return target.scheme == "https" and all(ipaddress.ip_address(entry[4][0]).is_global for entry in found)


def send_statement(provider: str, statement: str) -> int:
    """Sends a statement to the passport's registry, and returns the status. Another country's needs the provider's proof."""

    def send(node: str, media_type: str, body: str) -> requests.Response:
        url = node.rstrip("/") + "/v1/acceptances"
        return requests.post(url, headers={"Content-Type": media_type}, data=body, timeout=60, allow_redirects=False)

    node = registry
    answer = send(node, "application/jwt", statement)
    for _ in range(5):
        if answer.status_code != 421:
            break
        allowed = [url for url in answer.json().get("endpoints", []) if may_follow(url)]
        if not allowed:
            sys.exit(f"421: {answer.json()['detail']}. No node of that country was found at a public https address")
        node = allowed[0]
        answer = send(node, "application/jwt", statement)

    if answer.status_code == 404 and node != registry:
        answer = send(node, "application/json", json.dumps({"statement": statement, "bundle": fetch_bundle(provider)}))
    if answer.status_code not in (200, 201):
        sys.exit(f"{answer.status_code}: {answer.text}")
    return answer.status_code


def declare(kid: str, passport: str, disclosure: str, accepted: bool) -> None:
    """Status 200 means that the same was signed before in this second. A newer statement may have replaced it, so sign again."""
    provider = kid.split("#")[0]
    digest = base64url_encode(hashlib.sha256(disclosure.encode()).digest()).decode()
    while True:
        claims = {"iss": provider, "sub": passport, "strand": digest, "accepted": accepted, "iat": int(time.time())}
        if send_statement(provider, sign("dcann-acceptance+jwt", kid, claims)) != 200:
            return
        time.sleep(1)


def accept(kid, passport, disclosure, path):
    provider = kid.split("#")[0]
    _, strand = json.loads(base64url_decode(disclosure))
    if strand["provider"] != provider or strand["path"] != path:
        sys.exit("the strand names another folder")
    declare(kid, passport, disclosure, True)


def withdraw(kid: str, passport: str, disclosure: str) -> None:
    declare(kid, passport, disclosure, False)


def update(provider, edit):
    """Signs the record as edit leaves it. The time is the registry's, which refuses a retirement in its future."""
    answer = call("GET", f"/v1/records/{provider}?consistency=linearizable")
    iat = int(parsedate_to_datetime(answer.headers["Date"]).timestamp())
    last = answer.json()
    edit(last["record"], iat)
    submit(act="update", id=provider, prev=last["head"], seq=last["seq"] + 1, iat=iat, record=last["record"])


def move(provider, *urls):
    update(provider, lambda record, _: record.update(endpoints=endpoints_at(*urls)))


def add_key(provider, key_id, public_key_file):
    update(provider, lambda record, _: record["keys"].append(sign_key(key_id, public_key_file)))


def retire_key(provider, key_id):
    def retire(record, iat):
        keys = {key["id"]: key for key in record["keys"]}
        if key_id not in keys:
            sys.exit(f"the record has no key {key_id}")
        keys[key_id]["retired"] = iat

    update(provider, retire)


def rename(provider: str, name: str, domain: str, agreed_time: str) -> None:
    """Prints an update for the registry's operator, who sends it at the agreed time together with the approval."""
    agreed = datetime.fromisoformat(agreed_time.replace("Z", "+00:00"))  # Python reads "Z" only from 3.11 on
    if agreed.tzinfo is None:
        sys.exit("the time needs a zone, as in 2030-01-31T12:00:00Z")

    last = call("GET", f"/v1/records/{provider}?consistency=linearizable").json()
    iat = int(agreed.timestamp())
    record = {**last["record"], "name": name, "domain": domain}
    print(sign_operation(act="update", id=provider, prev=last["head"], seq=last["seq"] + 1, iat=iat, record=record))


commands: dict[str, Callable[..., None]] = {
    "register": register,
    "accept": accept,
    "withdraw": withdraw,
    "move": move,
    "rename": rename,
    "add-key": add_key,
    "retire-key": retire_key,
}
commands[command](*args)
