#!/usr/bin/python3
"""released_output.txt holds what the releases really print: transcript_test.py CONCLAVED"""

import harness
from released_output_test import differences
from releases import program_of


class Transcript(harness.TestCase):

    def test_a_release_prints_each_record(self):
        """Where the two differ, the record is that of 0.1.0, which has the older promise."""
        # 0.1.0 has no `create -p`, and later records need these nodes.
        older_form = {"conclave create -p /a/b/c two": "conclave create /a/b && conclave create /a/b/c two"}
        first = {command for command, *_ in differences(self, program_of("0.1.0"), older_form)}
        second = differences(self, program_of("0.2.0"))
        self.assertEqual([each for each in second if each[0] in first], [])


if __name__ == "__main__":
    harness.main()
