"""The integration tests in the Go modules of franz-go, Sarama and kafka-go."""

import re
from pathlib import Path

import clusters
import fetch
import layouts
import outputs
from model import CACHE, KAFKA_VERSION, Job, Suite


class GoSuite(Suite):
    tests = "its own"
    module: str
    checksum: str
    packages = (".",)
    build_options = ()
    run_options = ()
    environment = {}
    files = "*_test.go"
    uses_broker = ""  # matches the text of a test function that connects to a broker

    def prepare(self):
        fetch.cached(self.name, [self.checksum, self.packages], self.build)

    def build(self, folder):
        source = fetch.go_module(self.module, f"v{self.version}", self.checksum, folder)
        (folder / "source").symlink_to(source)
        # The module cache is read-only, and Go wants to update the `go` line of older modules.
        for name in ("go.mod", "go.sum"):
            (folder / name).write_text(Path(source, name).read_text())
        for package in self.packages:
            fetch.run("go", "test", "-c", "-vet=off", "-gcflags=-N -l", "-ldflags=-s -w", *self.build_options,
                      "-mod=mod", f"-modfile={folder}/go.mod", "-o", self.program(package), package, directory=source)

    def program(self, package):
        return CACHE / self.name / f"{Path(package).name or 'root'}.test"

    def tests_of(self, package):
        left_out = {name for names in self.left_out for name in names.split(", ")}
        return [match[1] for file in sorted((CACHE / self.name / "source" / package).glob(self.files))
                for match in re.finditer(r"^func (Test\w+)\(t \*testing\.T\).*?^}", file.read_text(), re.S | re.M)
                if re.search(self.uses_broker, match[0]) and match[1] not in left_out]

    def job(self, name, package, tests, seconds=300):
        def command(only):
            names = {case.partition("/")[0] for case in only} or tests
            return [self.program(package), "-test.v", "-test.parallel=8", f"-test.timeout={seconds - 10}s",
                    f"-test.run=^({'|'.join(sorted(names))})$", *self.run_options]

        # The empty PATH keeps the tests from starting docker.
        return Job(name, command, outputs.go_test, {"PATH": "/nonexistent", **self.environment},
                   CACHE / self.name / "source" / package, seconds)

    def jobs(self):
        """One process for each test, because a panic ends the process."""
        return [self.job(test, package, [test]) for package in self.packages for test in self.tests_of(package)]


class FranzGo(GoSuite):
    name = client = "franz-go"
    tests = "its own, with `group.protocol=consumer` and share groups"
    module, version = "github.com/twmb/franz-go", "1.22.6"
    checksum = "h1:jcKpJq+Vr1yKHyng0neftDKT09DN8wQLmm+CCbVVU4w="
    layout = layouts.DEFAULT
    packages = ("./pkg/kgo",)
    uses_broker = r"newTestClient|tmpTopic|adm\(\)|scramSeeds"
    environment = {"KGO_SEEDS": layout.bootstrap, "KGO_TEST_RF": 2, "KGO_TEST_RECORDS": 5000,
                   "KGO_TEST_MAX_TOPIC_PARTS": 7, "KGO_LOG_LEVEL": "none",
                   "KGO_TEST_SCRAM": ":".join(layouts.SCRAM_256_USER), "KGO_TEST_SCRAM_SEEDS": layout.sasl_bootstrap}
    left_out = {"unit tests": "use no broker; the ETL tests run with 5,000 records instead of 500,000",
                "TestOAuthAuth": "needs a broker that accepts unsigned tokens"}


class Sarama(GoSuite):
    name, client = "sarama", "Sarama"
    module, version = "github.com/IBM/sarama", "1.63.0"
    checksum = "h1:/6+VW+pFipC/3mBf+z8/+ZDJQ3Ex/OELCpDo5T+Ww98="
    layout = layouts.PROXIED
    build_options = ("-tags=functional",)
    files = "functional_*_test.go"
    environment = {"TOXIPROXY_ADDR": f"http://{clusters.TOXIPROXY}", "KAFKA_VERSION": KAFKA_VERSION}
    left_out = {"unit tests": "use no broker",
                "TestConsumerFetchFollowerFailover, TestFuncAdminListConsumerGroupOffsets, "
                "TestFuncIdempotentBufferedSequence, TestFuncJavaInteropCooperativeRebalance, "
                "TestFuncTxnProduceWithBrokerFailure, TestJavaConsumerCompressionRoundTrip, "
                "TestJavaMurmur2PartitionerInterop, TestJavaProducerCompressionRoundTrip": "need Docker"}

    def jobs(self):
        """One process: the tests share their topics and proxies."""
        return [self.job("functional", ".", self.tests_of("."), seconds=1200)]


class KafkaGo(GoSuite):
    name = client = "kafka-go"
    module, version = "github.com/segmentio/kafka-go", "0.4.51"
    checksum = "h1:JgDPPG75tC1rWIS2Me6MwcvXJ6f49UQ4HjAOef71Hno="
    layout = layouts.SINGLE
    packages = (".", "./sasl")
    uses_broker = r"newLocalClient|makeTopic|Dial\w*\(.*:909[23]|testConnect|testDialer|testWriter"
    run_options = ("-test.skip=TestReaderConsumerGroup/(verify_offset_committed|commits_on_close)",)
    environment = {"KAFKA_VERSION": KAFKA_VERSION, "KAFKA_SKIP_NETTEST": 1}
    left_out = {"unit tests, TestErrorCannotConnect, TestErrorCannotConnectGroupSubscription": "use no broker",
                "three subtests of TestReaderConsumerGroup": "their helper calls a nil function, with any broker",
                "nettest in TestConn": "kafka-go's own CI skips it on Kafka 2.8 and later"}


SUITES = [FranzGo(), Sarama(), KafkaGo()]
