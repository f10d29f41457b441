"""What `run control` times: the start, changes, commands and calls of the admin API."""

from collections.abc import Callable
from dataclasses import dataclass

from harness.operated import CACHED, Done, Operated


@dataclass(frozen=True)
class Operation:
    name: str
    title: str
    act: Callable[[Operated], Done] | None  # None for a row of memory
    peers: tuple[str, ...] = ()  # the other proxies that can do it
    prepare: Callable[[Operated], None] | None = None  # before each round, and not measured
    settle_seconds: float = 0.3  # in which the server's work afterwards still counts
    calls: int = 1  # of `act` in a round
    once: bool = False  # whether it has only one round
    needs_traffic: bool = False  # whether the request log and the cache must have been filled


def _command(name: str, line: str, expected: str, needs_traffic: bool = False, once: bool = False) -> Operation:
    def act(proxy: Operated) -> Done:
        return proxy.scrimp(*line.split(), expected=expected)

    return Operation(name, f"`scrimp {line}`", act, needs_traffic=needs_traffic, once=once)


def _call(
    name: str, path: str, peers: tuple[str, ...] = (), traefik_path: str = "", needs_traffic: bool = False
) -> Operation:
    def act(proxy: Operated) -> Done:
        proxy.admin(traefik_path if traefik_path and proxy.peer.name == "traefik" else path)
        return Done()

    title = f"`GET {path}`" + (f" (Traefik: `{traefik_path}`)" if traefik_path else "")
    return Operation(name, title, act, peers, settle_seconds=0, calls=5, needs_traffic=needs_traffic)


def _explain(proxy: Operated) -> Done:
    return proxy.scrimp("explain", f"https://app0.example.com:{proxy.site.https_port}/", expected="app0")


def _backup(proxy: Operated) -> Done:
    return proxy.scrimp("backup", str(proxy.site.directory / "backup.zip"))


PEERS = ("nginx", "caddy", "traefik")
START = Operation("start", "Start, until the last one answers", Operated.start, PEERS, Operated.stop, settle_seconds=0)
ADD = Operation("add", "Add one, until it answers", Operated.add, PEERS, settle_seconds=1)
# Exit code 1 means that there is a problem to report, such as a domain that does not resolve.
_REPORTS = (0, 1)

# They run in this order.
OPERATIONS = [
    START,
    Operation("idle", "Three idle seconds", lambda proxy: Done(), PEERS, settle_seconds=3),
    Operation("memory", "Resident MB (of which anonymous)", None, PEERS),
    ADD,
    Operation("reload", "Reload", Operated.reload, ("nginx", "caddy"), settle_seconds=1),
    Operation("deploy", "Deploy one to another port, until it answers there", Operated.deploy, PEERS, settle_seconds=1),
    Operation("status", "`scrimp status`", lambda proxy: proxy.scrimp("status", expected="app", exit_codes=_REPORTS)),
    _command("show", "show", "app0"),
    Operation("explain", "`scrimp explain`", _explain),
    Operation("backup", "`scrimp backup`", _backup),
    Operation("doctor", "`scrimp doctor`", lambda proxy: proxy.scrimp("doctor", exit_codes=_REPORTS), once=True),
    _command("validate", "config validate", ""),
    _command("export", "config export", "app0.yaml"),
    Operation("apply", "`scrimp config apply` of one change", Operated.apply, (), Operated.prepare_apply, 1),
    _command("events", "events", ""),
    _call("metrics", "/metrics", ("caddy", "traefik")),
    _call("api-overview", "/api/v1/overview", ("traefik",), "/api/http/routers?per_page=2000"),
    _call("api-application", "/api/v1/applications/app0", ("traefik",), "/api/http/services/app0@file"),
    _call("api-machines", "/api/v1/machines"),
    _call("api-events", "/api/v1/events"),
    _command("logs", "logs", "/articles/", needs_traffic=True),
    _command("logs-summary", "logs --summary", "/articles/", needs_traffic=True),
    _call("api-log-summary", "/api/v1/log/summary", needs_traffic=True),
    _call("api-log-search", "/api/v1/log?filter=nowhere", needs_traffic=True),
    _command("cache", "cache", CACHED, needs_traffic=True),
    _command("cache-purge", f"cache purge {CACHED}", "", needs_traffic=True, once=True),
    Operation("memory-end", "Resident MB at the end (of which anonymous)", None, PEERS),
]
