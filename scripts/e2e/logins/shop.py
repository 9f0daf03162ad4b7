"""A shop that signs in with django-allauth. /login begins, and / shows who is signed in."""
import os

import django
from django.conf import settings

settings.configure(
    SECRET_KEY=os.environ["SECRET"],
    ALLOWED_HOSTS=["localhost"],
    ROOT_URLCONF=__name__,
    LOGIN_REDIRECT_URL="/",
    ACCOUNT_EMAIL_VERIFICATION="none",
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
    TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True,
                "OPTIONS": {"context_processors": ["django.template.context_processors.request"]}}],
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "django.contrib.sessions", "allauth", "allauth.account",
                    "allauth.socialaccount", "allauth.socialaccount.providers.openid_connect"],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware", "django.contrib.auth.middleware.AuthenticationMiddleware",
                "allauth.account.middleware.AccountMiddleware"],
    SOCIALACCOUNT_REQUESTS_TIMEOUT=120,  # for a busy machine
    SOCIALACCOUNT_PROVIDERS={"openid_connect": {
        "OAUTH_PKCE_ENABLED": True,
        "APPS": [{"provider_id": "dcann", "name": "Passport", "client_id": "app", "secret": os.environ["SECRET"],
                  "settings": {"server_url": os.environ["ISSUER"]}}],
    }},
)
django.setup()

from wsgiref.simple_server import make_server

from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse, HttpResponseRedirect
from django.urls import include, path

urlpatterns = [
    path("accounts/", include("allauth.urls")),
    path("login", lambda request: HttpResponseRedirect("/accounts/oidc/dcann/login/")),
    path("", lambda request: HttpResponse(f"{request.user.socialaccount_set.get().uid} {request.user.email}")),
]

call_command("migrate", verbosity=0)
make_server("127.0.0.1", int(os.environ["SHOP"].rsplit(":", 1)[1]), get_wsgi_application()).serve_forever()
