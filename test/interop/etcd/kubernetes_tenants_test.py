#!/usr/bin/env python3
"""Two Kubernetes API servers with the prefix /registry in two tenants: kubernetes_tenants_test.py CONCLAVED"""

import contextlib
import json
import ssl
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from harness import tenants, testbed
from harness.ensembles import Ensemble
from harness.etcd.kubernetes_programs import kubernetes_program
from harness.servers import LOOPBACK, await_that, dying_with_parent, free_port

API_SERVER = kubernetes_program("kube-apiserver")
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"


class ApiServer:
    def __init__(self, test, ensemble, tenant):
        folder, self.port = Path(test.scratch, tenant), free_port()
        folder.mkdir()
        (folder / "tokens.csv").write_text("secret,admin,1,system:masters\n")
        subprocess.run(["openssl", "genrsa", "-out", folder / "accounts.key", "2048"], check=True, capture_output=True)
        urls = ",".join(tenants.Ports(node.settings, tenant).url for node in ensemble.nodes)
        with (folder / "log").open("wb") as log:
            process = subprocess.Popen(dying_with_parent([
                API_SERVER, f"--etcd-servers={urls}", f"--bind-address={LOOPBACK}", f"--secure-port={self.port}",
                f"--advertise-address={LOOPBACK}", "--endpoint-reconciler-type=none", f"--cert-dir={folder}",
                f"--token-auth-file={folder}/tokens.csv", f"--service-account-key-file={folder}/accounts.key",
                f"--service-account-signing-key-file={folder}/accounts.key", "--service-account-issuer=https://localhost",
                "--service-cluster-ip-range=10.96.0.0/24", "--etcd-compaction-interval=2s"]), stdout=log, stderr=log)
        test.addCleanup(process.wait)
        test.addCleanup(process.kill)
        self.certificate = folder / "apiserver.crt"

    def open(self, path, body=None):
        tls = ssl.create_default_context(cafile=self.certificate)
        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT  # it signs its own certificate
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))
        return opener.open(urllib.request.Request(
            f"https://{LOOPBACK}:{self.port}{path}", body and json.dumps(body).encode(),
            {"Content-Type": "application/json", "Authorization": "Bearer secret"}), timeout=testbed.WAIT_S)

    def try_create(self, name, owner):
        """A request that failed during a failover may have taken effect."""
        try:
            self.open(CONFIG_MAPS, {"metadata": {"name": name}, "data": {"owner": owner}}).close()
        except OSError as failure:
            return isinstance(failure, urllib.error.HTTPError) and failure.code == 409
        return True

    def stored(self):
        with self.open(CONFIG_MAPS) as answer:
            listed = json.load(answer)
        owners = {each["metadata"]["name"]: each["data"]["owner"] for each in listed["items"]}
        return owners, listed["metadata"]["resourceVersion"]


class ControlPlanes(testbed.TestCase):
    def test_each_keeps_its_own_objects_and_watches_through_a_failover(self):
        ensemble = Ensemble(self)
        tenants.open_ports(ensemble.nodes, "red", "blue")
        ensemble.start()
        planes, watches = {}, {}
        for name in ("red", "blue"):
            tenants.create(ensemble.nodes, name)
            planes[name] = ApiServer(self, ensemble, name)
        for name, plane in planes.items():
            await_that(lambda name=name, plane=plane: plane.try_create("before", name), f"{name} serves", 180, 0.5)
            watches[name] = self.enterContext(contextlib.closing(
                plane.open(f"{CONFIG_MAPS}?watch=true&resourceVersion={plane.stored()[1]}")))

        ensemble.leader().kill()
        for name, plane in planes.items():
            await_that(lambda name=name, plane=plane: plane.try_create("after", name), f"{name} writes again")
        for name, plane in planes.items():
            event = json.loads(watches[name].readline())
            self.assertEqual((event["type"], event["object"]["metadata"]["name"], event["object"]["data"]),
                             ("ADDED", "after", {"owner": name}))
            self.assertEqual(plane.stored()[0], {"before": name, "after": name})


if __name__ == "__main__":
    testbed.main()
