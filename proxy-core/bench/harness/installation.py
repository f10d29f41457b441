"""A jar with the scripts of the package, in a directory of ours."""

import os
from pathlib import Path

from harness import peers, process
from harness.failure import Failure
from harness.paths import ROOT

_SCRIPTS = ROOT / "app" / "dist"


class Installation:
    """The scripts for NAME.jar are taken from the directory NAME.dist if it exists, and otherwise from app/dist."""

    def __init__(self, java: str, jar: Path, home: Path) -> None:
        self._home = home
        self.launcher = str(home / "bin/scrimp")
        self.variables = {"PATH": f"{home}/bin:{os.environ['PATH']}", "JAVA_HOME": ""}
        if self.is_installed():
            return
        for directory in ("bin", "libexec/scrimplb", "share/scrimplb", "cache"):
            (home / directory).mkdir(parents=True, exist_ok=True)
        (home / "share/scrimplb/scrimp-proxy.jar").write_bytes(jar.read_bytes())
        scripts = jar.with_suffix(".dist") if jar.with_suffix(".dist").is_dir() else _SCRIPTS
        for script in (scripts / "scrimp", *(scripts / "systemd").iterdir()):
            copy = home / ("bin" if script.name == "scrimp" else "libexec/scrimplb") / script.name
            text = script.read_text().replace("/usr/local", str(home))
            copy.write_text(text.replace("/var/cache/scrimplb", str(home / "cache")))
            copy.chmod(0o755)
        (home / "bin/java").unlink(missing_ok=True)
        (home / "bin/java").symlink_to(java)

    def is_installed(self) -> bool:
        return any(self._home.glob("cache/*.jsa"))

    def install(self) -> float:
        """Creates the class data archive as the package does, and returns the CPU seconds that this took."""
        variables = self.variables | {"STATE_DIRECTORY": str(self._home / "state")}
        command = [str(self._home / "libexec/scrimplb/after-install"), "classes"]
        seconds = process.finish(command, None, peers.environment(variables)).cpu_seconds
        if not self.is_installed():
            raise Failure("the installation did not create a class data archive")
        return seconds
