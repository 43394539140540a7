#!/usr/bin/env python3
"""The templates of the Helm chart give valid objects, and refuse bad values: chart_test.py CONCLAVED"""

import json
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import yaml

from charts import CHART, EVERYTHING, rendered, template
from cluster import helm_program, run
from harness import ROOT
from harness.system.manifests import problems

CONCLAVED = None
OF_OPERATORS = ("Certificate", "ServiceMonitor", "PrometheusRule")
VARIANTS = ({}, EVERYTHING, {"replicas": 1, "zookeeper": {"enabled": False}, "configuration": {"forceSync": True}},
            {"etcd": {"enabled": False}, "tls": {"servers": {"mode": "accepted"}, "clients": {"secret": "keys"}}})
# Replaces the surroundings of back-up.sh: no server is ready, and a backup gets $MANIFEST and the name $TAKEN.
LEADERLESS_POD = """set -euo pipefail
SECONDS=45
ask() { false; }
host_of() { :; }
sync() { :; }
cd() { builtin cd "$CLAIM"; }
date() { echo "$TAKEN"; }
conclaved() { mkdir -p "${@: -1}" && echo "$MANIFEST" >"${@: -1}/backup.json"; }
"""


def configuration(objects):
    return objects["ConfigMap", "shop-conclave"]["data"]["conclave.cfg"]


def pods_of(objects):
    """The pods and the pod templates, by the kind and name of their object."""
    return {key: each["spec"].get("jobTemplate", each)["spec"].get("template", each)
            for key, each in objects.items() if key[0] in ("StatefulSet", "CronJob", "Job", "Pod")}


def immutable_fields(objects):
    """The fields of each lasting object that an upgrade must keep. Jobs and the test pod are replaced instead."""
    fields = {"StatefulSet": ("selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"),
              "Service": ("selector", "clusterIP"), "PersistentVolumeClaim": ("accessModes", "storageClassName")}
    return {f"{kind}/{name}": {field: each["spec"].get(field) for field in fields.get(kind, ())}
            for (kind, name), each in objects.items() if kind not in ("Job", "Pod")}


class ChartTest(unittest.TestCase):
    def setUp(self):
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_manifest_follows_from_the_chart(self):
        written = run(CHART.parent / "write-manifest.sh", env={**os.environ, "HELM": helm_program()}).stdout
        self.assertEqual((ROOT / "conf/kubernetes/conclave.yaml").read_text(), written, "run conf/helm/write-manifest.sh")

    def test_the_chart_has_the_version_of_the_server(self):
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        self.assertEqual(chart["version"], chart["appVersion"])
        self.assertIn(chart["version"], run(CONCLAVED, "--version").stdout)

    def test_both_versions_of_helm_give_objects_that_match_the_schemas(self):
        for major in (3, 4):
            run(helm_program(major), "lint", "--strict", CHART)
            for values in (*VARIANTS, {"replicas": 0, "backup": {"enabled": True}}):
                for (kind, name), each in rendered(values, major=major).items():
                    if kind not in OF_OPERATORS:
                        self.assertEqual(list(problems("V1" + kind, each, name)), [])

    def test_the_server_accepts_each_configuration_without_a_warning(self):
        for values in VARIANTS:
            objects = rendered(values)
            lines = objects["ConfigMap", "shop-conclave-members"]["data"]["members.cfg"]
            (self.scratch / "file").write_text(re.sub("dynamicConfigFile=.*", lines, configuration(objects)))
            self.assertEqual(run(CONCLAVED, "--check=syntax", self.scratch / "file").stderr, "")

    def test_without_values_the_servers_need_certificates_and_operators_the_token(self):
        lines = configuration(rendered({})).splitlines()
        self.assertLessEqual({"sslQuorum=true", "portUnification=false", "admin.requireAuthorization=true"}, set(lines))

    def test_only_a_change_of_keys_restarts_the_pods(self):
        def pod(values):
            return rendered(values)["StatefulSet", "shop-conclave"]["spec"]["template"]

        self.assertEqual(pod({}), pod({"replicas": 5, "observers": 1, "backup": {"enabled": True}}))
        self.assertNotEqual(pod({}), pod({"configuration": {"tickTime": 1000}}))

    def test_further_keys_keep_their_values(self):
        keys = {"etcd.quotaBackendBytes": 8589934592, "audit.enable": True, "4lw.commands.whitelist": "mntr, ruok"}
        self.assertEqual(configuration(rendered({"configuration": keys})).splitlines()[-3:],
                         ["4lw.commands.whitelist=mntr, ruok", "audit.enable=true", "etcd.quotaBackendBytes=8589934592"])

    def test_a_tenant_gets_a_client_certificate_that_selects_it(self):
        issued = rendered(EVERYTHING)["Certificate", "shop-conclave-tenant-red"]["spec"]
        self.assertEqual(issued["subject"], {"organizationalUnits": ["conclave-tenant:red"]})
        self.assertEqual((issued["secretName"], issued["usages"][2:]), ("shop-conclave-tenant-red", ["client auth"]))

    def test_bad_values_are_refused_with_their_cause(self):
        for values, cause in (
            ({"replicas": 4}, "even number"), ({"replicas": -1}, "replicas"), ({"replicaCount": 3}, "replicaCount"),
            ({"zookeeper": {"enabled": False}, "etcd": {"enabled": False}}, "no client could connect"),
            ({"tls": {"clients": {"requireCertificate": True}}}, "protects nothing"),
            ({"tls": {"clients": {"secret": "keys", "requireCertificate": True, "tenants": ["red"]}}}, "tls.clients.issuer"),
            ({"tls": {"clients": {"tenants": ["default"]}}}, "tenants"),
            ({"etcd": {"enabled": False}, "logins": {"etcd": "root"}}, "protects nothing"),
            ({"networkPolicy": {"clients": [{"podSelector": {}}]}}, "protects nothing"),
            ({"service": {"type": "NodePort", "loadBalancerSourceRanges": ["192.0.2.0/24"]}}, "protects nothing"),
            ({"backup": {"enabled": True}, "admin": {"remote": False}}, "admin.remote"),
            ({"backup": {"upload": {"args": ["a"]}}}, "needs an image"),
            ({"restore": {"claim": "old"}, "hooks": False}, "would start empty"),
            ({"voters": 5}, "needs more pods"), ({"voters": 2}, "voters"),
            ({"zookeeper": {"enabled": False}, "configuration": {"clientPortAddress": "::"}}, "the chart decides"),
            ({"restore": {"path": "a"}}, "restores nothing"),
            ({"configuration": {"sslQuorum": False}}, "the chart decides"),
            ({"configuration": {"server.4": "x"}}, "the chart decides"),
            ({"configuration": {"tickTime": "1\nskipACL=yes"}}, "tickTime"), ({"fullnameOverride": "x" * 43}, "at most 42"),
        ):
            with self.subTest(values):
                refused = template(values, check=False)
                self.assertEqual((refused.returncode, refused.stdout), (1, ""))
                self.assertIn(cause, refused.stderr)

    def test_released_values_keep_their_object_names_and_immutable_fields(self):
        for file in sorted((ROOT / "test/kubernetes/released").iterdir()):
            release = yaml.safe_load(file.read_text())
            reusing = shutil.copytree(CHART, self.scratch / file.stem)  # --reuse-values replaces the defaults by the old ones
            (reusing / "values.yaml").write_text(yaml.safe_dump(release["defaults"]))
            for case in release["cases"]:
                for chart in (CHART, reusing):
                    self.assertEqual(immutable_fields(rendered(case["values"], chart=chart)), case["objects"])

    def test_common_values_reach_each_object_and_pod(self):
        objects = rendered(EVERYTHING)
        for (kind, name), each in objects.items():
            self.assertEqual((each["metadata"]["namespace"], each["metadata"]["labels"]["owner"]), ("prod", "b"), name)
            if kind in ("Job", "CronJob"):
                self.assertEqual(each["spec"].get("jobTemplate", each)["metadata"]["annotations"]["job"], "e")
        for key, pod in pods_of(objects).items():
            is_early = "pre-" in objects[key]["metadata"].get("annotations", {}).get("helm.sh/hook", "")
            self.assertEqual(pod["spec"].get("serviceAccountName"), None if is_early else "shop-conclave")
            self.assertEqual(pod["metadata"]["labels"]["owner"], "b")
            self.assertEqual("pod" in pod["metadata"]["annotations"], key[0] != "StatefulSet")
            self.assertEqual(pod["spec"]["imagePullSecrets"], [{"name": "pull"}, {"name": "shared"}])
            images = {each["image"] for each in pod["spec"]["containers"] + pod["spec"].get("initContainers", [])}
            self.assertEqual(images - {"uploader"}, {"mirror.example.org/conclave:latest"})
        self.assertEqual(immutable_fields(objects), immutable_fields(rendered({**EVERYTHING, "commonLabels": {}})))
        servers = objects["StatefulSet", "shop-conclave"]["spec"]
        self.assertIn(*EVERYTHING["extraVolumes"], servers["template"]["spec"]["volumes"])
        self.assertIn(*EVERYTHING["extraVolumeMounts"], servers["template"]["spec"]["containers"][0]["volumeMounts"])
        self.assertEqual(servers["volumeClaimTemplates"][0]["spec"]["storageClassName"], "fast")
        self.assertEqual(objects["PersistentVolumeClaim", "shop-conclave-backups"]["spec"]["storageClassName"], "shared")
        self.assertEqual(objects["Service", "shop-conclave"]["spec"]["loadBalancerSourceRanges"], ["192.0.2.0/24"])

    def test_a_released_image_keeps_its_registry_and_its_addresses(self):
        objects = rendered({"global": EVERYTHING["global"], "image": {"repository": "own.example.org/conclave", "tag": "0.4.0"}})
        self.assertEqual({each["spec"]["containers"][0]["image"] for each in pods_of(objects).values()},
                         {"own.example.org/conclave:0.4.0"})
        self.assertNotIn("::", configuration(objects))

    def test_openshift_assigns_the_ids_only_on_request(self):
        ids, on_openshift = {"runAsUser", "runAsGroup", "fsGroup"}, ["--api-versions=security.openshift.io/v1"]
        for mode, flags, kept in (("force", [], set()), ("auto", on_openshift, set()), ("auto", [], ids),
                                  (None, on_openshift, ids)):
            values = {**EVERYTHING, "global": {"compatibility": {"openshift": {"adaptSecurityContext": mode}}}}
            for pod in pods_of(rendered(values, flags=flags)).values():
                self.assertEqual(ids & pod["spec"]["securityContext"].keys(), kept)

    def test_the_alerts_are_valid_and_concern_only_their_release(self):
        objects = rendered(EVERYTHING)
        rules = objects["PrometheusRule", "shop-conclave"]["spec"]
        (self.scratch / "rules").write_text(yaml.safe_dump(rules))
        run("promtool", "check", "rules", self.scratch / "rules")
        job = objects["ServiceMonitor", "shop-conclave"]["spec"]["endpoints"][0]["relabelings"][0]["replacement"]
        for rule in rules["groups"][0]["rules"]:
            self.assertEqual(set(re.findall('job="(.*?)"', rule["expr"])), {job})
            is_of_cluster = rule["alert"] in ("ConclaveBackupOverdue", "ConclaveAlarmRaised")
            self.assertIn("and on (job)" if is_of_cluster else "and on (instance)", rule["expr"])
        self.assertEqual(json.loads(objects["ConfigMap", "shop-conclave-dashboard"]["data"]["conclave.json"]),
                         json.loads((ROOT / "conf/grafana-dashboard.json").read_text()))

    def test_the_pods_mount_the_secrets_of_cert_manager_and_these_name_the_servers(self):
        objects = rendered(EVERYTHING)
        volumes = {each["name"]: each for each in objects["StatefulSet", "shop-conclave"]["spec"]["template"]["spec"]["volumes"]}
        domain, = set(re.findall(r"=[\w-]+(.*):2888", objects["ConfigMap", "shop-conclave-members"]["data"]["members.cfg"]))
        for side in ("servers", "clients"):
            asked = objects["Certificate", f"shop-conclave-{side}"]["spec"]
            self.assertEqual(asked["secretName"], volumes[side]["secret"]["secretName"])
            self.assertIn("*" + domain, asked["dnsNames"])

    def test_the_parent_chart_of_the_manual_gets_the_addresses(self):
        section = (ROOT / "docs/kubernetes.md").read_text().partition("## As a dependency")[2]
        blocks = dict(re.findall(r"```yaml\n# (\S+)\n(.*?)```", section, re.DOTALL))
        blocks["Chart.yaml"] += "apiVersion: v2\nname: shop\nversion: 1.0.0\n"
        shutil.copytree(CHART, self.scratch / "conclave/conf/helm/conclave")
        (self.scratch / "shop/templates").mkdir(parents=True)
        for name, text in blocks.items():
            (self.scratch / "shop" / name).write_text(text)
        run(helm_program(), "dependency", "update", self.scratch / "shop", env={"HOME": str(self.scratch)})
        self.assertEqual(rendered({}, chart=self.scratch / "shop")["ConfigMap", "shop-addresses"]["data"],
                         {"ZK_HOST": "shop-conclave.prod.svc:2181", "ETCD_ENDPOINTS": "http://shop-conclave.prod.svc:2379"})

    def test_a_pod_takes_only_its_own_volume_and_leaves_another_unchanged(self):
        def prepare(pod, servers):
            variables = {**os.environ, "DATA": str(self.scratch), "FIRST_ID": "1", "POD": pod, "SERVERS": servers}
            return run("bash", CHART / "scripts/prepare.sh", env=variables, check=False).stderr

        self.assertEqual(prepare("a-1", "a-servers"), "")
        (self.scratch / "conclave").mkdir()
        self.assertEqual(prepare("a-1", "a-servers.prod"), "")
        self.assertIn("another release, whose Service is a-servers.prod", prepare("b-1", "b-servers.prod"))
        self.assertIn("another release", prepare("a-1", "a-servers.prod2"))
        self.assertIn("server 2, and this is server 1", prepare("a-0", "a-servers.prod"))
        self.assertEqual([(self.scratch / each).read_text() for each in ("myid", "release")], ["2\n", "a-servers.prod\n"])

    def test_a_server_without_a_leader_does_not_replace_a_newer_backup(self):
        def back_up(name, zxid):
            manifest = json.dumps({"cluster": "ab", "series": [{"snapshot": {"zxid": zxid}}]}, indent=2)
            variables = {**os.environ, "NAME": "shop", "REPLICAS": "1", "SCHEME": "", "DOMAIN": "test", "KEEP": "1",
                         "CLAIM": str(self.scratch), "TAKEN": name, "MANIFEST": manifest}
            script = LEADERLESS_POD + (CHART / "scripts/back-up.sh").read_text()
            return run("bash", "-c", script, env=variables, check=False)

        def backups():
            return sorted(each.name for each in self.scratch.glob("2*")), os.readlink(self.scratch / "latest")

        first, second = "20270101T000000Z", "20270102T000000Z"
        self.assertEqual(back_up(first, "0x10000000f").returncode, 0)
        refusal = back_up(second, "0x100000009")
        self.assertEqual(refusal.returncode, 1)
        self.assertIn(f"older data than the backup {first}", refusal.stderr)
        self.assertEqual(backups(), ([first], first))
        self.assertEqual(back_up(second, "0x10000000f").returncode, 0)
        self.assertEqual(backups(), ([second], second))


if __name__ == "__main__":
    CONCLAVED = sys.argv.pop(1)
    for each in (3, 4):
        helm_program(each)  # ends the test as skipped if it cannot be installed
    unittest.main()
