"""How figures are made from what was seen: `python3 -m unittest`. The build's smoke tries the measuring itself."""

import itertools
import os
import re
import tempfile
import threading
import time
import unittest
from contextlib import redirect_stderr, redirect_stdout
from dataclasses import replace
from io import StringIO
from pathlib import Path
from unittest import mock
from xml.etree import ElementTree

import cli
from figures import chart, results, summary
from figures.report import cpu_cell, cpu_tables
from harness import tools
from harness.failure import Failure, Missing
from harness.generator import Outcome
from harness.load import Load, good_responses, visit_latencies
from harness.paths import ROOT
from harness.peers import OTHERS, Scrimp
from harness.process import Process
from harness.procfs import worked, working
from harness.scenarios import BY_NAME
from parts import cpu, endurance, syscalls
from parts.cpu import FURTHER_SECONDS, Plan, take_windows
from parts.warmup import p99


def window(busy: float = 0.5, problems: dict[str, str] | None = None, **micros: float) -> dict:
    return {"unit": "nginx", "us": micros, "problems": problems or {}, "busy": busy}


def figures(only: dict) -> dict:
    return {"peers": list(only["us"]), "scenarios": {"small": [only]}, "warmup": {"0–10 s": [only]}, "memory": {}}


def entry(*jars: str) -> dict:
    return {
        "date": "today",
        "machine": {"cpu": "test"},
        "versions": {},
        "jars": {jar: f"digest of {jar}" for jar in jars},
    }


def measured(only: dict, *jars: str) -> dict:
    """Returns the parts that the README needs, with all figures derived from one window."""
    costs, part = only["us"], entry(*jars)
    quiet = {
        "seconds": 1,
        "windows": [only],
        "start": costs,
        "memory": {peer: (2 * us, us) for peer, us in costs.items()},
    }
    quiet["warm"] = [only]
    rate = {peer: [{"rate": 1e6 / us, "p99_ms": us, "busy": 1}] for peer, us in costs.items()}
    return {"cpu": part | {"figures": figures(only)}, "quiet": part | {"quiet": quiet}, "rate": part | {"rate": rate}}


def h2load_output(succeeded: int, status_2xx: int) -> str:
    return (
        f"requests: 103 total, 103 started, 103 done, {succeeded} succeeded, 3 failed, 2 errored, 0 timeout\n"
        f"status codes: {status_2xx} 2xx, 0 3xx, 0 4xx, 0 5xx\n"
        "traffic: 1.50KB (1500) total, 1KB (1000) headers (space savings 0.00%), 1KB (500) data\n"
        "time for connect:    40.00ms     40.00ms     40.00ms         0us   100.00%\n"
    )


class EnduranceTest(unittest.TestCase):
    @staticmethod
    def grown(figure: str, samples: list[float]) -> list[str]:
        usage = endurance.Usage()
        usage.samples = {name: [50] * 4 for name in usage.samples} | {figure: samples}
        return usage.grown()

    def test_steady_growth_is_a_leak(self):
        self.assertEqual(["anonymous MB"], self.grown("anonymous MB", list(range(90, 102))))

    def test_a_leak_inside_the_resident_heap_is_found(self):
        self.assertEqual(["live heap MB"], self.grown("live heap MB", [12, 13, 14, 15]))

    def test_a_single_peak_is_not_a_leak(self):
        self.assertEqual([], self.grown("anonymous MB", [90] * 11 + [120]))


class Responses(unittest.TestCase):
    def test_count_only_if_complete_and_2xx(self):
        self.assertEqual(good_responses(h2load_output(100, 102)), 100)
        self.assertEqual(good_responses(h2load_output(100, 90)), 90)

    def test_output_without_figures_is_a_failure(self):
        self.assertRaises(Failure, good_responses, "unknown option")

    def test_the_first_requests_are_charged_for_the_handshake(self):
        log = "11\t200\t2000\n12\t200\t3000\n10\t200\t9000\n"
        self.assertEqual(visit_latencies(log, h2load_output(3, 3), 2), [49, 42, 3])
        self.assertEqual(visit_latencies(log, h2load_output(3, 3), 0), [49, 2, 3])

    def test_p99_leaves_out_one_in_a_hundred(self):
        self.assertEqual(p99(list(range(200, 0, -1))), 198)


class Ratios(unittest.TestCase):
    def test_are_made_window_by_window_so_that_a_slow_phase_cancels_out(self):
        windows = [window(nginx=10, scrimp=9), window(nginx=20, scrimp=18), window(nginx=10, scrimp=12)]
        self.assertEqual(cpu_cell(windows, "scrimp"), "1.00 [0.90–1.20]")

    def test_include_work_that_comes_in_bursts(self):
        windows = [window(nginx=10, scrimp=cost) for cost in (9, 9, 24, 9, 9)]
        seen = figures(windows[0]) | {"scenarios": {"small": windows}}
        self.assertIn("| 1.20 [0.90–2.40] |", cpu_tables(seen))
        parts = measured(windows[0], "scrimp")
        parts["quiet"]["quiet"]["windows"] = windows
        self.assertAlmostEqual(summary.panels(parts)["CPU, quiet site, first minutes"]["scrimp"], 1.2)

    def test_use_the_nginx_of_the_same_group(self):
        windows = [window(nginx=10, scrimp=9), window(nginx=20, caddy=60)]
        self.assertEqual(
            [cpu_cell(windows, peer) for peer in ("nginx", "caddy", "haproxy")], ["1 (10 µs)", "3.00", "–"]
        )

    def test_are_marked_if_the_cpu_was_full(self):
        self.assertEqual(cpu_cell([window(busy=0.9, nginx=10, scrimp=9)], "scrimp"), "0.90 †")

    def test_are_withheld_if_requests_failed(self):
        text = cpu_tables(figures(window(problems={"scrimp": "3 requests failed"}, nginx=10, scrimp=9)))
        self.assertIn("| 3 requests failed |", text)


class Windows(unittest.TestCase):
    plan = Plan(
        [*OTHERS.values(), Scrimp("scrimp", Path("a.jar"), "java")], [], 0, 0, windows=3, seconds=1, until_ratio=2
    )

    def taken(self, costs: list[int], clock=lambda: 0, problems=None) -> list[int]:
        windows = take_windows(
            self.plan, lambda turn: window(problems=problems, nginx=10, caddy=50, scrimp=costs[turn]), clock
        )
        return [taken["us"]["scrimp"] for taken in windows]

    def test_are_the_planned_ones_if_our_jar_is_cheap_enough(self):
        self.assertEqual(self.taken([19, 18, 17]), [19, 18, 17])

    def test_go_on_until_the_mean_is_good_enough(self):
        self.assertEqual(self.taken([50, 40, 30, 19, 18, 17, 16]), [19, 18, 17])

    def test_end_when_the_time_is_over(self):
        self.assertEqual(
            self.taken([50, 40, 30, 29, 28], itertools.count(0, FURTHER_SECONDS / 2).__next__), [40, 30, 29]
        )

    def test_are_not_replaced_if_requests_failed(self):
        self.assertEqual(self.taken([50, 40, 30, 19], problems={"scrimp": "1 failed"}), [50, 40, 30])

    def test_are_not_taken_if_requests_failed_before_them(self):
        stage, jar = mock.Mock(load=Load(0, Path())), mock.Mock(peer=self.plan.peers[-1])
        plan = replace(self.plan, training_seconds=1)
        good, bad = Outcome(), Outcome("3 requests failed")
        for failed in ([[good, bad]], [[good, good], [bad]]):
            with mock.patch("harness.exchange.check"), mock.patch.object(Load, "send", side_effect=failed):
                self.assertRaisesRegex(
                    Failure, "3 requests failed", cpu._measure_scenario, plan, stage, [jar], BY_NAME["h2"]
                )

    def test_have_nginx_in_each_group(self):
        groups = [[peer.name for peer in group] for group in self.plan.groups()]
        self.assertEqual(groups, [["nginx", "haproxy", "scrimp"], ["nginx", "caddy", "traefik"]])


class Report(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)

    def test_a_rate_is_a_lower_bound_if_the_proxy_had_cpu_time_left(self):
        parts = measured(window(nginx=10, scrimp=20), "scrimp")
        parts["rate"]["rate"]["nginx"][0]["busy"] = 0.7
        self.assertIn("| 50,000 | ≥ 100,000 |", summary.table(parts))
        self.assertIn("did not use its whole CPU", summary.table(parts))

    def test_the_readme_does_not_mix_builds(self):
        parts = measured(window(nginx=10, scrimp=20), "scrimp")
        parts["rate"]["jars"] = {"scrimp": "another digest"}
        self.assertRaisesRegex(Failure, "same jars", results.write_readme, parts, self.root)

    def test_is_drawn_with_the_cheapest_proxy_first_and_bars_to_scale(self):
        parts = ElementTree.fromstring(chart.svg({"CPU": {"nginx": 1, "caddy": 4, "scrimp": 2}}))
        texts = [part.text for part in parts if part.text]
        self.assertEqual(texts, ["CPU", "nginx", "1", "Scrimp LB", "2", "Caddy", "4"])
        widths = [float(part.get("width")) for part in parts if part.tag.endswith("rect")][1:]
        self.assertEqual([width / widths[0] for width in widths], [1, 2, 4])

    def test_a_failed_part_keeps_its_figures_and_the_other_parts(self):
        def fail(_plan, seen, _say):
            seen.update(figures(window(nginx=10, scrimp=9)))
            raise Failure("caddy ended")

        file = self.root / "results.json"
        results.save(file, "idle", {"table": "kept"})
        with mock.patch("parts.cpu.measure", fail), redirect_stdout(StringIO()), redirect_stderr(StringIO()):
            self.assertEqual(cli.main(["cpu", "--peers=", f"--jar={file}", "--java=true", f"--out={file}"]), 1)
        parts = results.read(file)
        self.assertEqual((parts["idle"], parts["cpu"]["failure"]), ({"table": "kept"}, "caddy ended"))
        self.assertIn("small", parts["cpu"]["figures"]["scenarios"])
        self.assertRaisesRegex(Failure, "complete measurement", results.write_readme, {"cpu": parts["cpu"]}, self.root)

    def test_the_readme_shows_only_the_last_jar_even_where_it_loses(self):
        files = [
            self.root / name
            for name in ("README.md", "app/docs/reference/measurements.md", "app/docs/images/speed.svg")
        ]
        for file in files:
            file.parent.mkdir(parents=True, exist_ok=True)
            # Without the published figures, which may contain any number.
            text = (ROOT / file.relative_to(self.root)).read_text()
            file.write_text(re.sub(r"(?s)(figures\. -->).*(<!-- End)", r"\1\2", text))
        parts = measured(window(nginx=10, before=777, after=20, native=15), "before", "after")
        idle = "| | jar | % |\n|---|---|---|\n| alone | before | 77.7 |\n| alone | after | 0.3 |"
        parts["idle"] = entry("before", "after") | {"table": idle}
        results.write_readme(parts, self.root)
        readme, page, picture = (file.read_text() for file in files)
        for expected in (
            "| Scrimp LB | Native | nginx |",
            "| CPU, quiet site, first minutes | 2.0 | 1.5 | 1.0 |",
            "| 40 (20) |",
            "## More",
        ):
            self.assertIn(expected, readme)
        for expected in ("| nginx | Scrimp LB | Native |", "| 2.00 | 1.50 |", "| alone | 0.3 |", "digest of after"):
            self.assertIn(expected, page)
        self.assertNotRegex(readme + page + picture, r"77\.?7|after / before")
        results.write_readme(parts, self.root)
        self.assertEqual([file.read_text() for file in files], [readme, page, picture])


class Strace(unittest.TestCase):
    def test_lines_with_and_without_errors_are_read(self):
        table = """% time     seconds  usecs/call     calls    errors syscall
------ ----------- ----------- --------- --------- ----------------
 60.12    0.012345           3      4000           sendto
 39.88    0.010000           2      2000       500 recvfrom
------ ----------- ----------- --------- --------- ----------------
100.00    0.022345           3      6000       500 total
"""
        self.assertEqual(syscalls._parse(table), {"sendto": 4000, "recvfrom": 2000})


class Work(unittest.TestCase):
    def test_a_thread_that_ends_takes_nothing_away_and_a_new_one_counts_whole(self):
        self.assertEqual(worked({1: 5.0, 2: 9.0}, {1: 5.5, 3: 0.25}), 0.75)

    @unittest.skipUnless(os.path.isdir("/proc/self/task"), "needs Linux")
    def test_threads_count_unless_they_compile(self):
        seen = {}

        def look(name: str) -> None:
            thread = threading.get_native_id()
            with open(f"/proc/self/task/{thread}/comm", "w", encoding="ascii") as file:
                file.write(name)
            while time.thread_time() < 0.05:
                pass
            seen[name] = working(os.getsid(0)).get(thread, 0)

        for name in ("C2 CompilerThre", "scrimp-loop"):
            thread = threading.Thread(target=look, args=(name,))
            thread.start()
            thread.join()
        self.assertEqual(seen["C2 CompilerThre"], 0)
        self.assertGreater(seen["scrimp-loop"], 0)


class Processes(unittest.TestCase):
    def test_no_signal_goes_to_an_id_that_may_have_been_reused(self):
        process = Process(["true"], None, Path(os.devnull))
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        self.assertTrue(process.ended())
        self.assertTrue(Path(f"/proc/{process.pid}").exists())
        process.stop()
        with mock.patch("os.killpg") as killpg:
            process.stop()
        killpg.assert_not_called()


class Tools(unittest.TestCase):
    def test_a_missing_one_is_told_with_its_package(self):
        tools.PACKAGES["no-such-tool"] = "its-package"
        self.addCleanup(tools.PACKAGES.pop, "no-such-tool")
        with self.assertRaisesRegex(Missing, "no-such-tool is missing: apt-get install .* its-package"):
            tools.path_of("no-such-tool")


if __name__ == "__main__":
    unittest.main()
