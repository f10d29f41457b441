"""For compose.sh.

compose.py serve ADDRESS PORT       answers with the client's address, slowly at /slow, and accepts WebSockets
           [CERTIFICATE KEY]        with TLS
compose.py outage ADDRESS HOST FILE holds a WebSocket open, and creates FILE. Once the WebSocket has been closed and
                                    requests succeed again, prints the times of the answers around the longest pause
compose.py memory ROOT MB FILE      samples the anonymous memory of the machine at ROOT. Writes its peak to FILE, and
                                    what remains of MB to ROOT/srv/meminfo
"""

import http.server
import os
import pathlib
import re
import socket
import ssl
import sys
import threading
import time

UPGRADE = "Connection: Upgrade\r\nUpgrade: websocket\r\n"


class Application(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.headers["Upgrade"]:
            accept = "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"
            self.wfile.write(f"HTTP/1.1 101 Switching Protocols\r\n{UPGRADE}{accept}\r\n".encode())
            self.rfile.read()
            return
        self.send_response(200)
        self.end_headers()
        if self.path == "/slow":
            time.sleep(10)
        self.wfile.write(self.headers.get("X-Forwarded-For", "").encode())


def serve(address, port, *certificate_and_key):
    server = http.server.ThreadingHTTPServer((address, int(port)), Application)
    if certificate_and_key:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate_and_key)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.serve_forever()


def request(address, host, headers=""):
    """Returns the connection and the status."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    plain = socket.create_connection((address, 443), timeout=0.2)
    plain.settimeout(2)
    connection = context.wrap_socket(plain, server_hostname=host)
    connection.sendall(f"GET / HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n".encode())
    return connection, connection.recv(4096)[9:12]


def wait_until_closed(connection):
    connection.settimeout(None)
    try:
        connection.recv(1)
    except OSError:
        pass


def outage(address, host, started):
    key = "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
    websocket, status = request(address, host, UPGRADE + key)
    assert status == b"101", status
    holder = threading.Thread(target=wait_until_closed, args=[websocket])
    holder.start()
    pathlib.Path(started).touch()
    answers = [time.time_ns()]
    while True:
        replaced = not holder.is_alive()
        try:
            if request(address, host)[1] == b"200":
                answers.append(time.time_ns())
                if replaced:
                    break
        except OSError:
            pass
        time.sleep(0.1)
    print(*max(zip(answers, answers[1:]), key=lambda pair: pair[1] - pair[0]))


def processes(root):
    """Yields the anonymous kilobytes and the name of each process."""
    for pid in filter(str.isdigit, os.listdir(f"{root}/proc")):
        try:
            status = pathlib.Path(f"{root}/proc/{pid}/status").read_text()
        except OSError:
            continue
        if anonymous := re.search(r"RssAnon:\s*(\d+)", status):
            yield int(anonymous[1]), status.split()[1]


def memory(root, megabytes, result):
    total, peak, previous = int(megabytes) * 1024, 0, 0
    meminfo = os.open(f"{root}/srv/meminfo", os.O_WRONLY | os.O_CREAT, 0o644)
    while True:
        sample = sorted(processes(root), reverse=True)
        # For a moment, a new child shows the memory of its parent. So a figure counts only if two samples reach it.
        present = sum(size for size, _ in sample)
        used, previous = min(present, previous), present
        # In place and always of the same length, because the file is mounted and being read.
        os.pwrite(meminfo, f"MemTotal: {total} kB\nMemAvailable: {total - used:8} kB\nSwapFree: 0 kB\n".encode(), 0)
        if used > peak:
            peak = used
            largest = ", ".join(f"{name} {size // 1024}" for size, name in sample[:6])
            pathlib.Path(result).write_text(f"{peak // 1024} {largest}\n")
        time.sleep(0.1)


if sys.argv[1] == "memory":
    memory(*sys.argv[2:])
elif sys.argv[1] == "serve":
    serve(*sys.argv[2:])
else:
    outage(*sys.argv[2:])
