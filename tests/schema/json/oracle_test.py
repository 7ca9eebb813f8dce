"""Our validator agrees with Python's jsonschema, and a change that we accept keeps valid values valid.

The schemas have no "default", which is the one documented exception to the second claim.
SCHEMAS sets the number of schemas for each draft.
"""

import collections
import json
import os
import random
import subprocess
import unittest

import jsonschema
import referencing
from generator import DRAFTS, Generator, subschemas
from jsonschema_specifications import REGISTRY as SPECIFICATIONS

VERDICTS = os.environ.get("VERDICTS", "tests/schema/json/verdicts")
SCHEMAS = int(os.environ.get("SCHEMAS", "2000"))
VALUES = 30
EDITS = 5


def oracle(schema, references):
    # A registry without a `retrieve` function fetches nothing.
    resources = [(name, referencing.Resource.from_contents(text)) for name, text in references.items()]
    registry = referencing.Registry().with_resources(resources)
    return jsonschema.validators.validator_for(schema)(schema, registry=registry)


def oracle_is_wrong(draft, schema, references):
    """In 2019-09, jsonschema 4.26 miscounts the evaluated parts of a value. validator_test.cc covers these cases.

    It counts the items that "contains" matches, which only 2020-12 does.
    It reads the keywords of a schema for other properties as property names.
    """
    if draft != 2019:
        return False
    roots = [schema, *references.values()]
    roots += [definition for root in roots for definition in root["definitions"].values()]
    used = [(name, value) for root in roots for part in subschemas(root) for name, value in part.items()]
    names = {name for name, _ in used}
    if {"unevaluatedItems", "contains"} <= names:
        return True
    return "unevaluatedProperties" in names and any(
        name in ("additionalProperties", "unevaluatedProperties") and isinstance(value, dict) for name, value in used
    )


def job(draft, seed):
    generator = Generator(draft, seed)
    schema, references = generator.document()
    return {
        "schema": schema,
        "references": references,
        "values": [generator.value() for _ in range(VALUES)],
        "readers": [generator.edited(schema) for _ in range(EDITS)],
    }


class OracleTest(unittest.TestCase):
    def differences(self, draft, case, ours, counts):
        schema, references = case["schema"], case["references"]
        if oracle_is_wrong(draft, schema, references):
            counts["skipped schemas"] += 1
            return
        validator = oracle(schema, references)
        valid = []
        for value, verdict in zip(case["values"], ours["values"], strict=True):
            expected = validator.is_valid(value)
            counts["valid values" if expected else "invalid values"] += 1
            valid += [value] * expected
            if not verdict.startswith("OK" if expected else "INVALID_ARGUMENT"):
                yield {"schema": schema, "references": references, "value": value, "ours": verdict}
        for reader, verdict in zip(case["readers"], ours["readers"], strict=True):
            if verdict.startswith("FAILED_PRECONDITION"):
                counts["refused changes"] += 1
            elif not oracle_is_wrong(draft, reader, references):
                counts["accepted changes"] += 1
                validator = oracle(reader, references)
                lost = [value for value in valid if not validator.is_valid(value)]
                if lost or verdict != "OK":
                    yield {"writer": schema, "reader": reader, "references": references, "lost": lost, "ours": verdict}

    def test_every_draft(self):
        for draft in DRAFTS:
            with self.subTest(draft=draft):
                cases = [job(draft, seed) for seed in range(SCHEMAS)]
                lines = "".join(json.dumps(case) + "\n" for case in cases)
                output = subprocess.run([VERDICTS], input=lines, stdout=subprocess.PIPE, encoding="utf-8", check=True)
                counts = collections.Counter()
                found = [
                    json.dumps(difference)
                    for case, line in zip(cases, output.stdout.splitlines(), strict=True)
                    for difference in self.differences(draft, case, json.loads(line), counts)
                ]
                print(f"draft {draft}: {dict(counts)}", flush=True)
                shortest = "\n".join(sorted(found, key=len)[:3])
                self.assertEqual(len(found), 0, shortest)
                for name in ("valid values", "invalid values", "accepted changes", "refused changes"):
                    self.assertGreater(counts[name], SCHEMAS // 2, name)

    def test_the_built_in_meta_schemas(self):
        rng = random.Random(1)
        values = [None, True, -1, 0, 1.5, "", "null", "a#b", [], ["a"], ["a", "a"], [{}], {}, {"a": {}}, {"a": ["b"]},
                  {"a": True}, {"type": 1}]
        keywords = sorted({name for uri in SPECIFICATIONS for name in SPECIFICATIONS.contents(uri)["properties"]})
        for uri in sorted(uri for uri in SPECIFICATIONS if "draft-03" not in uri and "assertion" not in uri):
            schemas = [{keyword: value} for keyword in keywords for value in values]
            schemas += [{rng.choice(["not", "items", "if"]): schema} for schema in rng.sample(schemas, 200)]
            case = {"schema": {"$ref": uri}, "references": {}, "values": schemas + values, "readers": []}
            output = subprocess.run([VERDICTS], input=json.dumps(case), stdout=subprocess.PIPE, text=True, check=True)
            validator = oracle(SPECIFICATIONS.contents(uri), {})
            verdicts = zip(case["values"], json.loads(output.stdout)["values"], strict=True)
            wrong = [value for value, ours in verdicts if validator.is_valid(value) != (ours == "OK")]
            self.assertEqual(wrong, [], uri)


if __name__ == "__main__":
    unittest.main()
