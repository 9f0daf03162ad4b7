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
began_with: dict[str, str] = {}  # the grant that each session has accepted, by name; it is too long for the cookie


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
    began_with[grant.name] = grant.text
    session.update(requests=list(requests.items()), accepted=accepted[-2:] + [grant.name])
    return redirect("/purchases")


@app.get("/purchases")
def purchases() -> ResponseReturnValue:
    file = Path("grants", session.get("accepted", ["none"])[-1])
    if not file.exists() or file.name not in began_with:
        return redirect("/connect")

    text = json.loads(file.read_text())["text"]
    access = company.resume(text, on_replaced=lambda grant: save(file, grant), deadline=20)
    company.check_signer(began_with[file.name], deadline=20)  # the customer may have removed this device
    return list(access.records("purchase", deadline=40))


@app.post("/sign-out")
def sign_out() -> ResponseReturnValue:
    for name in session.pop("accepted", []):
        began_with.pop(name, None)
    return "", 204


@app.errorhandler(DcannError)
def failed(error: DcannError) -> ResponseReturnValue:
    app.logger.warning(error)
    if error.reason == "key-gone":
        sign_out()
    return {"reason": error.reason}, 503 if error.retryable else 403


app.run(port=urlsplit(env["APP_URL"]).port)
