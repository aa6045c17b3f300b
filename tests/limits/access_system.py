"""Senders that play another access control system, with a connector of its own."""

import json
from contextlib import contextmanager

import inputs
from mocks import mock_system
from senders import NAMES

from gateway import NotRefused, wait_for

LIMITS = {"cards_max": 1, "card_length_max": 20, "pins": False, "name_bytes_max": 50, "precision_seconds": 1, "id_max": 999}


def reading(path):
    return {"steps": [{"request": {"path": path}, "keep": "{ found: .found }"}], "returns": ".found"}


def writing(body):
    return {"steps": [{"request": {"method": "PUT", "path": "/{id}", "body": f"{{ found: {body} }}"}}]}


@contextmanager
def system(gateway, pages=1, picture=None):
    """Yields the name of the connection, which is also that of its door."""
    name, stored = next(NAMES), {"/picture": {"found": picture}}

    def respond(path, body):
        if body:
            stored[path] = body
        return stored.get(path, {})

    # Only the first page makes a request, so that the time is not that of 50,000 connections.
    first = {"when": ".page == null", "request": {"path": "/"}}
    listing = {"steps": [first], "returns": f"{{ records: [], next: ((.page // 1) | if . < {pages} then . + 1 else null end) }}"}
    access = {"put": writing("."), "remove": writing("null"), "read": reading("/{id}"), "list": listing, "qr_code": reading("/picture")}
    gateway.declare(inputs.streams() | {"name": name, "access": {"limits": LIMITS, **access}})
    door = inputs.door(id=f"hq/{name}", profile="biostar-door", connection=name, parameters={"door": "1"})
    with mock_system(respond) as url, gateway.declared(inputs.connection(name, url), door):
        gateway.declare(inputs.connection(name, url, access={"ids": {"from": 1, "to": 999}, "levels": {door["id"]: "1"}}))
        try:
            yield name
        finally:
            gateway.declare(inputs.connection(name, url))


def comparison(gateway, pages):
    with system(gateway, pages) as name:
        result = wait_for(lambda: gateway.data("GET", f"access-systems/{name}").get("comparison"))
    if not result.get("problem"):
        raise NotRefused(result)
    return json.dumps(result)


def qr_code(gateway, picture):
    def codes():
        return json.loads(gateway.request("POST", f"visits/{visit}/pass")[1]).get("system_codes")

    with system(gateway, picture=picture) as name:
        gateway.declare(inputs.resource("area", name="main-entrance", doors=[f"hq/{name}"]))
        visit = gateway.data("POST", "visits", inputs.visit(visitor={"name": name}, check_in=True) | {"from": None})["id"]
        try:
            (code,) = wait_for(codes)
        finally:
            gateway.data("POST", f"visits/{visit}/check-out", {})
            gateway.declare(inputs.resource("area", name="main-entrance"))
    if code.get("png"):
        raise NotRefused("the pass has the picture")
    return "no picture"
