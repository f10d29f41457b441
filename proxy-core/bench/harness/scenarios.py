"""What a scenario is, and those of a plain site. The scenarios of the other features are in `feature_scenarios`."""

import math
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

# The name by which the load asks for the plain site. Each feature has a name of its own.
HOST = "bench.example.com"
MB = 1 << 20


@dataclass(frozen=True)
class Clients:
    """Clients of one kind, which send `connections` × `requests` requests a second."""

    connections: int
    requests: int
    streams: int = 0  # concurrent requests of an HTTP/2 connection; 0 for HTTP/1.1
    kept: bool = True  # if false, each connection closes after its requests, and new ones arrive every second


@dataclass(frozen=True)
class Visitors:
    """Load that h2load sends to the plain site."""

    clients: list[Clients]
    paths: tuple[str, ...] = ("/small",)
    headers: tuple[str, ...] = ()

    def count(self, seconds: int) -> int:
        return seconds * sum(clients.connections * clients.requests for clients in self.clients)


@dataclass(frozen=True)
class Job:
    """Load that the program in `generator` sends. It checks each answer."""

    path: str = "/body/small"  # {n} stands for a random number below `choices`
    body: str = "small"  # the name of the expected body; if empty, `download` or `upload` says what is expected
    rate: float = 1000  # requests or messages a second
    bulk: bool = False  # whether a window's requests follow each other without a pause, and the cost is per GB
    kind: Literal["http", "h3", "ws", "sse", "udp"] = "http"
    connections: int = 10
    burst: int = 1  # datagrams that are sent at once, or requests of one HTTP/3 connection
    choices: int = 1
    download: int = 0  # bytes of noise that a response must consist of
    upload: int = 0  # bytes of a request body, message or datagram
    part: int = 0  # bytes of a range, which lies in one of the first `choices` MB
    contains: str = ""  # replaces the comparison of the body where each proxy makes its own
    http2: bool = False
    fresh: bool = False  # whether each request has a new connection, or each datagram a new flow
    resume: bool = False  # whether each TLS session but the first must be a resumed one
    tls12: bool = False
    cached: bool = False  # whether nine of ten responses must come from a cache
    headers: Mapping[str, str] = field(default_factory=dict)
    expect: Mapping[str, str] = field(default_factory=dict)  # response headers, and what their values begin with

    def count(self, seconds: int) -> int:
        """Returns the requests of a window, which are a whole number of bursts for each connection."""
        step = self.connections * self.burst
        return math.ceil(self.rate * seconds / step) * step


@dataclass(frozen=True)
class Scenario:
    """One kind of load. Unless it is a bulk transfer, its rate is fixed and well below saturation."""

    name: str
    title: str
    listener: Literal["http", "https", "tcp", "relay"]  # "relay" is the feature's own port
    load: Visitors | Job
    peers: tuple[str, ...] = ("nginx", "haproxy", "caddy", "traefik")  # the other proxies that take part
    feature: str | None = None  # the name of a `Feature`; None for the plain site
    training_seconds: int = 15  # of load that is not measured, in which a JVM compiles the code for this scenario

    def is_bulk(self) -> bool:
        return isinstance(self.load, Job) and self.load.bulk

    def has_varying_size(self) -> bool:
        """Tells whether each proxy decides on the size of the response, so that less CPU time may mean more bytes."""
        return isinstance(self.load, Job) and bool(self.load.contains or "Content-Encoding" in self.load.expect)

    def units(self, seconds: int) -> float:
        """Returns what the CPU time of a window is divided by: its requests, or its GB for a bulk transfer."""
        count = self.load.count(seconds)
        if isinstance(self.load, Job) and self.load.bulk:
            return count * (self.load.download + self.load.upload) / (1024 * MB)
        return count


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

_BROWSERS = Visitors([Clients(10, 50, streams=6, kept=False), Clients(10, 20, kept=False)], VISITED, BROWSER_HEADERS)
_ONE_BROWSER = Visitors([Clients(1, 10, streams=6, kept=False)], VISITED, BROWSER_HEADERS)
_STEADY = Visitors([Clients(20, 50)])

# What `run cpu` measures by default. One process serves them in this order.
HEADLINE = [
    Scenario("site", "A site: TLS, HTTP/2 and 1.1, mixed sizes", "https", _BROWSERS),
    Scenario("small", "HTTP keep-alive", "http", _STEADY),
    Scenario("h2", "HTTP/2", "https", Visitors([Clients(20, 50, streams=6)])),
    Scenario("100k", "HTTP/2, 100 KB", "https", Visitors([Clients(5, 20, streams=6)], ("/100k",)), training_seconds=4),
    Scenario("close", "A connection per request", "http", Visitors([Clients(250, 1, kept=False)]), training_seconds=30),
    Scenario("handshake", "A TLS handshake per request", "https", Visitors([Clients(50, 1, kept=False)])),
    Scenario("tcp-small", "TCP", "tcp", _STEADY, peers=("nginx", "haproxy", "traefik")),
]
_FURTHER = [
    Scenario("quiet", "A quiet site", "https", _ONE_BROWSER),
    Scenario("1m", "HTTP keep-alive, 1 MB", "http", Visitors([Clients(5, 10)], ("/1m",))),
    Scenario("1000", "1,000 keep-alive connections", "http", Visitors([Clients(1000, 2)])),
]
BY_NAME = {scenario.name: scenario for scenario in HEADLINE + _FURTHER}
