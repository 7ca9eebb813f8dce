"""Stores results between runs, and compares those of the two systems."""

import dataclasses
import fnmatch
import json
import os
import tomllib

from model import FAILED, KAFKA_VERSION, PASSED


class Store:
    """FOLDER/SYSTEM/SUITE.json has an entry for each job, and FOLDER/SYSTEM/apis.json the API versions.

    An entry has `cases` (name to outcome), `repeated` (cases that passed only the second time), `seconds` and `cpu`.
    """

    def __init__(self, folder):
        self.folder = folder

    def _read(self, system, name):
        path = self.folder / system / f"{name}.json"
        return json.loads(path.read_text()) if path.exists() else {}

    def _write(self, system, name, value):
        path = self.folder / system / f"{name}.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        draft = path.with_suffix(f".{os.urandom(4).hex()}")
        draft.write_text(json.dumps(value, indent=1, sort_keys=True))
        draft.replace(path)

    def jobs(self, system, suite):
        """Empty if the stored results are those of another version of the client or of Apache Kafka."""
        stored = self._read(system, suite.name)
        return stored["jobs"] if stored.get("versions") == [suite.version, KAFKA_VERSION] else {}

    def set_jobs(self, system, suite, jobs):
        self._write(system, suite.name, {"versions": [suite.version, KAFKA_VERSION], "jobs": jobs})

    def apis(self, system):
        return {int(key): tuple(versions) for key, versions in self._read(system, "apis").items()}

    def set_apis(self, system, apis):
        self._write(system, "apis", apis)

    def log(self, system, suite, job):
        return self.folder / system / suite.name / f"{job.replace('/', '.')}.log"


class Reasons:
    """The contents of differences.toml."""

    def __init__(self, text):
        listed = tomllib.loads(text)
        self.tests, self.apis = listed.get("test", []), listed.get("api", {})

    def of_case(self, suite, case):
        for entry in self.tests:
            if suite in entry["suites"] and any(fnmatch.fnmatchcase(case, pattern) for pattern in entry["cases"]):
                return " ".join(entry["reason"].split())
        return None


def cases_of(jobs):
    return {case: outcome for job in jobs.values() for case, outcome in job["cases"].items()}


@dataclasses.dataclass
class Comparison:
    """One suite on both systems. Only jobs that ran on both count."""

    suite: object
    kafka: dict
    barnabas: dict
    differences: dict  # cases that pass on Kafka only, with their reasons; None if there is no reason
    repeated: dict  # by system
    one_sided: list  # jobs that ran on one system only

    @classmethod
    def of(cls, suite, store, reasons):
        jobs = {system: store.jobs(system, suite) for system in ("kafka", "barnabas")}
        one_sided = sorted(jobs["kafka"].keys() ^ jobs["barnabas"].keys())
        jobs = {system: {name: job for name, job in ran.items() if name not in one_sided}
                for system, ran in jobs.items()}
        kafka, barnabas = cases_of(jobs["kafka"]), cases_of(jobs["barnabas"])
        differences = {case: reasons.of_case(suite.name, case) for case in sorted(kafka)
                       if kafka[case] == PASSED and barnabas.get(case) != PASSED}
        repeated = {system: sorted(case for job in ran.values() for case in job["repeated"])
                    for system, ran in jobs.items()}
        return cls(suite, kafka, barnabas, differences, repeated, one_sided)

    def failed_on_kafka(self, outcome_on_barnabas):
        return [case for case in sorted(self.kafka)
                if self.kafka[case] == FAILED and self.barnabas.get(case, FAILED) == outcome_on_barnabas]


def missing_apis(kafka, barnabas):
    """The keys of the APIs of which Kafka offers a version that Barnabas does not."""
    return [key for key, (low, high) in sorted(kafka.items())
            if key not in barnabas or barnabas[key][0] > low or barnabas[key][1] < high]
