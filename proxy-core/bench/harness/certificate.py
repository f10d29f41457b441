"""The self-signed certificates that the peers show."""

import subprocess
from dataclasses import dataclass
from pathlib import Path

from harness import tools
from harness.failure import Failure
from harness.scenarios import HOST


@dataclass(frozen=True)
class Certificate:
    """Files in PEM."""

    name: str
    chain: Path
    key: Path
    both: Path  # one behind the other, as HAProxy wants it


def make(directory: Path) -> Certificate:
    """Makes the common certificate, with a P-256 key."""
    # wrk asks for the address by SNI, h2load for the name, and gtlsclient for localhost.
    names = f"DNS:{HOST},DNS:*.example.com,DNS:localhost,IP:127.0.0.1"
    return _make(directory, "", HOST, names, ["ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"])


def make_rsa(directory: Path) -> Certificate:
    """Makes one for a name that the common certificate does not cover."""
    return _make(directory, "rsa-", "rsa.example.org", "DNS:rsa.example.org", ["rsa:2048"])


def _make(directory: Path, prefix: str, name: str, alternatives: str, key: list[str]) -> Certificate:
    made = Certificate(name, *(directory / f"{prefix}{part}.pem" for part in ("chain", "key", "both")))
    command = [tools.path_of("openssl"), "req", "-x509", "-nodes", "-days", "2", "-subj", f"/CN={name}"]
    command += ["-newkey", *key, "-addext", f"subjectAltName={alternatives}"]
    command += ["-keyout", str(made.key), "-out", str(made.chain)]
    result = subprocess.run(command, capture_output=True, text=True, timeout=30)
    if result.returncode:
        raise Failure(f"openssl makes no certificate: {result.stderr.strip()}")
    made.both.write_text(made.chain.read_text() + made.key.read_text())
    return made
