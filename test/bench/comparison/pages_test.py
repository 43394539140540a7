"""The tables of the documents follow from the measured figures."""

import contextlib
import importlib
import io
import math
import re
import unittest
from unittest import mock

import measure
from comparison import figures, machine, pages, probes
from comparison.figures import KEYS, ZNODES, Figure


def cells(unit, values):
    return pages.table([Figure("load", "", column, value, unit) for column, value in values.items()]).splitlines()[-1]


class TableTest(unittest.TestCase):
    def test_a_figure_has_three_digits_and_no_exponent(self):
        self.assertEqual(cells("µs", {"a": 1_212_612, "b": 0.08234, "c": 0}), "| load | 1,210,000 µs | 0.0823 µs | 0 µs |")

    def test_a_peer_with_a_lower_cost_is_bold(self):
        self.assertEqual(cells("B", {"ZooKeeper": 2, ZNODES: 7}), "| load | **2 B** | 7 B |")

    def test_a_peer_with_a_higher_rate_is_bold(self):
        self.assertEqual(cells("/s", {"etcd": 7, KEYS: 2}), "| load | **7 /s** | 2 /s |")

    def test_a_peer_is_compared_with_its_own_protocol_only(self):
        self.assertEqual(cells("B", {ZNODES: 9, "etcd": 5, KEYS: 2}), "| load | 9 B | 5 B | 2 B |")

    def test_the_quantities_of_a_subject_stay_together(self):
        table = pages.table([Figure("a", "CPU", "x", 1, ""), Figure("b", "CPU", "x", 2, ""), Figure("a", "p99", "y", 3, "")])
        self.assertEqual(table.splitlines()[2:], ["| a: CPU | 1 |  |", "| — p99 |  | 3 |", "| b: CPU | 2 |  |"])

    def test_a_peer_that_recovers_beats_a_server_that_does_not(self):
        self.assertEqual(cells("s", {"etcd": 5, KEYS: math.inf}), "| load | **5 s** | not reached |")

    def test_a_partial_run_replaces_only_its_cells(self):
        old = [Figure("a", "", column, 1, "") for column in "xyz"]
        self.assertEqual([each.value for each in figures.merged(old, [Figure("a", "", "y", 2, "")])], [1, 2, 1])


class FullServiceTest(unittest.TestCase):
    @staticmethod
    def seconds(*lost_events):
        calls = [probes.Call("write", began, 0.5, True) for began in range(100, 130)]
        return probes.seconds_to_full_service(calls + [probes.Call("event", began, 1, False) for began in lost_events], 100, 130)

    def test_without_failures_there_is_no_outage(self):
        self.assertEqual(self.seconds(), 0)

    def test_successes_between_failures_do_not_end_the_outage(self):
        self.assertEqual(self.seconds(101, 110), 12.5)

    def test_a_failure_near_the_end_means_that_service_was_not_restored(self):
        self.assertEqual(self.seconds(127), math.inf)


class PageTest(unittest.TestCase):
    def test_only_the_given_blocks_change(self):
        page = "text\n<!-- measured: a -->\n\n{}\n<!-- end -->\ntext\n<!-- measured: b -->\n\nold\n\n<!-- end -->\n"
        self.assertEqual(pages.filled(page.format("old\n"), {"a": "new\n"}), page.format("new\n"))

    def test_the_documents_show_the_measured_figures(self):
        blocks = pages.blocks_of(figures.read(pages.FIGURES))
        text = "".join(each.read_text(encoding="utf-8") for each in pages.PAGES)
        self.assertCountEqual(blocks, [*measure.SECTIONS, "headlines"])
        self.assertCountEqual(re.findall(r"<!-- measured: (\S+) -->\n\n", text), [*blocks, "conditions"])
        self.assertEqual(text, pages.filled(text, blocks))

    def test_each_section_can_be_loaded(self):
        for name in measure.SECTIONS + measure.FURTHER_SECTIONS:
            self.assertTrue(callable(importlib.import_module(f"sections.{name}").measure))


class MachineTest(unittest.TestCase):
    @staticmethod
    def arguments(hardware, line):
        with mock.patch.object(machine, "hardware", return_value=hardware):
            return measure.arguments(line.split())

    def test_another_machine_cannot_rewrite_only_some_tables(self):
        with contextlib.redirect_stderr(io.StringIO()) as errors, self.assertRaises(SystemExit):
            self.arguments("Z80", "--only sizes")
        self.assertIn("not measured on this machine (Z80)", errors.getvalue())

    def test_another_machine_can_print_some_tables_or_rewrite_all(self):
        lines = {"--only sizes --print": True, "--only sizes --scale 0.1": True, "--only profile": False, "": False}
        for line, only_prints in lines.items():
            with self.subTest(line):
                self.assertEqual(self.arguments("Z80", line).print, only_prints)

    def test_the_same_machine_can_rewrite_one_table(self):
        hardware = re.search(r"measured: conditions -->\n\n- (.*?);", pages.PERFORMANCE.read_text(encoding="utf-8"))[1]
        self.assertFalse(self.arguments(hardware, "--only sizes").print)


if __name__ == "__main__":
    unittest.main()
