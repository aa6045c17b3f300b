"""Senders that play an LDAP directory.

Its content is a function from the bytes of a search to entries, each with the number of values by attribute.
"""

import json
import re
import socket
import ssl
import subprocess
from functools import cache

import inputs
from mocks import mock_server
from senders import NAMES, run_feed

from gateway import HOST

TEXT, SEQUENCE, SET, SEARCH, ENTRY, DONE = 0x04, 0x30, 0x31, 0x63, 0x64, 0x65
SUCCESS = b"\x0a\1\0\4\0\4\0"


def ber(tag, *parts):
    content = b"".join(parts)
    return bytes([tag]) + (bytes([len(content)]) if len(content) < 128 else b"\x84" + len(content).to_bytes(4, "big")) + content


def entry(attributes):
    pairs = (ber(SEQUENCE, ber(TEXT, name.encode()), ber(SET, ber(TEXT, b"cn=b") * count)) for name, count in attributes.items())
    return ber(ENTRY, ber(TEXT, b"cn=a"), ber(SEQUENCE, *pairs))


@cache
def tls(gateway):
    """The gateway gets the certificate as the secret `directory`."""
    key = gateway.root / "directory.key"
    request = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=directory -addext basicConstraints=CA:FALSE"
    made = subprocess.run([*request.split(), "-addext", f"subjectAltName=IP:{HOST}", "-keyout", key], capture_output=True, check=True)
    gateway.write_secret("directory", made.stdout)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(gateway.folder / "secrets/directory", key)
    return context


def serve(plain, context, content):
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
    with context.wrap_socket(plain, server_side=True) as connection, connection.makefile("rb") as stream:
        while header := stream.read(2):
            message = stream.read(header[1] if header[1] < 128 else int.from_bytes(stream.read(header[1] - 128), "big"))
            number, request = message[: 2 + message[1]], message[2 + message[1] :]
            if request[0] == SEARCH:
                for response in [*map(entry, content(request)), ber(DONE, SUCCESS)]:
                    connection.sendall(ber(SEQUENCE, number, response))


def search(**query):
    def send(gateway, content):
        name, context = next(NAMES), tls(gateway)
        feeds = inputs.feeds(request={"query": json.dumps({"base": "dc=a", **query})}, records=".entries[]", map="{ id: .dn }")
        gateway.declare(inputs.connector(name=name, feeds=feeds))
        with mock_server(lambda connection: serve(connection, context, content)) as address:
            keys = {"certificate_authority": "directory", "feeds": ["all"], "roles": {"guards": ["guard"]}}
            return run_feed(gateway, inputs.connection(name, f"ldaps://{address}", **keys))

    return send


def page_size(gateway, size):
    return search(size=size)(gateway, lambda _: [{}])


def nested(memberships):
    """Only the search for people has `objectClass` in its filter."""
    groups = [{"memberOf": min(1000, left)} for left in range(memberships, 0, -1000)]
    return lambda request: [{}] if b"objectClass" in request else groups


def ranges(further):
    def content(request):
        first = int(found[1]) if (found := re.search(rb"range=(\d+)", request)) else 0
        return [{f"memberOf;range={first}-{first if first < further else '*'}": 1}]

    return content
