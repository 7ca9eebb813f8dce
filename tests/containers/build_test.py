"""The Dockerfile and deploy/build_in_container.sh under podman. It compiles everything once.

    PYTHONPATH=tests/harness:tests/package python3 tests/containers/build_test.py [Dockerfile|ContainerBuild]

Nothing is pulled: a minimal Debian 12 from this machine's apt sources stands for debian:12-slim, and with this
machine's micromamba for mambaorg/micromamba:debian12.
"""

import functools
import os
import re
import shutil
import subprocess
from pathlib import Path

import debian_root
import harness
import podman
from podman import execute, output

ROOT = Path(harness.ROOT)


def import_image(archive, name):
    output("podman", "import", f"--change=ENV=PATH={debian_root.PATH}", archive, name, seconds=600)


@functools.cache
def import_debian():
    import_image(debian_root.base_archive("bookworm"), "docker.io/library/debian:12-slim")
    root = debian_root.DebianRoot("bookworm", podman.new_directory())
    root.add_micromamba()
    archive = podman.new_directory() / "root.tar"
    output("tar", "-cf", archive, "-C", root.path, ".", seconds=600)
    import_image(archive, "docker.io/mambaorg/micromamba:debian12")


class BuildTest(podman.PodmanTest):
    def setUp(self):
        import_debian()

    def assert_serves_a_record(self, image):
        # The builds use the machine's network, for apt. A node must not.
        node = self.start("--network=none", "--volume=/var/lib/kafka/data", image).wait_for()
        self.assertEqual(node.output("id", "-u"), "999\n")
        node.output("/usr/bin/kafka-console-producer", "--bootstrap-server=localhost:9092", "--topic=events",
                    stdin="first\n")
        self.assertEqual(node.output("/opt/kafka/bin/kafka-console-consumer.sh", "--bootstrap-server=localhost:9092",
                                     "--topic=events", "--from-beginning", "--max-messages=1"), "first\n")
        node.output("test", "-d", "/var/lib/kafka/data/events-0")
        self.assertEqual(node.stop(), 0)
        self.start("--network=none", image, "/etc/confluent/docker/run").wait_for()


class Dockerfile(BuildTest):
    def build(self, context):
        output("podman", "build", "--pull-never", "--network=host", "-f", ROOT / "deploy/compose/Dockerfile",
               "-t", context.name.lower() + "image", context, seconds=900)
        return context.name.lower() + "image"

    def test_with_the_deb(self):
        out = podman.new_directory()
        output(ROOT / "deploy/package.sh", "--only=deb", "--fast", "--bin", harness.binaries(), "--out", out,
               seconds=900)
        self.assert_serves_a_record(self.build(out))

    def test_with_the_binaries_as_in_bazel_bin(self):
        context = podman.new_directory()
        for name in ("barnabas", "barnabas-broker", "barnabas-controller"):
            (context / harness.BINARIES[name]).mkdir()
            shutil.copy(Path(harness.binaries(), name), context / harness.BINARIES[name])
        gcc = output(ROOT / "deploy/gcc.sh").strip()
        shutil.copy(output(gcc, "-print-file-name=libstdc++.so.6").strip(), context / "cli")
        self.assert_serves_a_record(self.build(context))


class ContainerBuild(BuildTest):
    def setUp(self):
        super().setUp()
        self.checkout = podman.new_directory() / "with space"
        for name in output("git", "-C", ROOT, "ls-files", "-co", "--exclude-standard").splitlines():
            if os.path.lexists(ROOT / name):
                (self.checkout / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, self.checkout / name, follow_symlinks=False)
        self.command = ["env", "CONTAINER_ENGINE=podman", self.checkout / "deploy/build_in_container.sh"]

    def test_a_failed_build_leaves_nothing(self):
        (self.checkout / "bazel-out").touch()
        (self.checkout / "deploy/package.sh").write_text("#!/bin/sh -e\nls .bazelrc\n[ ! -e bazel-out ]\nexit 7\n")
        self.assertEqual(execute(*self.command).returncode, 7)
        self.assertEqual(list((self.checkout / "dist").iterdir()), [])

    def test_its_last_lines_name_binaries_and_an_image_that_work(self):
        printed = subprocess.run(self.command, stdout=subprocess.PIPE, text=True, check=True, timeout=7200).stdout
        version = output(self.checkout / re.search(r"--bin (\S+)", printed)[1] / "barnabas", "version").split()[-1]
        output("podman", "load", "-i", self.checkout / re.search(r"podman load -i (\S+)", printed)[1], seconds=300)
        self.assert_serves_a_record(f"barnabas:{version}")


if __name__ == "__main__":
    podman.main(host_network=True)
