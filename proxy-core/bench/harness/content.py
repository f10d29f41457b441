"""What the feature scenarios ask for: bodies, files, PHP scripts, an address list and a password."""

import gzip
import random
from functools import cache
from pathlib import Path

from harness.scenarios import MB

MANY_FILES = 20_000
LISTED_FILES = 10_000
FILE_MEGABYTES = 100
_DENIED_NETWORKS = 100_000

USER, PASSWORD = "anna", "secret"
# At the cost that `scrimp hash-password` takes.
BCRYPT_HASH = "$2b$10$abcdefghijklmnopqrstuuqflPDzB6gcMhKa1rZqKiun2YGL5sa2u"
# nginx remembers no verified password, so it gets this much cheaper hash, which is the default of htpasswd.
APR1_HASH = "$apr1$abcdefgh$h9FWgUz3n9YxylKLlR5SQ/"


def _page(size: int) -> bytes:
    """Always the same HTML. Like a real page, it shrinks to about a quarter."""
    chance = random.Random(1)
    words = ["".join(chance.choices("etaoinshrdlucmfwypvbg", k=chance.randint(2, 9))) for _ in range(800)]
    frequencies = [1 / rank for rank in range(1, len(words) + 1)]
    page = ""
    while len(page) < size:
        link, *text = chance.choices(words, frequencies, k=chance.randint(4, 24))
        page += f'<li class="entry"><a href="/pages/{link}">{link}</a>\n  <p>{" ".join(text)}.</p></li>\n'
    return page[:size].encode()


@cache
def bodies() -> dict[str, bytes]:
    """Returns the bodies by the names that a `Job` uses. All large bodies repeat the one named block."""
    block, text = random.Random(1).randbytes(MB), _page(300_000)
    noise = {"block": block, "small": block[:128], "10k": block[:10_000], "500k": block[:500_000]}
    return noise | {"page": text[:20_000], "script": text}


def write(directory: Path, files: dict[str, bytes]) -> Path:
    for parent in {(directory / name).parent for name in files}:
        parent.mkdir(parents=True, exist_ok=True)
    for name, body in files.items():
        (directory / name).write_bytes(body)
    return directory


def static_files() -> dict[str, bytes]:
    body = bodies()
    files = {f"many/{number}.bin": body["10k"] for number in range(MANY_FILES)}
    files |= {f"listed/name-{number}.txt": b"x" for number in range(LISTED_FILES)}
    files |= {"big.bin": body["block"] * FILE_MEGABYTES, "500k.bin": body["500k"], "app.js": body["script"]}
    return files | {"ready.js": body["script"], "ready.js.gz": gzip.compress(body["script"])}


def php_files() -> dict[str, bytes]:
    binary = b"<?php header('Content-Type: application/octet-stream');"
    return {
        "10k": bodies()["10k"],
        "block": bodies()["block"],
        "index.php": binary + b"readfile(__DIR__ . '/10k');",
        "big.php": binary
        + b"$b = file_get_contents(__DIR__ . '/block'); for ($i = 0; $i < $_GET['mb']; $i++) echo $b;",
        "upload.php": b"<?php echo hexdec(hash_file('crc32b', 'php://input'));",
    }


def denied_networks() -> list[str]:
    """Returns networks of 256 addresses between 20.0.0.0 and 90.0.0.0, so that none includes the load's address."""
    numbers = random.Random(1).sample(range(70 << 16), _DENIED_NETWORKS)
    return [f"{20 + (number >> 16)}.{number >> 8 & 255}.{number & 255}.0/24" for number in numbers]
