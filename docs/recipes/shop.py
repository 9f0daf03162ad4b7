# shop.py
import json
from os import environ as env, urandom
from pathlib import Path
from urllib.parse import urlsplit

from dcann import Company, DcannError, Grant
from flask import Flask, redirect, request, session
from flask.typing import ResponseReturnValue

key = Path("sign.pem").read_bytes()
company = Company(id=env["COMPANY"], signing_key=key, resolver=env["RESOLVER"], allow_localhost=True)  # for the demo
app = Flask(__name__)
app.secret_key = urandom(32)

# Each file in this directory stands for a row of your database. In production, the row belongs to an account.
Path("grants").mkdir(exist_ok=True)


def save(file: Path, grant: Grant) -> None:
    new = file.with_name(f".{urandom(8).hex()}")  # a failed write must leave the stored grant whole
    new.write_text(json.dumps({"text": grant.text, "name": grant.name, "provider": grant.provider}))
    new.replace(file)


@app.get("/connect")
def connect() -> ResponseReturnValue:
    signed = company.request(purpose="ServicePersonalisation", classes=["PurchasesAndSpendingHabit"], life="P90D",
                             shapes=["purchase"], redirect_uri=env["SITE"] + "/callback")
    session["requests"] = session.get("requests", [])[-2:] + [[signed.state, signed.text]]  # three tabs fit in a cookie
    return redirect(signed.link(env["WALLET_URL"]))


@app.get("/callback")
def callback() -> ResponseReturnValue:
    accepted = session.get("accepted", [])
    if request.args.get("grant") in accepted:  # a repeated callback
        return redirect("/purchases")

    requests = dict(session.get("requests", []))
    grant = company.accept(requests.pop(request.args.get("state"), None), request.url, deadline=20).grant
    save(Path("grants", grant.name), grant)
    session.update(requests=list(requests.items()), accepted=accepted[-2:] + [grant.name])
    return redirect("/purchases")


@app.get("/purchases")
def purchases() -> ResponseReturnValue:
    file = Path("grants", session.get("accepted", ["none"])[-1])
    if not file.exists():
        return redirect("/connect")

    text = json.loads(file.read_text())["text"]
    access = company.resume(text, on_replaced=lambda grant: save(file, grant), deadline=20)
    return list(access.records("purchase", deadline=40))


@app.errorhandler(DcannError)
def failed(error: DcannError) -> ResponseReturnValue:
    app.logger.warning(error)
    return {"reason": error.reason}, 503 if error.retryable else 403


app.run(port=urlsplit(env["APP_URL"]).port)
