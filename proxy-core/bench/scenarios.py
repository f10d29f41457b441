"""What is measured: one request after another, each kind of load by its name."""

from dataclasses import dataclass

# The name by which the load asks for the application; every peer routes by it and knows no other.
HOST = "bench.example.com"


@dataclass(frozen=True)
class Scenario:
    """One kind of load."""

    name: str
    title: str
    protocol: str  # "http", "https": the peer reads requests; "tcp": it only passes bytes; "files": it has no origin;
    # "gzip": it compresses the origin's responses; "h3": as "https", by HTTP/3
    path: str  # what the origin is asked for
    connections: int  # clients at a time
    close: bool = False  # a new connection for each request
    bulk: bool = False  # throughput counts, not the number of requests
    half_load: bool = False  # latency is measured at half of nginx's maximum too
    streams: int = 0  # requests at a time on each connection, by HTTP/2; 0 for HTTP/1.1
    pause_ms: int = 0  # of each connection before each request, except during the warm-up
    header: str = ""  # one more line of each request, by wrk
    visits: bool = False  # browsers come and go at a fixed rate (`VISITORS`)

    def encrypted(self) -> bool:
        return self.protocol in ("https", "h3")


@dataclass(frozen=True)
class Visitors:
    """Browsers of one kind. Each makes a full TLS handshake, sends its requests, and leaves."""

    per_second: int
    requests: int
    streams: int  # requests at a time by HTTP/2; 0 for HTTP/1.1


# Together 3,000 requests a second, which even the slowest peer can do.
VISITORS = (Visitors(40, 50, 6), Visitors(50, 20, 0))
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

ALL = [
    Scenario("site", "A site: browsers by HTTP/2 and HTTP/1.1, TLS, 128 B to 100 KB", "https", "/10k", 0, visits=True),
    Scenario("small", "HTTP keep-alive, 128 B", "http", "/small", 64, half_load=True),
    Scenario("10k", "HTTP keep-alive, 10 KB", "http", "/10k", 64),
    Scenario("1m", "HTTP keep-alive, 1 MB", "http", "/1m", 16, bulk=True),
    Scenario("close", "HTTP, connection per request, 128 B", "http", "/small", 64, close=True),
    Scenario("1000", "HTTP, 1,000 keep-alive connections, 128 B", "http", "/small", 1000),
    Scenario("tcp-small", "TCP, 128 B request and response", "tcp", "/small", 64, half_load=True),
    Scenario("tcp-bulk", "TCP, 1 MB responses", "tcp", "/1m", 16, bulk=True),
    Scenario("tls", "HTTPS keep-alive, 128 B", "https", "/small", 64),
    Scenario("handshake", "HTTPS, full handshake per request, 128 B", "https", "/small", 32, close=True),
    Scenario("h2", "HTTP/2 by TLS, 8 connections of 16 streams, 128 B", "https", "/small", 8, streams=16),
    Scenario("h2-64", "HTTP/2 by TLS, 64 connections of one stream, 128 B", "https", "/small", 64, streams=1),
    Scenario("h3", "HTTP/3, 2 connections with as many streams as allowed, 128 B", "h3", "/small", 2),
    Scenario("files-10k", "A file of 10 KB", "files", "/files/10k", 64),
    Scenario("files-1m", "A file of 1 MB", "files", "/files/1m", 16, bulk=True),
    # Scrimp LB compresses for at most half of its time, and sends the rest uncompressed. The pause keeps it below that.
    Scenario("gzip", "50 KB of HTML, compressed with gzip at level 4", "gzip", "/gzip/50k", 4, pause_ms=24),
]

BY_NAME = {scenario.name: scenario for scenario in ALL}

# What the README shows. HTTP/2 comes after other traffic, as it does on a real site.
HEADLINE = ["site", "small", "tls", "h2", "close", "tcp-small"]

# Enough for a quick look, and for the build: the two whose figures matter most.
QUICK = ["small", "tcp-small"]


@dataclass(frozen=True)
class Goal:
    """The most that our figure may be, as a multiple of a peer's."""

    scenario: str
    figure: str  # "cpu": CPU time a request; "half_p99": p99 at half load
    peer: str
    most: float
    memory: str = ""  # holds only for this limits.memory

    def words(self) -> str:
        what = "p99 at half load" if self.figure == "half_p99" else "CPU a request"
        return f"{self.scenario}: {what} at most {self.most:.2f} of {self.peer}'s"


# CPU a request with 128m and with 256m.
_OF_NGINX = {"small": (1, 0.85), "tls": (1, 0.8), "h2": (0.9, 0.7), "close": (1.1, 1), "tcp-small": (1.05, 1)}

GOALS = [
    *(
        Goal(scenario, "cpu", "nginx", most, memory)
        for scenario, both in _OF_NGINX.items()
        for memory, most in zip(("128m", "256m"), both, strict=True)
    ),
    Goal("small", "half_p99", "nginx", 1.20),
    Goal("tcp-bulk", "cpu", "nginx", 0.75),
    Goal("handshake", "cpu", "nginx", 0.90),
    Goal("h3", "cpu", "caddy", 0.70),
    Goal("files-10k", "cpu", "nginx", 1.20),
    Goal("files-1m", "cpu", "nginx", 1.20),
    Goal("gzip", "cpu", "nginx", 1.10),
]
