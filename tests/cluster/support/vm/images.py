"""The container images that a machine imports, since it cannot reach a registry."""
import pathlib
import re
import shlex
import shutil
import tempfile

import containers
from case import NEEDED, programs
from containers import output_of
from vm.machine import HEARTBEAT_MS

# The health check, the manifest, `kubectl cp` and the tests run these.
TOOLS = ("sh", "curl", "sleep", "tar", "test", "env")


def delete_unused_files(root: pathlib.Path) -> None:
    """A machine takes minutes to import all of Debian's files. image_test.py runs the whole image."""
    used = [f"/usr/bin/{name}" for name in (*NEEDED, *TOOLS)]
    used += re.findall(r"(/\S+) \(", output_of("chroot", root, "ldd", *used))
    kept = {root / path.lstrip("/") for path in output_of("chroot", root, "realpath", *used).split()}
    for folder in ("usr/share", "var/lib", "var/cache"):
        shutil.rmtree(root / folder)
    for path in list((root / "usr").rglob("*")):
        if not path.is_symlink() and path.is_file() and path not in kept:
            path.unlink()


def export_images(files: pathlib.Path) -> None:
    """Writes bellwether.tar from deploy/Dockerfile, and pause.tar, whose process holds the namespaces of a pod."""
    with tempfile.TemporaryDirectory(prefix="bellwether-image-") as name:
        folder = pathlib.Path(name)
        for program in NEEDED:
            output_of("strip", "-o", folder / program, programs() / program)
        containers.pack(folder, folder / "archives")
        builder = containers.Builder(folder, containers.libraries_of(folder))
        root, config = builder.build(folder / "archives")
        delete_unused_files(root)
        built = builder.buildah("containers", "--quiet")
        # With the heartbeat in the image, the Compose file and the manifest need no change.
        builder.buildah("config", "--env", f"BELLWETHER_HEARTBEAT={HEARTBEAT_MS}", built)
        # At their usual interval, three health checks would take all of the machine's time.
        builder.buildah("config", "--healthcheck", shlex.join(config["Healthcheck"]["Test"]),
                        "--healthcheck-interval", "3m", "--healthcheck-timeout", "2m", built)
        builder.buildah("commit", "--squash", "--format", "docker", built, "bellwether")
        pause = builder.buildah("from", "scratch")
        output_of("cp", "--parents", "/bin/sleep", *re.findall(r"/\S+", output_of("ldd", "/bin/sleep")),
                  builder.buildah("mount", pause))
        builder.buildah("config", "--cmd", "/bin/sleep infinity", pause)
        builder.buildah("commit", pause, "pause")
        for image in ("bellwether", "pause"):
            builder.buildah("push", image, f"docker-archive:{files}/{image}.tar:{image}:latest")
