#!/usr/bin/env python3
"""The keys of etcd clients in the console, in a real browser: console_keys_test.py CONCLAVED

Screenshots and exit code 77 are as in console_test.py.
"""

import os
import sys
from pathlib import Path

from admin_keys import WithKeys
from console_pages import SCREENSHOTS, complaints_of
from harness import testbed
from harness.system import browser
from harness.testbed import LOOPBACK, await_that


class WithPage(WithKeys):

    def setUp(self):
        super().setUp()
        for port in (5432, 5433, 6432):
            self.keys.put(b"/app/config", b'{"id": 7587869753155676934, "host": "db-1", "port": %d, "tags": []}' % port)
        self.put_all([b"/many/key-%03d" % number for number in range(250)])
        self.put_all(["/app/größe <b>%#?".encode(), b"\xff\0"], value=b"odd")
        self.contend(b"/locks/deploy", 0x694d77aa9e38260f, b"host-1")
        self.contend(b"/locks/deploy", 0x294d77aa9e382611, b"host-2")
        self.watch({"key": b"/app/", "range_end": b"/app0"}, {"key": b"/many/key-001"})
        self.page = browser.shared()
        self.page.open(f"http://{LOOPBACK}:{self.port}/#/keys/")

    def tearDown(self):
        self.assertEqual([each for each in complaints_of(self.page) if "status of 403" not in each], [])
        super().tearDown()

    def show(self, view, text):
        self.page.run("location.hash = '#/' + arguments[0]", view)
        self.page.await_text(text)

    def keep(self, name):
        if SCREENSHOTS:
            self.page.screenshot(os.path.join(SCREENSHOTS, f"etcd-{name}.png"))


class Changes(WithPage):

    settings = {"admin.enableWrites": "true"}

    def setUp(self):
        super().setUp()
        self.page.click("#sign-in")
        self.page.type("#token", self.token)
        self.page.click("#sign-in-dialog button.primary")
        self.page.await_text("Signed in", "#sign-in")

    def test_a_released_lock_is_not_restored(self):
        self.keys.call("lease/grant", ID=7, TTL=600)
        held = self.keys.put(b"/lock", b"host-1", lease=7)
        self.keys.call("lease/revoke", ID=7)
        self.show("keys//lock", "Deleted at revision")
        self.page.click("td button", str(held))
        self.page.click("button", "Restore")
        self.page.await_text("belonged to a lease", "#note")
        self.assertNotIn(b"/lock", self.keys.values())

    def test_an_old_binary_value_is_downloaded_and_restored(self):
        old = self.keys.put(b"/blob", b"\xff\0old")
        self.keys.put(b"/blob", b"new")
        self.page.download_to(self.scratch)
        self.show("keys//blob", "History")
        self.page.click("td button", str(old))
        self.page.await_text("Restore")
        self.page.click("button", "Download")
        saved = Path(self.scratch, f"blob.{old}")
        await_that(lambda: saved.exists() and saved.read_bytes() == b"\xff\0old", "the value is saved")
        self.page.click("button", "Restore")
        self.page.click("dialog button.danger")
        await_that(lambda: self.keys.values()[b"/blob"] == b"\xff\0old", "the value is back")


class Console(WithPage):

    def test_every_view_fits_the_window(self):
        views = {"keys//app/config": "Changes in revision 4", "leases": "694d77aa9e38260f", "watchers": "/app/ as a prefix",
                 "locks": "host-1", "traffic": "/locks/deploy/", "overview": "never compacted", "changes": "watching all keys"}
        for theme, width in (("light", 1280), ("dark", 390)):
            self.page.run("setTheme(arguments[0])", theme)
            self.page.set_size(width, 1000)
            for view, text in views.items():
                self.show(view, text)
                self.assertEqual(self.page.text("#alert"), "", view)
                self.assertLessEqual(self.page.run("return document.documentElement.scrollWidth"), width, view)
                self.keep(f"{view.split('/')[0]}-{width}")

    def test_each_revision_shows_the_lines_that_changed(self):
        page = self.page
        page.click(".item", "app/")
        page.click(".item", "config")
        page.await_text('"id": 7587869753155676934', "#data")
        page.click("td button", "3")
        page.await_text("Changes in revision 3")
        self.assertEqual((page.text("del"), page.text("ins")), ('-   "port": 5432,', '+   "port": 5433,'))
        self.keys.call("kv/deleterange", key=b"/app/config")
        page.click("button", "Newest")
        page.await_text("Deleted at revision")
        page.click("input[type=checkbox]")
        page.await_text("config", ".item.deleted")
        self.assertEqual(page.run("return comparedLines([...'abcde'], [...'acxdf']).flat().join('')"), " a-b c+x d-e+f")

    def test_binary_and_distant_keys_are_reached(self):
        page = self.page
        page.click(".item", r"\xFF\x00")
        page.await_text("odd", "#data")
        for key in ("/app/größe <b>%#?", "/many/key-240"):
            page.type("#path", key)
            page.press("Enter")
            page.await_text(key, "h2.key")
            page.await_text(key.split("/")[-1], ".item[aria-selected=true]")
        page.click(".item", "more ...")
        page.await_text("key-199", ".tree")

    def test_a_prefix_lists_its_keys_and_stays_in_the_search(self):
        self.show("keys//many/key-14", "Keys that begin with /many/key-14")
        self.page.await_text("/many/key-149")
        tab_stops = "return document.querySelectorAll('.item[tabindex=\"0\"], .item:not([tabindex])').length"
        self.assertEqual(self.page.run(tab_stops), 1)
        self.page.click("button", "Search")
        self.assertEqual(self.page.run("return document.querySelector('dialog [aria-label=Prefix]').value"), "/many/key-14")

    def test_prefixes_are_sorted_by_their_size_and_their_history(self):
        self.show("keys//", "many/")
        self.page.click("button", "Sizes")
        self.page.await_text("of history", "dialog.wide")
        self.assertTrue(self.page.text("dialog.wide tbody").startswith("/many/"))
        self.page.click("dialog .sorter", "History")
        self.assertTrue(self.page.text("dialog.wide tbody").startswith("/app/"))

    def test_the_diagnosis_finds_a_lock_by_its_name(self):
        self.contend(b"deploy", 0x77, b"host-7")
        self.show("why", "Who holds")
        self.page.type("#path", "deploy")
        self.page.press("Enter")
        self.page.await_text("holds it")

    def test_a_lock_leads_to_its_lease_and_its_key(self):
        self.show("locks", "host-1")
        self.page.click("button", "/locks/deploy")
        self.page.await_text("waits, place 1")
        self.page.click("a", "294d77aa9e382611")
        self.page.await_text("Keys of lease")
        self.page.click("a.key")
        self.page.await_text("host-2", "#data")

    def test_protected_keys_are_shown_only_while_signed_in(self):
        page = self.page
        self.enable_authentication()
        self.show("keys//app/config", "Keys are protected")
        self.keep("signed-out")
        page.click("main button", "Sign in")
        page.type("#token", self.token)
        page.press("Enter")
        page.await_text("db-1")
        self.assertNotRegex(page.text(), "Edit|Delete|Create", "writes are disabled")
        page.click("#sign-in")
        page.click("#sign-out")
        page.await_text("Keys are protected")
        self.assertNotIn("db-1", page.text())


if __name__ == "__main__":
    if not browser.is_installed():
        print("skipped: there is no chromium with chromedriver", file=sys.stderr)
        sys.exit(77)
    testbed.main()
