"""Plays the part of Cloudflare's API that creates TXT records, and writes them to the local Knot.

Arguments: the API token and the TSIG secret. It reads chain.pem and key.pem from the working directory.
"""

import http.server
import json
import ssl
import subprocess
import sys

TOKEN, SECRET = sys.argv[1:]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.is_authorized():
            zones = [{"id": "1", "name": "example.com"}]
            self.reply(200, {"result": [] if "dns_records" in self.path else zones})

    def do_POST(self):
        record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.is_authorized():
            server = self.connection.getsockname()[0]
            update = f"server {server}\nzone example.com\nadd {record['name']} 60 TXT {record['content']}\nsend\n"
            subprocess.run(["nsupdate", "-y", "hmac-sha256:scrimp:" + SECRET], input=update, text=True, check=True)
            self.reply(200, {"result": record})

    def is_authorized(self):
        sent = self.headers["Authorization"]
        if sent != "Bearer " + TOKEN:
            # A careless provider quotes the token.
            self.reply(403, {"errors": [{"message": "Invalid " + sent}]})
        return sent == "Bearer " + TOKEN

    def reply(self, status, content):
        body = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(body)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("chain.pem", "key.pem")
api = http.server.ThreadingHTTPServer(("", 443), Handler)
api.socket = tls.wrap_socket(api.socket, server_side=True)
api.serve_forever()
