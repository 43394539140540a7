"""A Kafka cluster of one broker."""

import os

from harness.servers import LOOPBACK
from java_applications import Jvm


class Broker(Jvm):
    """Each has the id 1, so two of them could not share a ZooKeeper."""

    def __init__(self, test, servers):
        super().__init__(test)
        self.address = f"{LOOPBACK}:{self.port}"
        self.launch("kafka.Kafka", self.write_file("server.properties", (
            f"broker.id=1\nzookeeper.connect={servers}\nlisteners=PLAINTEXT://{self.address}\n"
            f"log.dirs={os.path.join(self.directory, 'data')}\noffsets.topic.replication.factor=1\n")))
