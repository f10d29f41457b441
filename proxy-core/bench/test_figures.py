"""How figures are made from what was seen: `python3 -m unittest`. The build's smoke tries the measuring itself."""

import itertools
import os
import threading
import time
import unittest
import zlib
from pathlib import Path
from xml.etree import ElementTree

import chart
import syscalls
import tools
from bench import FURTHER_ROUNDS_SECONDS, Plan, calmer, rounds, uncompressed
from failure import Missing
from load import Figures, h2load_figures
from machine import Cpus
from origin import PAGE
from peers import Caddy, Nginx, Scrimp
from procfs import compilers, worked, working
from report import report
from scenarios import BY_NAME
from summary import Summary


def run(peer: str, round_: int, cpu_us: float, disturbed: bool = False, rate: float | None = None, p99: int = 1000):
    figures = {"scenario": "small", "peer": peer, "round": round_, "rate": rate, "disturbed": disturbed}
    figures |= {"cpu_us": cpu_us, "user_us": 1.0, "system_us": cpu_us - 1, "work_us": cpu_us, "ksoftirqd_us": 0.0}
    figures |= {"busy": 0.9, "rps": 1e6 / cpu_us, "mbps": 1.0, "p50": 100, "p99": p99, "p999": 9000}
    return figures | {"errors": 0, "resident_kib": 10240}


def document(*runs: dict) -> dict:
    options = {"seconds": 2, "warm-up": {"nginx": 1, "scrimp": 60}, "CPU of the proxy": 1, "CPU of load and origin": 0}
    options["memory"] = {"scrimp": "128m"}
    machine = {"cpu": "2 × test", "kernel": "Linux", "congestion control": "cubic"}
    return {"machine": machine, "versions": {"nginx": "1"}, "options": options, "runs": list(runs)}


class Http2Load(unittest.TestCase):
    def test_is_read_line_by_line_and_what_failed_is_no_request(self):
        log = "".join(f"17957376991{i}\t200\t{100 + i}\n" for i in range(100)) + "17957376999\t502\t9\n"
        output = "requests: 103 total, 103 started, 103 done, 100 succeeded, 3 failed, 2 errored, 0 timeout\n"
        output += "traffic: 1.50KB (1500) total, 1KB (1000) headers\n"
        figures = h2load_figures(log, output, 2)
        self.assertEqual((figures.requests, figures.seconds, figures.bytes, figures.errors), (100, 2, 1500, 3))
        self.assertEqual((figures.p50, figures.p99, figures.p999), (150, 199, 199))

    def test_without_an_answer_has_no_latency(self):
        self.assertEqual(h2load_figures("", "requests: 0 total", 1).p99, 0)


class Ratios(unittest.TestCase):
    small = BY_NAME["small"]

    def test_are_made_round_by_round_so_that_a_slow_phase_cancels_out(self):
        runs = [run("nginx", 1, 10), run("scrimp", 1, 9), run("nginx", 2, 20), run("scrimp", 2, 18)]
        summary = Summary([document(*runs)])
        ratio = summary.ratio(self.small, "scrimp", "nginx", "cpu_us")
        self.assertAlmostEqual(ratio.least, 0.9)
        self.assertAlmostEqual(ratio.most, 0.9)

    def test_leave_out_rounds_that_were_disturbed(self):
        disturbed = run("scrimp", 2, 90, disturbed=True)
        summary = Summary([document(run("nginx", 1, 10), run("scrimp", 1, 9), run("nginx", 2, 10), disturbed)])
        self.assertAlmostEqual(summary.ratio(self.small, "scrimp", "nginx", "cpu_us").most, 0.9)

    def test_take_disturbed_rounds_where_there_are_no_others(self):
        runs = [run("nginx", 1, 10, disturbed=True), run("scrimp", 1, 9, disturbed=True)]
        summary = Summary([document(*runs)])
        self.assertAlmostEqual(summary.ratio(self.small, "scrimp", "nginx", "cpu_us").median, 0.9)
        self.assertEqual(summary.disturbed(), (2, 2))

    def test_do_not_rest_on_a_few_calm_rounds(self):
        runs = [run("scrimp", 1, 5), run("scrimp", 2, 9, disturbed=True), run("scrimp", 3, 10, disturbed=True)]
        self.assertEqual(Summary([document(*runs)]).median(self.small, "scrimp", "cpu_us"), 9)

    def test_use_the_median_of_the_other_where_no_round_of_both_was_calm(self):
        runs = [run("nginx", 1, 10), run("nginx", 2, 40, disturbed=True)]
        runs += [run("scrimp", 1, 40, disturbed=True), run("scrimp", 2, 8)]
        ratio = Summary([document(*runs)]).ratio(self.small, "scrimp", "nginx", "cpu_us")
        self.assertAlmostEqual(ratio.median, 0.8)

    def test_of_the_best_round_leave_out_what_the_compiler_took(self):
        compiling, calm = run("scrimp", 1, 30) | {"work_us": 8.0}, run("scrimp", 2, 9)
        figures = Summary([document(run("nginx", 1, 10), compiling, calm)]).document()["small"]["scrimp"]
        self.assertAlmostEqual(figures["best_cpu_ratio"]["nginx"], 0.8)
        self.assertAlmostEqual(figures["cpu_us"], 19.5)

    def test_of_the_best_round_take_a_disturbed_round_that_was_better_than_a_calm_one(self):
        runs = [run("nginx", 1, 30), run("scrimp", 1, 90), run("scrimp", 2, 27, disturbed=True)]
        self.assertAlmostEqual(Summary([document(*runs)]).best_cpu_ratio(self.small, "scrimp", "nginx"), 0.9)

    def test_of_the_best_round_are_not_spoilt_by_one_lucky_round_of_the_other(self):
        runs = [run("nginx", 1, 50), run("nginx", 2, 20), run("nginx", 3, 50), run("scrimp", 1, 55)]
        self.assertAlmostEqual(Summary([document(*runs)]).best_cpu_ratio(self.small, "scrimp", "nginx"), 1.1)

    def test_of_half_load_are_kept_apart(self):
        runs = [run("nginx", 1, 10, p99=500), run("scrimp", 1, 9, p99=900)]
        runs += [run("nginx", 1, 30, rate=9000, p99=100), run("scrimp", 1, 30, rate=9000, p99=110)]
        summary = Summary([document(*runs)])
        self.assertAlmostEqual(summary.ratio(self.small, "scrimp", "nginx", "p99").median, 1.8)
        self.assertAlmostEqual(summary.ratio(self.small, "scrimp", "nginx", "p99", half=True).median, 1.1)
        self.assertAlmostEqual(summary.median(self.small, "scrimp", "cpu_us"), 9)

    def test_of_several_files_count_every_round_of_each(self):
        first = document(run("nginx", 1, 10), run("scrimp", 1, 9))
        second = document(run("nginx", 1, 10), run("scrimp", 1, 7))
        ratio = Summary([first, second]).ratio(self.small, "scrimp", "nginx", "cpu_us")
        self.assertAlmostEqual(ratio.least, 0.7)
        self.assertAlmostEqual(ratio.most, 0.9)


class Errors(unittest.TestCase):
    def test_count_in_disturbed_rounds_too(self):
        runs = [run("scrimp", 1, 9), run("scrimp", 2, 9, disturbed=True) | {"errors": 3}]
        self.assertEqual(Summary([document(*runs)]).errors(BY_NAME["small"], "scrimp"), 3)

    def test_count_in_an_attempt_that_was_repeated(self):
        first = run("scrimp", 1, 20) | {"others": 0.3, "stolen": 0, "errors": 3}
        second = run("scrimp", 1, 9) | {"others": 0, "stolen": 0, "errors": 1}
        self.assertEqual(calmer(first, second), second | {"errors": 4})

    def test_include_responses_that_were_not_compressed(self):
        packed = len(zlib.compress(PAGE, 4)) + 300  # with its header
        self.assertEqual(uncompressed(Figures(100, 2, 100 * packed, 0, 0, 0, 0), PAGE), 0)
        self.assertGreater(uncompressed(Figures(100, 2, 90 * packed + 10 * len(PAGE), 0, 0, 0, 0), PAGE), 5)


class Rounds(unittest.TestCase):
    def test_are_the_planned_ones_if_these_were_good_enough(self):
        self.assertEqual(list(rounds(3, lambda: False)), [1, 2, 3])

    def test_go_on_until_one_is_good_enough(self):
        too_costly = iter([True, True, False])
        self.assertEqual(list(rounds(3, lambda: next(too_costly))), [1, 2, 3, 4, 5])

    def test_are_added_for_our_jar_and_not_for_another_peer(self):
        small, peers = BY_NAME["small"], [Nginx(), Caddy(), Scrimp("scrimp", Path("a.jar"), "java", "", 1)]
        plan = Plan(peers, [small], 1, 0, 1, 1, repeat_disturbed=False, until_ratio=2, cpus=Cpus(0, 1))
        runs = [run("nginx", 1, 10), run("caddy", 1, 50), run("scrimp", 1, 21)]
        self.assertTrue(plan.too_costly(small, runs))
        self.assertFalse(plan.too_costly(small, [*runs, run("scrimp", 2, 19)]))

    def test_end_when_the_time_is_over(self):
        clock = itertools.count(0, FURTHER_ROUNDS_SECONDS / 2)
        self.assertEqual(list(rounds(3, lambda: True, lambda: next(clock))), [1, 2, 3, 4])


class Report(unittest.TestCase):
    def test_says_whether_a_goal_is_met(self):
        text = report([document(run("nginx", 1, 10), run("scrimp", 1, 9))])
        self.assertIn("| small: CPU a request at most 1.00 of nginx's | 0.90 [0.90–0.90] | met |", text)
        text = report([document(run("nginx", 1, 10), run("scrimp", 1, 10.2))])
        self.assertIn("| small: CPU a request at most 1.00 of nginx's | 1.02 [1.02–1.02] | missed |", text)
        self.assertNotIn("at most 0.85", text, "that is the goal for 256m")

    def test_is_drawn_with_the_cheapest_proxy_first_and_bars_to_scale(self):
        summary = Summary([document(run("caddy", 1, 40), run("nginx", 1, 10), run("scrimp", 1, 20))])
        parts = ElementTree.fromstring(chart.svg(summary, summary.peers))
        texts = [part.text for part in parts if part.text]
        self.assertEqual(texts[2:], ["nginx", "1.00", "Scrimp LB", "2.00", "Caddy", "4.00"])
        widths = [float(part.get("width")) for part in parts if part.tag.endswith("rect")][1:]
        self.assertEqual([width / widths[0] for width in widths], [1, 2, 4])

    def test_has_no_latency_at_a_rate_that_is_too_much_for_a_peer(self):
        runs = [run(peer, 1, 10) for peer in ("nginx", "scrimp")]
        runs += [run(peer, 1, cpu_us, rate=50_000) for peer, cpu_us in (("nginx", 25), ("scrimp", 20))]
        text = report([document(*runs)])
        self.assertIn("more than it can do", text)
        self.assertNotIn("p99 at half load, nginx", text)

    def test_has_no_column_for_what_was_not_measured(self):
        text = report([document(run("nginx", 1, 10), run("scrimp", 1, 9))])
        self.assertNotIn("half load", text)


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
            seen[name, "compiles"] = thread in compilers(os.getsid(0))
            seen[name] = working(os.getsid(0)).get(thread, 0)

        for name in ("C2 CompilerThre", "scrimp-loop"):
            thread = threading.Thread(target=look, args=(name,))
            thread.start()
            thread.join()
        self.assertEqual(seen["C2 CompilerThre"], 0)
        self.assertGreater(seen["scrimp-loop"], 0)
        self.assertEqual((seen["C2 CompilerThre", "compiles"], seen["scrimp-loop", "compiles"]), (True, False))


class Tools(unittest.TestCase):
    def test_a_missing_one_is_told_with_its_package(self):
        tools.PACKAGES["no-such-tool"] = "its-package"
        self.addCleanup(tools.PACKAGES.pop, "no-such-tool")
        with self.assertRaisesRegex(Missing, "no-such-tool is missing: apt-get install .* its-package"):
            tools.path_of("no-such-tool")


if __name__ == "__main__":
    unittest.main()
