"""The results file, which has one entry for each part of the benchmark, and the published figures made from it."""

import itertools
import json
import re
from pathlib import Path

from figures import chart, report, rows, summary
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
    "startup": "Startup",
    "idle": "Idle processes",
}
# What a reader needs to know in order to interpret a part.
_LOGS = "Scrimp LB writes its request log, and the other proxies write access logs."
_NOTES = {
    "quiet": "One visitor arrives each second and sends ten requests."
    f" The figures include the idle work of each process. {_LOGS}",
    "cpu": _LOGS,
    "rate": f"64 plain HTTP/1.1 connections each send the next request as soon as they have a response. {_LOGS}",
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
# These parts consist of rows, which may come from several runs. Each group of rows is a section of the page.
ROW_PARTS = ("features", "control")
PARTS = [*_HEADINGS, *ROW_PARTS]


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


def earlier_rows(file: Path, name: str, jars: list[str]) -> dict:
    """Returns the rows that a part has already, and the versions of the programs that took part in them."""
    earlier = read(file).get(name, {}) if file.exists() else {}
    if earlier.get("rows") and list(earlier["jars"]) != jars:
        raise Failure(f"{file} has rows for the jars {', '.join(earlier['jars'])}; use these names, or another --out")
    return {"rows": earlier.get("rows", {}), "versions": earlier.get("versions", {})}


def _tables(part: dict) -> str:
    jars = list(part["jars"])
    formats = {
        "figures": lambda figures: report.cpu_tables(figures, jars),
        "quiet": lambda quiet: report.quiet_tables(quiet, jars),
        "rate": report.rate_table,
        "rows": lambda measured: rows.tables(part["groups"], measured, jars),
        "table": str,
    }
    return "".join(format_(part[key]) for key, format_ in formats.items() if part.get(key))


def describe(parts: dict[str, dict]) -> str:
    """Returns all tables of some parts, with all jars."""
    paragraphs = []
    for name, part in parts.items():
        facts = {**part["machine"], **part["versions"], **part["jars"]}
        paragraphs += [f"## {name} ({part['date']}, {part['seconds']} s)"]
        paragraphs += [", ".join(f"{key}: {value}" for key, value in facts.items()), _tables(part)]
        paragraphs += [f"FAILED: {part['failure']}"] if "failure" in part else []
    return "\n\n".join(filter(None, paragraphs))


def write_readme(parts: dict[str, dict], root: Path) -> list[str]:
    """Writes the last jar's figures into the page of measurements, the README and its chart.

    A section keeps its old figures unless the results have all of its new ones. Returns what was done, in sentences.
    """
    good = {name: parts[name] for name in _HEADINGS if name in parts and "failure" not in parts[name]}
    sections = {_HEADINGS[name]: _section(name, part) for name, part in good.items()}
    said = [f"Left out the part {name}, which has failed." for name in _HEADINGS if name in parts and name not in good]
    for part in (parts[name] for name in ROW_PARTS if name in parts):
        for heading, measured in rows.by_group(part["groups"], part["rows"]).items():
            if missing := [name for name in part["groups"][heading] if name not in measured]:
                said.append(f"Left out '{heading}', which lacks the rows {','.join(missing)}.")
            else:
                sections[heading] = _row_section(heading, measured, part)
    if not sections:
        raise Failure(" ".join(["the results have no complete measurement of any section.", *said]))
    if good.keys() >= set(summary.PARTS):
        _write_summary(good, root)
        said.append("Wrote README.md and its chart.")
    else:
        said.append(f"Left README.md as it is, because it needs the parts {', '.join(summary.PARTS)}.")
    _replace_figures(root / _PAGE, list((_sections_of(root / _PAGE) | sections).values()))
    return [*said, f"Wrote these sections of {_PAGE}: {'; '.join(sections)}."]


def _write_summary(good: dict[str, dict], root: Path) -> None:
    cpu = good["cpu"]
    if any(good[name]["jars"] != cpu["jars"] for name in summary.PARTS):
        raise Failure(f"the parts {', '.join(summary.PARTS)} must measure the same jars, because they share a table")
    if {cpu["figures"]["peers"][0], good["quiet"]["quiet"]["windows"][0]["unit"]} != {"nginx"}:
        raise Failure("the README's unit is nginx, so nginx must be the first of --peers")
    picture = f"![Bar charts of CPU time and memory from the table below]({_CHART})"
    _replace_figures(root / "README.md", [picture, summary.table(good), _provenance(cpu) + "."])
    (root / _CHART).write_text(chart.svg(summary.panels(good)) + "\n")


def _provenance(part: dict, jar: str = "") -> str:
    return f"Measured on {part['date']} on {part['machine']['cpu']} (jar: {jar or list(part['jars'].values())[-1]})"


def _versions(part: dict) -> str:
    return ", ".join(f"{report.title(program)} {version}" for program, version in part["versions"].items())


def _section(name: str, part: dict) -> str:
    text = only_last_jar(_tables(part), list(part["jars"]))
    if name == "idle":
        text = text.partition("\n\n")[0]  # The table of threads is only of use to developers.
    paragraphs = [f"## {_HEADINGS[name]}", text, _NOTES.get(name), f"{_provenance(part)}, with {_versions(part)}."]
    return "\n\n".join(filter(None, paragraphs))


def _row_section(heading: str, measured: dict[str, rows.Row], part: dict) -> str:
    last = list(part["jars"])[-1:]
    digests = " and ".join(dict.fromkeys(row["jar"] for row in measured.values()))
    text = only_last_jar(rows.table(measured, last), last)
    return f"## {heading}\n\n{text}\n\n{_provenance(part, digests)}, with {_versions(part)}."


def _sections_of(page: Path) -> dict[str, str]:
    """Returns the text of each section of figures by its heading."""
    figures = page.read_text().partition(_BEGIN)[2].partition(_END)[0]
    return {text.partition("\n")[0]: f"## {text.strip()}" for text in re.split(r"(?m)^## ", figures)[1:]}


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
