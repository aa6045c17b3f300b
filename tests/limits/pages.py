"""Senders for the forms of the pages, and for the tablet."""

import base64
from urllib.parse import urlencode

import inputs
from senders import NAMES, log_in, post

from gateway import NotRefused


def submit(gateway, path, **fields):
    headers = {"Cookie": f"spalla_session={log_in(gateway, 'operator')}", "Sec-Fetch-Site": "same-origin"}
    return gateway.request("POST", path, urlencode(fields), headers | {"Content-Type": "application/x-www-form-urlencoded"})


def add_members(gateway, names):
    status, page = submit(gateway, "/access/groups/staff/members", names=";".join(names))
    if status == 303:
        raise NotRefused("they are added")
    return page


def import_visits(gateway, count):
    company, day = f"{next(NAMES)}-ltd", inputs.in_days(2)[:10]
    rows = (f"Vera {name} {company},{company},ann@example.com,{day} 10:00,{day} 11:00" for name in inputs.names(count))
    submit(gateway, "/visits/import", site="hq", cells="\n".join(["name,company,host,from,until", *rows]))
    registered = len(gateway.data("GET", f"visits?search={company}&limit=1000"))
    if registered == count:
        raise NotRefused("all are registered")
    return f"{registered} are registered"


def photo(gateway, picture):
    arrival = gateway.data("POST", "kiosk/register", {"visitor": {"name": f"Vera {next(NAMES)}"}, "host": "ann@example.com"})
    url = f"data:image/jpeg;base64,{base64.b64encode(picture).decode()}"
    return post("kiosk/photo")(gateway, {"token": arrival["token"], "picture": url})
