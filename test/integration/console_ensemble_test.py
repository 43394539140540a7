#!/usr/bin/env python3
"""The consoles of an ensemble in a real browser: console_ensemble_test.py CONCLAVED

Servers are killed while the page is open. Screenshots are left in CONCLAVE_SCREENSHOTS. Exit code 77 (skipped) without
chromium and chromedriver (scripts/install-dependencies.sh browser).
"""

import os
import re
import sys

import console_pages
from harness import testbed
from harness.ensembles import Ensemble
from harness.system import browser
from harness.testbed import LOOPBACK, TestCase, await_that, free_port


class WithConsoles(TestCase):

    def setUp(self):
        super().setUp()
        token = os.path.join(self.scratch, "token")
        with open(token, "w", encoding="ascii") as file:
            file.write(console_pages.TOKEN + "\n")
        self.ensemble = Ensemble(self, {"admin.enableServer": "true", "admin.tokenFile": token})
        for node in self.ensemble.nodes:
            node.settings["admin.serverPort"] = node.admin_port = free_port()
        self.page = browser.shared()  # first: its start can stall a leader
        self.ensemble.start()
        self.leader = self.ensemble.leader()
        self.followers = self.ensemble.followers(self.leader)

    def tearDown(self):
        self.assertEqual(console_pages.complaints_of(self.page), [])
        super().tearDown()

    def id_of(self, node):
        return self.ensemble.nodes.index(node) + 1

    def url(self, node):
        return f"http://{LOOPBACK}:{node.admin_port}/"

    def sign_in(self):
        self.page.click("#sign-in")
        self.page.type("#token", console_pages.TOKEN)
        self.page.click("#sign-in-dialog button.primary")
        self.page.await_text("Signed in", "#sign-in")

    def open(self, node, view="overview"):
        self.page.open(self.url(node) + "#/" + view)
        await_that(lambda: self.page.text("#health") == "healthy", f"all is well; it shows {self.page.text('#health')}", 60)
        await_that(lambda: self.page.run("return document.querySelectorAll('#members a').length") == 2,
                   "the others have reported the addresses of their consoles")

    def await_health(self, text):
        self.page.await_text(text, "#health")

    def keep(self, name):
        """In both themes and on a phone, for a person to look at."""
        for theme, width, height in (("light", 1280, 900), ("dark", 1280, 900), ("light", 390, 844)):
            self.page.run("setTheme(arguments[0])", theme)
            self.page.set_size(width, height)
            self.assertLessEqual(self.page.run("return document.documentElement.scrollWidth"), width, name)
            if console_pages.SCREENSHOTS:
                self.page.screenshot(os.path.join(console_pages.SCREENSHOTS, f"{name}-{theme}-{width}.png"))
        self.page.set_size(1280, 900)


class LostServers(WithConsoles):

    def test_a_killed_server_is_named_on_every_view_of_every_console(self):
        lost = self.followers[0]
        self.open(self.followers[1])
        self.keep("ensemble-healthy")
        lost.kill()
        sentence = f"degraded: server {self.id_of(lost)} is down, no further failure is survived"
        for node in (self.followers[1], self.leader):
            self.page.open(self.url(node))
            for view in console_pages.VIEWS:
                self.page.run("location.hash = '#/' + arguments[0]", view)
                self.await_health(sentence)
            self.page.await_text("down for", "#members .bad")
            self.assertTrue(self.page.run("return document.title").startswith("\u26a0 "))
        self.page.run("location.hash = '#/overview'")
        self.page.await_text("Latency since the start")
        self.keep("ensemble-one-dead")
        self.page.run("location.hash = '#/ensemble'")
        self.page.await_text("is down, no further failure is survived")
        self.keep("ensemble-one-dead-members")
        lost.launch()
        await_that(lambda: self.page.text("#health") == "healthy", "it is back", 60)
        self.page.run("location.hash = '#/overview'")
        self.page.await_text(f"server {self.id_of(lost)} back", ".events")

    def test_a_console_whose_server_dies_shows_nothing_as_live(self):
        node = self.followers[0]
        self.open(node)
        self.page.await_text("Latency since the start")
        node.kill()
        self.await_health("no answer for")
        self.page.await_text(f"Server {self.id_of(node)} does not answer. This page shows data from", "#alert")
        self.assertEqual(self.page.run("return getComputedStyle(document.querySelector('main')).filter"), "grayscale(1)")
        self.keep("ensemble-own-server-dead")
        others = {self.url(each) + "#/overview" for each in self.ensemble.nodes if each is not node}
        links = self.page.run("return [...document.querySelectorAll('#alert a')].map(each => each.href)")
        self.assertEqual(set(links), others)
        node.launch()
        await_that(lambda: self.page.text("#health") == "healthy", "the page recovers by itself", 60)
        self.assertEqual(self.page.text("#alert"), "")

    def test_without_a_quorum_the_lost_servers_are_named(self):
        left = self.followers[0]
        self.open(left, "why")
        for node in self.ensemble.nodes:
            if node is not left:
                node.kill()
        first, second = sorted(self.id_of(node) for node in self.ensemble.nodes if node is not left)
        self.await_health("no leader for")
        self.await_health(f"servers {first} and {second} are down")
        self.page.await_text("does not reach a quorum")
        states = "return [...document.querySelector('#view tbody').rows].map(each => each.cells[3].innerText)"
        await_that(lambda: self.page.run(states).count("down") == 2, "both are shown as down")
        self.keep("ensemble-no-quorum")
        self.assertTrue(self.page.run("return document.title").startswith("\u2716 no leader"))


class WholeEnsemble(WithConsoles):

    def test_every_page_names_its_server_and_links_the_others(self):
        for node in self.ensemble.nodes:
            self.open(node, "locks")
            role = "leader" if node is self.leader else "follower"
            title = f"{role} {self.id_of(node)} \u00b7 {LOOPBACK}:{node.admin_port}"
            self.assertEqual(self.page.run("return document.title"), title)
            self.page.await_text(f"{self.id_of(node)} {role}", "#members [aria-current]")
        other = self.ensemble.nodes[0]
        self.page.click("#members a")
        same = self.url(other) + "#/locks"
        await_that(lambda: self.page.run("return location.href") == same, "the other console shows the same view")

    def test_a_follower_names_the_busiest_client_of_another_server_and_ends_its_session(self):
        here, there = self.followers
        session = self.session(there)
        session.must("create", path="/busy")
        address = f"127.0.0.1:{session.socket.getsockname()[1]}"
        self.open(here, "traffic")

        def is_named():
            for _ in range(20):
                session.must("setData", path="/busy")
            first_row = rf"busiest clients of the cluster\n.*\n{address}\s+[1-9][\d,]* /s\s+{self.id_of(there)}\s+0x"
            return re.search(first_row, self.page.text())
        for view in ("traffic", "slow", "sessions"):
            self.page.run("location.hash = '#/' + arguments[0]", view)
            self.page.await_text({"traffic": "The busiest parts", "slow": "Which clients use", "sessions": "Ended lately"}[view])
            await_that(is_named, f"{view} names it first")
        self.sign_in()
        self.page.click("button.mono", f"{session.session_id:#x}")
        self.page.await_text("known only to the client's server")
        self.page.click("button", "End session")
        self.page.click("dialog button.danger")
        session.await_close()

    def test_a_follower_offers_to_change_the_leader(self):
        self.open(self.followers[0], "ensemble")
        self.sign_in()
        self.page.click(f"[data-key=lead-{self.id_of(self.followers[1])}]")
        self.page.click("dialog button.danger")
        self.page.await_text("Handover to server", "#note")

    def test_a_follower_shows_where_all_clients_are(self):
        here, there = self.followers
        session = self.session(there)
        session.must("create", path="/locks")
        session.must("create", path="/locks/deploy")
        contender = "/locks/deploy/_c_2719f9ec-0000-4000-8000-00000000000a-lock-"
        session.must("create", path=contender, flags=3, data=b"deploy-host-1")
        address = f"127.0.0.1:{session.socket.getsockname()[1]}"
        self.open(here, "sessions")
        self.page.await_text(address)
        cells = self.page.run("""const [id] = arguments;
            const row = [...document.querySelectorAll('tr')].find(each => each.innerText.includes(id));
            return [...row.cells].map(each => each.innerText)""", f"{session.session_id:#x}")
        self.assertEqual(cells[:4], [address, str(self.id_of(there)), f"{session.session_id:#x}", "1"])
        self.assertEqual(cells[5], "-")     # when it expires, the leader knows
        self.page.type("#filter", "/locks/dep")
        self.page.await_text("1 session")
        self.page.type("#filter", "no-such-host")
        self.page.await_text("No session matches.")
        self.page.run("location.hash = '#/locks/locks/deploy'")
        self.page.await_text(f"Held by deploy-host-1 lock-0000000000 at {address} (in the queue for ")
        self.keep("ensemble-lock")


if __name__ == "__main__":
    if not browser.is_installed():
        print("skipped: there is no chromium with chromedriver", file=sys.stderr)
        sys.exit(77)
    testbed.main()
