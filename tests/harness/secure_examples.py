"""Runs an example on secured clusters, without a change to it (secure_mode.py)."""

import os
import sys
from pathlib import Path

import harness
import secure_clients


def patch():
    sys.path.insert(0, harness.ROOT)
    from examples.scaffold import example, servers

    def start(self, owner, name="barnabas", nodes=3, settings=(), registry=False):
        settings = dict(one.split("=", 1) for one in settings)
        settings |= {"group.initial.rebalance.delay.ms": 0, "auto.create.topics.enable": "false"}
        os.environ["TEST_TMPDIR"] = str(owner.directory)
        cluster = harness.Barnabas(nodes, nodes, settings)
        # deploy/cluster.sh restarts the nodes, and knows only what is saved.
        cluster.settings = {**cluster.file_defaults(), **settings}
        if registry:
            cluster.enable_registry()
            self.registry = cluster.registry_urls
            owner.environment["BARNABAS_SECURE_REGISTRY"] = "1"
        cluster.save()
        self.example, self.directory = owner, Path(cluster.directory)
        owner.cleanup.callback(self._stop)
        cluster.up()
        owner.environment |= {key: os.environ[key] for key in (secure_clients.DIRECTORY, "BARNABAS_CONFIG")}
        first = cluster.of("broker")[0].port
        servers.Cluster.__init__(self, owner, range(first, first + nodes))
        self.environment["BARNABAS_CONTROLLERS"] = cluster.controllers
        print(f"{name} runs at {self.bootstrap}, secured")

    def render(self, template, plain=example.Example.render, **values):
        """Connect and MirrorMaker create and configure topics."""
        path = plain(self, template, **values)
        prefixes = {"worker.properties": ("", "producer."), "mirror-maker.properties": ("",)}.get(template, ())
        with path.open("a") as file:
            file.writelines(f"{prefix}{key}={value}\n" for prefix in prefixes
                            for key, value in secure_clients.java("operator").items())
        return path

    def java(owner, main, *arguments, plain=servers.java):
        is_application = str(main).endswith(".java")
        return plain(owner, main, *arguments, *([secure_clients.java_file("app")] if is_application else []))

    servers.Barnabas.__init__, example.Example.render, servers.java = start, render, java
