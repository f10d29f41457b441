"""The command line."""

import argparse
import json
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TypeVar

import auth
import chart
import endurance
import first_seconds
import growth
import idle
import machine
import memory
import syscalls
import tools
import tunnel
from bench import FURTHER_ROUNDS_SECONDS, Bench, Plan, refuse_missing, time_limit_seconds
from failure import Failure
from peers import OTHERS, Peer, Scrimp
from report import overview, report
from scenarios import ALL, BY_NAME, HEADLINE, QUICK, Scenario
from sizes import SizePlan
from sizes import measure as measure_sizes
from summary import Summary

_T = TypeVar("_T")
_JAR = Path(__file__).resolve().parents[2] / "app" / "target" / "scrimp-proxy.jar"

# Commands that print one table for all jars.
_TABLES = {
    "tunnel": ("what a tunnel carries, compared to a direct way with TLS", tunnel.table),
    "idle": ("CPU time and traffic of idle processes; needs root", idle.table),
    "memory": ("memory of idle processes, and its peak under load; needs root", memory.table),
    "growth": ("what one change costs, with 100 and with 10,000 applications; needs root", growth.table),
    "members": ("what clients see when a backend of 100 members dies; needs root", idle.members_table),
}


def main(arguments: list[str]) -> int:
    for signal_ in (signal.SIGTERM, signal.SIGHUP, signal.SIGALRM, signal.SIGINT):
        signal.signal(signal_, _end)
    # The usual command needs no word.
    if not arguments or (arguments[0].startswith("-") and arguments[0] not in ("-h", "--help")):
        arguments = ["measure", *arguments]
    options = _parser().parse_args(arguments)
    try:
        options.command(options)
        return 0
    except Failure as failure:
        print(f"bench: {failure}", file=sys.stderr)
        return failure.exit_code


def _end(number: int, _frame: object) -> None:
    """Unwinds the stack, so that everything is stopped; a second signal must not disturb that."""
    for signal_ in (signal.SIGTERM, signal.SIGHUP, signal.SIGALRM, signal.SIGINT):
        signal.signal(signal_, signal.SIG_IGN)
    if number == signal.SIGALRM:
        raise Failure("took far longer than it should and was ended; is the machine busy?")
    sys.exit(128 + number)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="run", description="Compares Scrimp LB with other proxies on this machine.")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    measure = commands.add_parser("measure", help="measure and print the tables (the default)")
    measure.set_defaults(command=_measure)
    _add_common(measure, "default 2, quick 1", "default 20, quick 3", "default 5, quick 2")
    measure.add_argument("--rounds", type=_positive, help="measured runs of each peer (default 10, quick 3)")
    measure.add_argument("--half-rounds", type=int, help="the same at half load (default 5, quick 0)")
    measure.add_argument(
        "--until-ratio",
        type=float,
        metavar="RATIO",
        help=f"add rounds, for at most {FURTHER_ROUNDS_SECONDS} s a scenario, until our best round takes at most "
        "RATIO times the CPU a request of the first peer's median round, without the JIT compiler; the exit code does "
        "not say whether it did",
    )
    measure.add_argument("--quick", action="store_true", help="half a minute: few scenarios, little warm-up")
    measure.add_argument("--out", default="results.json", help="file for all figures (default %(default)s)")

    again = commands.add_parser("report", help="print the tables of earlier measurements")
    again.set_defaults(command=_report)
    again.add_argument("files", nargs="+", help="results.json of one or several runs")

    trace = commands.add_parser("syscalls", help="count system calls a request")
    trace.set_defaults(command=_syscalls, quick=True, rounds=None, half_rounds=None, until_ratio=None)
    _add_common(trace, "default 5", "default 10", "default 5")
    trace.set_defaults(duration=5, warmup=10, later_warmup=5)

    for name, text, tables in (
        ("sizes", "memory while idle, and the time until the first answer", [_sizes]),
        ("first-seconds", "latency and CPU time right after a start", [_first_seconds]),
        ("small", "both of these", [_sizes, _first_seconds]),
    ):
        installed = commands.add_parser(name, help=text)
        installed.set_defaults(command=_tables, tables=tables)
        _add_programs(installed)
        installed.add_argument("--starts", type=_positive, default=5, help="for the median (default %(default)s)")
        if _sizes in tables:
            _add_sizes(installed)
        if _first_seconds in tables:
            _add_first_seconds(installed)

    for name, (text, table) in _TABLES.items():
        one = commands.add_parser(name, help=text)
        one.set_defaults(command=_table, table=table)
        _add_jars(one)

    everything = commands.add_parser("all", help=f"the headline with 128m and 256m, then {', '.join(_TABLES)}")
    everything.set_defaults(command=_all)
    _add_programs(everything)
    everything.add_argument("--out", default="results.json", help="file for the figures of speed (default %(default)s)")

    lasting = commands.add_parser("endurance", help="files, logins, a tunnel, HTTP/3, deploys and replacements for long")
    lasting.set_defaults(command=_endurance)
    _add_jars(lasting)
    lasting.add_argument("--minutes", type=_positive, default=30, help="(default %(default)s)")

    drawing = commands.add_parser("chart", help="print an earlier measurement as SVG")
    drawing.set_defaults(command=_chart)
    drawing.add_argument("files", nargs="+", help="results.json of one or several runs")
    drawing.add_argument("--peers", help="those to show (default all)")

    logins = commands.add_parser("auth", help="what passwords cost, and what wrong ones do to other applications")
    logins.set_defaults(command=_auth, java_options="", memory="256m")
    _add_programs(logins)
    logins.add_argument("--rounds", type=_positive, default=7, help="of each kind (default %(default)s)")
    logins.add_argument("--warmup", type=_positive, default=40, help="seconds of load before (default %(default)s)")

    return parser


def _add_sizes(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--connections", type=_positive, default=10_000, help="idle ones (default %(default)s)")
    parser.add_argument("--settle", type=int, default=15, help="seconds until it counts as idle (default %(default)s)")


def _add_first_seconds(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rate", type=_positive, default=1000, help="requests a second (default %(default)s)")
    parser.add_argument(
        "--until", type=_positive, nargs="+", default=[3, 10, 60], help="ends of the periods (default 3 10 60)"
    )
    parser.add_argument("--unready", action="store_true", help="begin at the first answer, before /readyz says so")


def _add_common(parser: argparse.ArgumentParser, seconds: str, warm_up: str, later: str) -> None:
    _add_programs(parser)
    parser.add_argument("--java-options", default="", help="of the JVM, after those that jvm-options prints")
    parser.add_argument("--memory", default="128m", help="limits.memory; several are compared (default %(default)s)")
    parser.add_argument("--scenarios", help=f"headline, or some of {','.join(BY_NAME)} (default all)")
    parser.add_argument("--duration", type=_positive, help=f"seconds of a run ({seconds})")
    parser.add_argument("--warmup", type=int, help=f"seconds of load before it ({warm_up})")
    parser.add_argument("--later-warmup", type=int, help=f"the same in each further scenario ({later})")


def _add_programs(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--peers", default=",".join(OTHERS), help="to compare with (default %(default)s)")
    _add_jars(parser)
    parser.add_argument("--proxy-cpu", type=int, help="CPU of the proxy under test (default: the second)")
    parser.add_argument("--load-cpu", type=int, help="CPU of load and origin (default: the first)")


def _add_jars(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--jar", action="append", metavar="[NAME=]FILE", help="what is measured; several are compared (default: built)"
    )
    parser.add_argument("--java", help="the Java to run it with (default: JAVA_HOME, else the path)")


def _positive(text: str) -> int:
    number = int(text)
    if number < 1:
        raise argparse.ArgumentTypeError("has to be 1 or more")
    return number


def _plan(options: argparse.Namespace) -> Plan:
    def either(chosen: int | None, usual: int, quick: int) -> int:
        return chosen if chosen is not None else quick if options.quick else usual

    return Plan(
        peers=[*_others(options.peers), *_ours(options, either(options.warmup, 20, 3))],
        scenarios=_scenarios(options.scenarios or (",".join(QUICK) if options.quick else None)),
        rounds=either(options.rounds, 10, 3),
        half_rounds=either(options.half_rounds, 5, 0),
        seconds=either(options.duration, 2, 1),
        later_warmup_seconds=either(options.later_warmup, 5, 2),
        repeat_disturbed=not options.quick,
        until_ratio=options.until_ratio,
        cpus=machine.choose_cpus(options.proxy_cpu, options.load_cpu),
    )


def _others(names: str) -> list[Peer]:
    unknown = set(filter(None, names.split(","))) - set(OTHERS)
    if unknown:
        raise Failure(f"--peers: {', '.join(sorted(unknown))} is none of {', '.join(OTHERS)}")
    return [OTHERS[name] for name in names.split(",") if name]


def _ours(options: argparse.Namespace, warmup_seconds: int) -> list[Peer]:
    java = tools.java(options.java)
    limits = options.memory.split(",")
    return [
        Scrimp(f"{name}-{limit}" if limits[1:] else name, jar, java, options.java_options, warmup_seconds, memory=limit)
        for name, jar in _jars(options)
        for limit in limits
    ]


def _jars(options: argparse.Namespace) -> list[tuple[str, Path]]:
    jars = []
    for text in options.jar or [str(_JAR)]:
        name, _, file = text.rpartition("=")
        jar = Path(file).resolve()
        if not jar.is_file():
            raise Failure(f"{jar} is missing; build it: mvn -q -DskipTests package")
        jars.append((name or "scrimp", jar))
    names = [name for name, _ in jars]
    if len(set(names)) < len(names) or set(names) & set(OTHERS):
        raise Failure("--jar: give each a name of its own, NAME=FILE")
    return jars


def _scenarios(names: str | None) -> list[Scenario]:
    if names in (None, "all"):
        return ALL
    names = ",".join(HEADLINE) if names == "headline" else names
    unknown = set(names.split(",")) - set(BY_NAME)
    if unknown:
        raise Failure(f"--scenarios: {', '.join(sorted(unknown))} is none of {', '.join(BY_NAME)}")
    return [BY_NAME[name] for name in names.split(",")]


def _say(line: str) -> None:
    print(line, flush=True)


def _measure(options: argparse.Namespace) -> None:
    document = _compare(_plan(options), Path(options.out))
    _say(f"\n{report([document])}\nAll figures are in {options.out}.")


def _all(options: argparse.Namespace) -> None:
    """A part that fails does not cost the others."""
    java, jars = tools.java(options.java), dict(_jars(options))
    # The quick compiler is done within seconds.
    limits = {"128m": 3, "256m": 25}
    ours = [
        Scrimp(f"{name}-{limit}", jar, java, "", seconds, memory=limit)
        for limit, seconds in limits.items()
        for name, jar in jars.items()
    ]
    plan = Plan(
        peers=[*_others(options.peers), *ours],
        scenarios=_scenarios("headline"),
        rounds=5,
        half_rounds=0,
        seconds=1,
        later_warmup_seconds=12,
        repeat_disturbed=False,
        until_ratio=None,
        cpus=machine.choose_cpus(options.proxy_cpu, options.load_cpu),
    )
    parts = {"speed": lambda *unused: overview([_compare(plan, Path(options.out))])}
    failed = []
    for name, table in (parts | {name: table for name, (_, table) in _TABLES.items()}).items():
        try:
            _say(f"\n## {name}\n\n{table(java, jars, _say)}\n")
        except Failure as failure:
            failed.append(f"{name}: {failure}")
        finally:
            signal.alarm(0)
    if failed:
        raise Failure("; ".join(failed))


def _table(options: argparse.Namespace) -> None:
    _say(options.table(tools.java(options.java), dict(_jars(options)), _say))


def _endurance(options: argparse.Namespace) -> None:
    for _, jar in _jars(options):
        directory = Path(tempfile.mkdtemp(prefix="scrimp-endurance-"))
        endurance.run(tools.java(options.java), jar, options.minutes, directory, _say)
        shutil.rmtree(directory)


def _compare(plan: Plan, out: Path) -> dict:
    refuse_missing(plan)
    if not os.access(out.parent, os.W_OK):
        raise Failure(f"--out: {out.parent} is not a directory that may be written")
    _say(f"{', '.join(peer.name for peer in plan.peers)}: about {plan.estimate_seconds() / 60:.1f} minutes")
    signal.alarm(time_limit_seconds(plan))
    with Bench(plan) as bench:
        try:
            bench.measure_all(_say)
        finally:
            # What was measured until then is worth keeping, however it ends.
            document = bench.document()
            if document["runs"]:
                document["summary"] = Summary([document]).document()
                partial = out.with_name(out.name + ".partial")
                partial.write_text(json.dumps(document, indent=1) + "\n")
                partial.replace(out)
    return document


def _report(options: argparse.Namespace) -> None:
    _say(_from_files(options.files, report))


def _chart(options: argparse.Namespace) -> None:
    summary = _from_files(options.files, Summary)
    if "nginx" not in summary.peers:
        raise Failure("the chart compares with nginx, which was not measured")
    _say(chart.svg(summary, options.peers.split(",") if options.peers else summary.peers))


def _from_files(files: list[str], make: Callable[[list[dict]], _T]) -> _T:
    try:
        documents = [json.loads(Path(file).read_text()) for file in files]
        if not any(document["runs"] for document in documents):
            raise Failure("nothing was measured in " + ", ".join(files))
        return make(documents)
    except (OSError, ValueError, KeyError) as problem:
        raise Failure(f"not a file that a measurement wrote: {problem}") from problem


@contextmanager
def _as_installed(options: argparse.Namespace) -> Iterator[list[Peer]]:
    """The peers, and our jars with the options and the archive of classes that they recommend."""
    peers = _others(options.peers)
    for peer in peers:
        tools.path_of(peer.name)
    java = tools.java(options.java)
    with tempfile.TemporaryDirectory(prefix="scrimp-classes-") as directory:
        for name, jar in _jars(options):
            # With less memory, it does not keep 10,000 idle connections by TLS.
            peers.append(Scrimp(name, jar, java, "", 0, Path(directory) / name, "384m"))
        yield peers


def _tables(options: argparse.Namespace) -> None:
    cpus = machine.choose_cpus(options.proxy_cpu, options.load_cpu)
    with _as_installed(options) as peers:
        for table in options.tables:
            table(options, peers, cpus)


def _sizes(options: argparse.Namespace, peers: list[Peer], cpus: machine.Cpus) -> None:
    measure_sizes(SizePlan(peers, options.starts, options.connections, options.settle, cpus), _say)


def _first_seconds(options: argparse.Namespace, peers: list[Peer], cpus: machine.Cpus) -> None:
    ends = sorted(set(options.until))
    first_seconds.measure(first_seconds.StartPlan(peers, options.starts, options.rate, ends, options.unready, cpus), _say)


def _auth(options: argparse.Namespace) -> None:
    cpus = machine.choose_cpus(options.proxy_cpu, options.load_cpu)
    for peer in _ours(options, options.warmup):
        auth.measure(peer, options.rounds, cpus, _say)


def _syscalls(options: argparse.Namespace) -> None:
    plan = _plan(options)
    refuse_missing(plan)
    signal.alarm(time_limit_seconds(plan))
    syscalls.count(plan, _say)
