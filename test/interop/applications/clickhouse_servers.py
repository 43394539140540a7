"""A ClickHouse server with the configuration of the manual."""

import itertools
import os
import subprocess
import urllib.error
import urllib.request

from configurations import documented
from harness.servers import LOOPBACK, await_that

CLICKHOUSE = "/usr/sbin/clickhouse-server"
TIMEOUT_S = 60

CONFIGURATION = """<yandex>
<logger><level>information</level><console>1</console></logger>
<listen_host>{loopback}</listen_host>
<http_port>{http}</http_port><tcp_port>{tcp}</tcp_port>
<interserver_http_port>{between}</interserver_http_port><interserver_http_host>{loopback}</interserver_http_host>
<path>{directory}/</path><tmp_path>{directory}/tmp/</tmp_path><users_config>{directory}/users.xml</users_config>
<default_profile>default</default_profile><default_database>default</default_database>
<mark_cache_size>10000000</mark_cache_size>
{zookeeper}
<macros><replica>{name}</replica></macros>
</yandex>
"""

USERS = """<yandex>
<profiles><default/></profiles>
<users><default><password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users>
<quotas><default/></quotas>
</yandex>
"""


class ClickHouse:
    def __init__(self, name, directory, ports, zookeeper_ports):
        self.directory, self.http_port = directory, ports[0]
        os.makedirs(directory)
        zookeeper = documented("ClickHouse", "<zookeeper>", {  # A single server takes the place of all three.
            f"s{number}.example.org</host><port>2181": f"{LOOPBACK}</host><port>{port}"
            for number, port in zip((1, 2, 3), itertools.cycle(zookeeper_ports))})
        with open(os.path.join(directory, "config.xml"), "w", encoding="utf-8") as file:
            file.write(CONFIGURATION.format(name=name, directory=directory, loopback=LOOPBACK, http=ports[0], tcp=ports[1],
                                            between=ports[2], zookeeper=zookeeper))
        with open(os.path.join(directory, "users.xml"), "w", encoding="utf-8") as file:
            file.write(USERS)
        self.process = None

    def start(self):
        with open(os.path.join(self.directory, "log"), "ab") as log:
            self.process = subprocess.Popen([CLICKHOUSE, f"--config-file={self.directory}/config.xml"], stdout=log,
                                            stderr=log, stdin=subprocess.DEVNULL, cwd=self.directory)
        await_that(lambda: self.answers("select 1", "1"), "ClickHouse serves")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def ask(self, query):
        request = urllib.request.Request(f"http://{LOOPBACK}:{self.http_port}/", query.encode())
        try:
            with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
                return response.read().decode().strip()
        except urllib.error.HTTPError as error:
            raise RuntimeError(error.read().decode()) from None

    def answers(self, query, expected):
        try:
            return self.ask(query) == expected
        except (OSError, RuntimeError):
            return False
