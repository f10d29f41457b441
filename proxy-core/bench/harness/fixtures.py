"""Writes the files and starts the servers that the features need. Each is made when it is first asked for."""

from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from harness import certificate, content, exchange, features, tools
from harness.certificate import Certificate
from harness.features import Feature, Origins
from harness.generator import Generator
from harness.machine import Ports
from harness.process import Process

_PHP_WORKERS = 6


class Fixtures:
    def __init__(
        self, stack: ExitStack, directory: Path, cpu: int, ports: Ports, shown: Certificate, generator: Generator
    ) -> None:
        self._stack, self._directory, self._cpu = stack, directory, cpu
        plain, secure, udp = (ports.free() for _ in range(3))
        origins = Origins(f"127.0.0.1:{plain}", f"127.0.0.1:{secure}", f"127.0.0.1:{udp}", shown)
        origin = self._start("origin", generator.origin_command(origins.plain, origins.secure, origins.udp, shown.both))
        exchange.await_answer("the origin", origin, plain, "/body/small")
        self._endpoint = origins.plain
        self._made = {feature.name: feature for feature in features.forwarding(origins)}

    def feature(self, name: str) -> Feature:
        makers: dict[str, Callable[[], Feature]] = {
            "password": self._password,
            "deny": self._deny_list,
            "rsa": self._rsa,
            "files": self._files,
            "php": self._php,
        }
        if name not in self._made:
            self._made[name] = makers[name]()
        return self._made[name]

    def _start(self, name: str, command: list[str]) -> Process:
        process = Process(command, self._cpu, self._directory / f"{name}.log")
        self._stack.callback(process.stop)
        return process

    def _write(self, name: str, text: str) -> Path:
        file = self._directory / name
        file.write_text(text)
        return file

    def _password(self) -> Feature:
        users = self._write("users", f"{content.USER}:{content.APR1_HASH}\n")
        return features.password(self._endpoint, content.USER, content.BCRYPT_HASH, users)

    def _deny_list(self) -> Feature:
        networks = content.denied_networks()
        plain = self._write("deny.txt", "".join(f"{network}\n" for network in networks))
        geo = self._write("deny.geo", "".join(f"{network} 1;\n" for network in networks))
        return features.deny_list(self._endpoint, plain, geo)

    def _rsa(self) -> Feature:
        return Feature("rsa", self._endpoint, certificate=certificate.make_rsa(self._directory))

    def _files(self) -> Feature:
        return features.files(content.write(self._directory / "www", content.static_files()))

    def _php(self) -> Feature:
        socket = self._directory / "php.sock"
        pool = self._write(
            "php.conf",
            f"[global]\nerror_log={self._directory}/php.log\n"
            f"[www]\nlisten={socket}\npm=static\npm.max_children={_PHP_WORKERS}\n",
        )
        settings = ["-d", "post_max_size=0", "-d", f"sys_temp_dir={self._directory}"]
        self._start("php", [tools.php_fpm(), "-FRn", *settings, "-y", str(pool)]).await_file(socket)
        return features.php(content.write(self._directory / "php", content.php_files()), socket)
