"""Signs a customer in through a connector. Replace the URLs, CLIENT_ID, CLIENT_SECRET and RANDOM with your own values."""
from authlib.integrations.flask_client import OAuth  # type: ignore[import]
from flask import Flask
from flask.typing import ResponseReturnValue

app = Flask(__name__)
app.secret_key = "RANDOM"
passport = OAuth(app).register(
    "passport", client_id="CLIENT_ID", client_secret="CLIENT_SECRET",
    server_metadata_url="https://shop.example/id/.well-known/openid-configuration",
    client_kwargs={"scope": "openid email", "code_challenge_method": "S256"})


@app.get("/")
def login() -> ResponseReturnValue:
    return passport.authorize_redirect("https://shop.example/callback")


@app.get("/callback")
def callback() -> ResponseReturnValue:
    user = passport.authorize_access_token()["userinfo"]
    return f"{user['sub']} {user.get('email')}", {"Content-Type": "text/plain"}
