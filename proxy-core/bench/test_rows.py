"""How the rows of `features` and `control` are compared, merged and published."""

import tempfile
import unittest
from contextlib import redirect_stderr, redirect_stdout
from io import StringIO
from pathlib import Path
from unittest import mock

import cli
from figures import results, rows
from harness import feature_scenarios, scenarios
from harness.failure import Failure
from harness.peers import OTHERS, Scrimp
from parts import features

JARS = ["before", "after"]
PAGE = """Prose.

<!-- proxy-core/bench/run readme replaces these figures. -->

## A quiet site

quiet figures

## Tunnels

old figures

<!-- End of the figures. -->
"""


def window(problems: dict[str, str] | None = None, **micros: float) -> dict:
    return {"unit": None, "us": micros, "problems": problems or {}, "busy": 0.5}


def row(problems: dict[str, str] | None = None, **micros: float) -> rows.Row:
    return rows.new_row("A title", [window(**micros)], problems or {})


class Cells(unittest.TestCase):
    def test_the_unit_is_the_cheapest_peer_even_if_we_are_cheaper(self):
        measured = row(nginx=40, haproxy=20, after=10)
        cells = [rows.cell(measured, name) for name in ("nginx", "haproxy", "after", "caddy")]
        self.assertEqual(cells, ["2.00 (40 µs)", "**1** (20 µs)", "0.50 (10 µs)", "–"])

    def test_a_peer_that_has_failed_is_not_the_unit(self):
        measured = row({"haproxy": "a body is wrong"}, nginx=40, haproxy=1, after=10)
        self.assertEqual([rows.cell(measured, name) for name in ("haproxy", "after")], ["failed", "0.25 (10 µs)"])

    def test_a_row_without_a_peer_shows_the_time(self):
        self.assertEqual(rows.cell(row(after=450_000), "after"), "450 ms")

    def test_a_peer_that_costs_nothing_is_not_a_unit(self):
        self.assertEqual(rows.cell(row(nginx=50, traefik=0, after=900), "after"), "900 µs")

    def test_rows_are_flagged_if_the_last_jar_is_over_a_tenth_worse_or_has_failed(self):
        measured = {
            "same": row(nginx=10, before=100, after=109),
            "slower": row(nginx=10, before=100, after=111),
            "broken": row({"after": "502"}, before=100),
            "new": row({"before": "no such command"}, after=100),
        }
        text = rows.tables({"All": list(measured)}, measured, JARS)
        self.assertIn("| 1.11 WORSE |", text)
        self.assertIn("worse with after than with before: slower,broken\n", text)


class Pieces(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)
        self.file, self.page = self.root / "results.json", self.root / "app/docs/reference/measurements.md"
        self.page.parent.mkdir(parents=True)
        self.page.write_text(PAGE)

    def measure(self, patterns: str, after: float, jars=JARS, problems=None) -> int:
        def measure(plan, record, _say):
            for scenario in plan.scenarios:
                record(scenario.name, row(problems, nginx=10, before=777, after=after))

        options = [f"--jar={name}={__file__}" for name in jars] + ["--peers=", "--java=true", f"--out={self.file}"]
        with mock.patch("parts.features.measure", measure), redirect_stdout(StringIO()), redirect_stderr(StringIO()):
            return cli.main(["features", f"--scenarios={patterns}", *options])

    def costs(self) -> dict[str, float | None]:
        measured = results.read(self.file)["features"]["rows"]
        return {name: row["windows"][0]["us"].get("after") for name, row in measured.items()}

    def test_replace_only_their_own_rows(self):
        self.assertEqual(self.measure("ws*", 20), 0)
        self.assertEqual(self.measure("ws,sse", 30), 0)
        self.assertEqual(self.measure("udp", 40, problems={"after": "lost"}), 1)
        self.assertEqual(self.costs(), {"ws": 30, "ws-big": 20, "sse": 30, "udp": None})

    def test_are_refused_for_jars_of_other_names(self):
        self.measure("ws", 20)
        self.assertEqual(self.measure("sse", 30, jars=["other"]), 1)
        self.assertEqual(self.costs(), {"ws": 20})

    def test_replace_only_the_sections_that_they_complete(self):
        self.measure("tunnel-*,ws", 20)
        self.assertRaisesRegex(
            Failure, "lacks the rows tunnel\\.", results.write_readme, results.read(self.file), self.root
        )
        self.measure("tunnel", 30)
        results.write_readme(results.read(self.file), self.root)
        page = self.page.read_text()
        for expected in ("Prose.", "quiet figures", "| Scrimp LB | nginx |", "| `tunnel` | A title | 3.00 (30 µs) |"):
            self.assertIn(expected, page)
        self.assertNotRegex(page, r"old figures|77\.70|before|`ws`")


class Failures(unittest.TestCase):
    def test_cost_one_cell_or_one_row(self):
        jar = Scrimp("after", Path("a.jar"), "java")
        chosen = [feature_scenarios.BY_NAME[name] for name in ("ws", "sse", "resume")]
        plan = features.Plan([OTHERS["nginx"], jar], chosen, 0, 0, windows=1, seconds=1)
        stage = mock.Mock()
        stage.start.side_effect = lambda peer, _: mock.Mock(peer=peer, **{"process.ended.return_value": False})
        windows = [window({"nginx": "502"}, nginx=1, after=2), window(after=2), Failure("after ended")]
        windows += [window(nginx=1, after=2), window(nginx=1, after=2)]
        seen = {}
        replaced = {"Stage": lambda _: stage, "take_window": mock.Mock(side_effect=windows)}
        with mock.patch.multiple(features, isolate_network=mock.DEFAULT, exchange=mock.DEFAULT, **replaced):
            features.measure(plan, seen.__setitem__, lambda _: None)
        cells = {name: [rows.cell(row, one) for one in ("nginx", "after")] for name, row in seen.items()}
        self.assertEqual(
            cells, {"ws": ["failed", "2 µs"], "sse": ["failed", "failed"], "resume": ["**1** (1 µs)", "2.00 (2 µs)"]}
        )


class Catalogue(unittest.TestCase):
    def test_no_name_is_used_twice(self):
        names = [*scenarios.BY_NAME, *(one.name for group in feature_scenarios.GROUPS.values() for one in group)]
        self.assertEqual(len(names), len(set(names)))

    def test_a_window_has_whole_bursts_for_each_connection(self):
        self.assertEqual(scenarios.Job(rate=1000, burst=32, connections=2).count(1), 1024)
