"""The rows of the parts `features` and `control`, whose unit is the cheapest peer in each, and their tables."""

import statistics
from collections.abc import Mapping, Sequence
from typing import TypedDict

from figures import report
from harness.peers import OTHERS, Native
from harness.window import Window

# A JVM whose compilers take more of its CPU time than this is not warm yet.
_COMPILING = 0.05


class _Required(TypedDict):
    title: str
    windows: list[Window]
    problems: dict[str, str]  # of the contestants that have no figure
    per_gigabyte: bool


class Row(_Required, total=False):
    memory: dict[str, tuple[float, float]]  # resident and anonymous MB, in place of windows
    jar: str  # the digest of the last jar, because rows may come from several runs


def new_row(title: str, windows: list[Window], problems: dict[str, str], per_gigabyte: bool = False) -> Row:
    """Removes the figures of those who have failed, and makes the cheapest remaining peer the unit."""
    for window in windows:
        window["us"] = {name: cost for name, cost in window["us"].items() if name not in problems}
    peers = [name for name in OTHERS if windows and all(name in window["us"] for window in windows)]
    unit = min(peers, key=lambda name: sum(window["us"][name] for window in windows), default=None)
    # An idle peer may use no CPU time at all. The row then shows times instead of multiples.
    if unit and min(window["us"][unit] for window in windows) <= 0:
        unit = None
    for window in windows:
        window["unit"] = unit
    return {"title": title, "windows": windows, "problems": problems, "per_gigabyte": per_gigabyte}


def _costs(row: Row, name: str) -> list[float]:
    if "memory" in row:
        return [row["memory"][name][1]] if name in row["memory"] else []
    return [window["us"][name] for window in row["windows"] if name in window["us"]]


def cell(row: Row, name: str) -> str:
    costs, windows = _costs(row, name), row["windows"]
    if not costs:
        return "failed" if name in row["problems"] else "–"
    if "memory" in row:
        return report.memory_cell(*row["memory"][name])
    scale, symbol = (1000, "ms") if statistics.mean(costs) >= 10_000 else (1, "µs")
    symbol += "/GB" if row["per_gigabyte"] else ""
    details = f"{statistics.mean(costs) / scale:,.0f} {symbol}"
    if "bytes" in windows[-1]:
        details += f", {windows[-1]['bytes'][name]:,} bytes"
    if windows[0]["unit"] is None:
        text = f"{report.spread([cost / scale for cost in costs], 0, statistics.mean)} {symbol}"
    elif windows[0]["unit"] == name:
        text = f"**1** ({details})"
    else:
        text = f"{report.spread(report.ratios(windows, name), average=statistics.mean)} ({details})"
    compiling = sum(window.get("compiling", {}).get(name, 0) for window in windows)
    return text + report.saturation_mark(windows, name) + (" ‡" if compiling > _COMPILING * sum(costs) else "")


def _contestants(rows: Mapping[str, Row], jars: Sequence[str]) -> list[str]:
    def takes_part(name: str) -> bool:
        return any(_costs(row, name) or name in row["problems"] for row in rows.values())

    return list(filter(takes_part, [*jars, Native.name, *OTHERS]))


def _change(row: Row, jars: Sequence[str]) -> list[str]:
    return report.change_cell(jars, lambda jar: _costs(row, jar))


def line(name: str, row: Row, jars: Sequence[str]) -> str:
    """Describes a row that has just been measured."""
    cells = [f"{one} {cell(row, one)}" for one in _contestants({name: row}, jars)]
    cells += map(" ".join, zip(report.change_heading(jars), _change(row, jars)))
    return "\n".join([f"{name}: {'; '.join(cells)}", *(f"  {who}: {what}" for who, what in row["problems"].items())])


def table(rows: Mapping[str, Row], jars: Sequence[str]) -> str:
    shown = _contestants(rows, jars)
    cells = [
        [f"`{name}`", row["title"], *(cell(row, one) for one in shown), *_change(row, jars)]
        for name, row in rows.items()
    ]
    head = ["Name", "CPU time, cheapest peer = 1", *map(report.title, shown), *report.change_heading(jars)]
    return report.with_footnotes(report.markdown(head, cells))


def by_group(groups: Mapping[str, Sequence[str]], rows: Mapping[str, Row]) -> dict[str, dict[str, Row]]:
    """Returns the measured rows below their headings, in the order of `groups`."""
    measured = {heading: {name: rows[name] for name in names if name in rows} for heading, names in groups.items()}
    return {heading: own for heading, own in measured.items() if own}


def tables(groups: Mapping[str, Sequence[str]], rows: Mapping[str, Row], jars: Sequence[str]) -> str:
    """Returns all tables, followed by the rows that have become worse and the reasons of the failures."""
    paragraphs = [f"### {heading}\n\n{table(own, jars)}" for heading, own in by_group(groups, rows).items()]
    if jars[1:]:
        worse = [name for name, row in rows.items() if report.WORSE in _change(row, jars)[0]]
        paragraphs.append(f"More than 10 % worse with {jars[-1]} than with {jars[0]}: {','.join(worse) or 'no row'}")
    paragraphs += [
        f"FAILED: {name}, {who}: {what}" for name, row in rows.items() for who, what in row["problems"].items()
    ]
    return "\n\n".join(paragraphs)
