#!/usr/bin/env python3
"""Other processors, under qemu-user: processors_test.py CONCLAVED

Needs the builds of the presets arm64 and arm64-portable, which the test arm64-build makes.
"""

import itertools
import json
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path

from harness import ROOT, testbed
from harness.etcd.key_clients import keys_of, open_port
from harness.zookeeper.trees import described, tree_of

BUILD = Path(sys.argv[1]).resolve().parents[1]
ARM64 = ROOT / "build/arm64"
SIMULATORS = ("simulate", "simulate-core", "simulate-ensemble", "simulate-fairness", "simulate-operator")
SPEED = re.compile(rb"[\d.]+ s, \d+ events/s$")


def arm64(*options, libraries=ROOT / "build/arm64-root"):
    """The processor has only the instructions of the first version, and those for checksums and ciphers."""
    return ["qemu-aarch64", "-cpu", "cortex-a53", "-L", libraries, *options]


def output_of(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


class Traces(testbed.TestCase):

    def trace(self, *program):
        with subprocess.Popen([*program, "--from", "2", "--seeds", "10", "--trace"], stdout=subprocess.PIPE) as process:
            yield from (SPEED.sub(b"", line) if line.endswith(b"/s\n") else line for line in process.stdout)
        self.assertEqual(process.returncode, 0)

    def test_ten_seeds_of_each_simulator_have_the_traces_of_this_processor(self):
        for name in SIMULATORS:
            with self.subTest(name):
                count = 0
                pairs = itertools.zip_longest(self.trace(BUILD / "bin" / name), self.trace(*arm64(), ARM64 / "bin" / name))
                for count, (own, other) in enumerate(pairs, 1):
                    self.assertEqual(own, other, count)
                self.assertGreater(count, 1000)


class Programs(testbed.TestCase):

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.packed = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.unpack_archive(output_of(ROOT / "conf/archive/build.sh", f"{ARM64}-portable", cls.packed), cls.packed)
        cls.archive = next(cls.packed.glob("conclave-*-linux-arm64"))
        output_of("cc", "-shared", "-fPIC", "-o", cls.packed / "maps.so", Path(__file__).with_name("qemu_maps.c"))
        cls.preloaded = ["env", f"LD_PRELOAD={cls.packed}/maps.so", "QEMU_UNSET_ENV=LD_PRELOAD"]

    def take_turns(self, *programs):
        """Each program finds all that the earlier ones have left in the checkpoint and in the log, and adds to both."""
        node, tree, values = self.node(), None, {}
        open_port(node)
        for turn, (program, end) in enumerate(itertools.product(programs, (node.terminate, node.kill))):
            node.command = lambda configuration: [*program, configuration]
            session, keys = self.session(node.start()), keys_of(self, node)
            if tree:
                self.assertEqual((described(tree_of(session)), keys.values()), (tree, values))
            for number in range(100):
                name, value = f"/{'aéz語'[number % 4]}-{turn}-{number}", bytes(range(100, 200)) * number
                session.must("create", path=name, data=value)
                keys.put(name.encode(), value)
                values[name.encode()] = value
            tree = described(tree_of(session))
            end()
            output_of(testbed.PROGRAM, "doctor", node.data_directory)

    def test_data_move_to_arm64_and_back_with_pages_of_each_size(self):
        for page_size in ("4096", "16384", "65536"):
            with self.subTest(page_size):
                other = self.preloaded + arm64("-p", page_size, self.archive / "bin/conclaved")
                self.take_turns(other, [testbed.PROGRAM], other)

    def test_the_first_x86_64_processors_need_no_later_instruction(self):
        old = [*self.preloaded, "qemu-x86_64", "-cpu", "Opteron_G1", testbed.PROGRAM]
        self.take_turns(old, [testbed.PROGRAM], old)

    def test_no_program_searches_a_folder_of_the_build_for_libraries(self):
        for program in (ARM64 / "bin/conclaved", self.archive / "bin/conclaved"):
            self.assertNotRegex(output_of("readelf", "--dynamic", program), r"\((RPATH|RUNPATH)\)")

    def test_the_image_for_arm64_is_small_and_has_all_libraries(self):
        image = Path(output_of(ROOT / "conf/container/build.sh", "--build", ARM64, self.packed / "conclave.tar"))
        self.assertLess(image.stat().st_size, 50_000_000)
        root = self.packed / "image"
        with tarfile.open(image) as archive, tarfile.open(fileobj=archive.extractfile("layer.tar")) as layer:
            layer.extractall(root, filter="tar")  # the default refuses links to absolute paths
            name = json.load(archive.extractfile("manifest.json"))[0]["Config"]
            self.assertEqual(json.load(archive.extractfile(name))["architecture"], "arm64")
        for program in ("bash", "conclave", "conclaved", "etcd"):
            self.assertTrue(output_of(*arm64("-p", "65536", libraries=root), root / "usr/bin" / program, "--version"))


if __name__ == "__main__":
    testbed.main()
