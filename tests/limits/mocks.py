"""Servers on free loopback ports, for a gateway to call."""

import threading
from contextlib import contextmanager, suppress
from http.client import parse_headers
from socketserver import ThreadingTCPServer

from gateway import HOST, encode


@contextmanager
def mock_server(serve):
    """Yields its host and port. `serve` gets the socket of each connection."""

    def handle(connection, *_):
        with suppress(OSError):
            serve(connection)

    with ThreadingTCPServer((HOST, 0), handle) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"{HOST}:{server.server_address[1]}"
        finally:
            server.shutdown()


@contextmanager
def mock_system(body, content_type="application/json"):
    """Yields the address of a server that answers with the body, without announcing its length.

    The body can be a function of the path and the body of the request.
    """

    def serve(connection):
        with connection.makefile("rb") as stream:
            if line := stream.readline().decode():
                request = stream.read(int(parse_headers(stream).get("Content-Length", 0)))
                response = body(line.split()[1], request) if callable(body) else body
                connection.sendall(f"HTTP/1.0 200 OK\r\nContent-Type: {content_type}\r\n\r\n".encode() + encode(response))

    with mock_server(serve) as address:
        yield f"http://{address}"
