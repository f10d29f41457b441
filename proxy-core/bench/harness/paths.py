"""Where the benchmarks and the repository are."""

from pathlib import Path

BENCH = Path(__file__).resolve().parents[1]
ROOT = BENCH.parents[1]
JAR = ROOT / "app/target/scrimp-proxy.jar"
