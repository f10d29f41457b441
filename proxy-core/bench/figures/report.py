"""The tables, as Markdown."""

import statistics
from collections.abc import Callable

from harness.scenarios import BY_NAME

_TITLES = {"haproxy": "HAProxy", "caddy": "Caddy", "traefik": "Traefik", "scrimp": "Scrimp LB", "native": "Native"}
# On a full CPU the scheduler hands out equal shares, which hides the differences.
_SATURATED = 0.85
# A proxy that uses less of its CPU than this has not reached its highest rate.
_FULLY_USED = 0.9
_FOOTNOTES = {
    "†": f"The shared CPU was more than {100 * _SATURATED:.0f} % busy, so this figure may be too low.",
    "≥": "The proxy did not use its whole CPU, so its highest rate may be higher.",
}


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
    return spread(ratios(own, peer), average=statistics.mean) + saturation_mark(own, peer)


def saturation_mark(windows: list[dict], peer: str) -> str:
    own = [window for window in windows if peer in window["us"] and peer != window["unit"]]
    return " †" if any(window["busy"] > _SATURATED for window in own) else ""


def lower_bound_mark(rounds: list[dict]) -> str:
    return "≥ " if statistics.median(turn["busy"] for turn in rounds) < _FULLY_USED else ""


def with_footnotes(text: str) -> str:
    return "\n\n".join([text, *(f"{mark} {note}" for mark, note in _FOOTNOTES.items() if mark in text)])


def _cpu_table(heading: str, peers: list[str], rows: dict[str, list[dict]]) -> str:
    cells = [[row, *(cpu_cell(windows, peer) for peer in peers)] for row, windows in rows.items()]
    return with_footnotes(markdown([f"{heading}, {title(peers[0])} = 1", *map(title, peers)], cells))


def cpu_tables(figures: dict) -> str:
    """Formats the result of `cpu.measure`."""
    peers = figures["peers"]
    scenarios = {BY_NAME[name].title: windows for name, windows in figures["scenarios"].items()}
    tables = [_cpu_table("CPU time per request", peers, scenarios)]
    if figures["warmup"]:
        tables.append(_cpu_table("The site after the start", peers, figures["warmup"]))
    rows = [
        [moment, *(memory_cell(*sizes[peer]) if peer in sizes else "–" for peer in peers)]
        for moment, sizes in figures["memory"].items()
    ]
    return "\n\n".join([*tables, markdown(["Resident MB (of which anonymous)", *map(title, peers)], rows)])


def memory_cell(resident: float, anonymous: float) -> str:
    return f"{resident:.0f} ({anonymous:.0f})"


def quiet_tables(quiet: dict) -> str:
    """Formats the result of `quiet.measure`."""
    peers, seconds = list(quiet["start"]), quiet["seconds"]
    periods = {f"{i * seconds}–{(i + 1) * seconds} s": [window] for i, window in enumerate(quiet["windows"])}
    periods["After the jar has served a busy site"] = quiet["warm"]
    rows = [
        ["CPU seconds until the first answer", *(f"{quiet['start'][peer]:.2f}" for peer in peers)],
        [
            "Resident MB before the busy site (of which anonymous)",
            *(memory_cell(*quiet["memory"][peer]) for peer in peers),
        ],
    ]
    return _cpu_table("CPU time", peers, periods) + "\n\n" + markdown(["", *map(title, peers)], rows)


def rate_table(rate: dict[str, list[dict]]) -> str:
    """Formats the result of `rate.measure`."""
    rows = [
        [
            title(peer),
            lower_bound_mark(rounds) + spread([turn["rate"] for turn in rounds], 0),
            spread([turn["p99_ms"] for turn in rounds], 1),
            spread([100 * turn["busy"] for turn in rounds], 0),
        ]
        for peer, rounds in rate.items()
    ]
    return with_footnotes(markdown(["", "Requests a second", "p99, ms", "% of its CPU"], rows))


def tables(part: dict) -> str:
    """Formats one part of a results file."""
    formats = {"figures": cpu_tables, "quiet": quiet_tables, "rate": rate_table, "table": str}
    return "".join(format_(part[key]) for key, format_ in formats.items() if part.get(key))


def report(parts: dict[str, dict]) -> str:
    paragraphs = []
    for name, part in parts.items():
        facts = {**part["machine"], **part["versions"], **part["jars"]}
        paragraphs += [f"## {name} ({part['date']}, {part['seconds']} s)"]
        paragraphs += [", ".join(f"{key}: {value}" for key, value in facts.items()), tables(part)]
        paragraphs += [f"FAILED: {part['failure']}"] if "failure" in part else []
    return "\n\n".join(filter(None, paragraphs))
