"""Runs the vectors that this library shares with those for Go and JavaScript."""

import unittest

from dcann._addresses import is_public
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
