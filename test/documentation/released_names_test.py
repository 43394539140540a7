"""The settings, flags and metrics of the releases still exist: released_names_test.py [--add]

reference_test.py compares docs/reference with the programs, and this test compares it with released_names.txt. So a rename fails
even after the pages have been generated again. At a release, --add appends the new names to the list.
"""

import re
import sys
import unittest
from pathlib import Path

REFERENCE = Path(__file__).resolve().parents[2] / "docs/reference"
RELEASED = Path(__file__).with_name("released_names.txt")


def sections_of(page):
    _, *parts = re.split(r"^## (.*)\n", (REFERENCE / page).read_text(), flags=re.MULTILINE)
    return zip(parts[::2], parts[1::2])


def present_names():
    """A metric has a line with its type and one for each label, because queries depend on both."""
    for _, text in sections_of("configuration.md"):
        yield from (f"setting {name}" for name in re.findall(r"^\| `(.+?)`", text, re.MULTILINE))
    for command, text in sections_of("flags.md"):
        for flags in re.findall(r"^ {2,6}((?:--?\w[\w-]*,? ?)+)", text, re.MULTILINE):
            yield from (f"flag {command} {name}" for name in re.findall(r"[\w-]+", flags))
    for heading, text in sections_of("metrics.md"):
        port = "etcd" if "etcd" in heading else "admin"
        for name, kind, labels in re.findall(r"^\| `(\w+)` \| (\w+) \|(.*?)\|", text, re.MULTILINE):
            yield f"metric {port} {name} {kind}"
            yield from (f"metric {port} {name} label {label}" for label in re.findall(r"\w+", labels))
        for kind, names in re.findall(r"^\| (\w+) \| (`.*)", text, re.MULTILINE):
            yield from (f"metric {port} {name} {kind}" for name in re.findall(r"`(.+?)`", names))


def released_names():
    return set(RELEASED.read_text().splitlines()[1:])


class ReleasedNamesTest(unittest.TestCase):
    def test_each_released_name_is_in_the_reference(self):
        self.assertEqual({line.split()[0] for line in released_names()}, {"setting", "flag", "metric"})
        self.assertEqual(released_names() - set(present_names()), set())


if __name__ == "__main__":
    if sys.argv[1:] == ["--add"]:
        with RELEASED.open("a") as file:
            file.writelines(f"{name}\n" for name in sorted(set(present_names()) - released_names()))
    else:
        unittest.main()
