"""The application of docs/apps/companies.md, with Flask, Authlib and requests."""
from os import environ as env, urandom

import requests  # type: ignore[import]
from authlib.integrations.flask_client import OAuth  # type: ignore[import]
from flask import Flask, redirect, session
from flask.typing import ResponseReturnValue

env["no_proxy"] = "localhost,127.0.0.1,::1," + env.get("no_proxy", env.get("NO_PROXY", ""))  # keeps the secret from a proxy
app = Flask(__name__)
app.secret_key = urandom(32)
cursor = ""
sign_outs: dict[str, str] = {}  # each customer's last customer.signed-out event, which ends all earlier sessions
passport = OAuth(app).register(
    "passport", client_id="app", client_secret=env["CONNECTOR_SECRET"],
    server_metadata_url=env["CONNECTOR_ISSUER"] + "/.well-known/openid-configuration",
    client_kwargs={"scope": "openid purchases", "code_challenge_method": "S256"})


def api(path: str, **query: str) -> requests.Response:
    return requests.get(env["CONNECTOR_API"] + path, query, headers={"Authorization": "Bearer " + env["CONNECTOR_SECRET"]})


@app.get("/login")
def login() -> ResponseReturnValue:
    return passport.authorize_redirect(env["APP_URL"] + "/callback")


@app.get("/callback")
def callback() -> ResponseReturnValue:
    session["passport"] = passport.authorize_access_token()["userinfo"]["sub"]
    session["after"] = sign_outs.get(session["passport"])
    return redirect("/")


@app.get("/")
def home() -> ResponseReturnValue:
    if "passport" not in session or session["after"] != sign_outs.get(session["passport"]):
        return '<a href="/login">Sign in with your data passport</a>'
    purchases = api(f"/v1/customers/{session['passport']}/records/purchase", format="csv")
    return f"{session['passport']}\n{purchases.text}", purchases.status_code, {"Content-Type": "text/plain; charset=utf-8"}


@app.post("/webhook")  # only a signal to fetch the events from the API, so its signature needs no check
def webhook() -> ResponseReturnValue:
    global cursor
    while events := api("/v1/events", after=cursor).json()["events"]:
        for event in events:
            print(event["type"], event["data"]["customer"], event["data"].get("deleteBy", ""), flush=True)
            if event["type"] == "customer.signed-out":
                sign_outs[event["data"]["customer"]] = event["id"]
            cursor = event["id"]
    return ""


app.run(port=int(env["APP_URL"].rpartition(":")[2]))
