# SPDX-License-Identifier: Apache-2.0
"""The product's image, and test images that are one small layer on the base image that every node has."""

import hashlib
import io
import json
import re
import tarfile
from pathlib import Path

import cache

OCI = "application/vnd.oci.image"
PAUSE = "localhost/pause:nodes"
LAUNCHER = "virt-launcher:standin"  # tests/launcher/standin/launcher_pod.go


def add_file(archive, name, data, mode=0o644):
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(data), mode
    archive.addfile(entry, io.BytesIO(data))


def add_blob(archive, kind, data):
    digest = hashlib.sha256(data).hexdigest()
    add_file(archive, f"blobs/sha256/{digest}", data)
    return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest}", "size": len(data)}


def layer_of(programs, links):
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        for name, file in programs.items():
            add_file(archive, name, Path(file).read_bytes(), 0o755)
        for name, target in links.items():
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            archive.addfile(entry)
    return layer.getvalue()


def write_image(file, name, programs, links=None, entrypoint=None):
    """Writes an OCI archive. `programs` maps paths in the image to files."""
    layout = cache.base_image()

    def read(descriptor):
        return json.loads((layout / "blobs" / descriptor["digest"].replace(":", "/")).read_text())

    manifest = read(json.loads((layout / "index.json").read_text())["manifests"][0])
    config = read(manifest["config"])
    with tarfile.open(file, "w") as archive:
        layer = add_blob(archive, "layer.v1.tar", layer_of(programs, links or {}))
        config["rootfs"]["diff_ids"].append(layer["digest"])
        config.pop("history", None)
        config["config"]["Entrypoint"] = entrypoint
        manifest["layers"].append(layer)
        manifest["config"] = add_blob(archive, "config.v1+json", json.dumps(config).encode())
        top = add_blob(archive, "manifest.v1+json", json.dumps(manifest).encode())
        top["annotations"] = {"io.containerd.image.name": name}
        add_file(archive, "index.json", json.dumps({"schemaVersion": 2, "manifests": [top]}).encode())
        add_file(archive, "oci-layout", b'{"imageLayoutVersion": "1.0.0"}')
    return file


def write_placeholder(file, name):
    """An empty image in Docker's format, whose short name containerd completes as it does for a pod."""
    with tarfile.open(file, "w") as archive:
        add_file(archive, "config.json", b'{"architecture": "", "os": "linux", "rootfs": {"type": "layers"}}')
        add_file(archive, "manifest.json", json.dumps([{"Config": "config.json", "RepoTags": [name], "Layers": []}]).encode())
    return file


def product_name(manifests):
    """The image that the manifests ask for."""
    return re.search(r"image: (\S+)", cache.run("kubectl", "kustomize", manifests)).group(1)


def write_product(folder, bin_folder):
    """Builds the default image. Returns its archive and its name."""
    name = product_name(cache.ROOT / "daemonset/base")
    version = name.split(":")[1]
    cache.run(cache.ROOT / "packaging/images/build", bin_folder, folder, version, "default")
    return folder / f"virt-scout-{version}.oci.tar", name


def write_launcher(file, name, standin):
    links = dict.fromkeys(("usr/bin/virt-launcher-monitor", "usr/bin/virt-tail", "usr/libexec/virtiofsd", "usr/bin/virsh",
                           "usr/bin/virt-handler", "usr/bin/virt-api", "usr/bin/virt-controller"), "/usr/bin/launchers")
    return write_image(file, name, {"usr/bin/launchers": standin}, links)


def write_pause(file):
    return write_image(file, PAUSE, {}, {"pause": "/usr/bin/sleep"}, ["/pause", "infinity"])
