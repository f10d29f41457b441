"""The results file, which has one entry for each part of the benchmark, and the published figures made from it."""

import itertools
import json
import re
from pathlib import Path

from figures import chart, report, summary
from harness.failure import Failure

_BEGIN, _END = "<!-- proxy-core/bench/run readme replaces these figures. -->", "<!-- End of the figures. -->"
_CHART = "app/docs/images/speed.svg"
_PAGE = "app/docs/reference/measurements.md"
# The parts that the page of measurements shows.
_HEADINGS = {
    "quiet": "A quiet site",
    "cpu": "A busy site",
    "rate": "The highest rate on one core",
    "warmup": "Latency after a start",
    "memory": "Memory under floods",
    "line": "Uploads and tunnels over long distances",
    "startup": "Startup and commands",
    "idle": "Idle processes",
}
# What a reader needs to know in order to interpret a part.
_NOTES = {
    "quiet": "One visitor arrives each second and sends ten requests."
    " The figures include the idle work of each process.",
    "rate": "64 plain HTTP/1.1 connections each send the next request as soon as they have a response.",
    "memory": "The control group is not charged for files that other processes have read first, and version 1 of"
    " control groups is not charged for sockets."
    " The same floods may therefore exceed the limit of a container of that size.",
    "line": "Here, higher is better. Single transfers vary, including those by plain TCP. The other proxies have their"
    " default HTTP/2 windows; those of nginx and HAProxy can be raised.",
    "startup": "This start goes through the package's launcher script, and reads its application from a file."
    " The start of the quiet site, which the README shows, runs Java directly with prepared options."
    " The two come from separate runs, so compare figures only within one table.",
    "idle": "These figures are from the second minute after all processes have started, when Java is still compiling.",
}
PARTS = list(_HEADINGS)


def read(file: Path) -> dict[str, dict]:
    try:
        return json.loads(file.read_text())["parts"]
    except (OSError, ValueError, KeyError, TypeError) as problem:
        raise Failure(f"{file} is not a results file of this benchmark: {problem!r}") from problem


def save(file: Path, name: str, part: dict) -> None:
    """Replaces one part and keeps the others."""
    parts = (read(file) if file.exists() else {}) | {name: part}
    partial = file.with_name(file.name + ".partial")
    try:
        partial.write_text(json.dumps({"parts": parts}, indent=1) + "\n")
        partial.replace(file)
    except OSError as problem:
        raise Failure(f"cannot write {file}: {problem.strerror}") from problem


def write_readme(parts: dict[str, dict], root: Path) -> list[str]:
    """Writes the last jar's figures into the README, its chart and the page of measurements.

    Returns the parts that are missing or failed.
    """
    good = {name: parts[name] for name in PARTS if name in parts and "failure" not in parts[name]}
    if not good.keys() >= set(summary.PARTS):
        raise Failure(f"the README needs a complete measurement of the parts {', '.join(summary.PARTS)}")
    cpu = good["cpu"]
    if any(good[name]["jars"] != cpu["jars"] for name in summary.PARTS):
        raise Failure(f"the parts {', '.join(summary.PARTS)} must measure the same jars, because they share a table")
    if {cpu["figures"]["peers"][0], good["quiet"]["quiet"]["windows"][0]["unit"]} != {"nginx"}:
        raise Failure("the README's unit is nginx, so nginx must be the first of --peers")
    picture = f"![Bar charts of CPU time and memory from the table below]({_CHART})"
    _replace_figures(root / "README.md", [picture, summary.table(good), _provenance(cpu) + "."])
    _replace_figures(root / _PAGE, [_section(name, part) for name, part in good.items()])
    (root / _CHART).write_text(chart.svg(summary.panels(good)) + "\n")
    return [name for name in PARTS if name not in good]


def _provenance(part: dict) -> str:
    return f"Measured on {part['date']} on {part['machine']['cpu']} (jar: {list(part['jars'].values())[-1]})"


def _section(name: str, part: dict) -> str:
    text = only_last_jar(report.tables(part), list(part["jars"]))
    if name == "idle":
        text = text.partition("\n\n")[0]  # The table of threads is only of use to developers.
    versions = ", ".join(f"{report.title(program)} {version}" for program, version in part["versions"].items())
    return "\n\n".join(
        filter(None, [f"## {_HEADINGS[name]}", text, _NOTES.get(name), f"{_provenance(part)}, with {versions}."])
    )


def _replace_figures(page: Path, paragraphs: list[str]) -> None:
    before, _, rest = page.read_text().partition(_BEGIN)
    if _END not in rest:
        raise Failure(f"{page} lacks the lines {_BEGIN} and {_END}")
    page.write_text(before + "\n\n".join([_BEGIN, *paragraphs, _END]) + rest.partition(_END)[2])


def only_last_jar(text: str, jars: list[str]) -> str:
    """Removes the rows and columns of the earlier jars from Markdown tables, and calls the last jar Scrimp LB."""
    *earlier, last = jars

    def is_earlier(cell: str) -> bool:
        return any(name in (jar, report.title(jar)) for name in re.split(", | / ", cell) for jar in earlier)

    def titled(cell: str) -> str:
        return re.sub(rf"^{re.escape(last)}(?=,|$)", report.title("scrimp"), report.title(cell))

    def reduce(table: re.Match) -> str:
        head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]] for line in table[0].splitlines())
        columns = [not is_earlier(cell) and cell != "jar" for cell in head]
        head, *rows = (
            [titled(cell) for cell in itertools.compress(row, columns)]
            for row in (head, *(row for row in rows if not any(map(is_earlier, row))))
        )
        return report.markdown(head, rows)

    return re.sub(r"(?m)^\|.*(\n\|.*)+", reduce, text)
