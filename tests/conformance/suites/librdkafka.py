"""librdkafka's own tests, of Debian's version and of the newest whose sources a package has.

The library is not compiled. The tests link to Debian's, or to the one in a confluent-kafka wheel.
"""

import concurrent.futures
import functools
import os
import re
from pathlib import Path

import fetch
import layouts
import outputs
from model import CACHE, KAFKA_VERSION, Job, Suite

WHEEL = "confluent-kafka==2.16.2"  # has the librdkafka of NEWEST
# Replaces the output of ./configure.
CONFIG = "".join(f"#define {name} 1\n" for name in (
    "WITH_SOCKEM", "WITH_SSL", "WITH_ZLIB", "WITH_ZSTD", "WITH_SNAPPY", "HAVE_ATOMICS_32", "HAVE_ATOMICS_32_ATOMIC",
    "HAVE_ATOMICS_64", "HAVE_ATOMICS_64_ATOMIC", "HAVE_STRNDUP", "HAVE_STRERROR_R", "HAVE_STRCASESTR",
    "HAVE_GETRUSAGE")) + (
    "#define ATOMIC_OP32(OP1, OP2, PTR, VAL) __atomic_##OP1##_##OP2(PTR, VAL, __ATOMIC_SEQ_CST)\n"
    "#define ATOMIC_OP64 ATOMIC_OP32\n#define ATOMIC_OP ATOMIC_OP32\n")
SUPPORT = ["tests/test.c", "tests/testcpp.cpp", "tests/rusage.c", "tests/sockem.c", "tests/sockem_ctrl.c",
           "src/tinycthread.c", "src/tinycthread_extra.c", "src/rdlist.c"]
# These run one process for each subtest: they are long, and a failure would hide the subtests after it.
SPLIT = re.compile(r"0081|0089|0102|0103|0113|01[78]")
# This subtest takes five minutes, so each of its variations is a job.
VARIATIONS = {"u_multiple_subscription_changes": [f"subscription_variation: {number}" for number in range(3)]}
# By the beginning of a test's name, or by a part of a subtest's name after `/`.
NOT_RUN = {
    "0016": "needs JMX",
    "0038, 0174, /high_volume, /scale_, /many_topics, /15_topics, /chaos": "load tests",
    "0097, 0126, 0135, 0142": "need a TLS or SASL setup of their own",
    "0098, /o_java_interop": "run Java programs from a Kafka installation",
    "0101": "needs RapidJSON",
}
LEFT_OUT = {"local and mock tests": "use no broker", **NOT_RUN}


@functools.cache
def functions_of(source):
    pattern = r"^(?:[a-z][\w *]*?[ *])?(\w+)\([^;{]*?\)\s*\{\n.*?^\}"
    return {match[1]: match[0] for match in re.finditer(pattern, source, re.S | re.M)}


def subtests_of(function, functions):
    """The functions with a SUB_TEST that `function` calls, directly or through others."""
    found = []
    for called in dict.fromkeys(re.findall(r"(\w+)\(", functions[function])):
        if called in functions and called != function:
            found += [called] if "SUB_TEST" in functions[called] else subtests_of(called, functions)
    return list(dict.fromkeys(found))


def is_left_out(name):
    return any(word[1:] in name.partition("/")[2] if word.startswith("/") else name.startswith(word)
               for words in NOT_RUN for word in words.split(", "))


class Release:
    def __init__(self, version, source, download, libraries):
        self.version, self.download, self.libraries = version, download, libraries
        self.source = CACHE / f"librdkafka-{version}" / source
        self.runner = CACHE / f"librdkafka-{version}-build" / "test-runner"

    @functools.cached_property
    def table(self):
        """{test: its row in test.c}"""
        text = (self.source / "tests/test.c").read_text().partition("struct test tests[]")[2].partition("{NULL}")[0]
        return {re.match(r"\s*(\w+)", row)[1]: row for row in text.split("_TEST(")[1:]}

    @functools.cached_property
    def tests(self):
        """{test: its source file} of those that use a broker."""
        return {name: next((self.source / "tests").glob(f"{name[:4]}-*.c*")) for name, row in self.table.items()
                if not re.search(r"TEST_F_LOCAL|TEST_F_MANUAL|_mock", row) and not is_left_out(name)}

    def prepare(self):
        fetch.cached(f"librdkafka-{self.version}", self.version, self.download)
        fetch.cached(self.runner.parent.name, [CONFIG, SUPPORT, list(self.tests), self.libraries(self)], self.build)
        # Some tests call Kafka's scripts. The drop-in tools stand for them on both systems.
        tools = self.runner.parent / "bin"
        tools.mkdir(exist_ok=True)
        for name in ("kafka-topics.sh", "kafka-acls.sh"):
            (tools / name).unlink(missing_ok=True)
            (tools / name).symlink_to(Path(os.environ["BARNABAS_BIN"]) / "barnabas")

    def build(self, folder):
        (self.source / "config.h").write_text(CONFIG)
        # test.c refers to every test, also to those that are not compiled.
        (folder / "absent.c").write_text(
            "".join(f"__attribute__((weak)) int main_{name}(void) {{ return 1; }}\n" for name in self.table))
        libraries = self.libraries(self)
        sources = {folder / "absent.c", *self.tests.values(), *(self.source / name for name in SUPPORT),
                   *(path for path in libraries if isinstance(path, Path))}

        def compiled(source):
            output = folder / f"{source.name}.o"
            # librdkafka's tests are written in older dialects than the compiler's defaults.
            dialect = ["-std=gnu17", "-fpermissive"] if source.suffix == ".c" else ["-std=gnu++17"]
            fetch.run("gcc", "-O0", "-w", *dialect, f"-I{self.source}/src", f"-I{self.source}/src-cpp",
                      "-c", source.name, "-o", output, directory=source.parent)  # topic names contain __FILE__
            return output

        with concurrent.futures.ThreadPoolExecutor(max(1, len(os.sched_getaffinity(0)) // 2)) as pool:
            objects = list(pool.map(compiled, sorted(sources)))
        fetch.run("g++", "-rdynamic", "-o", self.runner, *objects,
                  *(word for word in libraries if isinstance(word, str)), "-lm", "-ldl", "-lpthread")


def download_debian(folder):
    fetch.debian_source("librdkafka", "2.0.2-1", folder)
    fetch.unpack(folder / "librdkafka_2.0.2.orig.tar.gz",
                 "f321bcb1e015a34114c83cf1aa7b99ee260236aab096b85c003170c90a47ca9d")


def download_newest(folder):
    """Confluent's JavaScript client bundles librdkafka's sources with the tests."""
    fetch.run("npm", "pack", "@confluentinc/kafka-javascript@1.11.1", directory=folder)
    fetch.unpack(folder / "confluentinc-kafka-javascript-1.11.1.tgz",
                 "9cd471605c9704625581c3b71d56d0d2af20793ef0d51a9a79549b654332716b")


def wheel_libraries(release):
    """Linker arguments, and the sources of the C++ interface, which the wheel lacks."""
    wheel = fetch.cached("librdkafka-wheel", WHEEL,
                         lambda folder: fetch.pip("install", "--no-deps", "--target", folder, WHEEL))
    library = next((wheel / "confluent_kafka.libs").glob("librdkafka*"))
    return [str(library), f"-Wl,-rpath,{library.parent}", *sorted((release.source / "src-cpp").glob("*.cpp"))]


DEBIAN = Release("2.0.2", "librdkafka-2.0.2", download_debian, lambda _: ["-lrdkafka++", "-lrdkafka"])
NEWEST = Release("2.16.0", "package/deps/librdkafka", download_newest, wheel_libraries)


class Librdkafka(Suite):
    client = "librdkafka"

    def __init__(self, name, release, tests, includes, left_out=None, protocol="classic", scenario="default"):
        self.name, self.release, self.version, self.tests = name, release, release.version, tests
        self.includes, self.left_out, self.protocol, self.scenario = includes, left_out or {}, protocol, scenario
        self.layout = layouts.DEFAULT if scenario == "default" else layouts.PROXIED
        self.settings = release.runner.parent / f"{name}.conf"

    def prepare(self):
        self.release.prepare()
        self.settings.write_text(f"bootstrap.servers={self.layout.bootstrap}\ntest.timeout.multiplier=2\n")

    def job(self, name, tests, subtest=None, selector=None):
        def parse(output):
            cases = outputs.librdkafka(output, tests, subtest)
            return {name: cases[tests[0]]} if subtest else cases

        environment = {"TESTS": tests[0][:4], "RDKAFKA_TEST_CONF": self.settings, "TEST_SCENARIO": self.scenario,
                       "TEST_KAFKA_VERSION": KAFKA_VERSION, "TEST_CONSUMER_GROUP_PROTOCOL": self.protocol,
                       "KAFKA_PATH": self.release.runner.parent, "BROKERS": self.layout.bootstrap,
                       **({"SUBTESTS": selector or f"{subtest}:"} if subtest else {})}
        return Job(name, lambda _: [self.release.runner, "-L"], parse, environment, seconds=420)

    def jobs(self):
        by_file = {}
        for name, file in self.release.tests.items():
            in_scenario = ("noautocreate" in self.release.table[name]) == (self.scenario == "noautocreate")
            if in_scenario and self.includes(name, file.read_text()):
                by_file.setdefault(file, []).append(name)
        jobs = []
        for file, tests in by_file.items():
            if not SPLIT.match(tests[0]):
                jobs.append(self.job(tests[0], tests))
                continue
            functions = functions_of(file.read_text())
            for subtest in subtests_of(f"main_{tests[0]}", functions):
                name = f"{tests[0]}/{subtest}"
                if not is_left_out(name) and self.includes(tests[0], functions[subtest]):
                    jobs += [self.job(f"{name}/{number}", tests, subtest, selector)
                             for number, selector in enumerate(VARIATIONS.get(subtest, []))
                             ] or [self.job(name, tests, subtest)]
        return jobs


def is_share(name, _):
    return "share_consumer" in name


SUITES = [
    Librdkafka("librdkafka", NEWEST, "its own", lambda name, text: not is_share(name, text), LEFT_OUT),
    Librdkafka("librdkafka-no-auto-create", NEWEST, "its own, without topic auto-creation", lambda *_: True,
               scenario="noautocreate"),
    Librdkafka("librdkafka-consumer", NEWEST, "its own that subscribe, with `group.protocol=consumer`",
               lambda name, text: not is_share(name, text) and re.search(r"subscribe\(", text), protocol="consumer"),
    Librdkafka("librdkafka-share", NEWEST, "its own, of share consumers", is_share),
    Librdkafka("librdkafka-debian", DEBIAN, "its own", lambda name, _: not name.startswith("0113"),
               {"as for 2.16.0, and 0113": "0113 takes long, and runs with 2.16.0"}),
]
