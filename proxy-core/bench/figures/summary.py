"""Selects the few figures that the README shows, from the parts cpu, quiet and rate."""

import statistics

from figures import report
from harness.peers import OTHERS, Native

PARTS = ("quiet", "cpu", "rate")
_SCENARIOS = {"site": "CPU, busy site, warm", "h2": "CPU, HTTP/2, warm", "close": "CPU, new connections, warm"}
_QUIET, _COLD = "CPU, quiet site, first minutes", "CPU, busy site, first 10 s"
_MEMORY = "Anonymous memory, quiet, MB"


def table(parts: dict[str, dict]) -> str:
    quiet, rate = parts["quiet"]["quiet"], parts["rate"]["rate"]
    rows = {
        heading: {peer: f"{cost:.1f}{report.saturation_mark(windows, peer)}" for peer, cost in _ratios(windows).items()}
        for heading, windows in _windows(parts).items()
    }
    rows["Memory, quiet, MB (anonymous)"] = {
        peer: report.memory_cell(*sizes) for peer, sizes in quiet["memory"].items()
    }
    rows["Start, CPU seconds"] = {peer: f"{seconds:.2f}" for peer, seconds in quiet["start"].items()}
    rows["Highest rate on one core, requests/s"] = {
        peer: f"{report.lower_bound_mark(rounds)}{_median(rounds, 'rate'):,.0f}" for peer, rounds in rate.items()
    }
    rows["p99 at that rate, ms"] = {peer: f"{_median(rounds, 'p99_ms'):.1f}" for peer, rounds in rate.items()}
    peers = _shown(parts)
    cells = [[heading, *(row.get(peer, "–") for peer in peers)] for heading, row in rows.items()]
    return report.with_footnotes(report.markdown(["", *map(report.title, peers.values())], cells))


def panels(parts: dict[str, dict]) -> dict[str, dict[str, float]]:
    """Returns the input of `chart.svg`."""
    charted = (_QUIET, _COLD, _SCENARIOS["site"])
    rows = {heading: _ratios(windows) for heading, windows in _windows(parts).items() if heading in charted}
    rows[_MEMORY] = {peer: round(anonymous) for peer, (_, anonymous) in parts["quiet"]["quiet"]["memory"].items()}
    return {
        heading: {name: row[peer] for peer, name in _shown(parts).items() if peer in row}
        for heading, row in rows.items()
    }


def _shown(parts: dict[str, dict]) -> dict[str, str]:
    """Maps the contestants that the README shows to their usual names. Only the last jar is shown."""
    others = {peer: peer for peer in (Native.name, *OTHERS) if peer in parts["cpu"]["figures"]["peers"]}
    return {list(parts["cpu"]["jars"])[-1]: "scrimp"} | others


def _windows(parts: dict[str, dict]) -> dict[str, list[dict]]:
    cpu, quiet = parts["cpu"]["figures"], parts["quiet"]["quiet"]
    rows = {
        _QUIET: quiet["windows"],
        "CPU, quiet site, warm": quiet["warm"],
        _COLD: next(iter(cpu["warmup"].values()), None),
    }
    rows |= {heading: cpu["scenarios"].get(name) for name, heading in _SCENARIOS.items()}
    return {heading: windows for heading, windows in rows.items() if windows}


def _ratios(windows: list[dict]) -> dict[str, float]:
    return {peer: report.ratio(windows, peer) for window in windows for peer in window["us"]}


def _median(rounds: list[dict], figure: str) -> float:
    return statistics.median(turn[figure] for turn in rounds)
