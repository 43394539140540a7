"""The commands of the README and of the pages for tasks do what the pages say: commands_test.py PACKAGES [TEST...]

PACKAGES is a directory with the Debian packages. Each block of commands runs as it is written, except for the number in its
line `N=`. The machines need root; without it, the test exits with 77, which ctest calls skipped.
"""

import concurrent.futures
import os
import re
import shutil
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

import outputs
from harness import ROOT
from harness.servers import await_that, without_connection_event
from hosts import Host

TASKS = """operations install deploy secure monitor members backup upgrade troubleshoot repair migration from-etcd
    from-etcd-to-conclaved""".split()
PAGES = {"README": (ROOT / "README.md").read_text(), **{name: (ROOT / f"docs/{name}.md").read_text() for name in TASKS}}
BLOCK = re.compile(r"^```(\w+)\n(.*?)^```", re.MULTILINE | re.DOTALL)
PACKAGES = None

NOT_RUN = {
    ("README", "scripts/test.sh"): "it runs this test",
    ("install", "scripts/package.sh"): "the tests `release-command` and `packages` run it; the second leaves its packages",
    ("install", "tar -xzf"): "the test `archive` unpacks and runs it",
    ("install", "tar --extract"): "the test `archive` runs it",
    ("install", "cmake --install"): "it would compile everything again; the test `install` installs these components",
    ("install", "docker run"): "the test `image` builds the image, and runs it in Docker",
    **{("from-etcd", each): "it needs a real systemd; the test `systemd` runs it" for each in ("etcd follow", "etcd switch")},
    **{("migration", each): "it needs an ensemble of ZooKeeper; the tests interop-takeover-* have one"
       for each in ("conclaved convert", "follow --check", "follow --status", "conclaved switch", "follow --finish")},
}


def block(page, text):
    """The one block of the page that has this text."""
    found = [code for _, code in BLOCK.findall(PAGES[page]) if text in code]
    assert len(found) == 1, f"{len(found)} blocks of {page} have {text!r}"
    return found[0]


def on(hosts, script):
    """Runs on all at once, and returns their outputs."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(lambda host: host.run(re.sub(r"\AN=\d", f"N={host.number}", script)), hosts))


def await_success(host, script):
    """For commands that a user would type once the servers have started."""
    try:
        await_that(lambda: host.try_run(script)[0] == 0, script, 60)
    except AssertionError as failure:
        raise AssertionError(f"{failure}\n{host.try_run(script)[1]}\n{host.try_run('tail /var/log/*.journal')[1]}") from None


def await_ready(hosts, url="http://127.0.0.1:2180/readyz"):
    for each in hosts:
        await_success(each, f"curl -fsS {url.format(each.number)}")


class PagesTest(unittest.TestCase):
    def test_each_block_of_commands_is_run_or_has_a_reason(self):
        calls = re.findall(r'block\("([\w-]+)", "([^"]+)"\)', Path(__file__).read_text())
        covered = {(page, block(page, text)) for page, text in [*calls, *NOT_RUN]}
        written = {(page, code) for page, text in PAGES.items() for language, code in BLOCK.findall(text) if language == "sh"}
        self.assertEqual(written - covered, set())

    def test_each_sample_output_belongs_to_commands_that_are_run(self):
        not_run = {block(page, text) for page, text in NOT_RUN}
        with_output = [commands for text in PAGES.values() for commands, _ in outputs.samples_in(text)]
        self.assertEqual([each for each in with_output if each in not_run], [])

    def test_a_sample_may_differ_only_in_numbers_and_left_out_lines(self):
        printed = ["server  role    zxid\n1       leader  0x1000000af\n2       follower 0x1\n"]
        self.assertEqual(outputs.missing_lines("server role zxid\n...\n3 leader 0x200000001\n", printed), set())
        self.assertEqual(outputs.missing_lines("3 primary 0x2\n", printed), {"# primary #"})

    def test_no_block_escapes_by_its_form(self):
        for page, text in PAGES.items():
            self.assertNotRegex(BLOCK.sub("", text), r"\n\n {4}|```", page)
            # examples_test.py compares each block of C++ with an example that it runs.
            self.assertLessEqual({language for language, _ in BLOCK.findall(text)},
                                 {"sh", "properties", "yaml", "text", "cpp"}, page)


class WithHosts(unittest.TestCase):
    def setUp(self):
        self.scratch = self.enterContext(tempfile.TemporaryDirectory(prefix="conclave-manual-"))
        self.first, self.runs = None, []
        self.first = self.host(1)

    def tearDown(self):
        for page, text in PAGES.items():
            for commands, sample in outputs.samples_in(text):
                if printed := [output for script, output in self.runs if outputs.is_part_of(commands, script)]:
                    self.assertEqual(outputs.missing_lines(sample, printed), set(), f"{page}: {commands}{printed[-1]}")

    def host(self, number):
        made = Host(number, self.scratch, PACKAGES, self.runs)
        self.addCleanup(lambda: made.process.returncode is None and made.close())
        made.join(self.first or made)
        return made

    def hand_out_certificates(self, hosts):
        for each in hosts:
            each.fetch(self.first, "ca.crt", "root.crt", "root.key", f"s{each.number}.crt", f"s{each.number}.key")

    def assert_prometheus_sees_three(self, configuration, metric):
        self.first.file("prometheus.yml").write_text(f"global: {{scrape_interval: 1s}}\n{configuration}")
        self.first.run("prometheus --config.file=prometheus.yml --storage.tsdb.path=tsdb >/var/log/prometheus.journal 2>&1 &")
        await_success(self.first, f"curl -fsS 'localhost:9090/api/v1/query?query=sum({metric})' | grep '\"3\"'")


class OneMachineTest(WithHosts):
    def install_stopped(self):
        self.first.run(block("install", "./conclave-server_") + "systemctl stop conclave; rm -rf /var/lib/conclave/conclave")

    def serve(self):
        self.first.run("systemctl start conclave")
        await_ready([self.first])

    def test_the_readme_leads_to_a_server_and_to_an_ensemble(self):
        host = self.first
        self.install_stopped()
        shutil.copytree(ROOT / "scripts", host.file("scripts"))
        # The programs of the packages take the place of a build.
        host.run("mkdir -p build/release/bin; ln -s /usr/bin/conclave{,d} build/release/bin")
        host.run("ln -s /bin/true /opt/stand-ins/cmake")
        host.run("(exec " + block("README", "scripts/start.sh") + ") >/var/log/start.journal 2>&1 & echo $! >/run/conclave.pid")
        await_ready([host])
        self.assertIn("hello\n", host.run(block("README", "conclave backup")))
        self.assertEqual(host.run(block("README", "zkCli.sh")).count("\nhello\n"), 2)
        host.run("systemctl stop conclave")
        self.assertIn("/after-the-kill", host.run(block("README", "cluster.sh")))

    def test_an_installation_from_source_gets_a_user_and_a_file(self):
        self.first.run("dpkg-deb --extract conclave-server_*.deb files; cp -r files/usr/{bin,share} /usr/local")
        self.first.run(block("install", "useradd"))
        settings = self.first.run("runuser -u conclave -- conclaved --check /etc/conclave/conclave.cfg")
        self.assertIn("dataDir=/var/lib/conclave\n", settings)

    def test_three_loopback_addresses_make_a_trial(self):
        self.install_stopped()
        self.assertIn("voters 1,2,3\n", self.first.run(block("deploy", "init trial")))

    def test_an_installation_keeps_the_data_of_an_earlier_server(self):
        host = self.first
        host.run(block("install", "./conclave-server_") + "conclaved init cluster s1.example.org")
        install = "conclaved install cluster/s1.example.org"
        for write, read, remove in (("conclave -s localhost create /old 1", "conclave -s localhost get /old",
                                     "conclave -s localhost delete /old"),
                                    ("etcdctl put old 1", "etcdctl get old --print-value-only", "etcdctl del old")):
            await_ready([host])
            host.run(write)
            self.assertIn("/var/lib/conclave/conclave holds data", host.run(f"! {install}"))
            await_ready([host])
            self.assertEqual(host.run(read), "1\n")
            host.run(remove)
        host.run(install)
        await_success(host, "conclave create /new 2")
        host.run("conclaved init other s1.example.org")
        self.assertIn("holds data", host.run("! conclaved install other/s1.example.org"))
        self.assertEqual(host.run("conclave get /new"), "2\n")

    def test_a_stopped_zookeeper_is_imported(self):
        self.install_stopped()
        self.first.run("/usr/share/zookeeper/bin/zkServer.sh start-foreground >/var/log/zk.journal 2>&1 & echo $! >/run/zk.pid")
        await_success(self.first, "conclave --timeout 4000 ls /")
        self.first.run("conclave create /old kept; systemctl stop zk")
        self.first.run(block("migration", "conclaved import"))
        self.first.run(block("repair", "conclaved doctor"))
        self.serve()
        self.assertEqual(self.first.run("conclave get /old"), "kept\n")

    def test_etcd_is_imported_and_mirrored(self):
        self.install_stopped()
        self.first.run("echo 127.0.0.1 etcd1 etcd2 etcd3 >>/etc/hosts")
        for number, way in enumerate((
            lambda: self.first.run(block("from-etcd-to-conclaved", "snapshot save")),
            lambda: self.first.run("systemctl stop etcd\n" + block("from-etcd-to-conclaved", "import /var/lib/etcd")),
            self.mirror,
        )):
            self.first.run("systemctl stop conclave; rm -rf /var/lib/conclave/conclave; systemctl start etcd")
            await_success(self.first, f"etcdctl put way {number}")
            way()
            self.first.run("systemctl stop etcd")
            self.serve()
            self.assertEqual(self.first.run("etcdctl get way"), f"way\n{number}\n")

    def test_debians_etcd_is_exchanged_and_gets_all_writes_back(self):
        host = self.first
        host.run("systemctl start etcd")
        await_success(host, "etcdctl put old 1")
        host.run(block("install", "./conclave-etcd_") + "systemctl restart etcd")
        await_success(host, "etcdctl get old")
        host.run("etcdctl put new 2; etcdctl snapshot save backup.db; systemctl stop etcd; dpkg --remove conclave-etcd")
        host.run(block("backup", "systemctl stop etcd") + "systemctl start etcd")
        await_success(host, "etcdctl get new")
        self.assertRegex(host.run(block("from-etcd", "endpoint status")), r'("Revision" : \d+\n)\1"Version" : "3\.4\.')
        self.assertEqual(host.run("etcdctl get --prefix ''"), "new\n2\nold\n1\n")

    def mirror(self):
        self.first.run("(" + block("from-etcd-to-conclaved", "mirror etcd1") + ") >/var/log/mirror.journal 2>&1 &")
        await_success(self.first, "grep -w following /var/log/mirror.journal")
        self.first.run(block("from-etcd-to-conclaved", "mirror --finish"))


class WithThreeServers(WithHosts):
    READY = "http://127.0.0.1:2180/readyz"

    def setUp(self):
        super().setUp()
        self.hosts = [self.first, self.host(2), self.host(3)]
        on(self.hosts, block("install", "./conclave-server_"))
        await_ready(self.hosts)

    def on_all(self, script):
        on(self.hosts, script)
        await_ready(self.hosts, self.READY)

    def await_two_followers(self):
        await_success(self.first, 'shown=$(conclave status); echo "$shown"; [ $(grep -cw follower <<<"$shown") = 2 ]')

    def replace_the_third_machine(self, number):
        self.hosts[2].close()
        new = self.hosts[2] = self.host(number)
        new.run(block("install", "./conclave-server_"))
        await_ready([new])


class DayOneTest(WithThreeServers):
    READY = "http://127.0.0.1:7000/readyz"

    def test_a_cluster_is_deployed_and_operated(self):
        self.deploy()
        self.use_the_credential()
        self.monitor()
        self.install_again()
        self.use_another_authority()
        self.replace_a_dead_server()
        self.back_up_and_restore()
        self.hosts[1].run(block("upgrade", "dpkg-deb"))
        self.await_two_followers()
        self.replace_the_third_machine(4)
        self.assertIn("voters 1,2,4\n", self.first.run(block("deploy", "--remove")))

    def deploy(self):
        commands = block("operations", "conclaved init")
        self.assertLessEqual(len(re.split(r"[\n;|&]+", commands.strip())), 8)
        self.first.run(commands)
        self.await_two_followers()
        for each in self.hosts:
            each.run("test -e /etc/systemd/system/timers.target.wants/conclave-backup.timer")
            self.assertEqual(each.run("grep -rl 'PRIVATE KEY' /etc/conclave /tmp | sort | xargs stat -c '%n %U %a'"),
                             "/etc/conclave/server.pem conclave 600\n/etc/conclave/server.pem.installed root 600\n")
            self.assertEqual(each.run("runuser -u conclave -- conclaved --check /etc/conclave/conclave.cfg >/dev/null"), "")
        self.assertNotIn(":2181", self.first.run("ss --listening --tcp --numeric"))
        for port in (2281, 2379):
            self.assertIn("certificate required", self.first.try_run(
                f"timeout 60 openssl s_client -quiet -connect s1.example.org:{port}")[1])

    def as_billing(self, script):
        """On another machine, which has only a copy of the folder."""
        return self.hosts[1].try_run(f"(cd 'the app' && . ./env.sh && PATH+=:/usr/share/zookeeper/bin && {script}\n)")

    def use_the_credential(self):
        self.assertIn("Created /billing/plan", self.first.run("(" + block("secure", "zkCli.sh") + ")"))
        folder = self.first.file("cluster/clients/billing")
        shutil.copytree(folder, self.hosts[1].file("the app"))
        examples = {name: textwrap.dedent(code) for name, code in
                    re.findall(r"^([\w.]+).*\n((?: {4}.*\n)+)", (folder / "README.txt").read_text(), re.MULTILINE)}
        self.assertEqual(list(examples), ["zkCli.sh", "kazoo", "etcdctl", "conclave"])
        self.hosts[1].file("the app/start.py").write_text(examples["kazoo"])
        zkcli = 'zkCli.sh -client-configuration client.properties -server "$ZOOKEEPER_SERVERS"'
        kazoo = "/usr/bin/python3 -c 'from start import zk; print(zk.get_children(\"{}\"))'"
        for script, succeeds, expected in (
            (examples["zkCli.sh"], True, "x509: CN=billing"), (examples["conclave"], True, "CN=billing"),
            (examples["etcdctl"], True, "https://s3.example.org:2379, "), (kazoo.format("/billing"), True, "['plan']"),
            ("etcdctl get /billing/plan", True, "monthly"), (f"{zkcli} create /other", False, "Insufficient permission"),
            (kazoo.format("/"), False, "NoAuthError"), ("etcdctl put /other 1", False, "permission denied"),
        ):
            code, printed = self.as_billing(script)
            self.assertIn(expected, without_connection_event(printed))
            self.assertEqual(code == 0, succeeds, printed)

    def monitor(self):
        self.first.run("cp /usr/share/conclave/prometheus-alerts.yml /etc/prometheus")
        self.assert_prometheus_sees_three(block("monitor", "job_name: conclave"), "conclave_serving")
        self.assertIn("ConclaveDown", self.first.run("curl -fsS localhost:9090/api/v1/rules"))
        self.first.run(block("monitor", "7000/readyz"))
        self.first.run(block("troubleshoot", "why no-leader"))

    def install_again(self):
        host, install = self.hosts[1], "conclaved install cluster/s2.example.org --ssh s2.example.org"
        process = host.run("cat /run/conclave.pid")
        host.run("echo maxClientCnxns=70 >>/etc/conclave/conclave.cfg")
        self.first.run(f"conclave cert renew s2.example.org; {install}")
        await_success(host, "grep 'TLS keys read again' /var/log/conclave.journal")
        self.assertEqual(host.run("grep -q Cnxns=70 /etc/conclave/conclave.cfg; cat /run/conclave.pid"), process)
        self.assertIn("this machine is server 2", self.first.run("! " + install.replace("s2", "s3", 1)))
        self.first.run("echo maxClientCnxns=80 >>cluster/s2.example.org/conclave.cfg")
        self.assertIn("has changed both", self.first.run(f"! {install}"))
        host.run("sed -i /Cnxns/d /etc/conclave/conclave.cfg")
        self.first.run(install)
        self.assertNotEqual(host.run("grep -q Cnxns=80 /etc/conclave/conclave.cfg; cat /run/conclave.pid"), process)
        self.await_two_followers()

    def use_another_authority(self):
        self.first.run(block("secure", "openssl req") + "issue app DNS:app.invalid")
        self.first.run(block("secure", "--client-ca"))
        for each in self.hosts:
            await_success(self.first, f"conclave -s s{each.number}.example.org:2281 --tls-ca cluster/operator/server-ca.crt "
                                      "--tls-certificate app.crt --tls-key app.key set /app first")

    def replace_a_dead_server(self):
        self.replace_the_third_machine(3)
        self.first.run(block("members", "conclaved install"))
        self.assertEqual(self.first.run(block("members", "status -voters")), "voters 1,2,3\n")
        self.hosts[1].run("systemctl stop conclave")  # the new one must vote now
        await_success(self.first, "conclave set /app second")
        self.on_all("systemctl start conclave")

    def back_up_and_restore(self):
        self.assertIn("whole", self.first.run(block("backup", "--verify")))
        self.first.run("conclave backup --keep 7 copy")
        self.first.run("conclave set /app slip\n" + block("backup", "--subtree"))
        self.assertEqual(self.first.run("conclave sync /app >/dev/null; conclave get /app"), "second\n")
        self.first.run("conclave set /app last; conclave @default -s s1.example.org:2281 sync /")
        on(self.hosts[1:], "systemctl stop conclave")  # a lost majority
        await_success(self.first, f"! curl -fs {self.READY}")
        self.first.run(block("backup", "--verify"))
        for each in self.hosts:
            shutil.copytree(self.first.file("/var/backups/conclave"), each.file("/var/tmp/backup"))
        self.on_all("systemctl start conclave")
        self.first.run(block("secure", "cert revoke"))
        self.assertNotEqual(self.as_billing("etcdctl get /billing/plan")[0], 0)
        on(self.hosts, block("backup", "systemctl stop conclave"))
        on(self.hosts, block("backup", "conclaved restore /var/tmp"))
        self.on_all(block("backup", "start conclave  "))
        self.assertEqual(self.first.run("conclave get /app; conclave kv get /billing/plan"), "last\nmonthly\n")
        self.assertEqual(self.as_billing("etcdctl get /billing/plan")[0], 0)
        self.first.run("conclave cert list")
        await_that(lambda: self.as_billing("etcdctl get /billing/plan")[0] != 0, "the revocation holds again")
        self.first.run(block("backup", "--verify") + "conclave backup --keep 7 copy")


class WithoutInitTest(WithThreeServers):
    def setUp(self):
        super().setUp()
        self.first.run(block("secure", "openssl req").replace("1 2 3", "1 2 3 4"))
        self.plain = block("deploy", "server.1=")
        self.secured = self.plain.replace("clientPort=2181\n", block("secure", "sslQuorum"))
        self.prepare(self.hosts)

    def test_an_ensemble_is_backed_up_secured_and_reconfigured(self):
        self.restart_with(self.hosts, self.plain)
        self.first.run("systemctl start conclave-backup; test -e /var/backups/conclave/backup.json")
        self.restart_with(self.hosts, self.secured)
        self.on_all(block("members", "reconfigEnabled"))
        self.write_profile()
        self.assertIn("server.4=", self.first.run(block("members", "reconfig -members")))

    def test_a_dead_server_is_replaced_under_another_name(self):
        self.restart_with(self.hosts, self.secured)
        self.replace_the_third_machine(4)
        self.prepare(self.hosts[2:])
        for each in reversed(self.hosts):
            self.restart_with([each], self.secured.replace("server.3=s3", "server.4=s4"), each.number != 4)
        self.write_profile()
        self.await_two_followers()

    def prepare(self, hosts):
        self.hand_out_certificates(each for each in hosts if each is not self.first)
        on(hosts, "N=1; systemctl stop conclave; rm -r /var/lib/conclave/conclave; echo $N >/var/lib/conclave/myid\n"
                  "cat s$N.key s$N.crt >server.pem; install -o conclave -m 0600 server.pem ca.crt /etc/conclave")

    def restart_with(self, hosts, configuration, waits=True):
        for each in hosts:
            each.file("/etc/conclave/conclave.cfg").write_text(configuration)
        on(hosts, "systemctl restart conclave")
        await_ready(hosts if waits else [])

    def write_profile(self):
        servers = ",".join(f"s{each.number}.example.org:2281" for each in self.hosts)
        self.first.run("mkdir -p .config/conclave")
        self.first.file(".config/conclave/config").write_text(
            f"[default]\nservers = {servers}\ntls-ca = ca.crt\ntls-certificate = root.crt\ntls-key = root.key\n")


class ThreeMembersWithFlagsTest(WithHosts):
    def test_a_cluster_is_deployed_and_operated(self):
        self.hosts = [self.first, self.host(2), self.host(3)]
        self.first.run(block("secure", "openssl req").replace("1 2 3", "1 2 3 4"))
        self.hand_out_certificates(self.hosts[1:])
        self.configure(self.hosts)
        self.start()
        on(self.hosts, block("deploy", "STATE=existing"))
        self.assertIn("https://10.0.0.3:2379", self.first.run(block("secure", "ETCDCTL_")))
        self.first.run(block("monitor", "2381/readyz"))
        self.assert_prometheus_sees_three(block("monitor", "job_name: etcd"), "etcd_server_has_leader")
        self.replace_a_dead_member(3)
        self.replace_a_dead_member(4)
        self.back_up_and_restore()
        self.first.run(block("upgrade", "conclave-etcd"))
        await_success(self.first, "etcdctl get greeting | grep again")
        on(self.hosts[1:], "systemctl stop etcd")
        self.first.run(block("repair", "FORCE_NEW"))
        await_success(self.first, "etcdctl put greeting alone")
        self.check_slips(self.hosts[1])
        self.first.run(block("repair", "member add"))
        self.hosts[1].run("rm -r /var/lib/etcd/*\n" + block("members", "STATE=existing"))
        await_ready(self.hosts[:2], "http://10.0.0.{}:2381/readyz/non_learner")

    def check_slips(self, host):
        for command, message in (
            ("etcd.distrib --data-dir /var/lib/etcd/production", "is a directory"),
            ("install -d -m 0700 /srv/root; runuser -u etcd -- etcd --data-dir /srv/root", "chown -R"),
        ):
            code, printed = host.try_run(f"timeout 60 sh -c '{command}'")
            self.assertIn(code, (1, 2), printed)
            self.assertIn(message, printed)

    def configure(self, hosts):
        on(hosts, block("install", "./conclave-etcd_"))
        on(hosts, block("deploy", "ETCD_NAME"))

    def start(self):
        on(self.hosts, block("deploy", "--no-block"))
        await_ready(self.hosts, "http://10.0.0.{}:2381/readyz")

    def replace_a_dead_member(self, number):
        self.hosts[2].close()
        new = self.hosts[2] = self.host(number)
        self.hand_out_certificates([new])
        self.configure([new])
        if number == 4:
            await_success(self.first, "etcdctl put leader elected")
            self.first.run(block("members", "member add"))
            on(self.hosts, block("members", "sed -i"))
        new.run(block("members", "STATE=existing"))
        await_success(new, "grep 'ready to serve' /var/log/etcd.journal")
        await_success(new, f"curl -fs http://10.0.0.{number}:2381/readyz/non_learner")
        self.hosts[1].run("systemctl stop etcd")  # the new one must vote now
        await_success(self.first, "etcdctl put greeting again")
        self.start()

    def back_up_and_restore(self):
        self.first.run(block("backup", "snapshot save"))
        *variables, job = self.first.file("/etc/cron.d/etcd-backup").read_text().splitlines()
        as_cron = f"env -i {' '.join(variables)} sh -c '{job.partition(' root ')[2]}'"
        self.first.run(as_cron)
        self.first.run("etcdctl del backup-id")
        self.assertIn("cannot read backup-id", self.first.run(f"! {as_cron} 2>&1"))
        self.first.run("etcdctl snapshot status /var/backups/etcd-*.db")
        self.first.run("etcdctl del greeting")
        for each in self.hosts[1:]:
            each.fetch(self.first, "backup.db")
        on(self.hosts, block("backup", "systemctl stop etcd"))
        self.start()
        self.assertEqual(self.first.run("etcdctl get greeting"), "greeting\nagain\n")


if __name__ == "__main__":
    PACKAGES = Path(sys.argv.pop(1)).resolve()
    if os.geteuid() != 0:
        print("skipped: the packages are installed as root")
        sys.exit(77)
    unittest.main(verbosity=2)
