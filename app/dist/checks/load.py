"""Usage: load.py URL PREFIX [--post] [--address IP]. Sends up to 200 requests a second, each on a new connection.

Creates PREFIX.started after the first 100 requests. When PREFIX.stop appears, sends 100 more, writes PREFIX.result and
ends, with exit code 1 if a request has failed.
"""
import argparse
import http.client
import socket
import ssl
import sys
import threading
import time
import urllib.parse
from collections import Counter
from pathlib import Path

parser = argparse.ArgumentParser()
parser.add_argument("url", type=urllib.parse.urlsplit)
parser.add_argument("prefix")
parser.add_argument("--post", action="store_true")
parser.add_argument("--address", help="uses HTTPS at this address, without checking the certificate")
options = parser.parse_args()
url, prefix = options.url, options.prefix
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname = False
tls.verify_mode = ssl.CERT_NONE
outcomes = []
durations = []
done = threading.Event()


def request():
    connection = http.client.HTTPConnection(url.netloc, timeout=120)
    try:
        if options.address:
            connection.sock = tls.wrap_socket(socket.create_connection((options.address, 443), 120), server_hostname=url.netloc)
        connection.request("POST" if options.post else "GET", url.path, b"order" if options.post else None)
        response = connection.getresponse()
        if response.read().startswith(b"Hello") and response.status == 200:
            return "ok"
        return f"status {response.status} {response.getheader('X-Scrimp-Error')}"
    except Exception as failure:
        return repr(failure)
    finally:
        connection.close()


def client():
    while not done.wait(0.02):
        start = time.monotonic()
        outcomes.append(request())
        durations.append(time.monotonic() - start)


def await_100_more():
    goal = len(outcomes) + 100
    while len(outcomes) < goal:
        time.sleep(0.05)


clients = [threading.Thread(target=client) for _ in range(4)]
for each in clients:
    each.start()
await_100_more()
Path(prefix + ".started").touch()
while not Path(prefix + ".stop").exists():
    time.sleep(0.05)
await_100_more()
done.set()
for each in clients:
    each.join()

failures = Counter(outcome for outcome in outcomes if outcome != "ok")
result = f"{len(outcomes)} requests, the slowest in {max(durations):.1f} s, failed: {dict(failures) or 'none'}"
Path(prefix + ".result").write_text(result + "\n")
sys.exit(1 if failures else 0)
