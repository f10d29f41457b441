"""The application and the client of traefik.sh. Usage: traefik.py serve | (ready | closed | record) ADDRESS | reach ADDRESS..."""

import base64
import gzip
import http.client
import http.server
import ssl
import sys

# These response headers depend on the proxy or on the moment, and not on the labels.
IGNORED = {"date", "content-length", "transfer-encoding", "connection", "x-request-id"}


class Echo(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        shown = ("x-test-", "x-auth-", "x-forwarded-prefix", "x-forwarded-proto", "authorization", "host")
        headers = sorted(f"{name}: {value}" for name, value in self.headers.items() if name.lower().startswith(shown))
        body = "\n".join([f"application got {self.command} {self.path}", *headers]).ljust(4000).encode()
        self.send_response(302 if self.path == "/leave" else 200)
        if self.path == "/leave":
            self.send_header("Location", self.headers["X-Forwarded-Prefix"] + "/login")
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", len(body))
        self.send_header("X-Powered-By", "Python")
        self.send_header("X-Frame-Options", "SAMEORIGIN")
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_OPTIONS = do_GET


def login(credentials):
    return {"Authorization": "Basic " + base64.b64encode(credentials.encode()).decode(), "X-Test-User": "forged"}


# Stands for the cookie that oauth2-proxy sets after a login.
SESSION = {"Cookie": "session"}

CASES = [
    *[(401, "GET https sso " + path, {}) for path in ("/", "/ap", "/api/keys", "/api/keys.json")],
    (401, "POST https sso /", {"X-Auth-Request-User": "forged", "Cookie": "_oauth2_proxy=forged"}),
    (401, "GET https sso /", login("ben:wrong")),
    (200, "GET https sso /", {**login("ben:other"), "X-Auth-Request-User": "forged"}),
    *[(200, "GET https sso " + path, SESSION) for path in ("/a?b=c", "/api/keys", "/api/keys.json")],
    (200, "GET https sso /api", {}),
    (200, "POST https sso /api/a", {"Authorization": "Bearer token"}),
    (200, "GET https move-plain /", {"Accept-Encoding": "gzip"}),
    (404, "GET https lan /", {}),
    (301, "GET http auth /a?b=c", {}),
    (308, "POST http auth /a", {}),
    (401, "GET https auth /", {}),
    (401, "GET https auth /", login("anna:wrong")),
    (200, "GET https auth /", login("anna:secret")),
    (200, "GET https auth /", login("ben:other")),
    (200, "POST https auth /hook/a", {}),
    (302, "GET http shared /a?b=c", {}),
    (307, "POST http shared /staff", {}),
    (307, "HEAD http shared /", {}),
    (200, "GET https shared /admi", {}),
    *[(401, "GET https shared " + path, {}) for path in ("/admin/", "/staff", "/staff2", "/staff.php/a")],
    (200, "GET https shared /admin/a", login("anna:secret")),
    (200, "GET https shared /tool/a", {}),
    (200, "GET https priority /", {}),
    (200, "GET https allow /", {}),
    (403, "GET https deny /", {"X-Forwarded-For": "192.0.2.1"}),
    (401, "GET https late /", {}),
    (403, "GET https late /", login("anna:secret")),
    *[(200, "GET https strip " + path, {}) for path in ("/api", "/api/", "/api?a", "/api/v1/a%20b?c=d", "/old/a", "/a")],
    (302, "GET https strip /api/leave", {}),
    (200, "GET https strip /api/a", {"Accept-Encoding": "gzip"}),
    (200, "GET https headers /", {"X-Test-Order": "client", "X-Test-Removed": "client"}),
    (200, "GET https cors /", {"Origin": "https://b.test"}),
    (200, "GET https cors /", {"Origin": "https://evil.test"}),
    (200, "OPTIONS https cors /", {"Origin": "https://a.test", "Access-Control-Request-Method": "PUT"}),
    (200, "OPTIONS https cors /", {}),
]


def ask(address, request, headers):
    """Returns the status, and the lines that are compared."""
    method, scheme, host, path = request.split()
    if scheme == "https":
        connection = http.client.HTTPSConnection(address, timeout=60, context=ssl._create_unverified_context())
    else:
        connection = http.client.HTTPConnection(address, timeout=60)
    if headers is SESSION:
        form = {"Host": host + ".example.com", "Content-Type": "application/x-www-form-urlencoded"}
        connection.request("POST", "/oauth2/sign_in", "username=ben&password=other", form)
        headers = {"Cookie": connection.getresponse().getheader("Set-Cookie", "").split(";")[0]}
        connection.close()
    connection.request(method, path, headers={"Host": host + ".example.com", **headers})
    response = connection.getresponse()
    body = response.read()
    if response.getheader("Content-Encoding") == "gzip":
        body = gzip.decompress(body)
    lines = sorted(f"{name.lower()}: {value}" for name, value in response.getheaders() if name.lower() not in IGNORED)
    if not response.getheader("Content-Encoding"):
        # A known difference: we also mark the uncompressed variant of a response (RFC 9110, 12.5.5).
        lines = [line for line in lines if line != "vary: Accept-Encoding"]
    if body.startswith(b"application got"):
        return response.status, lines + body.decode().strip().splitlines()
    # Each proxy has its own error pages, and only ours announces the character set of passwords.
    kept = ("location", "www-authenticate", "access-control-")
    return response.status, [line.split(", charset=")[0] for line in lines if line.startswith(kept)]


def reach(addresses):
    """Prints the sites of traefik-private.yaml that any address serves. The statuses go to standard error."""
    for site in ("labelled", "unlabelled", "home", "both", "unlabelled-both", "anywhere"):
        statuses = [ask(address, f"GET https {site} /", {})[0] for address in addresses]
        print(site, *statuses, file=sys.stderr)
        if 200 in statuses:
            print(site, end=" ")
        elif not {403, 404}.issuperset(statuses):
            sys.exit("neither served nor refused")


def main(mode, *addresses):
    if mode == "serve":
        http.server.ThreadingHTTPServer(("", 80), Echo).serve_forever()
    if mode == "reach":
        return reach(addresses)
    for expected, request, headers in CASES:
        status, lines = ask(addresses[0], request, headers)
        print(f"> {request} {headers}", status, *lines, sep="\n")
        if (mode == "ready" and status != expected) or (mode == "closed" and status == 200):
            sys.exit("unexpected status")


main(*sys.argv[1:])
