#!/usr/bin/env python3
"""The console in a real browser: console_test.py CONCLAVED

Every view is loaded with real data and used by mouse and by keyboard. Screenshots of all are left in
CONCLAVE_SCREENSHOTS, light and dark, wide and as on a phone, for a person to look at. Exit code 77 (skipped) without
chromium and chromedriver (scripts/install-dependencies.sh browser).
"""

import glob
import os
import sys

import shells
from backups import conclaved
from console_pages import SCREENSHOTS, TOKEN, VIEWS, complaints_of
from harness import testbed
from harness.certificates import Authority
from harness.system import browser
from harness.testbed import LOOPBACK, TestCase, await_that, free_port

# The sessions send no pings while a test drives the browser, so they must outlast it.
SESSION_TIMEOUT_MS = 600_000


class WithConsole(TestCase):

    settings = {}
    scheme = "http"

    def setUp(self):
        super().setUp()
        self.port = free_port()
        token = os.path.join(self.scratch, "token")
        with open(token, "w", encoding="ascii") as file:
            file.write(TOKEN + "\n")
        self.server = self.node({"admin.enableServer": "true", "admin.serverPort": self.port, "admin.tokenFile": token,
                                 "slowRequestThresholdMs": 1, "maxSessionTimeout": SESSION_TIMEOUT_MS, **self.settings}).start()
        self.browser = browser.shared()
        self.fill()
        self.browser.open(f"{self.scheme}://{LOOPBACK}:{self.port}/")

    def fill(self):
        """What there is to see."""
        self.client = client = self.session(self.server, timeout_ms=SESSION_TIMEOUT_MS)
        self.other = other = self.session(self.server, timeout_ms=SESSION_TIMEOUT_MS)
        for path, data in (("/app", b""), ("/app/config", b'{"host": "db-1", "port": 5432, "replicas": [1, 2, 3]}'),
                           ("/app/features", b"dark-mode=on\nbeta=off\n"), ("/app/blob", bytes(range(256))),
                           ("/services", b""), ("/locks", b""), ("/locks/db", b""), ("/many", b"")):
            client.must("create", path=path, data=data)
        for number in range(250):
            client.start("create", path=f"/many/node-{number:04}", data=b"x" * number)
        for _ in range(250):
            client.reply()
        for number in range(3):
            client.must("create", path=f"/services/web-{number}", flags=1, data=f"10.0.0.{number}:80".encode())
        for contender in (client, other):
            contender.must("create", path="/locks/db/c-lock-", flags=3, data=b"host-1")
        client.must("getData", path="/app/config", watch=True)
        for number in range(40):
            client.start("setData", path="/app/features", data=b"x" * 50000)
        for number in range(40):
            client.reply()
        client.must("setData", path="/app/features", data=b"dark-mode=on\nbeta=off\n")
        client.must("create", path="/zookeeper/quota/app")
        client.must("create", path="/zookeeper/quota/app/zookeeper_limits", data=b"count=10,bytes=100000")
        client.must("create", path="/zookeeper/quota/app/zookeeper_stats", data=b"count=4,bytes=0")
        gone = self.session(self.server)
        gone.must("create", path="/services/gone", flags=1)
        gone.must("closeSession")

    def tearDown(self):
        self.assertEqual(complaints_of(self.browser), [])
        super().tearDown()

    def go(self, view):
        self.browser.click("nav a", {"traffic": "Traffic"}.get(view, view.capitalize()))

    def sign_in(self):
        self.browser.click("#sign-in")
        self.browser.type("#token", TOKEN)
        self.browser.click("#sign-in-dialog button.primary")
        self.browser.await_text("Signed in", "#sign-in")

    def await_node(self, path):
        """That the tree shows this one."""
        await_that(lambda: self.browser.text("h2.mono") == path, f"{path} is shown")

    def keep(self, name):
        if SCREENSHOTS:
            self.browser.screenshot(os.path.join(SCREENSHOTS, name + ".png"))

    def assert_fits(self, view, width):
        """Nothing sticks out at the side of the page. (A phone's own idea of its width grows with the page.)"""
        self.assertLessEqual(self.browser.run("return document.documentElement.scrollWidth"), width, f"{view} at {width}")


class Views(WithConsole):

    def await_view(self, view):
        self.browser.await_text({
            "overview": "Latency since the start", "tree": "many", "live": "Changes, the newest first",
            "sessions": "Ended lately", "locks": "c-lock-0000000000", "traffic": "/app", "slow": "slowRequestThresholdMs",
            "why": "slowest disk is that of server 1", "ensemble": "What this server knows",
            "configuration": "admin.tokenFile"}[view])

    def test_a_path_needs_no_leading_slash(self):
        lock = ("locks/db", "holds it")
        for view, path, text in ("tree", "app/config", "db-1"), ("locks", *lock), ("why", *lock):
            self.browser.run("location.hash = '#/' + arguments[0]", view)
            self.browser.await_text({"tree": "many", "locks": "Locks and elections", "why": "Who holds"}[view])
            self.browser.type("#path", path)
            self.browser.press("Enter")
            self.browser.await_text(text)

    def test_a_refresh_keeps_rows_sections_and_focus(self):
        page = self.browser
        page.run("location.hash = '#/tree/many/node-0000'")
        page.click("button", "more ...")
        page.await_text("node-0199")
        self.client.must("create", path="/many/a-new")
        page.await_text("a-new")
        self.assertIn("node-0198", page.text())

        self.go("sessions")
        page.click("summary")
        page.run("(window.before = document.querySelector('summary')).focus()")
        await_that(lambda: not page.run("return before.isConnected"), "the table is drawn again")
        self.assertEqual(page.run("return [document.querySelector('details').open, document.activeElement.tagName]"),
                         [True, "SUMMARY"])

    def test_the_page_says_why_it_cannot_edit(self):
        self.sign_in()
        self.go("tree")
        self.browser.await_text("admin.enableWrites")

    def test_subtrees_are_sorted_by_size(self):
        page = self.browser
        self.go("tree")
        page.click("button", "Sizes")
        page.await_text("In all", "dialog.wide")
        self.assertRegex(page.text("dialog.wide tbody"), r"^/many\s+251\s+34.1 KiB\n")
        page.click("dialog .sorter", "Count")
        self.assertRegex(page.text("dialog.wide tbody"), r"^/many.*\n/zookeeper")
        self.keep("sizes")

    def test_tenants_are_listed_with_their_usage(self):
        self.sign_in()
        self.browser.run("ask('/v1/tenants/red', {method: 'POST', body: JSON.stringify({bytes: 3 << 20})})")
        self.go("tenants")
        self.browser.await_text("of 3 MiB")
        self.assertRegex(self.browser.text("#view tbody"), r"default\t.*\nred\t.*\t0 of 10,000")
        self.browser.set_size(390, 844)
        self.assert_fits("tenants", 390)
        self.keep("tenants")

    def test_every_view_shows_what_there_is(self):
        page = self.browser
        await_that(lambda: page.text("#health") == "healthy", "health is shown")
        for theme in ("light", "dark"):
            page.run("setTheme(arguments[0])", theme)
            for width, height in ((1280, 900), (390, 844)):
                page.set_size(width, height)
                for view in VIEWS:
                    page.run("location.hash = '#/' + arguments[0]", {"tree": "tree/app/config", "locks": "locks/locks/db"}
                             .get(view, view))
                    self.await_view(view)
                    self.assertEqual(page.text("#alert"), "", view)
                    self.assert_fits(view, width)
                    self.keep(f"{view}-{theme}-{width}")

    def test_overview_moves(self):
        self.browser.await_text("Requests", ".charts")
        points = "return document.querySelector('.chart polyline').getAttribute('points') ?? ''"
        await_that(lambda: self.browser.run(points).count(",") >= 3, "the chart has points")
        self.browser.await_text("standalone")
        self.browser.await_text("a server alone")

    def test_the_tree_is_walked_with_mouse_and_keys(self):
        page = self.browser
        self.go("tree")
        page.click(".tree .item", "app")
        self.await_node("/app")
        page.await_text("child count")
        page.click(".tree .item[data-path='/app']")
        page.click(".tree .item", "config")
        page.await_text('"host": "db-1"')
        page.await_text("world:anyone")
        page.await_text("Quota of /app")
        page.click(".tabs button", "hex")
        page.await_text("7b 22 68 6f 73 74")
        page.click(".tree .item", "blob")
        page.await_text("000000  00 01 02 03")
        page.press("ArrowUp")
        page.press("Enter")
        self.await_node("/app")

    def test_a_large_family_is_read_page_by_page(self):
        page = self.browser
        page.run("location.hash = '#/tree/many/node-0000'")
        page.await_text("node-0099", ".tree")
        self.assertNotIn("node-0100", page.text(".tree"))
        page.click(".tree .item", "more ...")
        page.await_text("node-0199", ".tree")

    def test_a_node_is_found_by_the_beginning_of_its_name(self):
        page = self.browser
        self.go("tree")
        page.press("/")
        page.type("#path", "/many/node-012")
        page.await_text("/many/node-0129", ".found")
        self.assertEqual(len(page.text(".found").split()), 10)
        page.press("ArrowDown", "ArrowDown", "Enter")
        self.await_node("/many/node-0121")

    def test_changes_appear_live(self):
        page = self.browser
        page.run("location.hash = '#/live/app'")
        page.await_text("watching /app")
        # The data that is shown is that of the moment: the next change must not come before.
        self.client.must("create", path="/app/new", data=b"hello")
        page.await_text("hello")
        self.client.must("setData", path="/app/new", data=b"world")
        page.await_text("world")
        self.client.must("delete", path="/app/new")
        page.await_text("deleted")
        for text in ("created", "data changed", "/app/new"):
            self.assertIn(text, page.text())
        self.keep("live-with-changes")

    def test_changes_appear_live_across_a_crash_of_the_server(self):
        page = self.browser
        page.run("location.hash = '#/live/app'")
        page.await_text("watching /app")
        page.run("""
            window.told = [];
            const source = new EventSource('/v1/watch/app?recursive');
            for (const name of ['created', 'deleted', 'reset'])
              source.addEventListener(name, event => window.told.push(name + ' ' + JSON.parse(event.data).path));
            source.addEventListener('ready', () => { window.isReady = true; });
            """)
        await_that(lambda: page.run("return window.isReady"), "the stream has begun")
        self.client.must("create", path="/app/before")
        await_that(lambda: page.run("return window.told.length") == 1, "it is told")
        self.server.kill()
        self.server.settings["admin.enableServer"] = "false"    # so that nobody is told of what comes now
        self.server.start()
        session = self.session(self.server)
        session.must("create", path="/app/missed")
        session.must("delete", path="/app/before")
        self.server.kill()
        self.server.settings["admin.enableServer"] = "true"
        self.server.start()
        self.session(self.server).must("create", path="/app/after")
        page.await_text("/app/after")
        page.await_text("/app/missed")
        await_that(lambda: page.run("return window.told") == [
            "created /app/before", "created /app/missed", "deleted /app/before", "created /app/after"], "all are told, in order")
        self.keep("live-after-a-crash")

    def test_coming_back_to_the_tab_loses_nothing(self):
        page = self.browser
        page.run("location.hash = '#/live/app'")
        page.await_text("watching /app")
        self.client.must("create", path="/app/seen", data=b"x")
        page.await_text("/app/seen")
        page.run("document.dispatchEvent(new Event('visibilitychange'))")
        self.client.must("create", path="/app/later", data=b"x")
        page.await_text("/app/later")
        page.await_text("/app/seen")

    def test_what_is_clicked_leaves_one_loop_of_questions(self):
        page = self.browser
        self.go("sessions")
        page.await_text(f"{self.client.session_id:#x}")
        page.run("""
            window.waiting = new Set(); window.mostWaiting = 0; window.asked = 0;
            const [set, clear, ask] = [window.setTimeout, window.clearTimeout, window.fetch];
            window.setTimeout = (what, ms) => {
              const id = set(() => { window.waiting.delete(id); what(); }, ms);
              if (ms >= 1000 && ms < 6000) window.waiting.add(id);
              window.mostWaiting = Math.max(window.mostWaiting, window.waiting.size);
              return id;
            };
            window.clearTimeout = id => { window.waiting.delete(id); clear(id); };
            window.fetch = (...words) => { window.asked += String(words[0]).includes('/readyz'); return ask(...words); };
            for (let count = 0; count < 5; count++) document.querySelector('[data-key^="0x"]').click();
            """)
        await_that(lambda: page.run("return window.asked") >= 7, "the view is refreshed by itself")
        self.assertEqual(page.run("return window.mostWaiting"), 1)

    def test_what_is_drawn_anew_loses_no_click(self):
        page = self.browser
        self.go("sessions")
        page.await_text("Ended lately")
        page.run("""
            document.addEventListener('pointerdown', () => {
              window.pressed = performance.now(); current.everyMs = 20; refreshNow();
            });
            document.addEventListener('pointerup', () => {
              window.held = performance.now() - window.pressed; current.everyMs = 2000;
            });
            """)

        def is_clicked_in_time():
            page.click_slowly("button.mono", f"{self.client.session_id:#x}")
            return page.run("return window.held") < 1000
        await_that(is_clicked_in_time, "a press of less than a second")
        page.await_text("/services/web-2")

    def test_sessions_and_what_they_own(self):
        page = self.browser
        self.go("sessions")
        page.click("button.mono", f"{self.client.session_id:#x}")
        page.await_text("/services/web-2")
        page.await_text("/app/config")
        page.await_text("closed")
        self.keep("session-detail")
        self.assertEqual(page.run("return [...document.querySelectorAll('button')].filter(b => b.innerText === 'End session').length"), 0)

    def test_sessions_are_sorted_by_a_click_on_a_column(self):
        page = self.browser
        self.go("sessions")
        page.click(".sorter", "Ephemeral nodes")
        page.await_text("Ephemeral nodes", "th[aria-sort=descending]")
        page.await_text(f"{self.client.session_id:#x}", "tbody tr")
        page.click(".sorter", "Ephemeral nodes")
        page.await_text(f"{self.other.session_id:#x}", "tbody tr")
        self.keep("sessions-sorted")

    def test_a_lock_shows_holder_and_waiters(self):
        page = self.browser
        self.go("locks")
        page.click("a.mono", "/locks/db")
        page.await_text("holds it")
        page.await_text("waits, place 1")
        self.keep("lock-detail")
        self.client.must("closeSession")
        await_that(lambda: "waits, place 1" not in self.browser.text(), "the next one holds it")

    def test_a_quota_that_is_not_there_leaves_no_word(self):
        page = self.browser
        page.run("location.hash = '#/tree/many'")
        page.await_text("world:anyone")
        self.assertNotIn("null", page.text())

    def test_a_far_node_is_shown_in_the_tree(self):
        page = self.browser
        page.run("location.hash = '#/tree/many/node-0240'")
        self.await_node("/many/node-0240")
        page.await_text("node-0240", ".tree [aria-selected=true]")
        seen = """const [item, list] = [document.querySelector('[aria-selected=true]'), document.querySelector('.tree')];
            const [inner, outer] = [item.getBoundingClientRect(), list.getBoundingClientRect()];
            return inner.top >= outer.top && inner.bottom <= outer.bottom"""
        await_that(lambda: page.run(seen), "it is in sight")

    def test_a_missing_path_leaves_the_tree(self):
        page = self.browser
        page.run("location.hash = '#/tree/app/missing/deeper'")
        page.await_text("no such node")
        page.await_text("config", ".tree")

    def test_a_group_is_no_lock(self):
        page = self.browser
        self.client.must("create", path="/workers")
        for number in range(2):
            self.client.must("create", path="/workers/index-", flags=3, data=f"worker-{number}".encode())
        self.go("locks")
        page.await_text("Groups and queues")
        page.click("a.mono", "/workers")
        page.await_text("This is a group or a queue")
        self.assertNotIn("held by", page.text())

    def test_charts_show_what_was_before_the_page(self):
        page = self.browser
        points = "return document.querySelector('.chart polyline').getAttribute('points').split(' ').length"
        await_that(lambda: page.run(points) >= 4, "there is some history", 60)
        page.run("location.reload()")
        page.await_text("Latency since the start")
        self.assertGreaterEqual(page.run(points), 3)
        page.await_text("server 1 started", ".events")
        page.run("""const plot = document.querySelector('.plot'), box = plot.getBoundingClientRect();
            plot.dispatchEvent(new PointerEvent('pointermove', {clientX: box.right - 1, clientY: box.top + 5}))""")
        self.assertRegex(page.text(".chart .label"), r"Requests at \d\d:\d\d:\d\d UTC")

    def test_changed_keys_come_first_and_are_filtered(self):
        page = self.browser
        self.go("configuration")
        page.await_text("admin.tokenFile", "table.keys")
        for default in ("admin.commandURL", "dataLogDir", "minSessionTimeout"):
            self.assertNotIn(default, page.text("table.keys"))
        page.type("input[type=search]", "commandurl")
        page.await_text("None matches.", "table.keys")
        page.await_text("admin.commandURL")

    def test_changes_wait_while_the_list_is_paused(self):
        page = self.browser
        page.run("location.hash = '#/live/app'")
        page.await_text("watching /app")
        page.click("button", "Pause")
        self.client.must("create", path="/app/later")
        page.await_text("Continue (1 new)")
        self.assertNotIn("/app/later", page.text("tbody"))
        page.click("button", "Continue")
        page.await_text("/app/later", "tbody")

    def test_a_wrong_token_is_refused_in_the_dialog(self):
        page = self.browser
        page.click("#sign-in")
        page.type("#token", "not-the-token-of-this-server")
        page.press("Enter")
        page.await_text("This token is not valid.", "#sign-in-problem")
        self.keep("wrong-token")
        page.click("#sign-in-cancel")
        page.await_text("0x", ".cards")
        self.assertFalse(page.run("return document.querySelector('#sign-in-dialog').open"))
        self.assertEqual(page.text("#sign-in"), "Sign in")

    def test_a_token_that_is_no_longer_right_signs_out(self):
        page = self.browser
        # The old page must not get the chance to try the token, and to discard it.
        page.run("addEventListener('pagehide', () => sessionStorage.setItem('authorization', 'Bearer of-yesterday'))")
        page.run("location.reload()")
        page.await_text("You are signed out", "#note")
        page.await_text("0x", ".cards")
        self.assertFalse(page.run("return document.querySelector('#sign-in-dialog').open"))

    def test_keys_alone_are_enough(self):
        page = self.browser
        for key, text in (("2", "many"), ("6", "The busiest parts"), ("7", "Slow requests"), ("8", "Why is there no leader?"),
                          ("0", "Configuration in effect"), ("1", "Latency since the start")):
            page.press(key)
            page.await_text(text)
        theme = page.run("return document.documentElement.dataset.theme")
        page.press("t")
        self.assertNotEqual(page.run("return document.documentElement.dataset.theme"), theme)

    def test_nothing_can_be_changed_unless_it_is_enabled(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/config'")
        page.await_text("db-1")
        self.assertNotIn("Delete", page.text())


class Subtrees(WithConsole):

    def await_download(self, pattern):
        return await_that(lambda: [each for each in glob.glob(os.path.join(self.scratch, pattern)) if os.path.getsize(each)],
                          "the file is saved")[0]

    def test_nodes_are_found_by_name_and_by_data(self):
        page = self.browser
        self.go("tree")
        page.click("button", "Search below")
        page.type("dialog input[type=search]", "node-")
        page.press("Enter")
        page.await_text("The search stopped here", "dialog.wide")
        page.type("dialog input[type=search]", "DB")
        page.press("Enter")
        page.await_text("/locks/db", ".matches")
        page.await_text('"host": "db-1"', ".matches")
        self.keep("search")
        page.click(".matches a", "/app/config")
        self.await_node("/app/config")

    def test_the_shell_imports_an_export(self):
        page = self.browser
        page.download_to(self.scratch)
        page.run("location.hash = '#/tree/app'")
        page.click("button", "Export")
        page.await_text("Nodes exported: 4", "dialog.wide")
        self.assertEqual(shells.run(self.server, "import", "/copy", self.await_download("app.json")).code, 0)
        self.assertEqual(shells.run(self.server, "diff", "-acl", "/app", "/copy").code, 0)
        page.click("dialog button", "Close")
        shells.run(self.server, "setAcl", "/app/blob", "world:anyone:c")
        page.click("button", "Export")
        page.await_text("Nothing was exported: permission to read /app/blob", "dialog.wide")

    def test_a_downloaded_backup_restores_a_server(self):
        page = self.browser
        page.download_to(self.scratch)
        self.go("ensemble")
        page.click("button", "Download a backup")
        page.type("#token", TOKEN)
        page.press("Enter")
        await_that(lambda: page.run("return may.back_up"), "the operator is signed in")
        page.click("button", "Download a backup")
        page.await_text("To restore it", "dialog.wide")
        self.keep("backup")
        restored = self.node()
        conclaved("restore", self.await_download("*.snapshot"), restored.data_directory)
        self.assertEqual(self.session(restored.start()).must("getData", path="/app/blob")["data"], bytes(range(256)))


class Closed(WithConsole):

    settings = {"admin.requireAuthorization": "true"}

    def test_whoever_does_not_sign_in_is_asked_once(self):
        page = self.browser
        page.await_text("Sign in", "#sign-in-dialog")
        self.keep("signed-out-dialog")
        page.click("#sign-in-cancel")
        page.await_text("operators only", "#alert")
        self.go("sessions")
        page.await_text("operators only", "#alert")
        self.assertFalse(page.run("return document.querySelector('#sign-in-dialog').open"))
        self.assertIn("healthy", page.text("#health"))
        self.keep("signed-out")
        self.sign_in()
        page.await_text(f"{self.client.session_id:#x}")


class Changes(WithConsole):

    settings = {"admin.enableWrites": "true"}

    def test_without_signing_in_there_are_no_buttons(self):
        self.browser.run("location.hash = '#/tree/app/config'")
        self.browser.await_text("db-1")
        self.assertNotIn("Delete", self.browser.text())

    def test_a_node_is_created_edited_and_deleted(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app'")
        page.click("button", "Create child")
        page.type("dialog input[name=name]", "made")
        page.type("dialog textarea", "by hand")
        self.keep("create-dialog")
        page.click("dialog button.primary")
        self.await_node("/app/made")
        self.assertEqual(self.client.must("getData", path="/app/made")["data"], b"by hand")
        page.click("button", "Edit")
        page.type("dialog textarea", "one\ntwo")
        page.click("dialog button.primary")
        await_that(lambda: self.client.must("getData", path="/app/made")["data"] == b"one\ntwo", "it is saved")
        page.await_text("two", "#data")
        page.click("button", "Delete")
        self.keep("delete-dialog")
        page.press("Escape")
        self.client.must("exists", path="/app/made")
        page.click("button", "Delete")
        page.click("dialog button.danger")
        await_that(lambda: self.client.call("exists", path="/app/made")["err"] != 0, "it is gone")
        self.await_node("/app")

    def test_a_node_that_was_replaced_meanwhile_is_neither_overwritten_nor_deleted(self):
        page = self.browser
        self.sign_in()
        self.client.must("create", path="/app/replaced", data=b"first")
        page.run("location.hash = '#/tree/app/replaced'")
        for action, confirmation, theirs in ("Edit", "primary", "second"), ("Delete", "danger", "third"):
            page.click("button", action)
            self.client.must("multi", ops=[("delete", {"path": "/app/replaced"}),
                                           ("create", {"path": "/app/replaced", "data": theirs.encode()})])
            page.click(f"dialog button.{confirmation}")
            page.await_text("Another client has changed or replaced this node", "body")
            self.assertEqual(self.client.must("getData", path="/app/replaced")["data"], theirs.encode())
            page.run("location.reload()")
            page.await_text(theirs, "#data")

    def test_invalid_json_replaces_valid_json_only_after_a_warning(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/config'")
        page.click("button", "Edit")
        page.type("dialog textarea", '{"host": db-2}')
        page.click("dialog button.primary")
        page.await_text("valid JSON, but your text is not", "dialog.wide")
        self.assertIn(b"db-1", self.client.must("getData", path="/app/config")["data"])
        page.click("dialog button.primary", "Save anyway")
        page.await_text('{"host": db-2}', "#data")

    def test_a_node_with_children_has_no_button_that_must_fail(self):
        self.sign_in()
        self.browser.run("location.hash = '#/tree/app'")
        self.browser.await_text("first delete its children")
        self.assertEqual(self.browser.run("return document.querySelectorAll('button.danger').length"), 0)

    def test_going_back_keeps_unsaved_text(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/config'")
        page.click("button", "Edit")
        page.type("dialog textarea", "{}")
        page.run("history.back()")
        page.await_text("Your text is not saved", "dialog.wide")
        self.assertEqual(page.run("return [location.hash, document.querySelector('textarea').value]"),
                         ["#/tree/app/config", "{}"])

    def test_a_name_with_dots_and_a_slash_creates_no_sibling(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app'")
        page.click("button", "Create child")
        page.type("dialog input[name=name]", "../sib")
        page.click("dialog button.primary")
        page.await_text("cannot contain a slash", "dialog.wide")
        self.assertNotIn("sib", self.client.must("getChildren", path="/")["children"])

    def test_the_editor_of_a_long_path_fits_a_phone(self):
        page, path = self.browser, "/app/" + "n" * 80
        self.client.must("create", path=path, data=b"x")
        self.sign_in()
        page.set_size(390, 844)
        page.run("location.hash = '#/tree' + arguments[0]", path)
        page.click("button", "Edit")
        self.keep("editor-390")
        self.assertLessEqual(page.run("return document.querySelector('dialog.wide .primary').getBoundingClientRect().right"), 390)

    def test_a_dialog_closes_with_its_view(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/config'")
        page.click("button", "Edit")
        page.run("history.back()")
        await_that(lambda: page.run("return document.querySelector('dialog[open]') === null"), "it is closed")

    def test_a_change_in_between_is_not_overwritten(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/config'")
        page.click("button", "Edit")
        self.client.must("setData", path="/app/config", data=b"newer")
        page.click("dialog button.primary")
        page.await_text("Another client has changed or replaced this node", "dialog.wide")
        self.assertEqual(self.client.must("getData", path="/app/config")["data"], b"newer")

    def test_a_session_is_ended_after_asking(self):
        page = self.browser
        self.sign_in()
        self.go("sessions")
        page.click("button.mono", f"{self.other.session_id:#x}")
        page.click("button", "End session")
        page.click("dialog button.danger")
        self.other.await_close()


class OverHttps(WithConsole):

    scheme = "https"

    def node(self, settings):
        own = Authority(os.path.join(self.scratch, "keys")).issue("own")
        return super().node({**settings, "admin.forceHttps": "true", "admin.enableWrites": "true",
                             "ssl.quorum.keyStore.location": own + ".pem"})

    def test_an_operator_edits_a_node(self):
        page = self.browser
        self.sign_in()
        page.run("location.hash = '#/tree/app/features'")
        page.click("button", "Edit")
        page.type("dialog textarea", "beta=on")
        page.click("dialog button.primary")
        page.await_text("Saved.", "#note")
        self.assertEqual(self.client.must("getData", path="/app/features")["data"], b"beta=on")


if __name__ == "__main__":
    if not browser.is_installed():
        print("skipped: there is no chromium with chromedriver", file=sys.stderr)
        sys.exit(77)
    testbed.main()
