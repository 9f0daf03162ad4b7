# sandbox_test.py: run it beside the directory demo, with python3 -m unittest sandbox_test
import json
import os
import signal
import subprocess
import unittest
from pathlib import Path

from dcann import Access, Company, DcannError

demo = json.loads(Path("demo/env.json").read_bytes())
env = {**os.environ, **demo, "DCANN_WALLET": demo["customer_wallet"]}

key = Path(demo["shop_key"]).read_bytes()
company = Company(id=demo["shop"], signing_key=key, resolver=demo["RESOLVER"], allow_localhost=True)


def customer(*args: str) -> str:
    return subprocess.check_output(["dcann", *args], env=env, text=True)


def connect(*decision: str) -> Access:
    request = company.request(purpose="ServicePersonalisation", classes=["PurchasesAndSpendingHabit"], life="P30D",
                              redirect_uri=demo["site"] + "/back")
    callback = customer("grant", *decision, request.link(demo["WALLET_URL"]))
    return company.accept(request.text, callback)


class Sandbox(unittest.TestCase):
    def test_customer_declines(self) -> None:
        with self.assertRaises(DcannError) as caught:
            connect("deny")
        self.assertEqual(caught.exception.reason, "access-denied")

    def test_customer_approves_and_then_revokes(self) -> None:
        access = connect("approve", "--yes")
        self.assertIn("price", next(access.records("purchase")))
        self.assertEqual(company.status(access.grant.text).state, "active")

        customer("grant", "revoke", access.grant.name)
        with self.assertRaises(DcannError) as caught:
            next(access.records("purchase"))
        self.assertEqual(caught.exception.reason, "revoked")
        self.assertEqual(company.status(access.grant.text).state, "ended")

    def test_grant_has_expired(self) -> None:
        self.assertEqual(company.status(demo["expired_grant"]).state, "ended")

    def test_vault_is_down(self) -> None:
        os.kill(int(demo["vault_pid"]), signal.SIGSTOP)
        self.addCleanup(os.kill, int(demo["vault_pid"]), signal.SIGCONT)
        self.assertEqual(company.status(demo["grant"], deadline=5).state, "paused")
