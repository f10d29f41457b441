"""One plain request, to see whether somebody is there and answers rightly."""

import gzip
import http.client
import ssl
import time

from harness.failure import Failure
from harness.process import Process
from harness.scenarios import HOST

START_SECONDS = 90
# For one request to a cold JVM on a busy machine.
_ANSWER_SECONDS = 30


def get(port: int, path: str, encrypted: bool = False, host: str = HOST) -> tuple[int, bytes, str]:
    """Status, body, and which of the origin's endpoints answered."""
    if encrypted:
        # Everybody shows a certificate that was made a moment ago; what is tried is the answer.
        trusting = ssl._create_unverified_context()
        connection = http.client.HTTPSConnection("127.0.0.1", port, timeout=_ANSWER_SECONDS, context=trusting)
    else:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=_ANSWER_SECONDS)
    try:
        coding = "gzip" if path.startswith("/gzip/") else "identity"
        connection.request("GET", path, headers={"Host": host, "Connection": "close", "Accept-Encoding": coding})
        response = connection.getresponse()
        body = gzip.decompress(response.read()) if response.getheader("Content-Encoding") == "gzip" else response.read()
        return response.status, body, response.getheader("X-Endpoint", "")
    finally:
        connection.close()


def await_answer(name: str, process: Process, port: int, path: str = "/small", host: str = HOST) -> None:
    """Waits for the first 200."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        if process.ended():
            raise Failure(f"{name} ended at once: {process.last_words()}")
        try:
            if get(port, path, host=host)[0] == 200:
                return
        except (OSError, http.client.HTTPException):
            pass
        time.sleep(0.01)
    raise Failure(f"{name} did not answer 200 on port {port} within {START_SECONDS} s: {process.last_words()}")


def await_ready(name: str, process: Process, admin_port: int) -> None:
    """Waits until Scrimp LB asks for clients."""
    await_answer(name, process, admin_port, "/readyz", "localhost")


def check(name: str, port: int, path: str, expected: bytes, encrypted: bool) -> None:
    """What is fast but wrong is not compared: bodies have to be the origin's, and both endpoints have to be used."""
    endpoints = set()
    for _ in range(24):
        status, body, endpoint = get(port, path, encrypted)
        if status != 200 or body != expected:
            seen = f"{status} and {len(body)} bytes"
            raise Failure(f"{name} answers {path} with {seen}, not with the origin's {len(expected)}")
        endpoints.add(endpoint)
    # A file or a cached response comes from the proxy itself.
    if len(endpoints) < 2 and not path.startswith(("/files/", "/packed/", "/cache/")):
        raise Failure(f"{name} used only the endpoint {endpoints}, not both")
