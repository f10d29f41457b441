"""Which programs are needed, and the Debian package of each."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from harness.failure import Failure, Missing
from harness.paths import BENCH

PACKAGES = {
    "nginx": "nginx",
    "haproxy": "haproxy",
    "caddy": "caddy",
    "traefik": None,
    "go": None,
    "wrk": "wrk",
    "curl": "curl",
    "docker": "docker.io",
    "dockerd": "docker.io",
    "busybox": "busybox-static",
    "git": "git",
    "ip": "iproute2",
    "gunicorn": "gunicorn",
    "h2load": "nghttp2-client",
    "gtlsclient": "ngtcp2-client",
    "openssl": "openssl",
    "cc": "gcc libc6-dev",
    "strace": "strace",
    "java": "openjdk-17-jre-headless",
}

# Debian's users have no sbin in their path, where nginx and haproxy are.
_SBIN = ["/usr/local/sbin", "/usr/sbin", "/sbin"]
# .ci/install puts the programs here that Debian lacks, or has in too old a version.
_INSTALLED = Path(os.environ.get("SCRIMP_TEST_TOOLS") or Path.home() / ".cache/scrimp-test-tools")
_FROM_CONDA = [str(found) for name in ("go", "traefik") for found in sorted(_INSTALLED.glob(f"{name}-*/bin"))[-1:]]
_PATH = ":".join([os.environ.get("PATH", ""), *_SBIN, *_FROM_CONDA])


def path_of(tool: str) -> str:
    """The tool's path; refuses when it is missing, and says which package has it."""
    found = shutil.which(tool, path=_PATH)
    if not found:
        package = PACKAGES[tool]
        how = f"apt-get install --no-install-recommends {package}" if package else "run .ci/install full"
        raise Missing(f"{tool} is missing: {how}")
    return found


def java(chosen: str | None) -> str:
    """The chosen Java, else that of JAVA_HOME, else the one in the path."""
    home = os.environ.get("JAVA_HOME")
    candidate = chosen or (os.path.join(home, "bin", "java") if home else None)
    if not candidate:
        return path_of("java")
    found = shutil.which(candidate)
    if not found:
        raise Missing(f"{candidate} is no program; name a Java by --java or JAVA_HOME")
    return found


def php_fpm() -> str:
    """Returns the path of php-fpm, whose name includes its version on Debian."""
    for directory in _PATH.split(":"):
        for found in Path(directory).glob("php-fpm*"):
            return str(found)
    raise Missing("php-fpm is missing: apt-get install --no-install-recommends php-fpm")


def jcmd(java_: str) -> str:
    """Returns the path of the jcmd that belongs to a Java."""
    found = Path(java_).resolve().with_name("jcmd")
    if not found.exists():
        raise Missing(f"{found} is missing; name the Java of a full JDK by --java or JAVA_HOME")
    return str(found)


def version(command: list[str]) -> str:
    """Returns the first version number that a command prints."""
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    found = re.search(r"\d+(\.\d+)+", result.stdout + result.stderr)
    return found[0] if found else "unknown"


def compile_c(source: str, output: Path, *flags: str) -> None:
    """Compiles a C file of the benchmarks."""
    command = [path_of("cc"), "-O2", "-Wall", "-o", str(output), str(BENCH / source), *flags]
    result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    if result.returncode:
        raise Failure(f"{source} does not compile: {result.stderr.strip()}")


def nginx_stream_module() -> str | None:
    """The module's file, None when nginx has it built in; refuses when there is neither."""
    build = _nginx_build().split()
    if "--with-stream" in build:
        return None
    paths = dict(word.split("=", 1) for word in build if word.startswith("--") and "=" in word)
    module = os.path.join(paths.get("--prefix", ""), paths.get("--modules-path", "modules"), "ngx_stream_module.so")
    if os.path.exists(module):
        return module
    raise Missing("nginx has no stream module: apt-get install --no-install-recommends libnginx-mod-stream")


def _nginx_build() -> str:
    return subprocess.run([path_of("nginx"), "-V"], capture_output=True, text=True, timeout=10).stderr
