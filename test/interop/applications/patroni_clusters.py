"""Three nodes of Patroni, each with its PostgreSQL."""

import glob
import contextlib
import json
import os
import pwd
import signal
import subprocess

from harness.servers import LOOPBACK, await_that, free_ports

POSTGRES_PROGRAMS = sorted(glob.glob("/usr/lib/postgresql/*/bin"))
NAMES = ("amber", "birch", "cedar")
ACCOUNT = {"username": "postgres", "password": "secret"}

# Short, so that a failover takes seconds: Patroni wants loop_wait + 2 * retry_timeout <= ttl.
TIMES = {"ttl": 12, "loop_wait": 2, "retry_timeout": 5}


def become_postgres():
    if os.geteuid() == 0:
        account = pwd.getpwnam("postgres")
        os.setgroups([])
        os.setgid(account.pw_gid)
        os.setuid(account.pw_uid)


class Node:
    """One PostgreSQL server and the Patroni beside it, which keeps its state in `service`."""

    def __init__(self, name, directory, service, logs):
        self.logs = logs
        self.name, self.directory = name, directory
        self.port, rest_port = free_ports(2)
        self.data = os.path.join(directory, "data")
        self.configuration = os.path.join(directory, "patroni.yml")
        os.makedirs(directory)
        with open(self.configuration, "w", encoding="utf-8") as file:
            json.dump({  # which is YAML, too
                "scope": "trees",
                "name": name,
                **service,
                "restapi": {"listen": f"{LOOPBACK}:{rest_port}", "connect_address": f"{LOOPBACK}:{rest_port}"},
                "bootstrap": {
                    "dcs": dict(TIMES, synchronous_mode=True, postgresql={"use_pg_rewind": True}),
                    "initdb": [{"encoding": "UTF8"}, "data-checksums"],
                },
                "postgresql": {
                    "listen": f"{LOOPBACK}:{self.port}",
                    "connect_address": f"{LOOPBACK}:{self.port}",
                    "data_dir": self.data,
                    "bin_dir": POSTGRES_PROGRAMS[-1],
                    "pgpass": os.path.join(directory, "pgpass"),
                    "pg_hba": [f"host {database} all {LOOPBACK}/32 md5" for database in ("all", "replication")],
                    "authentication": {"superuser": ACCOUNT, "replication": ACCOUNT},
                    "parameters": {"unix_socket_directories": directory, "shared_buffers": "16MB", "fsync": "off"},
                },
            }, file)
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", "postgres", directory], check=True)
        self.process = None

    def start(self):
        with open(os.path.join(self.logs, f"{self.name}-{self.port}.log"), "ab") as log:
            self.process = subprocess.Popen(["/usr/bin/patroni", self.configuration], stdout=log, stderr=log,
                                            cwd=self.directory, preexec_fn=become_postgres)

    def kill(self):
        """kill -9 to Patroni and to the postmaster, whose children then end by themselves."""
        if self.process is None:
            return
        self.process.kill()
        self.process.wait()
        try:
            with open(os.path.join(self.data, "postmaster.pid"), encoding="ascii") as file:
                os.kill(int(file.readline()), signal.SIGKILL)
        except (OSError, ValueError):
            pass  # it was not running

    def control(self, *arguments):
        """What patronictl says."""
        return subprocess.run(["patronictl", "-c", self.configuration, *arguments], check=True, capture_output=True,
                              text=True, timeout=120, cwd=self.directory, preexec_fn=become_postgres).stdout


class Cluster:
    """The three nodes, and a client that writes numbers to whichever leads."""

    def __init__(self, service, directory, logs):
        self.nodes = {name: Node(name, os.path.join(directory, name), service, logs) for name in NAMES}
        self.acknowledged = []

    def start(self):
        for node in self.nodes.values():
            node.start()

    def kill(self):
        for node in self.nodes.values():
            node.kill()

    def members(self):
        """As `patronictl list` has them, by name."""
        listed = json.loads(self.nodes[NAMES[0]].control("list", "--format", "json"))
        return {member["Member"]: member for member in listed}

    def await_whole(self):
        """The name of the leader, once it has two replicas that follow its timeline and one of them is synchronous."""
        def leader():
            members = self.members()
            by_role = {}
            for member in members.values():
                if member["State"] in ("running", "streaming") and not member.get("Lag in MB"):
                    by_role.setdefault(member["Role"], []).append(member["Member"])
            roles = {role: len(names) for role, names in by_role.items()}
            same_timeline = len({member.get("TL") for member in members.values()}) == 1
            whole = roles == {"Leader": 1, "Sync Standby": 1, "Replica": 1} and same_timeline
            return by_role["Leader"][0] if whole else None
        return await_that(leader, "one leads and two follow", timeout_s=180.0)

    def timeline(self):
        return max(member["TL"] for member in self.members().values())

    def write(self, node):
        """One more number; it counts only once PostgreSQL has acknowledged it."""
        number = len(self.acknowledged)
        with connect(node) as connection, connection.cursor() as cursor:
            cursor.execute("create table if not exists numbers (number int)")
            cursor.execute("insert into numbers values (%s)", (number,))
        connection.close()
        self.acknowledged.append(number)

    def numbers(self, node):
        connection = connect(node)
        with connection, connection.cursor() as cursor:
            cursor.execute("select number from numbers order by number")
            found = [row[0] for row in cursor.fetchall()]
        connection.close()
        return found


def connect(node):
    import psycopg2
    return psycopg2.connect(host=LOOPBACK, port=node.port, user=ACCOUNT["username"], password=ACCOUNT["password"],
                            dbname="postgres", connect_timeout=10)


def is_in_recovery(node):
    with contextlib.closing(connect(node)) as connection, connection.cursor() as cursor:
        cursor.execute("select pg_is_in_recovery()")
        return cursor.fetchone()[0]


def quietly(ask):
    """None while the database restarts."""
    import psycopg2
    try:
        return ask()
    except psycopg2.Error:
        return None
