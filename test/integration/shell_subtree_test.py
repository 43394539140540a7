"""Subtrees that the command conclave moves: files as people save them, and trees larger than what it holds at once."""

import json
import os
import threading

import shells
from harness import testbed
from harness.certificates import Authority

OPEN = [{"scheme": "world", "id": "anyone", "permissions": "cdrwa"}]


def node(path, text="x"):
    return json.dumps({"path": path, "mode": "persistent", "acl": OPEN, "data": {"encoding": "utf-8", "value": text}})


def document(*nodes):
    return '{"format": "conclave-subtree", "version": 1, "root": "/", "nodes": [\n' + ",\n".join(nodes) + "\n]}\n"


class ShellTest(testbed.TestCase):
    def setUp(self):
        super().setUp()
        self.server = self.node().start()
        self.file = os.path.join(self.scratch, "app.json")

    def run_shell(self, *words, **options):
        return shells.run(self.server, *words, **options)

    def must(self, *words, **options):
        done = self.run_shell(*words, **options)
        self.assertEqual(done.code, 0, done)
        return done.lines

    def write(self, text, encoding="utf-8"):
        with open(self.file, "wb") as file:
            file.write(text.encode(encoding))
        return self.file

    def refusal(self, code, *words):
        """What is said of an import that has to leave everything as it is."""
        before = self.must("find", "/")
        done = self.run_shell("import", *words)
        self.assertEqual(done.code, code, done)
        self.assertEqual(self.must("find", "/"), before)
        return done.errors


class Imports(ShellTest):
    def test_files_of_windows_are_read(self):
        text = document(node(""), node("a", "grüß €")).replace("\n", "\r\n")
        for number, encoding in enumerate(("utf-8-sig", "utf-16", "utf-32")):
            self.must("import", f"/{number}", self.write(text, encoding))
            self.assertEqual(self.must("get", f"/{number}/a"), ["grüß €"])

    def test_a_file_that_is_no_json_is_refused_with_its_place(self):
        good = document(node(""), *(node(f"n{number}") for number in range(2000)))
        for text, complaint in (
            (good.replace("\n]}", ",\n]}"), "line 2003, column 1: syntax error while parsing value - unexpected ']'"),
            (good.replace("]}", "// end\n]}"), "line 2003, column 1: "),
            (good + "```\n", "line 2004, column 1: "),
            (good[:good.rindex("{")], "unexpected end of input"),
            ("", "unexpected end of input"),
        ):
            self.assertIn(f"{self.file} is not valid JSON", self.refusal(1, "/app", self.write(text)))
            self.assertIn(complaint, self.refusal(1, "/app", self.file))
        self.assertIn("ill-formed UTF-8", self.refusal(1, "/app", self.write(document(node("ü").replace("\\u00fc", "ü")),
                                                                                "latin-1")))

    def test_a_node_without_its_parent_is_refused(self):
        missing = document(node(""), *(node(f"n{number}") for number in range(2000)), node("gone/x"))
        self.assertIn("/app/gone/x has no parent: /app/gone is neither", self.refusal(4, "/app", self.write(missing)))
        self.assertIn("/no/app has no parent", self.refusal(4, "/no/app", self.write(document(node("")))))
        late = document(node(""), node("a/b"), node("a"))
        self.assertIn("/app/a/b has no parent", self.refusal(4, "/app", self.write(late)))
        self.assertIn("/app/a is in", self.refusal(1, "/app", self.write(document(node(""), node("a"), node("a")))))

    def test_nodes_may_come_level_by_level(self):
        self.must("import", "/app", self.write(document(node(""), node("b"), node("a"), node("b/x"), node("a/y"))))
        self.assertEqual(self.must("find", "/app"), ["/app", "/app/a", "/app/a/y", "/app/b", "/app/b/x"])

    def test_an_existing_node_is_found_wherever_it_stands(self):
        self.must("create", "/app")
        self.must("create", "/app/n1999")
        text = document(*(node(f"n{number}") for number in range(2000)))
        self.assertIn("/app/n1999 is there already: nothing was written", self.refusal(5, "/app", self.write(text)))

    def test_replacing_deletes_what_the_file_does_not_hold(self):
        self.must("import", "/app", self.write(document(node(""), node("a"), node("a/old"), node("b"), node("b/c"))))
        self.write(document(node("", "new"), node("a"), node("a/new")))
        self.assertEqual(self.must("import", "-n", "-r", "/app", self.file),
                         ["3 nodes would be imported to /app, 3 deleted"])
        self.assertEqual(self.must("import", "-r", "/app", self.file), ["imported 3 nodes to /app, 3 deleted"])
        self.assertEqual(self.must("find", "/app"), ["/app", "/app/a", "/app/a/new"])
        self.assertEqual(self.must("get", "/app"), ["new"])

    def test_replacing_keeps_the_parents_that_the_file_leaves_out(self):
        self.must("import", "/app", self.write(document(node(""), node("a"), node("a/x"), node("b"))))
        self.assertEqual(self.must("import", "-r", "/app", self.write(document(node("a/y")))),
                         ["imported 1 nodes to /app, 2 deleted"])
        self.assertEqual(self.must("find", "/app"), ["/app", "/app/a", "/app/a/y"])

    def test_a_pipe_is_read(self):
        pipe = os.path.join(self.scratch, "pipe")
        os.mkfifo(pipe)
        writer = threading.Thread(target=lambda: self.write_to(pipe, document(node(""), node("a"))))
        writer.start()
        self.assertEqual(self.must("import", "/app", pipe), ["imported 2 nodes to /app"])
        writer.join()

    @staticmethod
    def write_to(name, text):
        with open(name, "w", encoding="utf-8") as file:
            file.write(text)


class LargeTrees(ShellTest):
    """Trees that take several batches of questions, wide and deep."""

    def setUp(self):
        super().setUp()
        self.paths = ["", *(f"wide/n{number:04}" for number in range(1500)),
                      *("deep" + "/d" * depth for depth in range(60)),
                      *(f"narrow/{a}/{b}/{c}" for a in range(9) for b in range(9) for c in range(9))]
        self.paths = sorted({"/".join(path.split("/")[:depth]) for path in self.paths for depth in range(61)},
                            key=lambda path: path.split("/"))
        self.must("import", "/t", self.write(document(*map(node, self.paths))))
        self.expected = [("/t/" + path).rstrip("/") for path in self.paths]

    def test_find_lists_nodes_before_their_children_by_name(self):
        self.assertEqual(self.must("find", "/t"), self.expected)
        self.assertEqual(self.must("find", "-text", "x", "/t"), self.expected)

    def test_what_is_exported_is_imported_again(self):
        self.must("export", "/t", self.file)
        with open(self.file, encoding="utf-8") as file:
            self.assertEqual([each["path"] for each in json.load(file)["nodes"]], self.paths)
        self.must("import", "/again", self.file)
        self.assertEqual(self.must("diff", "-acl", "/t", "/again"), ["no differences"])

    def test_copies_moves_and_removals_are_whole(self):
        count = len(self.paths)
        self.assertEqual(self.must("cp", "-r", "/t", "/copy"), [f"copied {count} nodes to /copy"])
        self.assertEqual(self.must("mv", "/copy", "/moved"), [f"copied {count} nodes to /moved, then removed /copy"])
        self.assertEqual(self.must("diff", "/t", "/moved"), ["no differences"])
        self.must("rm", "-r", "/moved")
        self.must("deleteall", "/t")
        self.assertEqual(self.must("ls", "/"), ["zookeeper"])

    def test_differences_are_shown_side_by_side_from_the_root_down(self):
        self.must("cp", "-r", "/t", "/u")
        for command in ("create /t/wide/n0003/left", "create /t/left", "create /u/narrow/0/right", "create /u/right",
                        "set /u/wide/n0001 y", "set /u/wide y"):
            self.must(*command.split())
        done = self.run_shell("diff", "/t", "/u")
        self.assertEqual((done.code, done.lines), (10, [
            "< /left", "< /wide/n0003/left", "> /right", "> /narrow/0/right", '! /wide  data: "x" and "y"',
            '! /wide/n0001  data: "x" and "y"']), done)

    def test_a_copy_over_the_nodes_above_it_ends(self):
        self.must("import", "/o", self.write(document(node(""), node("b"), node("b/b"), node("b/b/z"), node("b/q"))))
        self.assertEqual(self.must("cp", "-r", "-f", "/o/b", "/o"), ["copied 4 nodes to /o"])
        self.assertEqual(self.must("find", "/o"), ["/o", "/o/b", "/o/b/b", "/o/b/b/z", "/o/b/q", "/o/b/z", "/o/q"])


class TextFiles(ShellTest):
    def test_scripts_of_windows_are_run(self):
        script = "create /a ü\r\nget /a\r\n"
        for encoding in ("utf-8-sig", "utf-16"):
            done = shells.run_bytes(self.server, script.encode(encoding))
            self.assertEqual((done.code, done.lines[-1]), (0, "ü"), done)
            self.must("delete", "/a")

    def test_a_damaged_script_stops_before_the_damage(self):
        done = shells.run_bytes(self.server, "create /a\ncreate /bc".encode("utf-16")[:-1])
        self.assertEqual((done.code, done.lines), (1, ["created /a"]), done)
        self.assertIn("the input is marked as UTF-16, but is damaged", done.errors)

    def test_certificates_and_configurations_of_windows_are_used(self):
        authority = Authority(os.path.join(self.scratch, "certificates"))
        port = testbed.free_port()
        self.node({"secureClientPort": port, "secureClientPortAddress": testbed.LOOPBACK,
                   "ssl.keyStore.location": authority.issue("server") + ".pem",
                   "ssl.trustStore.location": authority.certificate}).start()
        key, trusted = (self.saved_by_windows(file) for file in (authority.issue("client") + ".pem", authority.certificate))
        configuration = self.write("zookeeper.client.secure=true\r\n"
                                   f"zookeeper.ssl.keyStore.location={key}\r\n"
                                   f"zookeeper.ssl.trustStore.location={trusted}\r\n", "utf-16")
        done = shells.run(f"localhost:{port}", "ls", "/", options=("-client-configuration", configuration))
        self.assertEqual((done.code, done.lines), (0, ["zookeeper"]), done)

    @staticmethod
    def saved_by_windows(file):
        with open(file, encoding="ascii") as original:
            text = original.read()
        with open(file + ".windows.pem", "w", encoding="utf-16", newline="\r\n") as saved:
            saved.write(text)
        return saved.name


if __name__ == "__main__":
    testbed.main()
