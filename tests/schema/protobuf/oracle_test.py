"""Compares Protobuf schemas with protoc, and records with Python's protobuf package."""

import base64
import collections
import copy
import itertools
import json
import os
import random
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from generate import REFERENCES, SchemaGenerator, edition_file, fill, mutate
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.message import DecodeError
from grpc_tools import protoc

SEEDS = range(int(os.environ.get("SEEDS", "150")))
DRIVER = os.environ.get("DRIVER", "tests/schema/protobuf/driver")

# protoc refuses these. A registry must take them, because its clients' compilers may be newer or laxer.
TOLERATED = {
    "an option is unknown, repeated or has a wrong value": re.compile(r'\b[Oo]ption (field )?"|option value'),
    "a method has the name of a message that its service uses": re.compile(r'"M\d+" is not a message type'),
    "two JSON names clash": re.compile(r"JSON camel-case name|if you ignore case and strip out"),
}


def unify(file, is_normalized=False):
    """Removes the order of fields, oneofs, imports and map entries, and the spelling of float defaults."""

    def sort(elements, key):
        ordered = [type(element).FromString(element.SerializeToString()) for element in sorted(elements, key=key)]
        del elements[:]
        elements.extend(ordered)

    def unify_scope(scope, messages):
        sort(scope.extension, lambda field: field.name)
        for field in [*scope.extension, *getattr(scope, "field", [])]:
            if field.json_name == re.sub(r"_+(.?)", lambda match: match[1].upper(), field.name):
                field.ClearField("json_name")
            if field.type == field.TYPE_FLOAT and field.default_value:
                field.default_value = f"{float(field.default_value):g}"
        for enum in scope.enum_type if is_normalized else []:
            sort(enum.value, lambda value, first=enum.value[0].name: (value.name != first, value.number))
        for element in [*messages, *scope.enum_type] if is_normalized else []:
            sort(element.reserved_range, lambda reserved: reserved.start)
            element.reserved_name.sort()
        for message in messages:
            names = [oneof.name for oneof in message.oneof_decl]
            for field in message.field:
                if field.HasField("oneof_index"):
                    field.oneof_index = sorted(names).index(names[field.oneof_index])
            sort(message.oneof_decl, lambda oneof: oneof.name)
            sort(message.field, lambda field: field.number)
            unify_scope(message, message.nested_type)
            if is_normalized:
                sort(message.extension_range, lambda extensions: extensions.start)
                entries = iter(sorted(m.SerializeToString() for m in message.nested_type if m.options.map_entry))
                for nested in message.nested_type:
                    if nested.options.map_entry:
                        nested.ParseFromString(next(entries))

    file.ClearField("name")
    public = [file.dependency[index] for index in file.public_dependency]
    file.dependency.sort()
    file.public_dependency[:] = sorted(list(file.dependency).index(path) for path in public)
    unify_scope(file, file.message_type)
    for method in (method for service in file.service for method in service.method):
        if not method.options.ByteSize():
            method.ClearField("options")
    return file


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def record_types(messages, indexes=()):
    """Each message that can be a record, with the bytes of its indexes."""
    for index, message in enumerate(messages):
        path = (*indexes, index)
        if not message.GetOptions().map_entry:
            yield message, b"\0" if path == (0,) else b"".join(varint(2 * part) for part in (len(path), *path))
            yield from record_types(message.nested_types, path)


def load(files):
    """The last of `files`, in a pool of its own."""
    pool = descriptor_pool.DescriptorPool()
    return [pool.AddSerializedFile(file.SerializeToString()) for file in files][-1]


def records(rng, file, text_only=False):
    for descriptor, indexes in record_types(file.message_types_by_name.values()):
        for _ in range(3):
            message = message_factory.GetMessageClass(descriptor)()
            fill(rng, message, text_only=text_only)
            yield message, indexes


def canonical(message):
    """Unlike the message itself, this equals its copy even if it holds a NaN."""
    return json.dumps(json_format.MessageToDict(message, descriptor_pool=message.DESCRIPTOR.file.pool), sort_keys=True)


def outline(value):
    """JSON without the digits of its floats, which have several valid spellings."""
    if isinstance(value, dict):
        return {key: outline(item) for key, item in value.items()}
    if isinstance(value, list):
        return [outline(item) for item in value]
    return "number" if type(value) in (int, float) else value


class OracleTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for path, text in REFERENCES.items():
            (self.directory / path).parent.mkdir(exist_ok=True)
            (self.directory / path).write_text(text)
        self.driver = self.enterContext(subprocess.Popen(
            [DRIVER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, encoding="utf-8"))
        self.counts = collections.Counter()

    def tearDown(self):
        print(self.id(), dict(self.counts))

    def ask(self, schema, **request):
        print(json.dumps({"schema": schema, "references": REFERENCES, **request}), file=self.driver.stdin, flush=True)
        return json.loads(self.driver.stdout.readline())

    def protoc(self, text):
        """The descriptors of the imports and then of `text`, or None; and the errors."""
        (self.directory / "main.proto").write_text(text, encoding="utf-8")
        result = subprocess.run(["protoc", "-I.", "-I/usr/include", "--include_imports", "-oout", "main.proto"],
                                cwd=self.directory, capture_output=True, text=True, errors="replace")
        if result.returncode != 0:
            return None, [line for line in result.stderr.splitlines() if "warning" not in line.lower()]
        return list(descriptor_pb2.FileDescriptorSet.FromString((self.directory / "out").read_bytes()).file), []

    def compile(self, text):
        files, errors = self.protoc(text)
        self.assertIsNotNone(files, f"{errors}\n{text}")
        return files

    def schemas(self):
        for seed in SEEDS:
            rng = random.Random(seed)
            files = None
            while files is None:  # the generator does not know every rule
                text = SchemaGenerator(rng).file()
                files, _ = self.protoc(text)
            yield seed, rng, text, files

    def check_descriptors(self, text, files, response):
        # A descriptor class from this pool knows the custom options.
        pool = load(self.compile(REFERENCES["lib/notes.proto"])).pool
        parse = message_factory.GetMessageClass(pool.FindMessageTypeByName("google.protobuf.FileDescriptorProto"))

        def same(actual, is_normalized=False):
            first, second = (str(unify(parse.FromString(file.SerializeToString()), is_normalized))
                             for file in (files[-1], actual))
            self.assertEqual(first, second, text)

        same(self.compile(response["text"])[-1])
        same(self.compile(response["normalized"])[-1], is_normalized=True)
        same(descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(response["descriptor"])))
        uploaded = self.ask(base64.b64encode(files[-1].SerializeToString()).decode())
        self.assertNotIn("error", uploaded, text)
        same(self.compile(uploaded["text"])[-1])
        same(self.compile(uploaded["normalized"])[-1], is_normalized=True)
        for printed in (response, uploaded):
            self.assertEqual(self.ask(printed["text"])["text"], printed["text"])
            self.assertEqual(self.ask(printed["normalized"])["normalized"], printed["normalized"])

    def test_every_form_has_the_descriptor_of_the_original(self):
        for seed, _, text, files in self.schemas():
            with self.subTest(seed=seed):
                response = self.ask(text)
                self.assertNotIn("error", response, text)
                self.check_descriptors(text, files, response)
                # As confluent-kafka's deserializer loads a schema and its references.
                served = []
                for path, source in [*REFERENCES.items(), ("default", text)]:
                    earlier = {file.name: REFERENCES[file.name] for file in served}
                    descriptor = base64.b64decode(self.ask(source, references=earlier)["descriptor"])
                    served.append(descriptor_pb2.FileDescriptorProto.FromString(descriptor))
                    served[-1].name = path
                load([*(file for file in files if file.name.startswith("google/")), *served])
                self.counts["schemas"] += 1

    def test_mutated_schemas_get_the_verdict_of_protoc(self):
        for seed, rng, original, _ in self.schemas():
            for text in [mutate(rng, original) for _ in range(15)]:
                with self.subTest(seed=seed):
                    files, errors = self.protoc(text)
                    response = self.ask(text)
                    if files is not None:
                        self.assertNotIn("error", response, text)
                        self.counts["accepted"] += 1
                        if self.counts["accepted"] % 4 == 0:
                            self.check_descriptors(text, files, response)
                    elif "error" in response:
                        self.assertRegex(response["error"], r"line \d+, column \d+", text)
                        self.counts["refused"] += 1
                    else:
                        for error in errors:
                            reasons = [reason for reason, pattern in TOLERATED.items() if pattern.search(error)]
                            self.assertTrue(reasons, f"{error}\n{text}")
                        self.counts[reasons[0]] += 1

    def editions(self):
        """As schemas(), with the newer protoc of grpcio-tools. We must refuse what that refuses."""
        for seed in SEEDS:
            rng = random.Random(seed)
            while True:
                text = edition_file(rng)
                (self.directory / "main.proto").write_text(text)
                is_valid = protoc.main(
                    ["protoc", f"-I{self.directory}", f"-o{self.directory / 'out'}", "main.proto"]) == 0
                response = self.ask(text)
                self.assertEqual("error" not in response, is_valid, f"{response}\n{text}")
                if is_valid:
                    break
            files = list(descriptor_pb2.FileDescriptorSet.FromString((self.directory / "out").read_bytes()).file)
            uploaded = self.ask(base64.b64encode(files[0].SerializeToString()).decode())
            for form in (response, uploaded):
                served = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(form["descriptor"]))
                self.assertEqual(unify(served), unify(copy.deepcopy(files[0])), text)
            yield seed, rng, text, files

    def test_records_agree_in_both_directions(self):
        for seed, rng, text, files in itertools.chain(self.schemas(), self.editions()):
            file = load(files)
            samples = list(records(rng, file))
            theirs = [json_format.MessageToJson(message, descriptor_pool=file.pool) for message, _ in samples]
            response = self.ask(
                text, payloads=[(indexes + message.SerializeToString()).hex() for message, indexes in samples],
                records=[(message.DESCRIPTOR.full_name, j) for (message, _), j in zip(samples, theirs, strict=True)])
            for (message, indexes), their_json, decoded, encoded in zip(
                    samples, theirs, response["decoded"], response["encoded"], strict=True):
                with self.subTest(seed=seed):
                    self.assertNotIn("error", decoded | encoded, their_json)
                    self.assertEqual((decoded["valid"], decoded["name"]), (True, message.DESCRIPTOR.full_name))
                    self.assertEqual(outline(json.loads(decoded["json"])), outline(json.loads(their_json)))
                    parsed = json_format.Parse(decoded["json"], type(message)(), descriptor_pool=file.pool)
                    self.assertEqual(canonical(parsed), canonical(message))
                    payload = bytes.fromhex(encoded["payload"])
                    self.assertEqual(payload[:len(indexes)], indexes)
                    self.assertEqual(canonical(message.FromString(payload[len(indexes):])), canonical(message))
                    self.assertEqual(len(payload), len(indexes) + message.ByteSize())
                    self.counts["records"] += 1

    def test_damaged_records_get_the_verdict_of_python(self):
        for seed, rng, text, files in self.schemas():
            samples = []
            for message, indexes in records(rng, load(files)):
                # Two records in a row are one merged record.
                other = type(message)()
                fill(rng, other)
                body = bytearray(b"".join(part.SerializeToString(deterministic=True) for part in (message, other)))
                if body and rng.random() < 0.7:
                    body[rng.randrange(len(body))] = rng.randrange(256)
                samples.append((type(message)(), indexes, bytes(body)))
            response = self.ask(text, payloads=[(indexes + body).hex() for _, indexes, body in samples])
            for (message, _, body), decoded in zip(samples, response["decoded"], strict=True):
                with self.subTest(seed=seed, body=body.hex()):
                    try:
                        message.ParseFromString(body)
                        is_valid = message.IsInitialized()
                    except DecodeError:
                        is_valid = False
                    if is_valid and not decoded["valid"]:
                        # Python takes a wrong wire type for an unknown field, lets proto2 strings hold any bytes,
                        # and looks for required fields only after merging.
                        self.assertRegex(decoded["error"], "has wire type|not UTF-8|required field")
                        self.counts["stricter"] += 1
                    elif decoded["valid"] and not is_valid:
                        # Python creates a map's missing value.
                        self.assertTrue(message.FindInitializationErrors(), text)
                        self.counts["laxer"] += 1
                    else:
                        self.counts["valid" if is_valid else "invalid"] += 1
                    size = message.ByteSize() if is_valid else 0
                    message.DiscardUnknownFields()
                    has_canonical_json = "@bytes" not in decoded.get("json", "@bytes") and b"example" not in body
                    if is_valid and has_canonical_json and message.ByteSize() == size:
                        self.assertEqual(outline(json.loads(decoded["json"])), outline(json.loads(canonical(message))))

    def test_old_records_parse_after_an_accepted_change(self):
        for seed, rng, old, files in self.schemas():
            samples = list(records(rng, load(files), text_only=True))
            for new in [mutate(rng, old) for _ in range(15)]:
                response = self.ask(new, writer=old)
                self.counts.update(set(response.get("breaks", [])))
                if "error" in response or response["breaks"] or (changed := self.protoc(new)[0]) is None:
                    continue
                self.counts["accepted"] += 1
                pool = load(changed).pool
                for message, _ in samples:
                    with self.subTest(seed=seed):
                        reader = message_factory.GetMessageClass(
                            pool.FindMessageTypeByName(message.DESCRIPTOR.full_name))
                        missing = reader.FromString(message.SerializeToString()).FindInitializationErrors()
                        # Confluent's rules let a proto2 enum lose a value, even under a required field.
                        if missing and re.findall(r"V\d+ = .*", old) == re.findall(r"V\d+ = .*", new):
                            self.fail(f"{missing}\n{old}\n{new}")
        self.assertGreater(self.counts["accepted"], len(SEEDS))


if __name__ == "__main__":
    unittest.main()
