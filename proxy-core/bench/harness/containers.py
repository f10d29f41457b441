"""A private Docker engine whose containers serve a directory. It needs root and a network namespace of its own."""

import itertools
import shutil
import subprocess
import tarfile
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from harness import tools
from harness.failure import Failure
from harness.process import Process

# At SIGTERM, the server stops listening and finishes its requests, as the guide for Docker requires.
# A response is finished once it has been acknowledged, because Docker discards unsent data with the container's
# network. Its socket is then in the state FIN_WAIT2 (05) or TIME_WAIT (06).
_SERVER = """
busy() { /busybox grep -Eqs ':[0-9A-F]{4} 0[^56] ' /proc/net/tcp /proc/net/tcp6; }
trap 'kill $!; while busy; do /busybox sleep 0.2; done; exit' TERM
/busybox httpd -f -h /www & wait
"""
# The engine must neither read nor change the files of a Docker that is installed on this machine.
_ISOLATION = (
    'for path in /run /opt/containerd /etc/docker; do mkdir -p $path; mount -t tmpfs none $path; done; exec "$@"'
)


class Engine:
    """The kernel ends all containers and removes their mounts when the engine ends."""

    def __init__(
        self, stack: ExitStack, directory: Path, files: Path, confine: Callable[[list[str]], list[str]]
    ) -> None:
        """:param confine: puts the engine's command into a control group"""
        self.socket, self._files = directory / "docker.sock", files
        self._numbers = itertools.count()
        self._running: deque[tuple[str, dict[str, str]]] = deque()
        data, image = directory / "docker", directory / "image.tar"
        command = [
            "unshare",
            "--pid",
            "--kill-child",
            "--mount-proc",
            "sh",
            "-ec",
            _ISOLATION,
            "-",
            tools.path_of("dockerd"),
        ]
        command += [f"--host=unix://{self.socket}", f"--data-root={data}", "--storage-driver=vfs", "--iptables=false"]
        command += ["--exec-opt=native.cgroupdriver=cgroupfs", "--cgroup-parent=."]
        stack.callback(shutil.rmtree, data, ignore_errors=True)
        daemon = Process(confine(["setpriv", "--pdeathsig=KILL", *command]), None, directory / "docker.log")
        stack.callback(daemon.stop)
        daemon.await_file(self.socket)
        with tarfile.open(image, "w", dereference=True) as archive:
            archive.add(tools.path_of("busybox"), "busybox")
        self._docker("import", "--change=EXPOSE 80", str(image), "server")
        stack.callback(self._remove_all)

    def start(self, labels: dict[str, str]) -> None:
        name = f"server{next(self._numbers)}"
        flags = [f"--name={name}", f"--volume={self._files}:/www:ro", "--ulimit=nofile=1024"]
        flags += [f"--label=scrimp.{key}={value}" for key, value in labels.items()]
        self._docker("run", "--detach", *flags, "server", "/busybox", "sh", "-c", _SERVER)
        self._running.append((name, labels))

    def recreate(self) -> None:
        """Removes the oldest container and then starts its successor, which is the order that Compose uses."""
        name, labels = self._running.popleft()
        self._docker("stop", name)
        self._docker("rm", name)
        self.start(labels)

    def _remove_all(self) -> None:
        if containers := self._docker("ps", "--all", "--quiet").split():
            self._docker("rm", "--force", *containers)

    def _docker(self, *arguments: str) -> str:
        command = [tools.path_of("docker"), f"--host=unix://{self.socket}", *arguments]
        result = subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)
        if result.returncode:
            raise Failure(f"docker {arguments[0]}: {result.stderr.strip()}")
        return result.stdout
