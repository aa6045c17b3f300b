"""The ways in which input reaches a gateway. A sender takes the gateway and the input, and returns the refusal or raises `NotRefused`."""

import itertools
import json

import inputs
from mocks import mock_system

from gateway import HOST, SECRET, NotRefused, encode, wait_for

NAMES = (f"case-{number}" for number in itertools.count())


def http(method, path, headers=None):
    def send(gateway, body):
        status, text = gateway.request(method, path, body, headers)
        if status < 400:
            raise NotRefused(f"{status} {text}")
        return f"{status} {text}"

    return send


def post(path):
    return http("POST", path)


def get(gateway, path):
    return http("GET", path)(gateway, b"")


def post_each(path):
    """Fills a table: only the last body may be refused."""

    def send(gateway, bodies):
        for body in bodies[:-1]:
            gateway.data("POST", path, body)
        return post(path)(gateway, bodies[-1])

    return send


def hook(content_type="application/json"):
    return http("POST", "/hooks/hook", {"Authorization": f"Bearer {SECRET}", "Content-Type": content_type})


def command(gateway, arguments):
    code, output = gateway.command(*arguments)
    if code <= 0 or "panicked" in output:
        raise NotRefused(f"exit code {code}: {output}")
    return output


def file(name, *arguments):
    def send(gateway, content):
        (gateway.root / name).write_bytes(encode(content))
        return command(gateway, [*arguments, name])

    return send


def folder(*arguments):
    def send(gateway, contents):
        path = gateway.root / next(NAMES)
        path.mkdir()
        for number, content in enumerate(contents):
            (path / f"{number}.yaml").write_bytes(encode(content))
        return command(gateway, [*arguments, path.name])

    return send


def decode(gateway, events):
    profile = inputs.resource("profile", convention={"events": {"pressed": [{"topic": "bell", "each": ".[]"}]}})
    arguments = ["--device", "hq/bell", "--topic", "bell", "--payload", json.dumps(events)]
    return file("profile.yaml", "profile", "test", *arguments)(gateway, profile)


def configuration(gateway, tables):
    """If the configuration is accepted, this fails with another message: the data folder is in use."""
    path = gateway.folder / "spalla.toml"
    original = path.read_text()
    path.write_text(original + tables)
    try:
        return command(gateway, ["run"])
    finally:
        path.write_text(original)


def start(gateway, task):
    name = next(NAMES)
    catch = {"do": [{"report": {"set": {"refusal": "${ $error }"}}}]}
    gateway.declare(inputs.flow({"try": [{"attempt": task}], "catch": catch}, name=name))
    return gateway.data("POST", "instances", {"flow": f"limits/{name}"})["instance"]


def new_person(gateway, role="guard"):
    """Returns the fields of the first login, without the password."""
    person = f"{next(NAMES)}@example.com"
    gateway.declare(inputs.person(id=person, roles=[role]))
    return {"person": person, "code": gateway.data("POST", f"people/{person}/login-code")["code"]}


def log_in(gateway, role="guard"):
    return gateway.data("POST", "login", new_person(gateway, role) | {"password": SECRET})["token"]


def first_login(gateway, password):
    return post("login")(gateway, new_person(gateway) | {"password": password})


def complete(gateway, answer):
    started = start(gateway, inputs.call("human.task", to="role:guard", title="a", form={"a": "string"}))
    items = wait_for(lambda: gateway.data("GET", f"work-items?instance={started}"))
    return http("POST", f"work-items/{items[0]['id']}/complete", {"Authorization": f"Bearer {log_in(gateway)}"})(gateway, answer)


def run(gateway, task):
    """Runs a flow with the task, and returns its error."""
    started = start(gateway, task)

    def ended():
        instance = gateway.data("GET", f"instances/{started}")
        if gateway.data("GET", f"work-items?instance={started}"):
            raise NotRefused("the task has created a work item")
        return instance if instance["status"] not in ("pending", "running", "waiting") or instance.get("incident") else None

    instance = wait_for(ended)
    output = instance.get("output")
    refusal = instance.get("problem") or instance.get("incident") or isinstance(output, dict) and output.get("refusal")
    if not refusal:
        raise NotRefused(json.dumps(instance))
    return json.dumps(refusal)


def read_workbook(gateway, content):
    name = next(NAMES)
    (gateway.folder / f"workbooks/{name}.xlsx").write_bytes(content)
    return run(gateway, inputs.call("sheet.findRow", workbook=name, where={"email": "nobody"}))


def http_response(**arguments):
    def send(gateway, body):
        with mock_system(body) as url:
            return run(gateway, inputs.call("http", method="get", endpoint=url, **arguments))

    return send


def http_request(gateway, arguments):
    with mock_system({}) as url:
        return run(gateway, inputs.call("http", method="get", endpoint=url, **arguments))


def http_address(gateway, length):
    with mock_system({}) as url:
        return run(gateway, inputs.call("http", method="get", endpoint=f'${{ "{url}/" + "x" * {length - len(url) - 1} }}'))


def http_tokens(gateway, count):
    issue = inputs.call("credential.issue", holder="a", validUntil=inputs.in_days(1))
    with mock_system({}) as url:
        send = inputs.call("http", method="post", endpoint=url, body=f"${{ [range({count}) as $i | .token] }}")
        return run(gateway, {"do": [{"issue": issue}, {"send": send}]})


def connection_response(response="{}", **request):
    def send(gateway, body):
        name = next(NAMES)
        with mock_system(body, "text/plain" if "decode" in request else "application/json") as url:
            connector = inputs.connector(name=name, operations={"read": {"request": {"path": "/", **request}, "response": response}})
            gateway.declare(connector, inputs.connection(name, url))
            return run(gateway, inputs.call(f"{name}.read"))

    return send


def run_feed(gateway, connection):
    """Returns the problem of its feed, and what it has skipped."""
    path = f"connections/{connection['name']}"

    def ended():
        feed = gateway.data("GET", path)["feeds"][0]
        return feed if feed["problem"] or feed["completed_at"] else None

    with gateway.declared(connection):
        gateway.data("POST", f"{path}/feeds/{connection['feeds'][0]}/run")
        feed = wait_for(ended)
    if feed["records"] and not feed["problem"] and not feed.get("skipped"):
        raise NotRefused(json.dumps(feed))
    return json.dumps({"problem": feed["problem"], "skipped": feed.get("skipped")})


def feed_response(**keys):
    def send(gateway, body):
        name = next(NAMES)
        gateway.declare(inputs.connector(name=name, feeds=inputs.feeds(**keys)))
        with mock_system(body) as url:
            return run_feed(gateway, inputs.connection(name, url, feeds=["all"]))

    return send


def caldav(gateway, meeting):
    gateway.write_secret("calendar", {"hosts": [HOST], "username": "a", "password": SECRET})
    body = f"<multistatus><response><propstat><prop><calendar-data>{meeting}</calendar-data></prop></propstat></response></multistatus>"
    with mock_system(body, "application/xml") as url:
        keys = {"parameters": {"url": url, "domain": "example.com"}, "secrets": {"login": "calendar"}, "feeds": ["visits"]}
        return run_feed(gateway, inputs.resource("connection", name=next(NAMES), connector="caldav", **keys))
