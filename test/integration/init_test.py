#!/usr/bin/env python3
"""Clusters of `conclaved init` run in place, and `conclave cert` admits their applications: init_test.py CONCLAVED

The test of the manual's commands covers `conclaved install`, which needs root.
"""

import contextlib
import http.client
import json
import os
import shutil
import ssl

from cluster_folders import NOT_CONNECTED, USAGE, WithFolder, WithServers
from harness import testbed
from harness.certificates import Authority
from harness.testbed import await_that


class Folders(WithFolder):
    def test_each_host_passes_the_check_and_has_no_key_but_its_own(self):
        hosts = ["s1.example.org", "10.0.0.2", "2001:db8::3"]
        self.init("S1.Example.org", "10.0.0.2", "2001:DB8:0::3")
        self.assertEqual([each for each in (self.cluster, *self.cluster.rglob("*")) if each.stat().st_mode & 0o077], [])
        for host in hosts:
            moved = shutil.copytree(self.cluster / host, self.home / "moved" / host)
            printed = self.run_program("conclaved", "--check", f"moved/{host}/conclave.cfg")
            self.assertNotRegex(printed, "warning:|note:")
            self.assertIn(f"\ndataDir={moved}/data\n", "\n" + printed)
            keys = {each.name: each.read_text().count("BEGIN PRIVATE KEY") for each in moved.rglob("*") if each.is_file()}
            self.assertEqual({name: count for name, count in keys.items() if count}, {"server.pem": 1})

    def test_a_second_run_keeps_keys_and_settings_and_never_reuses_an_id(self):
        self.init(*self.hosts[:3])
        with (self.cluster / self.hosts[0] / "conclave.cfg").open("a") as file:
            file.write("maxClientCnxns=70\r\n")
        (self.cluster / self.hosts[0] / "data/initialize").unlink()
        before, profiles = self.files(), self.profiles.read_text()
        self.init("--remove", self.hosts[2])
        self.init(self.hosts[0], self.hosts[3])
        after = self.files()
        self.assertEqual({each.name for each in before if after[each] != before[each]}, {"conclave.cfg", "hosts"})
        self.assertEqual(self.profiles.read_text(), profiles)
        lines = "".join(f"server.{number}={self.hosts[number - 1]}:2888:3888\n" for number in (1, 2, 4))
        self.assertTrue((self.cluster / self.hosts[0] / "conclave.cfg").read_text().endswith("maxClientCnxns=70\n" + lines))
        self.assertEqual({each.parts[-3] for each in after if each.name == "initialize"}, set(self.hosts[1:3]))
        (self.cluster / "operator/client-ca.key").unlink()
        self.assertIn("client-ca.key is missing", self.init(expect=1))

    def test_wrong_arguments_write_nothing(self):
        for hosts in ([], ["../a"], ["a b"], ["a\nb=1"], ["a:2181"], ["a,DNS:b"], ["operator"], ["root"], ["0.0.0.0"], ["127.1"],
                      [""], ["a", "A"], ["a", "127.0.0.1"], ["a", "--remove", "a"], ["a", "--client-ca", "missing.crt"]):
            with self.subTest(hosts):
                self.init(*hosts, expect=USAGE)
        self.assertIn("looks like a host", self.run_program("conclaved", "init", "10.0.0.1", "10.0.0.2", expect=USAGE))
        self.assertEqual(os.listdir(self.home), [])
        (self.home / "mine").touch()
        self.assertIn("neither empty", self.run_program("conclaved", "init", ".", "a", expect=USAGE))

    def test_existing_profiles_stay(self):
        self.profiles.parent.mkdir(parents=True)
        own = "[default]\nservers = old:2181\n[my-cluster--1]\nservers = older:2181"
        self.profiles.write_text(own)
        self.assertIn("conclave @my-cluster--1-2 status", self.init(self.hosts[0]))
        self.assertTrue(self.profiles.read_text().startswith(own + "\n"))
        self.run_program("conclave", "@my-cluster--1-2", "cert", "renew", "root")
        self.assertIn("--cluster", self.cert("list", expect=USAGE))
        self.assertIn("conclave --cluster 'it'\\''s' status", self.run_program("conclaved", "init", "it's", self.hosts[0]))

    def test_a_refused_or_unconnected_issue_writes_nothing(self):
        self.init(self.hosts[0])
        before = self.files()
        for words in (["root"], ["ROOT"], [self.hosts[0]], [".."], ["a,O=b"], ["a b"], [""], ["a" * 65], ["a", "--days", "0"],
                      ["a", "--znodes", "a"], ["a", "--znodes", "/a\n/b"], ["a", "--znodes", "/zookeeper/access"],
                      ["a", "--keys", ""], ["a", "--keys", "/a,/b"], [], [self.cluster / "operator/root.pem"]):
            with self.subTest(words):
                self.cert("issue", *words, expect=USAGE)
        self.cert("issue", "a", "--connect-timeout", "100", expect=NOT_CONNECTED)
        for name in ("root", self.hosts[0], self.cluster / "operator/root.pem"):
            self.assertIn("renew", self.cert("revoke", name, expect=USAGE))
        self.assertEqual(self.files(), before)
        self.assertRegex(self.cert("list", "--connect-timeout", "100", expect=NOT_CONNECTED), r"root +valid")


class Running(WithServers):
    def await_rights(self, credential, znodes, keys):
        """Of the paths and prefixes a and b. The server that answers may not have applied the last change yet."""
        def rights():
            return ("".join(each for each in "ab" if self.may(credential, "set", f"/apps/{each}", "1")),
                    "".join(each for each in "ab" if self.may(credential, "kv", "put", f"/{each}/key", "1")))
        await_that(lambda: rights() == (znodes, keys), f"{credential} has the znodes {znodes!r} and the keys {keys!r}")

    def admin_status(self, credential, target):
        context = ssl.create_default_context(cafile=self.cluster / "operator/server-ca.crt")
        context.verify_flags |= ssl.VERIFY_X509_STRICT  # the default of Python 3.13
        context.load_cert_chain(credential)
        with contextlib.closing(http.client.HTTPSConnection(self.hosts[0], 2180, context=context)) as connection:
            connection.request("GET", target)
            return connection.getresponse().status

    def listed(self, name):
        rows = json.loads(self.cert("list", "-o", "json"))
        return sorted((each["status"], each["znodes"], each["keys"]) for each in rows if each["name"] == name)

    def test_an_application_is_admitted_renewed_and_revoked(self):
        self.init(*self.hosts[:3])
        self.start(self.hosts[:3])
        self.await_voters("1,2,3")
        current = self.cluster / "clients/app/client.pem"
        self.cert("issue", "app", "--znodes", "/apps/a", "--znodes", "/apps/b/", "--keys", "/a/")
        first = shutil.copy(current, self.home / "first.pem")
        self.await_rights(first, "ab", "a")
        self.assertEqual([self.admin_status(first, each) for each in ("/livez", "/v1/ensemble", "/v1/backup")], [200, 401, 401])
        self.cert("issue", "leaver", "--znodes", "/leaver")
        self.assertTrue(self.may(self.cluster / "clients/leaver/client.pem", "rm", "-r", "/leaver"))
        self.assertEqual([each for each in current.parent.iterdir() if each.stat().st_mode & 0o077], [])

        (current.parent / "keystore.p12").unlink()
        self.cert("issue", "app", "--keys", "/b/")
        self.assertEqual(current.read_bytes(), first.read_bytes())
        self.assertTrue((current.parent / "keystore.p12").exists())
        self.await_rights(first, "ab", "b")

        self.cert("renew", "app")
        second = shutil.copy(current, self.home / "second.pem")
        self.await_rights(second, "ab", "b")
        self.assertEqual(self.listed("app"), [("valid", "/apps/a,/apps/b", "/b/")] * 2)
        self.cert("revoke", "app")
        self.cert("renew", "app", expect=4)

        self.cert("issue", "app", "--znodes", "/apps/b")
        self.await_rights(current, "b", "")
        for each in (first, second):
            self.await_rights(each, "", "")
        self.run_program("conclave", "deleteall", "/zookeeper/access/revoked")  # as after a restore
        self.await_rights(first, "b", "")
        self.assertEqual(self.listed("app"), [("revoked", "none", "none")] * 2 + [("valid", "/apps/b", "none")])
        self.await_rights(first, "", "")

    def test_a_certificate_of_another_authority_gets_rights_and_loses_them(self):
        own = Authority(self.home / "own")
        old, new = (own.issue(name, subject="/O=50% a\\/b/CN=app") + ".pem" for name in ("old", "new"))
        self.init(self.hosts[0])
        self.assertIn("--client-ca", self.cert("issue", old, expect=1))
        self.init("--client-ca", own.certificate)
        self.start(self.hosts[:1])
        self.await_voters("1")
        self.cert("issue", old, "--znodes", "/apps/a", "--keys", "/a/")
        self.await_rights(old, "a", "a")
        self.assertIn("only CA certificates", self.cert("revoke", own.certificate, expect=1))
        self.cert("revoke", old)
        self.await_rights(old, "", "")
        self.assertIn("is revoked", self.cert("issue", old, expect=1))
        self.await_rights(new, "a", "a")
        self.cert("revoke", "app")
        self.await_rights(new, "", "")

    def test_servers_and_the_operator_are_renewed_and_a_host_joins(self):
        self.init(*self.hosts[:3])
        self.start(self.hosts[:3])
        self.await_voters("1,2,3")
        previous = shutil.copy(self.cluster / "operator/root.pem", self.home / "previous.pem")
        self.cert("renew", "root")
        self.cert("revoke", previous)
        await_that(lambda: not self.may(previous, "ls", "/"), "the previous certificate is refused")
        self.cert("renew", self.hosts[0])
        await_that(lambda: "TLS keys read again" in (self.home / f"{self.hosts[0]}.log").read_text(), "the server reloads")
        self.init(self.hosts[3], "--remove", self.hosts[2])
        self.start(self.hosts[3:])
        self.await_voters("1,2,4")
        self.cert("revoke", self.hosts[2])
        self.cert("revoke", self.cluster / self.hosts[0] / "server.pem", expect=2)
        self.run_program("conclaved", "backup", "--config", self.cluster / self.hosts[3] / "conclave.cfg", "--keep", "1", "copy")
        revoked = (self.cluster / self.hosts[2] / "server.pem").read_text()
        self.init(self.hosts[2])
        self.assertNotEqual((self.cluster / self.hosts[2] / "server.pem").read_text(), revoked)

    def test_a_mistyped_host_is_replaced_before_the_first_start(self):
        self.init(*self.hosts[:3])
        self.init(self.hosts[3], "--remove", self.hosts[2])
        self.start([*self.hosts[:2], self.hosts[3]])
        self.await_voters("1,2,4")


if __name__ == "__main__":
    testbed.main()
