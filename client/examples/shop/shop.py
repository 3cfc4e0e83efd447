"""A shop with sessions, carts, a rate limit and a feature flag. README.md explains it."""

import functools
import json
import os
import secrets
import time

import flask
import henge
from flask.typing import ResponseReturnValue

REQUESTS_PER_MINUTE = 100

app = flask.Flask(__name__)
client = henge.Client(os.environ["HENGE_ENDPOINTS"])
sessions, limits = client.bucket("sessions"), client.bucket("limits")


def union(versions: list[list[str]]) -> list[str]:
    return sorted({item for cart in versions for item in cart})


carts = client.bucket("carts").with_codec(json, resolver=union)


@app.cli.command("init")
def create_buckets() -> None:
    client.create_bucket("sessions", conflict="lww", ttl=1800, read_quorum=1, exist_ok=True)
    client.create_bucket("carts", read_quorum=1, exist_ok=True)
    client.create_bucket("limits", kind="typed", exist_ok=True)


@functools.cache  # The map is made at the first request, so that each worker process has its own.
def flags() -> henge.LiveMap:
    return client.live_map("flag:")


def signed_in_user() -> str:
    key = "session:" + flask.request.cookies.get("session", "")
    user = sessions.get(key).value
    if user is None:
        flask.abort(401)
    check_rate(user.decode())
    return user.decode()


def check_rate(user: str) -> None:
    try:
        count = limits.increment(f"{user}:{time.time() // 60:.0f}", ttl=120, timeout=1)
    except (henge.Unavailable, henge.OutcomeUnknown):
        return  # Serving one request too many is better than turning a customer away.
    if count > REQUESTS_PER_MINUTE:
        flask.abort(429)


@app.post("/login/<user>")
def login(user: str) -> ResponseReturnValue:
    session = secrets.token_urlsafe()
    sessions.put(f"session:{session}", user.encode(), blind=True)
    response = flask.jsonify(user=user)
    response.set_cookie("session", session, httponly=True, samesite="Lax")
    return response


@app.put("/cart/<item>")
def add(item: str) -> ResponseReturnValue:
    user, added = signed_in_user(), [item]
    try:
        carts.update(user, lambda cart: union([*cart.values, added]))
    except (henge.Unavailable, henge.OutcomeUnknown):
        # A blind put needs no read: it adds a concurrent value, which the next update merges into the cart.
        carts.put(user, added, blind=True)
    return {"added": item}


@app.get("/cart")
def show() -> ResponseReturnValue:
    items = carts.get(signed_in_user()).value or []
    return {"items": items, "shipping": 0 if flags().get("flag:free-shipping") == b"on" else 5}
