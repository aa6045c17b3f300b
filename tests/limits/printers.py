"""Senders that print a test badge on a mock."""

import json
import re
import struct

import inputs
from mocks import mock_server, mock_system

from gateway import NotRefused, wait_for


def print_test(gateway, address):
    with gateway.declared(inputs.resource("printer", name="desk", address=address)):
        return gateway.data("POST", "printers/desk/test")


def ipp_response(gateway, length):
    """What follows the attributes is ignored, and fills the response."""
    name, value = b"document-format-supported", b"application/pdf"
    response = b"\1\1\0\0\0\0\0\1\4\x49" + b"".join(struct.pack(">H", len(text)) + text for text in (name, value)) + b"\3"
    with mock_system(response.ljust(length), "application/ipp") as url:
        result = print_test(gateway, url.replace("http", "ipp") + "/ipp/print")
    if result["outcome"] == "sent":
        raise NotRefused(result)
    return json.dumps(result)


def top_right_dots(gateway):
    """The corner of a badge that has the logo, and no time."""
    jobs = []

    def serve(connection):
        # A status without a problem.
        connection.sendall(b"\2\3" * 3)
        with connection.makefile() as stream:
            jobs.append(stream.read())

    with mock_server(serve) as address:
        print_test(gateway, f"zpl://{address}")
        stride, dots = re.search(r"\^GFA,\d+,\d+,(\d+),(\w+)", wait_for(lambda: jobs)[0]).groups()
    return [row[len(row) // 2 :] for row in re.findall(".." * int(stride), dots)[:80]]


def logo(gateway, picture):
    without = top_right_dots(gateway)
    gateway.data("PUT", "organisation/logo", picture)
    try:
        if top_right_dots(gateway) != without:
            raise NotRefused("the logo is drawn")
        return "left out"
    finally:
        gateway.data("DELETE", "organisation/logo")
