"""A provider of OpenID Connect that lets everybody in, so that a benchmark gets a session as a browser does."""

import base64
import http.client
import json
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from harness.failure import Failure

_USER = {"sub": "u-1", "name": "Anna", "email": "anna@example.com", "email_verified": True, "groups": ["ops", "dev"]}


def _base64(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def _openssl(*arguments: str, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=True).stdout


class Provider:
    """Takes the nonce of a login as its code."""

    def __init__(self, directory: Path):
        self._key = str(directory / "oidc.key")
        _openssl("genrsa", "-out", self._key, "2048")
        document = self._document

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                form = parse_qs(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
                self.send_response(200)
                self.end_headers()
                self.wfile.write(json.dumps(document(self.path, form)).encode())

            do_POST = do_GET

            def log_message(self, *_) -> None:
                pass

        self._server = HTTPServer(("127.0.0.1", 0), Handler)
        self._issuer = f"http://127.0.0.1:{self._server.server_port}"
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def login(self, host: str) -> dict:
        """Its entry in `logins`."""
        oidc = {"issuer": self._issuer, "client-id": "bench", "client-secret": "only for the benchmark"}
        return {"name": "sso", "domains": [host], "oidc": oidc}

    def _document(self, path: str, form: dict) -> dict:
        if path == "/jwks_uri":
            modulus = _openssl("rsa", "-in", self._key, "-noout", "-modulus").decode().split("=")[1]
            return {"keys": [{"kty": "RSA", "e": "AQAB", "n": _base64(bytes.fromhex(modulus))}]}
        if path == "/token_endpoint":
            now = int(time.time())
            claims = _USER | {
                "iss": self._issuer,
                "aud": "bench",
                "iat": now,
                "exp": now + 600,
                "nonce": form["code"][0],
            }
            signed = ".".join(_base64(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
            signature = _openssl("dgst", "-sha256", "-sign", self._key, data=signed.encode())
            return {"id_token": f"{signed}.{_base64(signature)}"}
        names = ("authorization_endpoint", "token_endpoint", "jwks_uri")
        return {"issuer": self._issuer} | {name: f"{self._issuer}/{name}" for name in names}

    def stop(self) -> None:
        self._server.shutdown()


def log_in(port: int, host: str) -> str:
    """Returns the header with the session."""

    def redirect(target: str, cookie: str) -> tuple[str, str]:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        try:
            connection.request("GET", target, headers={"Host": host, "Accept": "text/html", "Cookie": cookie})
            response = connection.getresponse()
        finally:
            connection.close()
        if response.status != 302:
            raise Failure(f"the login by OpenID Connect got {response.status}")
        return response.headers["Location"], response.headers["Set-Cookie"].split(";")[0]

    location, cookie = redirect("/", "")
    asked = {name: values[0] for name, values in parse_qs(urlsplit(location).query).items()}
    callback = f"{urlsplit(asked['redirect_uri']).path}?code={asked['nonce']}&state={asked['state']}"
    return f"Cookie: {redirect(callback, cookie)[1]}"
