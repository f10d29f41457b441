"""The tables, as Markdown."""

import statistics
from collections.abc import Callable

from scenarios import BY_NAME

_TITLES = {"haproxy": "HAProxy", "caddy": "Caddy", "traefik": "Traefik", "scrimp": "Scrimp LB"}
# On a full CPU the scheduler hands out equal shares, which hides the differences.
_SATURATED = 0.85


def title(peer: str) -> str:
    return _TITLES.get(peer, peer)


def markdown(head: list[str], rows: list[list[str]]) -> str:
    lines = [head, ["---"] * len(head), *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def spread(values: list[float], digits: int = 2, average: Callable = statistics.median) -> str:
    """Formats the average, followed by the range if there are several values."""
    middle = f"{average(values):.{digits}f}"
    return f"{middle} [{min(values):.{digits}f}–{max(values):.{digits}f}]" if values[1:] else middle


def ratios(windows: list[dict], peer: str) -> list[float]:
    """Returns the peer's CPU time in each of its windows, as a multiple of the unit's time in the same window."""
    return [window["us"][peer] / window["us"][window["unit"]] for window in windows if peer in window["us"]]


def ratio(windows: list[dict], peer: str) -> float:
    """Returns the mean ratio. A median would hide the windows in which a JVM compiles or collects garbage."""
    return statistics.mean(ratios(windows, peer))


def errors(windows: list[dict], peer: str) -> int:
    return sum(window["errors"].get(peer, 0) for window in windows)


def cpu_cell(windows: list[dict], peer: str) -> str:
    own = [window for window in windows if peer in window["us"]]
    if not own:
        return "–"
    if errors(own, peer):
        return f"{errors(own, peer)} failed requests"
    if peer == own[0]["unit"]:
        first_group = [window["us"][peer] for window in own if window["us"].keys() == own[0]["us"].keys()]
        return f"1 ({statistics.mean(first_group):.0f} µs)"
    mark = " †" if any(window["busy"] > _SATURATED for window in own) else ""
    return spread(ratios(own, peer), average=statistics.mean) + mark


def cpu_tables(figures: dict, jars: list[str]) -> str:
    """Formats the result of `cpu.measure`. The goals apply to the last jar."""
    peers, warmup = figures["peers"], figures["warmup"]
    names, unit = [title(peer) for peer in peers], title(peers[0])
    rows = [
        [BY_NAME[name].title, *(cpu_cell(windows, peer) for peer in peers), _goal(name, windows, jars[-1])]
        for name, windows in figures["scenarios"].items()
    ]
    tables = [markdown([f"CPU time per request, {unit} = 1", *names, "Goal"], rows)]
    if warmup:
        rows = [[title(jar), *(cpu_cell(windows, jar) for windows in warmup.values())] for jar in jars]
        tables.append(markdown([f"The site while Java warms up, {unit} = 1", *warmup], rows))
    if any("†" in table for table in tables):
        tables.append(f"† The shared CPU was more than {100 * _SATURATED:.0f} % busy, so this figure may be too low.")
    rows = [
        [moment, *(memory_cell(*sizes[peer]) if peer in sizes else "–" for peer in peers)]
        for moment, sizes in figures["memory"].items()
    ]
    return "\n\n".join([*tables, markdown(["Resident MB (of which not backed by files)", *names], rows)])


def memory_cell(resident: float, anonymous: float) -> str:
    return f"{resident:.0f} ({anonymous:.0f})"


def _goal(scenario: str, windows: list[dict], jar: str) -> str:
    goal = BY_NAME[scenario].goal
    if goal is None or windows[0]["unit"] != "nginx":
        return "–"
    met = ratio(windows, jar) <= goal and not errors(windows, jar)
    return f"{goal:.2f}, {'met' if met else 'missed'}"


def tables(part: dict) -> str:
    """Formats one part of a results file."""
    return cpu_tables(part["figures"], list(part["jars"])) if part.get("figures") else part.get("table", "")


def report(parts: dict[str, dict]) -> str:
    paragraphs = []
    for name, part in parts.items():
        facts = {**part["machine"], **part["versions"], **part["jars"]}
        paragraphs += [f"## {name} ({part['date']}, {part['seconds']} s)"]
        paragraphs += [", ".join(f"{key}: {value}" for key, value in facts.items()), tables(part)]
        paragraphs += [f"FAILED: {part['failure']}"] if "failure" in part else []
    return "\n\n".join(filter(None, paragraphs))
