"""Three servers that are one service, and waiting for them."""

import functools
import os
from pathlib import Path

import servers
from servers import LOOPBACK, free_ports, make_server
from wire import Connection

WAIT_S = 60.0       # three servers at once, some of them JVMs

await_that = functools.partial(servers.await_that, timeout_s=WAIT_S)


def word(server, text):
    probe = Connection(server.address, WAIT_S)
    probe.send(text)
    answer = probe.receive_text() or b""
    probe.close()
    return answer.decode()


class Ensemble:
    """`program` is the path of conclaved, or the word zookeeper."""

    def __init__(self, program, scratch, settings=None):
        ports = free_ports(9)
        lines = {f"server.{number}": f"{LOOPBACK}:{ports[number - 1]}:{ports[number + 2]}" for number in (1, 2, 3)}
        self.servers = [make_server(program, scratch, dict(lines, initLimit=10, syncLimit=5, **(settings or {})), port)
                        for port in ports[6:]]
        for number, server in enumerate(self.servers, 1):
            os.makedirs(server.data_directory)
            with open(os.path.join(server.data_directory, "myid"), "w", encoding="ascii") as file:
                file.write(str(number))

    def start(self):
        for server in self.servers:
            if not server.is_running():
                server.launch()
        for server in self.servers:
            await_that(lambda: "Mode: " in word(server, b"srvr"), "it serves")
        if isinstance(self.servers[0], servers.Conclave):
            logs = [Path(each.log_path) for each in self.servers]
            await_that(lambda: servers.all_vote(each.read_text("utf-8", "replace") for each in logs), "all votes count")
        return self

    def kill(self):
        for server in self.servers:
            server.kill()

    def leader(self):
        return await_that(
            lambda: next((server for server in self.servers if "Mode: leader" in word(server, b"srvr")), None), "one leads")

    @property
    def connect_string(self):
        return ",".join(server.connect_string for server in self.servers)

    def kill_each(self, between):
        """The leader first; `between` is called while each of them is away, and when all are back."""
        leader = self.leader()
        for server in [leader] + [each for each in self.servers if each is not leader]:
            server.kill()
            between()
            self.start()
        between()
