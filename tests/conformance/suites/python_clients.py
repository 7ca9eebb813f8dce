"""kafka-python's own tests, and scenarios for the Python clients whose source distributions have none."""

import importlib.metadata
import sys

import fetch
import layouts
import outputs
from model import CACHE, HERE, KAFKA_VERSION, Job, Suite

PYTEST = ["pytest==9.2.0", "pytest-timeout==2.4.0"]


def install_pytest():
    fetch.cached("pytest", PYTEST, lambda folder: fetch.pip("install", "--target", folder, *PYTEST))


def pytest_job(name, file, environment, directory, *options):
    def command(only):
        return [sys.executable, "-B", "-m", "pytest", "-v", "--timeout=120", "--timeout-method=signal",
                "--disable-warnings", "-p", "no:cacheprovider", "-o", "log_level=WARNING", "--rootdir", directory,
                *options,
                *([f"{file}::{case}" for case in only] or [file])]

    return Job(name, command, outputs.pytest, {"PYTHONPATH": CACHE / "pytest", **environment}, directory, seconds=600)


class KafkaPython(Suite):
    name = client = "kafka-python"
    version = "3.0.13"
    tests = "its own"
    layout = layouts.PYTHON
    left_out = {"unit tests": "use no broker", "SSL and SASL tests": "start brokers from a Kafka installation",
                "test_create_partitions": "needs a broker with the id 0"}
    source = CACHE / name / f"kafka_python-{version}"

    def prepare(self):
        install_pytest()
        fetch.cached(self.name, self.version, self.download)

    def download(self, folder):
        fetch.pip("download", "--no-deps", "--no-binary", self.name, "--dest", folder, f"{self.name}=={self.version}")
        fetch.unpack(folder / f"{self.source.name}.tar.gz",
                     "27161a9f5e0620eb6ec88324e0b3bd16e86d85d204bd29f8b5e8da351f6d11d0")
        # The distribution lacks these two files. With an external broker, the tests only construct ExternalService.
        (self.source / "test/__init__.py").touch()
        (self.source / "test/service.py").write_text(
            "ExternalService = lambda host, port: None\nSpawnedService = None\n")

    def jobs(self):
        environment = {"KAFKA_URI": f"kafka://{self.layout.host}:{self.layout.port(1)}",
                       "KAFKA_VERSION": KAFKA_VERSION, "KAFKA_ROOT": self.source}  # any folder that exists
        return [pytest_job(part, f"test/integration/test_{part}_integration.py", environment, self.source,
                           "-k", "not test_create_partitions")
                for part in ("admin", "consumer", "producer")]


class PythonScenarios(Suite):
    tests = "our scenarios"
    layout = layouts.DEFAULT

    def __init__(self, package):
        self.name = self.client = package
        self.version = importlib.metadata.version(package)

    def prepare(self):
        install_pytest()

    def jobs(self):
        environment = {"BOOTSTRAP": self.layout.bootstrap, "SASL_BOOTSTRAP": self.layout.sasl_bootstrap,
                       "SCRAM_512_USER": ":".join(layouts.SCRAM_512_USER)}
        return [pytest_job("scenarios", f"{self.name.replace('-', '_')}_scenarios.py", environment, HERE / "scenarios")]


SUITES = [KafkaPython(), PythonScenarios("confluent-kafka"), PythonScenarios("aiokafka")]
