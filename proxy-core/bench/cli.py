"""The command line."""

import argparse
import fnmatch
import hashlib
import inspect
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from figures import results, rows
from harness import feature_scenarios, machine, operations, tools
from harness.failure import Failure
from harness.paths import JAR, ROOT
from harness.peers import MACHINE_MEMORY_LIMIT, OTHERS, Native, Peer, Scrimp
from harness.scenarios import BY_NAME, HEADLINE, Scenario
from parts import (
    auth,
    control,
    cpu,
    endurance,
    features,
    growth,
    idle,
    line,
    memory,
    quiet,
    rate,
    startup,
    syscalls,
    warmup,
)

# The command `all` ends a part that takes longer than this.
_PART_SECONDS = 2700
_NATIVE_PARTS = ("quiet", "cpu", "rate", "warmup", "memory", "startup", *results.ROW_PARTS)

# Commands that print one table for all jars. A function with the parameter `others` also gets the other proxies,
# and one with the parameter `native` gets the native executable.
_TABLES = {
    "line": ("uploads and tunnels on an emulated long line; needs root", line.table),
    "idle": ("CPU time and traffic of idle processes; needs root", idle.table),
    "startup": ("CPU time of the installation and of a start", startup.table),
    "growth": ("what one change costs, with 100 and with 1,000 applications; needs root", growth.table),
    "members": ("what clients see when a backend of 100 members dies; needs root", idle.members_table),
}


def main(arguments: list[str]) -> int:
    for signal_ in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(signal_, _end)
    # The usual command needs no word.
    if not arguments or (arguments[0].startswith("-") and arguments[0] not in ("-h", "--help")):
        arguments = ["cpu", *arguments]
    options = _parser().parse_args(arguments)
    try:
        with tempfile.TemporaryDirectory(prefix="scrimp-classes-") as archives:
            options.archives = getattr(options, "archives", None) or archives
            options.command(options)
        return 0
    except Failure as failure:
        print(f"bench: {failure}", file=sys.stderr)
        return failure.exit_code


def _end(number: int, _frame: object) -> None:
    """Unwinds the stack, so that everything is stopped; a second signal must not disturb that."""
    for signal_ in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(signal_, signal.SIG_IGN)
    sys.exit(128 + number)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="run", description="Compares Scrimp LB with other proxies on this machine.")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def add(name: str, text: str, command: Callable, *groups: Callable) -> argparse.ArgumentParser:
        added = commands.add_parser(name, help=text)
        added.set_defaults(command=command, part=name, native=None)
        for add_group in groups:
            add_group(added)
        return added

    everything = add("all", "measure all published figures", _all, _add_part, _add_native)
    everything.add_argument("--parts", default=",".join(results.PARTS), help="(default %(default)s)")

    duet = add("cpu", "CPU time per request (the default)", _cpu, _add_part, _add_native, _add_jvm, _add_scenarios)
    duet.add_argument("--warmup", type=int, default=80, help="seconds as a site after the start (default %(default)s)")
    duet.add_argument("--training", type=int, help="seconds of unmeasured load before each scenario (default 4 to 30)")
    duet.add_argument("--windows", type=_positive, default=5, help="for each scenario (default %(default)s)")
    duet.add_argument("--seconds", type=_positive, default=2, help="length of a window (default %(default)s)")
    duet.add_argument(
        "--until-ratio",
        type=float,
        metavar="RATIO",
        help=f"measure a scenario for up to {cpu.FURTHER_SECONDS} s longer while a jar's ratio is above RATIO;"
        " for tests",
    )

    by_rows = (_add_part, _add_native, _add_jvm, _add_rows)
    each = add("features", "CPU time of each feature, beside the cheapest peer", _features, *by_rows)
    each.add_argument("--warmup", type=int, default=30, help="seconds of load after the start (default %(default)s)")
    each.add_argument("--training", type=int, help="seconds of unmeasured load before each scenario (default 10)")
    each.add_argument("--windows", type=_positive, default=3, help="for each scenario (default %(default)s)")
    each.add_argument("--seconds", type=_positive, default=2, help="length of a window (default %(default)s)")

    operating = add("control", "CPU time of the start, changes and commands; needs root", _control, *by_rows)
    operating.add_argument("--rounds", type=_positive, default=3, help="for each row (default %(default)s)")
    operating.add_argument("--warmup", type=int, default=5, help="idle seconds after the start (default %(default)s)")

    calm = add("quiet", "CPU time and memory of a quiet site, from its start", _quiet, _add_part, _add_native, _add_jvm)
    calm.add_argument("--windows", type=_positive, default=6, help="(default %(default)s)")
    calm.add_argument("--seconds", type=_positive, default=30, help="length of a window (default %(default)s)")
    calm.add_argument(
        "--warmup", type=_positive, default=60, help="seconds of load before the warm row (default %(default)s)"
    )

    highest = add("rate", "the highest request rate on one CPU, and its p99", _rate, _add_part, _add_native, _add_jvm)
    highest.add_argument("--rounds", type=_positive, default=5, help="(default %(default)s)")
    highest.add_argument("--seconds", type=_positive, default=4, help="for each proxy in a round (default %(default)s)")
    highest.add_argument(
        "--warmup", type=_positive, default=40, help="seconds of load for each jar (default %(default)s)"
    )

    first = add("warmup", "latency in the first seconds after a start", _warmup, _add_part, _add_native, _add_jvm)
    first.add_argument("--starts", type=_positive, default=3, help="of each jar (default %(default)s)")
    first.add_argument("--seconds", type=_positive, default=8, help="of load after each start (default %(default)s)")
    first.add_argument("--ready", action="store_true", help="wait for /readyz instead of the first answer")

    add("memory", "memory of idle processes, and its peak under floods", _memory, _add_part, _add_native, _add_jvm)
    for name, (text, _) in _TABLES.items():
        part = add(name, text, _table, _add_part)
        if name in _NATIVE_PARTS:
            _add_native(part)

    add("report", "print the tables of a results file", _report).add_argument("file", type=Path)
    add("readme", "write the README's figures and the page of measurements", _readme).add_argument("file", type=Path)
    add("syscalls", "count system calls per request", _syscalls, _add_programs, _add_jvm, _add_scenarios)

    lasting = add(
        "endurance", "a soak of a whole 512 MB machine, with Docker and PHP; needs root", _endurance, _add_jars
    )
    lasting.add_argument(
        "--native", type=_executable, metavar="FILE", help="a native executable to soak instead of the jars"
    )
    lasting.add_argument("--minutes", type=_positive, default=30, help="(default %(default)s)")

    logins = add(
        "auth", "what passwords cost, and what wrong ones do to other applications", _auth, _add_jars, _add_jvm
    )
    logins.add_argument("--rounds", type=_positive, default=7, help="of each kind (default %(default)s)")
    logins.add_argument("--warmup", type=_positive, default=40, help="seconds of load before (default %(default)s)")

    return parser


def _add_part(parser: argparse.ArgumentParser) -> None:
    _add_programs(parser)
    parser.add_argument(
        "--out", type=Path, default="results.json", help="its other parts are kept (default %(default)s)"
    )
    parser.add_argument("--archives", metavar="DIRECTORY", help="keeps the class data archives for the next run")


def _add_native(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--native", type=_executable, metavar="FILE", help="a native executable to measure beside the jars"
    )


def _add_jvm(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--java-options", default="", help="of the JVM, after those that jvm-options prints")
    parser.add_argument("--memory", help="limits.memory (default: what each jar chooses on a machine of 512 MB)")


def _add_scenarios(parser: argparse.ArgumentParser) -> None:
    headline = ",".join(scenario.name for scenario in HEADLINE)
    parser.add_argument("--scenarios", default=headline, help="names or patterns (default %(default)s)")


def _add_rows(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--scenarios", default="*", help="names, or patterns such as 'file-*'; other rows are kept")
    parser.add_argument("--list", action="store_true", help="print the names of the rows instead")


def _add_programs(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--peers", default=",".join(OTHERS), help="to compare with (default %(default)s)")
    _add_jars(parser)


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


def _executable(text: str) -> Path:
    file = Path(text).resolve()
    if not shutil.which(file):
        raise argparse.ArgumentTypeError(f"{file} is not an executable file")
    return file


def _choose(flag: str, text: str, known: list[str]) -> list[str]:
    names = list(dict.fromkeys(filter(None, text.split(","))))
    unknown = [name for name in names if name not in known]
    if unknown:
        raise Failure(f"{flag}: {', '.join(unknown)} is none of {', '.join(known)}")
    return names


def _others(options: argparse.Namespace) -> list[Peer]:
    return [OTHERS[name] for name in _choose("--peers", options.peers, list(OTHERS))]


def _ours(options: argparse.Namespace) -> list[Scrimp]:
    java, archives = tools.java(options.java), Path(options.archives)
    return [
        Scrimp(name, jar, java, options.java_options, archives / name, options.memory) for name, jar in _jars(options)
    ]


def _native(options: argparse.Namespace) -> list[Native]:
    return [Native(options.native, options.memory or MACHINE_MEMORY_LIMIT)] if options.native else []


def _contestants(options: argparse.Namespace) -> list[Peer]:
    return [*_others(options), *_ours(options), *_native(options)]


def _digest(file: Path) -> str:
    return "SHA-256 " + hashlib.sha256(file.read_bytes()).hexdigest()[:12]


def _jars(options: argparse.Namespace) -> list[tuple[str, Path]]:
    jars = []
    for text in options.jar or [str(JAR)]:
        name, _, file = text.rpartition("=")
        jar = Path(file).resolve()
        if not jar.is_file():
            raise Failure(f"{jar} is missing; build it: mvn -q -DskipTests package")
        jars.append((name or "scrimp", jar))
    names = [name for name, _ in jars]
    if len(set(names)) < len(names) or set(names) & {*OTHERS, Native.name}:
        raise Failure("--jar: give each a name of its own, NAME=FILE")
    return jars


def _matching(patterns: str, known: list[str]) -> list[str]:
    """Returns the names that --scenarios selects, in the order of its patterns."""
    names = []
    for pattern in filter(None, patterns.split(",")):
        found = fnmatch.filter(known, pattern)
        if not found:
            raise Failure(f"--scenarios: {pattern} matches none of {', '.join(known)}")
        names += found
    return list(dict.fromkeys(names))


def _scenarios(options: argparse.Namespace, known: dict[str, Scenario]) -> list[Scenario]:
    return [known[name] for name in _matching(options.scenarios, list(known))]


def _say(line: str) -> None:
    print(line, flush=True)


def _all(options: argparse.Namespace) -> None:
    """Each part has its own process, so that neither its failure nor its network namespace affects the others."""
    for peer in _others(options):
        tools.path_of(peer.name)
    flags = [f"--jar={name}={jar}" for name, jar in _jars(options)] + [f"--java={tools.java(options.java)}"]
    flags += [f"--peers={options.peers}", f"--out={options.out}", f"--archives={options.archives}"]
    failed = []
    for name in _choose("--parts", options.parts, list(dict.fromkeys([*results.PARTS, *_TABLES]))):
        native = [f"--native={options.native}"] if options.native and name in _NATIVE_PARTS else []
        with subprocess.Popen([sys.executable, Path(__file__).with_name("run"), name, *flags, *native]) as part:
            try:
                part.wait(_PART_SECONDS)
            except subprocess.TimeoutExpired:
                _say(f"{name} did not finish within {_PART_SECONDS} s")
            finally:
                part.terminate()
        if part.returncode:
            failed.append(name)
    _say(f"\n# All figures in {options.out}\n\n{results.describe(results.read(options.out))}")
    if failed:
        raise Failure(f"some parts failed; repeat them with --parts {','.join(failed)}")


@contextmanager
def _recording(
    options: argparse.Namespace, others: list[Peer], groups: dict[str, list[str]] | None = None
) -> Iterator[dict]:
    """Yields this command's entry of the results file, and saves and prints it however the measurement ends.

    :param groups: the names of all rows below each heading, if the part adds to the rows of earlier runs
    """
    commands = {"Java": [tools.java(options.java), "-version"]} | {peer.name: peer.version() for peer in others}
    part = {
        "date": time.strftime("%Y-%m-%d"),
        "seconds": 0,
        "machine": machine.facts(),
        "versions": {name: tools.version(command) for name, command in commands.items()},
        "jars": {name: _digest(jar) for name, jar in _jars(options)},
        "failure": "the measurement was interrupted",
    }
    if options.native:
        part["versions"][Native.name] = _digest(options.native)
    if groups:
        earlier = results.earlier_rows(options.out, options.part, list(part["jars"]))
        part.update(groups=groups, rows=earlier["rows"], versions=earlier["versions"] | part["versions"])
    results.save(options.out, options.part, part)
    began = time.monotonic()
    try:
        yield part
        del part["failure"]
    except Exception as problem:
        part["failure"] = str(problem)
        raise
    finally:
        part.update(seconds=round(time.monotonic() - began), machine=machine.facts())
        results.save(options.out, options.part, part)
        _say(f"\n{results.describe({options.part: part})}\n")


@contextmanager
def _recording_rows(
    options: argparse.Namespace, others: list[Peer], groups: dict[str, list[str]]
) -> Iterator[Callable[[str, rows.Row], None]]:
    """Yields a function that saves and prints a row. Fails at the end if any of these rows has a problem."""
    failed = []
    with _recording(options, others, groups) as part:

        def record(name: str, row: rows.Row) -> None:
            part["rows"][name] = row | {"jar": list(part["jars"].values())[-1]}
            results.save(options.out, options.part, part)
            _say(rows.line(name, row, list(part["jars"])))
            if row["problems"]:
                failed.append(name)

        yield record
    if failed:
        raise Failure(f"some rows failed; repeat them with --scenarios {','.join(failed)}")


def _list(groups: dict[str, list[str]]) -> None:
    for heading, names in groups.items():
        _say(f"{heading}: {' '.join(names)}")


def _features(options: argparse.Namespace) -> None:
    groups = {heading: [scenario.name for scenario in group] for heading, group in feature_scenarios.GROUPS.items()}
    if options.list:
        return _list(groups)
    scenarios = _scenarios(options, feature_scenarios.BY_NAME)
    others = [peer for peer in _others(options) if any(peer.name in scenario.peers for scenario in scenarios)]
    plan = features.Plan(
        peers=[*others, *_ours(options), *_native(options)],
        scenarios=scenarios,
        warmup_seconds=options.warmup,
        training_seconds=options.training,
        windows=options.windows,
        seconds=options.seconds,
    )
    with _recording_rows(options, others, groups) as record:
        features.measure(plan, record, _say)


def _control(options: argparse.Namespace) -> None:
    if options.list:
        return _list(control.GROUPS)
    names = _matching(options.scenarios, [name for group in control.GROUPS.values() for name in group])
    others = [peer for peer in _others(options) if peer.name in operations.PEERS]
    contestants = [*others, *_ours(options), *_native(options)]
    with _recording_rows(options, others, control.GROUPS) as record:
        control.measure(contestants, names, options.rounds, options.warmup, record, _say)


def _cpu(options: argparse.Namespace) -> None:
    plan = cpu.Plan(
        peers=_contestants(options),
        scenarios=_scenarios(options, BY_NAME),
        warmup_seconds=options.warmup,
        training_seconds=options.training,
        windows=options.windows,
        seconds=options.seconds,
        until_ratio=options.until_ratio,
    )
    with _recording(options, _others(options)) as part:
        cpu.measure(plan, part.setdefault("figures", {}), _say)


def _quiet(options: argparse.Namespace) -> None:
    with _recording(options, _others(options)) as part:
        part["quiet"] = quiet.measure(_contestants(options), options.windows, options.seconds, options.warmup, _say)


def _rate(options: argparse.Namespace) -> None:
    with _recording(options, _others(options)) as part:
        part["rate"] = rate.measure(_contestants(options), options.rounds, options.seconds, options.warmup, _say)


def _warmup(options: argparse.Namespace) -> None:
    with _recording(options, _others(options)) as part:
        part["table"] = warmup.table(_contestants(options), options.starts, options.seconds, options.ready, _say)


def _memory(options: argparse.Namespace) -> None:
    with _recording(options, []) as part:
        part["table"] = memory.table([*_ours(options), *_native(options)], _say)


def _table(options: argparse.Namespace) -> None:
    _, table = _TABLES[options.part]
    further = {"others": _others(options)} if "others" in inspect.signature(table).parameters else {}
    if options.native:
        further["native"] = options.native
    with _recording(options, further.get("others", [])) as part:
        part["table"] = table(tools.java(options.java), dict(_jars(options)), _say, **further)


def _endurance(options: argparse.Namespace) -> None:
    java = None if options.native else tools.java(options.java)
    for program in [options.native] if options.native else [jar for _, jar in _jars(options)]:
        directory = Path(tempfile.mkdtemp(prefix="scrimp-endurance-"))
        endurance.run(java, program, options.minutes, directory, _say)
        shutil.rmtree(directory)


def _report(options: argparse.Namespace) -> None:
    _say(results.describe(results.read(options.file)))


def _readme(options: argparse.Namespace) -> None:
    _say("\n".join(results.write_readme(results.read(options.file), ROOT)))


def _auth(options: argparse.Namespace) -> None:
    for peer in _ours(options):
        auth.measure(peer, options.rounds, options.warmup, _say)


def _syscalls(options: argparse.Namespace) -> None:
    syscalls.count([*_others(options), *_ours(options)], _scenarios(options, BY_NAME | feature_scenarios.BY_NAME), _say)
