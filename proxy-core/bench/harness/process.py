"""Child processes that end with us, whatever happens."""

import ctypes
import os
import resource
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness import tools
from harness.failure import Failure

_OPEN_FILES = 65_536
_COMMAND_SECONDS = 180
_TELL_ME_OF_PARENTS_DEATH = 1  # PR_SET_PDEATHSIG
_NEW_NETWORK = 0x4000_0000  # CLONE_NEWNET
_libc = ctypes.CDLL(None, use_errno=True)


def _prepare(cpu: int | None):
    """In the child, before the program: one CPU (None for all), as many files as allowed, and no life without us."""

    def prepare() -> None:
        _libc.prctl(_TELL_ME_OF_PARENTS_DEATH, signal.SIGTERM)
        if cpu is not None:
            os.sched_setaffinity(0, {cpu})
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        files = _OPEN_FILES if hard == resource.RLIM_INFINITY else min(hard, _OPEN_FILES)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, hard))

    return prepare


def enter_own_network() -> bool:
    """Gives this process and its later children a network namespace with loopback. False if that is not permitted."""
    if _libc.unshare(_NEW_NETWORK) != 0:
        return False
    subprocess.run([tools.path_of("ip"), "link", "set", "lo", "up"], check=True)
    return True


class Process:
    """A server in a session of its own, which is how it is counted and how it is ended."""

    def __init__(
        self, command: list[str], cpu: int | None, log: Path, environment: dict[str, str] | None = None
    ) -> None:
        self.log = log
        with open(log, "ab") as output:
            self._process = subprocess.Popen(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                # Several load balancers may run at once, and only one of them can have port 80.
                env={**(environment or os.environ), "SCRIMP_PORT_FALLBACK": "true"},
                start_new_session=True,
                preexec_fn=_prepare(cpu),
            )
        self.pid = self._process.pid

    def ended(self) -> bool:
        # The process is not reaped before stop(), so that the kernel cannot give its id to a stranger's process group.
        if self._process.returncode is not None:
            return True
        return os.waitid(os.P_PID, self.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    def await_file(self, file: Path, seconds: float = 60) -> None:
        """Waits until the process has created a file, such as its socket."""
        deadline = time.monotonic() + seconds
        while not file.exists():
            if self.ended() or time.monotonic() > deadline:
                raise Failure(f"{file} was not created: {self.last_words()}")
            time.sleep(0.1)

    def last_words(self) -> str:
        lines = self.log.read_text("utf-8", "replace").strip().splitlines()
        return " / ".join(lines[-3:]) or "it said nothing"

    def stop(self) -> None:
        """Ends the process and its group. Further calls do nothing, because the id may have been reused."""
        if self._process.returncode is not None:
            return
        for signal_, seconds in ((signal.SIGTERM, 3), (signal.SIGKILL, 5)):
            try:
                # The group is our own session's; what outlived its leader is in it too.
                os.killpg(self.pid, signal_)
            except ProcessLookupError:
                break
            try:
                self._process.wait(seconds)
            except subprocess.TimeoutExpired:
                continue
        self._process.poll()


def run(
    command: list[str],
    cpu: int | None,
    seconds: float,
    midway: Callable[[], None] | None = None,
    midway_seconds: float = 0,
) -> tuple[str, int]:
    """Runs a program to its end, which has to come within the time; its output and its session.

    :param midway: what is called once while it runs, so many seconds after its start
    """
    process = subprocess.Popen(
        command,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
        preexec_fn=_prepare(cpu),
    )
    try:
        if midway:
            try:
                process.communicate(timeout=midway_seconds)
            except subprocess.TimeoutExpired:
                midway()
        return process.communicate(timeout=seconds)[0], process.pid
    except subprocess.TimeoutExpired:
        raise Failure(f"{Path(command[0]).name} did not end within {seconds:.0f} s") from None
    finally:
        kill(process)


@dataclass(frozen=True)
class Finished:
    """What a command printed, and its CPU time with that of its children."""

    output: str
    cpu_seconds: float


def finish(
    command: list[str], cpu: int | None, environment: dict[str, str], exit_codes: tuple[int, ...] = (0,)
) -> Finished:
    """Runs a command to its end, and fails unless it has one of the exit codes."""
    with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
        process = subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=errors,
            env=environment,
            start_new_session=True,
            preexec_fn=_prepare(cpu),
        )
        try:
            deadline = time.monotonic() + _COMMAND_SECONDS
            # Popen.wait would discard the CPU time.
            while not (ended := os.wait4(process.pid, os.WNOHANG))[0]:
                if time.monotonic() > deadline:
                    raise Failure(f"{Path(command[0]).name} did not end within {_COMMAND_SECONDS} s")
                time.sleep(0.01)
            process.returncode = os.waitstatus_to_exitcode(ended[1])
        finally:
            kill(process)
        output.seek(0)
        errors.seek(0)
        if process.returncode not in exit_codes:
            said = (output.read() + errors.read()).strip()[-300:]
            raise Failure(f"{Path(command[0]).name} ended with {process.returncode}: {said}")
        return Finished(output.read(), ended[2].ru_utime + ended[2].ru_stime)


def converse(command: list[str], cpu: int, environment: dict[str, str]) -> subprocess.Popen[str]:
    """Starts a program that answers lines of its input. End it with `kill`."""
    return subprocess.Popen(
        command,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        env=environment,
        start_new_session=True,
        preexec_fn=_prepare(cpu),
    )


def kill(process: subprocess.Popen) -> None:
    """Ends a process of this module and its group, unless it has ended."""
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
