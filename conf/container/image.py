#!/usr/bin/env python3
"""Makes an image that `docker load` and `podman load` read: image.py LAYER SETTINGS IMAGE [TAG]

LAYER is a tar file with the whole file system, SETTINGS a JSON file with the user, the command and so on.
"""

import hashlib
import io
import json
import os
import sys
import tarfile
import time
from pathlib import Path

NAME = "conclave:latest"


def digest_of(path: Path) -> str:
    digest = hashlib.sha256()
    with path.open("rb") as file:
        while part := file.read(1 << 20):
            digest.update(part)
    return digest.hexdigest()


def add_text(archive: tarfile.TarFile, name: str, text: bytes) -> None:
    entry = tarfile.TarInfo(name)
    entry.size = len(text)
    archive.addfile(entry, io.BytesIO(text))


def main() -> None:
    layer, settings, image = (Path(each) for each in sys.argv[1:4])
    tag = sys.argv[4] if len(sys.argv) > 4 else NAME
    machine = {"x86_64": "amd64", "aarch64": "arm64"}.get(os.uname().machine, os.uname().machine)
    configuration = json.dumps({
        "architecture": machine,
        "os": "linux",
        "created": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        "config": json.loads(settings.read_text(encoding="utf-8")),
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest_of(layer)}"]},
    }).encode()
    name = hashlib.sha256(configuration).hexdigest() + ".json"
    manifest = [{"Config": name, "RepoTags": [tag], "Layers": ["layer.tar"]}]
    with tarfile.open(image, "w") as archive:
        archive.add(layer, "layer.tar")
        add_text(archive, name, configuration)
        add_text(archive, "manifest.json", json.dumps(manifest).encode())


if __name__ == "__main__":
    main()
