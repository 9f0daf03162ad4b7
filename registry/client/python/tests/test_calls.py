"""Tests the library's input checks, and its reads from gates that fail."""

import hashlib
import json
import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path
from unittest import mock

from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption, Encoding, NoEncryption, PrivateFormat, PublicFormat,
)

from dcann import DcannError, Terms
from dcann._jws import JWS, SigningKey, to_base64

from .server import GATE, KEY, PEM, SHARED, VECTORS, ServerTest

FILE = "/one/s/1/a.txt"
HELLO = (200, "hello")
DAMAGED = (200, "hello", GATE | {"Repr-Digest": "sha-256=:AAAA:"})
WANTED = {
    "purpose": "ServicePersonalisation", "classes": ["PurchasesAndSpendingHabit"], "life": "P90D",
    "redirect_uri": "https://shop.example/back",
}


def listing(names, **more):
    return 200, {"items": [{"name": name} for name in names], **more}


class ContendedLock:
    """A lock that admits the first thread only once all threads are waiting."""

    def __init__(self, threads):
        self.barrier = threading.Barrier(threads)
        self.lock = threading.Lock()

    def acquire(self, timeout):
        self.barrier.wait()
        return self.lock.acquire(timeout=timeout)

    def release(self):
        self.lock.release()


class Requests(ServerTest):
    def test_request_is_checked_as_a_wallet_would(self):
        def terms_of(text):
            return JWS(text, "request", "invalid").claims["authorization_details"][0]["terms"]

        company = self.company()
        request = company.request(**WANTED, terms=Terms("https://shop.example/privacy", "privacy"))
        self.assertEqual(request.state, JWS(request.text, "request", "invalid").claims["state"])
        self.assertEqual(terms_of(request.text), terms_of(SHARED["requests"]["full"]))

        with self.fails("use-not-accredited"):
            company.request(**WANTED | {"purpose": "Marketing"})
        with self.fails("foreign-redirect"):
            company.request(**WANTED | {"redirect_uri": "https://myshop.example/"})
        for wrong in [{"retention": "30"}, {"life": 90}, {"classes": "Name"}, {"shapes": ["name"]}, {"valid_for": 0}]:
            with self.subTest(wrong), self.fails("invalid"):
                company.request(**WANTED | wrong)

    def test_request_keeps_accredited_bounds(self):
        record = SHARED["records"][SHARED["company"]]
        use = record["accreditedUses"][0] | {"max": {"life": "P90D", "retention": "P30D", "frequency": "4/P30D"}}
        self.vector = {"records": {record["id"]: record | {"accreditedUses": [use]}}}
        within = WANTED | {"retention": "P30D", "frequency": "1/P8D"}

        self.company().request(**within)
        for wrong in [{"life": "P91D"}, {"retention": None}, {"retention": "P31D"}, {"frequency": "1/P7D"}]:
            with self.subTest(wrong), self.fails("use-not-accredited"):
                self.company().request(**within | wrong)

    def test_wallet_url_is_read_as_people_type_it(self):
        request = self.company().request(**WANTED)
        self.assertEqual(request.link(" Https://wallet.example/\n"), request.link("https://wallet.example/"))
        for url in ["javascript:x", "wallet.example"]:
            with self.subTest(url), self.fails("invalid"):
                request.link(url)

    def test_on_replaced_must_be_an_ordinary_function(self):
        async def save(grant):
            pass

        for on_replaced in [save, "save"]:
            with self.fails("invalid"):
                self.resume(on_replaced)

    def test_keys_are_read_as_people_save_them(self):
        def sec1(curve):
            return ec.generate_private_key(curve).private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())

        for key in [PEM.replace("\n", " \r\n").encode("utf-8-sig"), PEM.replace("\n", "\\n")]:
            self.company(signing_key=key).request(**WANTED)
        with self.fails("key-gone"):
            self.company(signing_key=sec1(ec.SECP256R1())).request(**WANTED)

    def test_wrong_kind_of_key_is_named_and_not_quoted(self):
        p256 = ec.generate_private_key(ec.SECP256R1())
        p384 = ec.generate_private_key(ec.SECP384R1())
        encrypted = BestAvailableEncryption(b"secret")

        for found, key in [
            ("found no PEM", None),
            ("found no PEM", b"\n"),
            ("found no PEM", Path("keys/sign.pem")),
            ("found no PEM", "/run/secrets/key"),
            ("cannot use this PUBLIC KEY", KEY.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)),
            ("cannot use this ENCRYPTED PRIVATE KEY", KEY.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, encrypted)),
            ("cannot use this EC PRIVATE KEY", p256.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, encrypted)),
            ("cannot use this OPENSSH PRIVATE KEY", KEY.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())),
            ("found no PEM", KEY.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())),
            ("found no PEM", p256.private_bytes(Encoding.DER, PrivateFormat.PKCS8, NoEncryption())),
            ("cannot use this PRIVATE KEY", PEM[:60]),
            ("found a key of another algorithm", p384.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())),
            ("found no PEM", PEM.splitlines()[1]),
        ]:
            with self.subTest(found):
                with self.fails("invalid") as caught:
                    self.company(signing_key=key)
                self.assertRegex(caught.exception.message, f"private key, but {found}(: [a-zA-Z ,-]+)?$")

    def test_callback_may_be_a_url_object(self):
        self.vector = VECTORS["accept: full permission"]
        url = mock.Mock(__str__=lambda _: self.vector["callback"])
        self.assertEqual(self.company().accept(SHARED["requests"]["full"], url).grant.name, self.vector["grant"])
        with self.fails("invalid"):
            self.company().accept(SHARED["requests"]["full"], {"state": "x"})

    def test_missing_or_edited_request_is_refused(self):
        self.vector = VECTORS["accept: full permission"]
        edited = SHARED["requests"]["full"].rpartition(".")[0] + "." + SHARED["requests"]["minimal"].split(".")[2]
        for request in [edited, None]:
            with self.fails("wrong-answer"):
                self.company().accept(request, self.vector["callback"])


class Network(ServerTest):
    def test_no_connection_to_a_private_address(self):
        cases = {"http://localhost": False, "https://localhost": False, "https://127.0.0.1": True}
        for origin, allow_localhost in cases.items():
            self.origin = f"{origin}:{self.port}"
            self.connections = 0
            with self.fails("private-address"):
                self.resume(allow_localhost=allow_localhost)
            self.assertEqual(self.connections, 1, "only the resolver is connected to")

    def test_stored_grant_works_with_a_stale_record_but_needs_a_resolver(self):
        passport = self.resume().grant.passport
        route = f"/v1/records/{passport}"
        self.routes[route] = (200, SHARED["records"][passport], {"Dcann-Stale": "true"})
        self.assertTrue(self.company().resolve(passport)["proof"]["stale"])
        self.resume()

        for reason, response in {"invalid": (200, {"id": passport}), "resolver-unreachable": (404, "Not found")}.items():
            self.routes[route] = response
            with self.fails(reason):
                self.resume()

    def test_read_makes_one_request_and_threads_share_a_new_token(self):
        self.routes[FILE] = HELLO
        access = self.resume()
        self.requests.clear()
        access.read("a.txt")
        access.read("a.txt")
        self.assertEqual(self.requests, [FILE, FILE])
        self.assertEqual(self.connections, 2)

        self.now += 290
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(set(pool.map(access.read, ["a.txt"] * 8)), {b"hello"})
        self.assertEqual(self.requests.count("/one/dcann/token"), 1)

    def test_threads_share_a_failed_token_request(self):
        token = "/one/dcann/token"
        access = self.resume()
        self.now += 290
        self.requests.clear()
        self.routes = {FILE: HELLO, token: (503, {"reason": "unavailable"})}

        with mock.patch.object(access._session, "_renewing", ContendedLock(4)), ThreadPoolExecutor(4) as pool:
            reads = [pool.submit(access.read, "a.txt") for _ in range(4)]
        self.assertEqual([read.exception().reason for read in reads], ["unavailable"] * 4)
        self.assertEqual(self.requests.count(token), 1)

        del self.routes[token]
        self.assertEqual(access.read("a.txt"), b"hello")

    def test_read_follows_a_vault_move_also_after_on_replaced_has_failed(self):
        on_replaced = mock.Mock(side_effect=[RuntimeError("database down"), None])
        access = self.resume(on_replaced)
        self.vector = VECTORS["successor: minimal permission"]
        self.routes = {FILE: (403, {"reason": "replaced"}), "/two/s/1/a.txt": HELLO}

        self.assertRaises(RuntimeError, access.read, "a.txt")
        self.assertEqual(access.read("a.txt"), b"hello")
        self.assertEqual(on_replaced.call_args_list[1].args[0].name, self.vector["grant"])

    def test_faulty_responses(self):
        access = self.resume()
        for name, reason, response in [
            ("redirect", "unreachable", (302, "", GATE | {"Location": "/elsewhere"})),
            ("proxy's page", "unreachable", (200, "Log in", {})),
            ("proxy's 404", "unreachable", (404, "Not found", {})),
            ("truncation", "unreachable", (200, "he", GATE | {"Content-Length": 5, "Connection": "close"})),
            ("wrong digest", "damaged", DAMAGED),
            ("large file", "too-large", (200, "x" * 1001)),
            ("rejected token", "unauthorised", (401, {"reason": "unauthorised"})),
        ]:
            self.routes = {FILE: response, "/elsewhere": HELLO}
            with self.subTest(name), self.fails(reason):
                access.read("a.txt", max_bytes=1000)

    def test_stalled_or_trickling_response_times_out(self):
        def trickle(handler, start):
            handler.wfile.write(start)
            while True:
                handler.wfile.write(b" ")
                time.sleep(0.01)

        for route in [
            lambda handler: None,
            lambda handler: trickle(handler, b"HTTP/1.1 200 OK\r\nServer:"),
            lambda handler: trickle(handler, b"HTTP/1.1 200 OK\r\n\r\n"),
        ]:
            self.routes[f"/v1/records/{SHARED['company']}"] = route
            with self.fails("resolver-unreachable") as caught:
                self.company(timeout=0.2).resolve(SHARED["company"])
            self.assertIn("timed out", caught.exception.message)

    def test_retries_are_bounded_and_a_long_wait_is_left_to_the_caller(self):
        access = self.resume(max_retries=1)
        self.routes[FILE] = (503, {"reason": "unavailable"})
        with self.fails("unavailable"):
            access.read("a.txt")
        self.assertEqual(self.requests.count(FILE), 2)

        self.routes[FILE] = (429, {"reason": "frequency"}, GATE | {"Retry-After": 3600})
        with self.fails("frequency") as caught:
            access.read("a.txt")
        self.assertEqual(self.requests.count(FILE), 3)
        error = pickle.loads(pickle.dumps(caught.exception))  # as task queues do
        self.assertEqual((error.retryable, error.retry_after), (True, 3600))

    def test_retry_after_may_be_a_date(self):
        dates = {"Date": "Mon, 04 Jan 2027 10:00:00 GMT", "Retry-After": "Mon, 04 Jan 2027 10:02:00 GMT"}
        self.routes[FILE] = (429, "Slow down", dates)
        with self.fails("rate") as caught:
            self.resume().read("a.txt")
        self.assertEqual(caught.exception.retry_after, 120)

    def test_error_has_a_valid_request_id_as_a_field_and_not_in_its_message(self):
        company = self.company()
        access = self.resume()
        calls = [lambda: access.read("a.txt"), lambda: company.resolve(SHARED["company"])]

        for sent, headers, call in product(["r-1_2.x", "x" * 65, "a b", "a\xe9", ""], [GATE, {}], calls):
            response = (500, {"reason": "internal"}, headers | {"X-Request-Id": sent})
            self.routes = {FILE: response, f"/v1/records/{SHARED['company']}": response}
            with self.assertRaises(DcannError) as caught:
                call()
            error = pickle.loads(pickle.dumps(caught.exception))
            self.assertEqual(error.request_id, sent if sent == "r-1_2.x" else None)
            self.assertNotIn("r-1_2", f"{error} {error!r}")


class Files(ServerTest):
    def test_listings_have_pages_and_folders_and_no_name_leaves_the_strand(self):
        access = self.resume()
        self.routes["/one/s/1/?after="] = listing(["a"], next="a")
        self.routes["/one/s/1/?after=a"] = listing(["b c/"], next=None)
        self.routes["/one/s/1/b%20c/?after="] = listing(["d\u205220"])
        self.assertEqual([file.name for file in access.files()], ["a", "b c/d%20"])

        long = "x" * 5000
        long_time = (200, {"items": [{"name": "b", "modified": long}]})
        for page in [listing(["../"]), listing([], next="a"), listing([], next=long), long_time]:
            self.routes["/one/s/1/?after=a"] = page
            with self.fails("wrong-gate"):
                list(access.files())
        for name in ["../2/a", "%2e%2e/a", "/a", "a\\b", ""]:
            with self.subTest(name), self.fails("invalid"):
                access.read(name)

    def test_records_skip_bad_lines_and_repeated_appends_and_report_a_damaged_file_last(self):
        access = self.resume()
        tea = dict(id="1", orderDate="2026-03-14", seller="S", name="Tea", orderQuantity=1, price="4", priceCurrency="EUR")
        line = json.dumps(tea) + "\n"
        claims = {"iss": SHARED["company"], "s256": to_base64(hashlib.sha256(line.encode()).digest())}
        signed = (200, line + json.dumps({"dcann_signature": SigningKey(PEM).sign("sign-1", "dcann-records+jwt", claims)}))

        files = {
            "2026-01.early.ndjson": HELLO,
            "2026-02.damaged.ndjson": DAMAGED,
            "2026-03.added-1.ndjson": signed,
            "2026-03.added-2.ndjson": signed,
            "2026-03.deleted.ndjson": None,
            "2026-03.own.ndjson": (200, line + '{"id":"2"}\n'),
        }
        self.routes = {f"/one/s/1/purchase/{name}": route for name, route in files.items()}
        self.routes["/one/s/1/purchase/?after="] = listing(files)

        records = []
        skipped = []
        with self.fails("damaged"):
            records.extend(access.records("purchase", from_month="2026-02", on_skipped=lambda f, n: skipped.append((f.name, n))))
        self.assertEqual(records, [tea, tea])
        self.assertEqual(skipped, [("purchase/2026-03.own.ndjson", 1)])
        with self.fails("outside-grant"):
            list(access.records("name"))
