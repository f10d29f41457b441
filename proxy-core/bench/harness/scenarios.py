"""The kinds of load. All have a fixed rate that is well below saturation, as on a real site."""

from dataclasses import dataclass

# The name by which the load asks for the application; every peer routes by it and knows no other.
HOST = "bench.example.com"


@dataclass(frozen=True)
class Clients:
    """Clients of one kind, which send `connections` × `requests` requests a second."""

    connections: int
    requests: int
    streams: int = 0  # concurrent requests of an HTTP/2 connection; 0 for HTTP/1.1
    kept: bool = True  # if false, each connection closes after its requests, and new ones arrive every second


@dataclass(frozen=True)
class Scenario:
    """One kind of load."""

    name: str
    title: str
    protocol: str  # "http", "https": the peer reads requests; "tcp": it only passes bytes; "files": it has no origin;
    # "gzip": it compresses the origin's responses; "h3": as "https", by HTTP/3; "cache": it answers from its cache;
    # "cache-tls": the same by TLS; "copies": it compresses a file or a page, which it may cache
    clients: list[Clients]
    paths: tuple[str, ...] = ("/small",)
    headers: tuple[str, ...] = ()
    training_seconds: int = 15  # of load that is not measured, in which a JVM compiles the code for this scenario

    def encrypted(self) -> bool:
        return self.protocol in ("https", "h3", "cache-tls")

    def rate(self) -> int:
        return sum(clients.connections * clients.requests for clients in self.clients)


# Each visitor asks for these in turn.
VISITED = ("/10k", "/small", "/small", "/10k", "/small", "/100k", "/small", "/10k", "/small", "/small")
BROWSER_HEADERS = (
    "user-agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0.0.0 Safari/537.36",
    "accept: text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,image/webp,*/*;q=0.8",
    "accept-encoding: gzip, deflate, br, zstd",
    "accept-language: en-US,en;q=0.9",
    f"cookie: session={'0123456789abcdef' * 4}; theme=dark; consent=necessary",
    f"referer: https://{HOST}/articles/2026/a-page-with-pictures",
    'sec-ch-ua: "Chromium";v="156", "Not A Brand";v="24"',
    "sec-fetch-dest: image",
    "sec-fetch-mode: no-cors",
    "sec-fetch-site: same-origin",
)

_BROWSERS = [Clients(10, 50, streams=6, kept=False), Clients(10, 20, kept=False)]
_STEADY = [Clients(20, 50)]
_GZIP = ("accept-encoding: gzip",)

# What `run cpu` measures by default. One process serves them in this order.
HEADLINE = [
    Scenario("site", "A site: TLS, HTTP/2 and 1.1, mixed sizes", "https", _BROWSERS, VISITED, BROWSER_HEADERS),
    Scenario("small", "HTTP keep-alive", "http", _STEADY),
    Scenario("tls", "HTTPS keep-alive", "https", _STEADY),
    Scenario("h2", "HTTP/2", "https", [Clients(20, 50, streams=6)]),
    Scenario("100k", "HTTP/2, 100 KB", "https", [Clients(5, 20, streams=6)], ("/100k",), training_seconds=4),
    Scenario("close", "A connection per request", "http", [Clients(250, 1, kept=False)], training_seconds=30),
    Scenario("handshake", "A TLS handshake per request", "https", [Clients(50, 1, kept=False)]),
    Scenario("tcp-small", "TCP", "tcp", _STEADY),
    Scenario("file", "A static file of 10 KB", "files", _STEADY, ("/files/10k",)),
]
_FURTHER = [
    Scenario("quiet", "A quiet site", "https", [Clients(1, 10, streams=6, kept=False)], VISITED, BROWSER_HEADERS),
    Scenario("1m", "HTTP keep-alive, 1 MB", "http", [Clients(5, 10)], ("/1m",)),
    Scenario("1000", "1,000 keep-alive connections", "http", [Clients(1000, 2)]),
    Scenario("tcp-bulk", "TCP, 1 MB", "tcp", [Clients(5, 10)], ("/1m",)),
    Scenario("file-1m", "A static file of 1 MB", "files", [Clients(5, 10)], ("/files/1m",)),
    Scenario("gzip", "50 KB of HTML, compressed", "gzip", [Clients(2, 20)], ("/gzip/50k",), _GZIP),
    Scenario("cache", "A cache hit of 10 KB", "cache", _STEADY, ("/cache/10k",)),
    Scenario("cache-500k", "A cache hit of 500 KB", "cache", [Clients(5, 20)], ("/cache/500k",)),
    Scenario("cache-h2", "A cache hit of 10 KB by HTTP/2", "cache-tls", [Clients(20, 50, streams=6)], ("/cache/10k",)),
    Scenario("cache-tls-500k", "A cache hit of 500 KB by HTTPS", "cache-tls", [Clients(5, 20)], ("/cache/500k",)),
    Scenario("cache-gzip", "A cached page of 50 KB, compressed", "copies", [Clients(4, 25)], ("/cache/50k",), _GZIP),
    Scenario("file-gzip", "A file of 300 KB, compressed", "copies", [Clients(2, 10)], ("/packed/300k.html",), _GZIP),
    Scenario("h3", "HTTP/3", "h3", [Clients(1, 500, kept=False)]),
]
BY_NAME = {scenario.name: scenario for scenario in HEADLINE + _FURTHER}
