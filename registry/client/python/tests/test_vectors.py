"""Runs the vectors that this library shares with those for Go and JavaScript."""

import json
import unittest
from unittest import mock

from dcann import Changes
from dcann._addresses import is_public
from dcann._jws import to_base64
from dcann._shapes import SHAPES, month_of_file, parse_records

from .server import SHARED, ServerTest, load


class GrantVectors(ServerTest):
    def test_vectors(self):
        for vector in SHARED["vectors"]:
            self.vector = vector
            with self.subTest(vector["name"]), self.company() as company:
                self.run_vector(company, vector)

    def run_vector(self, company, vector):
        reported = []
        stored = SHARED["grants"].get(vector.get("stored"))

        def call():
            if "successor" in vector:
                return company.resume_at(stored, **vector["successor"], on_replaced=reported.append)
            if stored:
                return company.resume(stored, on_replaced=reported.append)
            return company.accept(SHARED["requests"][vector["request"]], vector["callback"])

        if "reason" in vector:
            with self.fails(vector["reason"]):
                call()
            self.assertEqual(reported, [])
        else:
            grant = call().grant
            self.assertEqual(grant.name, vector["grant"])
            self.assertEqual(reported, [grant] if stored and stored != grant.text else [])


class StatusVectors(ServerTest):
    def test_vectors(self):
        for vector in SHARED["statusVectors"]:
            self.vector = vector
            with self.subTest(vector["name"]), self.company() as company:
                self.run_vector(company, vector)

    def run_vector(self, company, vector):
        stored = SHARED["grants"][vector["stored"]]
        if "state" not in vector:
            with self.fails(vector["reason"]):
                company.status(stored)
            return

        status = company.status(stored)
        self.assertEqual(
            (status.state, status.reason, status.grant.name), (vector["state"], vector.get("reason"), vector["grant"]),
        )


class RecordVectors(ServerTest):
    def test_records_skip_lines_that_are_not_unicode_json(self):
        vectors = load("resolver/company/testdata/records.json")
        self.routes["/one/s/1/purchase/?after="] = (200, {"items": [{"name": "2026-03.own.ndjson"}]})
        self.routes["/one/s/1/purchase/2026-03.own.ndjson"] = (200, "\n".join(vector["line"] for vector in vectors))

        on_skipped = mock.Mock()
        names = [record["name"] for record in self.resume().records("purchase", on_skipped=on_skipped)]
        self.assertEqual(names, [vector["name"] for vector in vectors if "name" in vector])
        on_skipped.assert_called_once_with(mock.ANY, len(vectors) - len(names))


class FeedVectors(ServerTest):
    def test_vectors(self):
        for vector in load("resolver/company/testdata/changes.json"):
            with self.subTest(vector["about"]):
                self.serve(vector["pages"])
                self.run_vector(vector)

    def serve(self, pages):
        self.vector = {
            "tokens": {"/one grantee": {"access_token": "token", "expires_in": 300}},
        }
        self.routes = {}
        for cursor, page in pages.items():
            if page.get("receipts"):
                page["receipts"] = [{"receipt": f"e30.{to_base64(json.dumps(r).encode())}.AAAA"} for r in page["receipts"]]
            self.routes[f"/one/dcann/news?after={cursor}&rewind=short"] = (200, page)

    def run_vector(self, vector):
        def changes(**options):
            return self.company().changes(SHARED["metadata"]["/one"]["dcann_provider"], "c0", **options)

        if "reason" in vector:
            with self.fails(vector["reason"]):
                changes()
            return

        on_reset = mock.Mock()
        self.assertEqual(changes(on_reset=on_reset), Changes(vector["grants"], vector["cursor"]))
        self.assertEqual(on_reset.called, "reset" in vector)
        if "reset" in vector:
            with self.fails("reset"):
                changes()


class OtherVectors(unittest.TestCase):
    shapes = load("registry/shape/testdata/vectors.json")

    def test_public_addresses(self):
        addresses = load("resolver/company/testdata/addresses.json")
        self.assertEqual(list(filter(is_public, addresses["public"] + addresses["other"])), addresses["public"])

    def test_records(self):
        for case in self.shapes["records"]:
            self.assertEqual(SHAPES[case["shape"]].is_valid(case["record"]), "reason" not in case, case)

    def test_files(self):
        for case in self.shapes["files"]:
            records, skipped = parse_records(SHAPES[case["shape"]], case["text"].encode(), case.get("month", ""))
            self.assertEqual((len(records), skipped), (case["records"], case["bad"]), case["about"])

    def test_file_names(self):
        for case in self.shapes["names"]:
            parts = case.get("parts") or {}
            for shape in SHAPES:
                expected = parts.get("month", "") if parts.get("shape") == shape else None
                self.assertEqual(month_of_file(shape, case["name"]), expected, case)
