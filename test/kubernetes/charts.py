"""Renders the Helm chart."""

import json

import yaml

from cluster import helm_program, run
from harness import ROOT

CHART = ROOT / "conf/helm/conclave"

EVERYTHING = {
    "replicas": 5, "observers": 2, "image": {"pullSecrets": ["pull"]},
    "tls": {"servers": {"issuer": {"name": "ca"}},
            "clients": {"issuer": {"name": "ca"}, "requireCertificate": True, "tenants": ["red"]}},
    "logins": {"zookeeper": "jaas", "etcd": "root"}, "admin": {"secret": "token"}, "persistence": {"storageClass": "fast"},
    "backup": {"enabled": True, "volumes": [{"name": "keys", "secret": {"secretName": "keys"}}],
               "upload": {"image": "uploader", "volumeMounts": [{"name": "keys", "mountPath": "/keys"}]}},
    "restore": {"claim": "old"}, "monitoring": {"enabled": True, "labels": {"release": "prometheus"}},
    "networkPolicy": {"enabled": True, "clients": [{"podSelector": {}}], "metrics": [{"namespaceSelector": {}}]},
    "nodeSelector": {"disk": "fast"}, "tolerations": [{"operator": "Exists"}], "priorityClassName": "high",
    "podLabels": {"team": "a"}, "podAnnotations": {"note": "b"}, "commonLabels": {"owner": "b", "app.kubernetes.io/name": "x"},
    "service": {"annotations": {"note": "c"}, "type": "LoadBalancer", "loadBalancerSourceRanges": ["192.0.2.0/24"]},
    "global": {"imageRegistry": "mirror.example.org", "imagePullSecrets": ["pull", {"name": "shared"}], "storageClass": "shared"},
    "serviceAccount": {"create": True, "annotations": {"role": "d"}},
    "jobAnnotations": {"job": "e"}, "jobPodAnnotations": {"pod": "f"},
    "extraVolumes": [{"name": "keytab", "secret": {"secretName": "keytab"}}],
    "extraVolumeMounts": [{"name": "keytab", "mountPath": "/keytab"}],
}


def template(values, name="shop", chart=CHART, major=3, check=True, flags=()):
    return run(helm_program(major), "template", name, chart, "--namespace=prod", "--values=-", *flags,
               input=json.dumps(values), check=check)


def rendered(values, **options):
    """The objects by kind and name."""
    found = filter(None, yaml.safe_load_all(template(values, **options).stdout))
    return {(each["kind"], each["metadata"]["name"]): each for each in found}
