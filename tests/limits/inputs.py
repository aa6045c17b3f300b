"""Builds documents and files that are valid except for what a case passes in."""

import io
import json
import struct
import zipfile
import zlib
from datetime import datetime, timedelta, timezone

HOURS = {"days": ["mon"], "from": "07:00", "until": "20:00"}
BUTTON = {"id": "button", "type": "sensor", "events": {"pressed": {}}}
# The specimen of ICAO 9303.
PASSPORT = "P<UTOERIKSSON<<ANNA<MARIA<<<<<<<<<<<<<<<<<<<\nL898902C36UTO7408122F1204159ZE184226B<<<<<10"
STEP = {"set": {"a": 1}}
DEFAULTS = {
    "access-rule": {"doors": ["hq/door"]},
    "area": {"doors": ["hq/door"]},
    "holiday-calendar": {"holidays": [{"date": "12-25"}]},
    "policy": {"mode": "enforce", "applies_to": {"actions": ["grant"]}, "require": {"certificates": ["a"]}},
    "printer": {"site": "hq", "address": "zpl://printer.invalid", "width_mm": 100, "length_mm": 50},
    "profile": {"version": 1, "capabilities": [BUTTON]},
    "role": {"allows": ["view"]},
    "schedule": {"hours": [HOURS]},
    "site": {"name": "hq", "time_zone": "Europe/Berlin"},
    "webhook": {"authentication": {"bearer": {"use": "hook"}}, "events": [{"type": "acme.called"}]},
}


def names(count, prefix="n"):
    return [f"{prefix}{number}" for number in range(count)]


def nested(depth, opening="[", closing="]", core="1"):
    return opening * depth + core + closing * depth


def in_days(days):
    return (datetime.now(timezone.utc) + timedelta(days)).strftime("%Y-%m-%dT%H:%M:%SZ")


def resource(kind, **keys):
    return {"kind": kind, "name": "sample", **DEFAULTS.get(kind, {}), **keys}


def documents(values):
    return "\n---\n".join(map(json.dumps, values))


def many(kind, count, **keys):
    return documents(resource(kind, name=name, **keys) for name in names(count))


def aliases(nodes):
    """A short document whose aliases expand to more than this power of ten."""
    return "a0: &a0 x\n" + "".join(f"a{level + 1}: &a{level + 1} [{f'*a{level},' * 10}]\n" for level in range(len(str(nodes)) - 1))


def repeated_text(length):
    """A YAML list whose aliases of one text expand to this length."""
    return f"[&text {'x' * 2**16}{', *text' * (length // 2**16 - 1)}]"


def person(**keys):
    return resource("person", **{"id": "ann@example.com", **keys})


def door(**keys):
    return {"kind": "device", "id": "hq/door", "profile": "turnstile", "egress": "mechanical", **keys}


def lock(expiry_ms=3000, pulse_ms=3000):
    unlock = {"class": "opening", "expiry_ms": expiry_ms, "bound": {"device": {"pulse_ms": pulse_ms}}, "ack": "done"}
    return resource("profile", capabilities=[{"id": "lock", "type": "lock", "fail_mode": "secure", "commands": {"unlock": unlock}}])


def convention(entries=1, topic="bell/{name}", **keys):
    return resource("profile", convention={"events": {"pressed": [{"topic": topic}] * entries}, **keys})


def modbus(reads):
    driver = {"protocol": "modbus", "reads": dict.fromkeys(names(reads), {"table": "discrete", "register": 0})}
    sensors = [{"id": f"s{part}", "type": "sensor", "state": dict.fromkeys(names(reads)[part::2], {})} for part in (0, 1)]
    return resource("profile", capabilities=sensors, driver=driver)


def connector(**keys):
    defaults = {"parameters": {"url": {"title": "Address"}}, "base": "{url}", "operations": {"read": {"request": {"path": "/"}}}}
    return resource("connector", version=1, **defaults | keys)


def connection(name, url, **keys):
    return resource("connection", name=name, connector=name, parameters={"url": url}, **keys)


def feeds(**keys):
    return {"all": {"every": "PT1H", "request": {"path": "/"}, "records": ".[]", "map": "{ id }", "emit": "record.changed", **keys}}


def streams(count=1, steps=1):
    stream = {"transport": "poll", "every": "PT5S", "read": {"steps": [{"request": {"path": "/"}}] * steps, "returns": "{ states: [] }"}}
    commands = dict.fromkeys(["unlock", "release", "resume", "keep-closed"], {"steps": [{"request": {"method": "POST", "path": "/"}}]})
    doors = {"door_profile": "biostar-door", "door_id": {"type": "string"}, "commands": commands}
    return connector(doors=doors, streams=dict.fromkeys(["status", *names(count - 1)], stream))


def scenarios(count):
    keys = {"given": {"resources": ["flow.yaml"]}, "when": [{"start": {"flow": "limits/sample"}}], "expect": {"status": "completed"}}
    return documents({"scenario": name, **keys} for name in names(count))


def visit(**keys):
    return {"site": "hq", "host": "ann@example.com", "visitor": {"name": "Vera"}, "from": in_days(1), "until": in_days(1.01), **keys}


def tasks(count, task=STEP):
    return [{name: task} for name in names(count)]


def flow(task=STEP, **document):
    return {"document": {"dsl": "1.0.3", "namespace": "limits", "name": "sample", "version": "1.0.0", **document}, "do": [{"task": task}]}


def settings(count, **document):
    return flow(metadata={"spalla/settings": {"properties": dict.fromkeys(names(count), {"type": "string", "title": "A"})}}, **document)


def schema(document):
    return {**STEP, "input": {"schema": {"document": document}}}


def fork(count, task=STEP):
    return {"fork": {"branches": tasks(count, task)}}


def call(function, **arguments):
    return {"call": function, "with": arguments}


def compute(expression):
    return {"set": {"a": f"${{ {expression} }}"}}


def computed_text(length):
    return f'${{ "x" * {length} }}'


def computed_names(count, prefix="n"):
    return f'${{ [range({count}) | "{prefix}\\(.)"] }}'


def grant(doors):
    issue = call("credential.issue", holder="a", validUntil=in_days(1))
    return {"do": [{"issue": issue}, {"grant": call("access.grant", credential="${ .credentialId }", doors=computed_names(doors, "hq/d"))}]}


def svg(length):
    return '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 9">'.ljust(length - 6) + "</svg>"


def drawing(depth):
    """A black square, whose element is at this depth below the root."""
    return svg(0).replace("</svg>", nested(depth - 1, "<g>", "</g>", '<rect width="9" height="9"/>') + "</svg>")


def png(pixels, width=4000):
    """Black, with one bit for each pixel."""
    height = pixels // width
    header, rows = struct.pack(">IIB4x", width, height, 1), zlib.compress(bytes((1 + width // 8) * height))
    chunks = [b"IHDR" + header, b"IDAT" + rows, b"IEND"]
    return b"\x89PNG\r\n\x1a\n" + b"".join(struct.pack(f">I{len(chunk)}sI", len(chunk) - 4, chunk, zlib.crc32(chunk)) for chunk in chunks)


def jpeg(length):
    """Only its signature is valid."""
    return b"\xff\xd8\xff\xe0".ljust(length)


def multipart(parts, length=1):
    part = '--b\r\nContent-Disposition: form-data; name="{}"\r\n\r\n{}\r\n'
    return "".join(part.format(name, "x" * length) for name in names(parts)) + "--b--\r\n"


def calendar(events):
    event = "BEGIN:VEVENT\r\nUID:{}\r\nDTSTART:20260101T100000Z\r\nEND:VEVENT\r\n"
    return "BEGIN:VCALENDAR\r\n" + "".join(map(event.format, range(events))) + "END:VCALENDAR\r\n"


def meetings(count=1, guests=1, dates=1, days_ago=-1, rule=None):
    start = datetime.now(timezone.utc) - timedelta(days_ago)
    first, *others = (f"{start + timedelta(minutes=number):%Y%m%dT%H%M%SZ}" for number in range(dates))
    lines = [f"DTSTART:{first}", "DURATION:PT1H", *(f"RDATE:{date}" for date in others), *([f"RRULE:{rule}"] if rule else [])]
    lines += [f"ATTENDEE:mailto:{name}@a.test" for name in names(guests)]
    events = (line for name in names(count) for line in ["BEGIN:VEVENT", f"UID:{name}", *lines, "END:VEVENT"])
    return "\r\n".join(["BEGIN:VCALENDAR", *events, "END:VCALENDAR"])


def csv(rows=1, columns=2, name="Ann"):
    rest = ",x" * (columns - 2)
    return f"email,name{rest}\n" + "".join(f"{row}@a.test,{name}{rest}\n" for row in range(rows))


def workbook(rows=1, columns=2, text="Ann", padding_mib=0):
    """All cells below the headings refer to one shared text."""
    base = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    link = f'<Relationships><Relationship Id="r1" Type="{base}/{{}}" Target="{{}}"/></Relationships>'
    headings = '<worksheet><sheetData><row><c t="s"><v>0</v></c><c t="s"><v>1</v></c></row>'
    row = "<row>" + '<c t="s"><v>2</v></c>' * columns + "</row>"
    texts = [f"<si><t>{shared}</t></si>" for shared in ("email", "name", text)]
    parts = {
        "_rels/.rels": [link.format("officeDocument", "xl/workbook.xml")],
        "xl/workbook.xml": [f'<workbook xmlns:r="{base}"><sheets><sheet name="Sheet1" sheetId="1" r:id="r1"/></sheets></workbook>'],
        "xl/_rels/workbook.xml.rels": [link.format("worksheet", "worksheets/sheet1.xml")],
        "xl/sharedStrings.xml": ["<sst>", *texts, "</sst>"],
        "xl/worksheets/sheet1.xml": [headings, row * rows, *[" " * 2**20] * padding_mib, "</sheetData></worksheet>"],
    }
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        for name, pieces in parts.items():
            with archive.open(name, "w") as part:
                part.writelines(map(str.encode, pieces))
    return content.getvalue()
