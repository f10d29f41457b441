"""The tables, as Markdown."""

import statistics
from collections.abc import Callable, Sequence

from harness.scenarios import BY_NAME
from harness.window import Window

_TITLES = {"haproxy": "HAProxy", "caddy": "Caddy", "traefik": "Traefik", "scrimp": "Scrimp LB", "native": "Native"}
# On a full CPU the scheduler hands out equal shares, which hides the differences.
_SATURATED = 0.85
# A proxy that uses less of its CPU than this has not reached its highest rate.
_FULLY_USED = 0.9
# The last jar may cost this multiple of the first before the report says so.
_TOLERATED = 1.1
WORSE = "WORSE"
_FOOTNOTES = {
    "‡": "The JVM was still compiling, so this figure may be too high.",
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


def ratios(windows: Sequence[Window], peer: str) -> list[float]:
    """Returns the peer's CPU time in each of its windows, as a multiple of the unit's time in the same window."""
    return [window["us"][peer] / window["us"][window["unit"]] for window in windows if peer in window["us"]]


def ratio(windows: Sequence[Window], peer: str) -> float:
    """Returns the mean ratio. A median would hide the windows in which a JVM compiles or collects garbage."""
    return statistics.mean(ratios(windows, peer))


def problem(windows: Sequence[Window], peer: str) -> str:
    """Returns what went wrong first, or nothing."""
    return next((window["problems"][peer] for window in windows if peer in window["problems"]), "")


def change_heading(jars: Sequence[str]) -> list[str]:
    """Returns the heading of the column that compares the last jar with the first, if there are several."""
    return [f"{jars[-1]} / {jars[0]}"] if jars[1:] else []


def change_cell(jars: Sequence[str], costs: Callable[[str], list[float]]) -> list[str]:
    """Returns a cell of that column. A figure that only the first jar has counts as worse."""
    if not jars[1:]:
        return []
    first, last = costs(jars[0]), costs(jars[-1])
    if not sum(first):
        return ["–"]
    if not last:
        return [WORSE]
    change = statistics.mean(last) / statistics.mean(first)
    return [f"{change:.2f} {WORSE}" if change > _TOLERATED else f"{change:.2f}"]


def cpu_cell(windows: Sequence[Window], peer: str) -> str:
    own = [window for window in windows if peer in window["us"]]
    if not own:
        return "–"
    if problem(own, peer):
        return problem(own, peer)
    if peer == own[0]["unit"]:
        first_group = [window["us"][peer] for window in own if window["us"].keys() == own[0]["us"].keys()]
        return f"1 ({statistics.mean(first_group):.0f} µs)"
    return spread(ratios(own, peer), average=statistics.mean) + saturation_mark(own, peer)


def saturation_mark(windows: Sequence[Window], peer: str) -> str:
    own = [window for window in windows if peer in window["us"] and peer != window["unit"]]
    return " †" if any(window["busy"] > _SATURATED for window in own) else ""


def lower_bound_mark(rounds: list[dict]) -> str:
    return "≥ " if statistics.median(turn["busy"] for turn in rounds) < _FULLY_USED else ""


def with_footnotes(text: str) -> str:
    return "\n\n".join([text, *(f"{mark} {note}" for mark, note in _FOOTNOTES.items() if mark in text)])


def _cpu_table(heading: str, peers: list[str], rows: dict[str, list[dict]], jars: Sequence[str]) -> str:
    cells = [
        [row, *(cpu_cell(windows, peer) for peer in peers), *change_cell(jars, lambda jar: ratios(windows, jar))]
        for row, windows in rows.items()
    ]
    head = [f"{heading}, {title(peers[0])} = 1", *map(title, peers), *change_heading(jars)]
    return with_footnotes(markdown(head, cells))


def cpu_tables(figures: dict, jars: Sequence[str] = ()) -> str:
    """Formats the result of `cpu.measure`."""
    peers = figures["peers"]
    scenarios = {BY_NAME[name].title: windows for name, windows in figures["scenarios"].items()}
    tables = [_cpu_table("CPU time per request", peers, scenarios, jars)]
    if figures["warmup"]:
        tables.append(_cpu_table("The site after the start", peers, figures["warmup"], jars))
    rows = [
        [moment, *(memory_cell(*sizes[peer]) if peer in sizes else "–" for peer in peers)]
        for moment, sizes in figures["memory"].items()
    ]
    return "\n\n".join([*tables, markdown(["Resident MB (of which anonymous)", *map(title, peers)], rows)])


def memory_cell(resident: float, anonymous: float) -> str:
    return f"{resident:.0f} ({anonymous:.0f})"


def quiet_tables(quiet: dict, jars: Sequence[str]) -> str:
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
    return _cpu_table("CPU time", peers, periods, jars) + "\n\n" + markdown(["", *map(title, peers)], rows)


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
