# shop.py
from os import environ as env, urandom
from pathlib import Path
from urllib.parse import urlsplit

from dcann import Company, DcannError
from flask import Flask, redirect, request, session
from flask.typing import ResponseReturnValue

key = Path("sign.pem").read_bytes()
company = Company(id=env["COMPANY"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)  # for the demo
app = Flask(__name__)
app.secret_key = urandom(32)


@app.get("/connect")
def connect() -> ResponseReturnValue:
    signed = company.request(purpose="ServicePersonalisation", classes=["PurchasesAndSpendingHabit"], life="P90D",
                             shapes=["purchase"], redirect_uri=env["SITE"] + "/callback")
    session["request"] = signed.text
    return redirect(signed.link(env["WALLET_URL"]))


@app.get("/callback")
def callback() -> ResponseReturnValue:
    access = company.accept(session.get("request"), request.url)
    del session["request"]
    session["grant"] = access.grant.text  # in production, store it with the customer's account
    return redirect("/purchases")


@app.get("/purchases")
def purchases() -> ResponseReturnValue:
    if "grant" not in session:
        return redirect("/connect")
    access = company.resume(session["grant"], on_replaced=lambda grant: session.update(grant=grant.text))
    return list(access.records("purchase"))


@app.errorhandler(DcannError)
def failed(error: DcannError) -> ResponseReturnValue:
    app.logger.warning(error)
    return {"reason": error.reason}, 503 if error.retryable else 403


app.run(port=urlsplit(env["APP_URL"]).port)
