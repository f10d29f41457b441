"""One scenario or more for each feature. Each names the peers that have the feature and may be the cheapest at it."""

import base64
from dataclasses import replace
from typing import Literal

from harness.content import FILE_MEGABYTES, LISTED_FILES, MANY_FILES, PASSWORD, USER
from harness.scenarios import BROWSER_HEADERS, MB, Job, Scenario


def _row(
    name: str, title: str, feature: str, peers: str, job: Job, listener: Literal["http", "https", "relay"] = "https"
) -> Scenario:
    return Scenario(name, title, listener, job, tuple(peers.split()), feature, training_seconds=10)


def _download(megabytes: int, path: str = "/big", http2: bool = False) -> Job:
    """One transfer in a window of two seconds."""
    return Job(f"{path}?mb={megabytes}", "", 0.5, bulk=True, connections=1, download=megabytes * MB, http2=http2)


def _upload(megabytes: int, path: str = "/upload", http2: bool = False) -> Job:
    return Job(path, "", 0.5, bulk=True, connections=1, upload=megabytes * MB, http2=http2)


def _gzip(path: str, body: str, rate: int) -> Job:
    return Job(path, body, rate, headers={"Accept-Encoding": "gzip"}, expect={"Content-Encoding": "gzip"})


def _zstd(path: str, body: str, rate: int, coding: str = "zstd") -> Job:
    return Job(path, body, rate, headers={"Accept-Encoding": "gzip, zstd"}, expect={"Content-Encoding": coding})


_FAST = "nginx haproxy"
_ALL_BULK = "nginx haproxy caddy"
_FILE_SERVERS = "nginx caddy"

_WITH_PASSWORD = {"Authorization": "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()}
_BROWSER = dict(line.split(": ", 1) for line in BROWSER_HEADERS)
_CALL = Job("/grpc", http2=True, upload=128, headers={"Content-Type": "application/grpc", "TE": "trailers"})
_FILTERED = Job("/old/body/small", expect={"X-Frame-Options": "DENY"})
_VARIED = Job("/body/small/a-page-with-pictures-{n}", rate=2000, choices=100_000, headers=_BROWSER)
_HANDSHAKE = Job(rate=50, fresh=True)
_DATAGRAM = Job(kind="udp", upload=128)
_BURST = Job(kind="udp", rate=4000, upload=1400, burst=32, connections=1)
_VISITS = Job("/body/small/{n}", kind="h3", rate=500, burst=50, connections=1)
_MESSAGE = Job("/ws", kind="ws", upload=128)
_BIG_MESSAGE = Job("/ws", kind="ws", rate=25, upload=MB, connections=1)
_MANY = Job("/many/{n}.bin", "10k", 500, choices=MANY_FILES)
_BIG_FILE = Job("/big.bin", "", 1.5, bulk=True, connections=1, download=FILE_MEGABYTES * MB)
_RANGE = Job("/big.bin", rate=200, choices=FILE_MEGABYTES - 1, part=65_536)
_LISTING = Job("/listed/", rate=1, connections=1, contains=f"name-{LISTED_FILES - 1}.txt")
_HIT = Job("/cached/10k", "10k", cached=True)
_BIG_HIT = Job("/cached/500k", "500k", 100, cached=True)
_PACKED_HIT = replace(_gzip("/cached/page", "page", 200), cached=True)

# The keys are the headings of the page of measurements. One process serves the scenarios in this order.
GROUPS = {
    "Requests and filters": [
        _row("base", "A small request", "plain", _FAST, Job()),
        _row("base-h2", "A small request by HTTP/2", "plain", _FAST, Job(http2=True)),
        _row("password", "A password", "password", "nginx caddy", Job(rate=500, headers=_WITH_PASSWORD)),
        _row("login", "Forward auth", "login", "nginx", Job(headers={"Cookie": "session=good"})),
        _row("deny-list", "A deny list of 100,000 networks", "deny", _FAST, Job()),
        _row("rate-limit", "A rate limit", "rate", _FAST, Job()),
        _row("filters", "A rewrite and four header changes", "filters", _FAST, _FILTERED),
        _row("log", "The request log, 80 short requests a second", "logged", _FAST, Job(rate=80)),
        _row("log-big", "The request log, 2,000 varied browser requests a second", "logged", _FAST, _VARIED),
    ],
    "Protocols": [
        _row("https-endpoint", "An HTTPS endpoint", "https", _FAST, Job()),
        _row("https-endpoint-big", "A download from an HTTPS endpoint", "https", _FAST, _download(128)),
        _row("grpc", "A gRPC call", "grpc", _FAST, _CALL),
        _row("grpc-big", "A download from an HTTP/2 endpoint", "grpc", _FAST, _download(128, http2=True)),
        _row("ws", "A WebSocket message and its echo", "plain", _FAST, _MESSAGE),
        _row("ws-big", "A WebSocket message of 1 MB and its echo", "bulk", _FAST, _BIG_MESSAGE),
        _row("sse", "A server-sent event, by HTTP/2", "plain", _FAST, Job("/events", kind="sse", http2=True)),
        _row("resume", "A resumed TLS session", "plain", _FAST, Job(rate=100, fresh=True, resume=True)),
        _row("tls12", "A TLS 1.2 handshake", "plain", _FAST, replace(_HANDSHAKE, tls12=True)),
        _row("rsa", "A handshake with an RSA key", "rsa", _ALL_BULK, _HANDSHAKE),
        _row("passthrough", "A passthrough connection", "pass", "haproxy traefik", _HANDSHAKE, "relay"),
        _row("passthrough-big", "A download by passthrough", "pass", "haproxy traefik", _download(256), "relay"),
        _row("tcp-big", "A download by TCP", "tcp", "nginx haproxy traefik", _download(256), "relay"),
        _row("udp", "A datagram and its echo", "udp", "nginx traefik", _DATAGRAM, "relay"),
        _row("udp-burst", "Datagrams of 1,400 bytes in bursts of 32", "udp", "nginx traefik", _BURST, "relay"),
        _row("udp-query", "A UDP flow of one datagram", "query", "nginx", replace(_DATAGRAM, fresh=True), "relay"),
        _row("down-h1", "A download", "bulk", _ALL_BULK, _download(256)),
        _row("down-h2", "A download by HTTP/2", "bulk", _ALL_BULK, _download(256, http2=True)),
        _row("up-h1", "An upload", "bulk", _ALL_BULK, _upload(256)),
        _row("up-h2", "An upload by HTTP/2", "bulk", _ALL_BULK, _upload(256, http2=True)),
        _row("h3", "A small request by HTTP/3, in visits of 50", "h3", "caddy", _VISITS),
        _row("h3-big", "A download by HTTP/3", "h3", "caddy", replace(_download(100), kind="h3")),
        _row("h3-up", "An upload by HTTP/3", "h3", "caddy", replace(_upload(50), kind="h3")),
    ],
    "Files and PHP": [
        _row("file", "A file of 10 KB", "files", "nginx", Job("/many/0.bin", "10k")),
        _row("file-many", "One of 20,000 files of 10 KB", "files", _FILE_SERVERS, _MANY),
        _row("file-500k", "A file of 500 KB, HTTP/2", "files", _FILE_SERVERS, Job("/500k.bin", "500k", 50, http2=True)),
        _row("file-big", "A large file, HTTP/2", "files", _FILE_SERVERS, replace(_BIG_FILE, http2=True)),
        _row("file-big-plain", "A large file without TLS", "files", _FILE_SERVERS, _BIG_FILE, "http"),
        _row("file-range", "A range of 64 KB", "files", _FILE_SERVERS, _RANGE),
        _row("file-precompressed", "A precompressed file", "files", "nginx", _gzip("/ready.js", "script", 200)),
        _row("file-gzip", "A script of 300 KB, gzip", "files", _FILE_SERVERS, _gzip("/app.js", "script", 20)),
        _row(
            "file-zstd", "A script of 300 KB, zstd or gzip", "files", _FILE_SERVERS, _zstd("/app.js", "script", 20, "")
        ),
        _row("file-listing", "A listing of 10,000 files", "files", _FILE_SERVERS, _LISTING),
        _row("php", "A PHP page of 10 KB", "php", "nginx", Job("/index.php", "10k", 250)),
        _row("php-big", "A download from PHP", "php", "nginx", _download(64, "/big.php")),
        _row("php-up", "An upload to PHP", "php", "nginx", _upload(64, "/upload.php")),
    ],
    "Compression and the cache": [
        _row("gzip", "A page of 20 KB, gzip", "zip", _ALL_BULK, _gzip("/body/page", "page", 200)),
        _row("gzip-big", "A script of 300 KB, gzip", "zip", _ALL_BULK, _gzip("/body/script", "script", 20)),
        _row("zstd", "A page of 20 KB, zstd", "zip", "caddy traefik", _zstd("/body/page", "page", 200)),
        _row("zstd-big", "A script of 300 KB, zstd", "zip", "caddy traefik", _zstd("/body/script", "script", 20)),
        _row("cache", "A cache hit of 10 KB without TLS", "cache", "nginx", _HIT, "http"),
        _row("cache-500k", "A cache hit of 500 KB without TLS", "cache", "nginx", _BIG_HIT, "http"),
        _row("cache-h2", "A cache hit of 10 KB, HTTP/2", "cache", "nginx", replace(_HIT, http2=True)),
        _row("cache-tls-500k", "A cache hit of 500 KB", "cache", "nginx", _BIG_HIT),
        _row("cache-gzip", "A cached page of 20 KB, gzip", "cache", "nginx", _PACKED_HIT),
    ],
    # These come last, because the far end of a tunnel keeps running once it has been started.
    "Tunnels": [
        _row("tunnel", "A small request", "tunnel", "nginx", Job(rate=500)),
        _row("tunnel-down", "A download", "tunnel", "nginx", _download(128)),
        _row("tunnel-up", "An upload", "tunnel", "nginx", _upload(128)),
    ],
}
BY_NAME = {scenario.name: scenario for group in GROUPS.values() for scenario in group}
