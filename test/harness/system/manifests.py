"""Reads the manifests in conf/kubernetes, and checks objects against the models of the Kubernetes API."""

import re
import sys

from harness import ROOT

try:
    import yaml
    from kubernetes.client import models
except ImportError:
    print("skipped: kubernetes is missing")
    sys.exit(77)

CONF = ROOT / "conf"
PLAIN_TYPES = {"str": str, "bytes": str, "int": int, "bool": bool, "object": object}


def problems(kind, value, place):
    """Differences between `value` and the schema of `kind`, each with its place."""
    container = re.fullmatch(r"(List\[|Dict\[str, )(.*)\]", kind)
    if kind in PLAIN_TYPES:
        if not isinstance(value, PLAIN_TYPES[kind]):
            yield f"{place}: {value!r} is no {kind}"
    elif container:
        if not isinstance(value, list if container[1] == "List[" else dict):
            return (yield f"{place}: {value!r} is no {kind}")
        pairs = enumerate(value) if isinstance(value, list) else value.items()
        for key, each in pairs:
            yield from problems(container[2], each, f"{place}[{key}]")
    else:
        yield from problems_of_object(getattr(models, kind), value, place)


def problems_of_object(model, value, place):
    attributes = {name: attribute for attribute, name in model.attribute_map.items()}
    known = {}
    for name, each in value.items():
        if name not in attributes:
            yield f"{place}: there is no field {name}"
            continue
        known[attributes[name]] = each
        yield from problems(model.openapi_types[attributes[name]], each, f"{place}.{name}")
    try:
        model(**known)
    except ValueError as error:  # a required field is missing, or a value is none of those allowed
        yield f"{place}: {error}"


def objects():
    for file in sorted((CONF / "kubernetes").glob("*.yaml")):
        yield from yaml.safe_load_all(file.read_text(encoding="utf-8"))


def pod():
    return next(each for each in objects() if each["kind"] == "StatefulSet")["spec"]["template"]
