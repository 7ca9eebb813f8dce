"""Seeded .proto files, changes to them, and records."""

import itertools
import re
import struct

from google.protobuf.descriptor import FieldDescriptor as Field

KEYS = "int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string".split()
SCALARS = [*KEYS, "float", "double", "bytes"]
WELL_KNOWN = {
    "any": ["Any"], "duration": ["Duration"], "empty": ["Empty"], "field_mask": ["FieldMask"],
    "struct": ["Struct", "Value", "ListValue"], "timestamp": ["Timestamp"], "api": ["Api"], "type": ["Type", "Enum"],
    "wrappers": [kind + "Value" for kind in "Double Float Int64 UInt64 Int32 UInt32 Bool String Bytes".split()],
}
REFERENCES = {
    "base.proto": 'syntax = "proto3"; package lib.base; message Id { bytes id = 1; } enum Side { NONE = 0; UP = 1; }',
    "lib/notes.proto": """
        syntax = "proto2"; package lib;
        import public "base.proto"; import "google/protobuf/descriptor.proto";
        message Note { optional string text = 1; repeated sint32 marks = 2; optional Note next = 3;
                       optional base.Side side = 4; map<string, double> weights = 5; }
        extend google.protobuf.FieldOptions { optional Note note = 5000; repeated float ratio = 5001; }
        extend google.protobuf.MessageOptions { optional int64 rank = 5000; }""",
}
FIELD_OPTIONS = [
    "deprecated = true", "(lib.ratio) = 0.25", "(lib.ratio) = -3, (lib.ratio) = 1e20", '(lib.note).next.text = "é\\n"',
    "(lib.note) = { text: 'a' \"b\" marks: [1, -0x10] marks: 010 next < side: UP > weights { key: 'k' value: -inf } }",
]
DEFAULTS = {
    "int32": "-0x10", "uint64": "18446744073709551615", "bool": "true", "double": "-inf", "float": "1.5e10",
    "string": r'''"it's \"é\"\t"''', "bytes": r'"\0\377a\\"',
}


class SchemaGenerator:
    def __init__(self, rng):
        self.rng = rng
        self.ids = itertools.count()
        self.proto3 = rng.random() < 0.6
        self.package = rng.choice(["", "shop", "lib.shop.v1"])
        self.imports = rng.sample(sorted(WELL_KNOWN), 2)
        self.types = ["lib.Note", ".lib.base.Id", "lib.base.Side"]
        self.types += ["google.protobuf." + name for file in self.imports for name in WELL_KNOWN[file]]
        self.extendable = []

    def chance(self, probability):
        return self.rng.random() < probability

    def name(self, prefix):
        return f"{prefix}{next(self.ids)}"

    def file(self):
        lines = ['syntax = "proto3";' if self.proto3 else self.rng.choice(["", "syntax = 'proto2';"])]
        lines += [f"package {self.package}; // a comment"] if self.package else []
        lines += [f'import "google/protobuf/{file}.proto";' for file in self.imports]
        lines += [f'import {self.rng.choice(["", "public"])} "lib/notes.proto";']
        lines += self.rng.sample(['option java_package = "a.b";', "option optimize_for = CODE_SIZE;", ""], 2)
        first = self.name("M")
        lines += self.message(first, "", 0)
        for _ in range(self.rng.randrange(3)):
            lines += self.enum("") if self.chance(0.3) else self.message(self.name("M"), "", 0)
        for name in self.extendable:
            lines += [f"extend {name} {{", *self.field(2000, 2, "extend"), *self.field(2001, 2, "extend"), "}"]
        if self.chance(0.2):
            lines += ["service Api {", f"rpc Get ({first}) returns (stream lib.Note);",
                      f"rpc Put (stream {first}) returns ({first}) {{ option deprecated = true; }}", "}"]
        return "\n".join(lines)

    def declare(self, scope, name):
        absolute = f".{self.package}." if self.package else "."
        self.types.append(self.rng.choice(["", absolute]) + scope + name)

    def enum(self, scope):
        name = self.name("E")
        self.declare(scope, name)
        numbers = [0 if self.proto3 else self.rng.choice([0, 7]), *self.rng.sample([-1, 1, 2, 2**31 - 1], 2)]
        lines = [f"enum {name} {{", self.rng.choice(["", "reserved -9 to -5, 100;", 'reserved "OLD";'])]
        if self.chance(0.2):
            lines.append("option allow_alias = true;")
            numbers.append(numbers[1])
        return [*lines, *(f"{self.name('V')} = {number};" for number in numbers), "}"]

    def message(self, name, scope, depth):
        lines = [f"message {name} {{"]
        numbers = self.rng.sample([*range(1, 20), 300, 18999, 2**29 - 1], 20)
        if not self.proto3 and self.chance(0.3):
            lines.append("extensions 2000 to 2999, 4000;")
            self.extendable.append(scope + name)
        for _ in range(self.rng.randrange(8)):
            kind = self.rng.random()
            if kind < 0.15 and depth < 2:
                lines += self.message(self.name("M"), f"{scope}{name}.", depth + 1)
            elif kind < 0.22:
                lines += self.enum(f"{scope}{name}.")
            elif kind < 0.32:
                members = self.field(numbers.pop(), depth, "oneof") + self.field(numbers.pop(), depth, "oneof")
                lines += [f"oneof {self.name('choice')} {{", *members, "}"]
            elif kind < 0.36:
                lines.append(f'reserved {numbers.pop()}; reserved "{self.name("old")}";')
            else:
                lines += self.field(numbers.pop(), depth, "message")
        # Only now, so that no required field leads back to the message.
        self.declare(scope, name)
        if self.chance(0.3):
            lines.append(f"{'' if self.proto3 else 'optional'} {name} again = 25; option (lib.rank) = -7;")
        return [*lines, "}"]

    def field(self, number, depth, place):
        kind = self.rng.choice(SCALARS if self.chance(0.55) else self.types)
        name = self.name(self.rng.choice(["f", "unit_price_", "camelCase"]))
        if place == "message" and self.chance(0.2):
            return [f"map<{self.rng.choice(KEYS)}, {kind}> {name} = {number};"]
        labels = ["", "", "optional", "repeated"] if self.proto3 else ["optional", "optional", "repeated", "required"]
        label = "" if place == "oneof" else self.rng.choice(labels[:3] if place == "extend" else labels)
        if not self.proto3 and depth < 3 and self.chance(0.1):
            return [f"{label} group {self.name('G')} = {number} {{", *self.field(1, depth + 1, "message"), "}"]
        options = [self.rng.choice(FIELD_OPTIONS)] if self.chance(0.2) else []
        if place != "extend" and self.chance(0.1):
            options.append(f'json_name = "{self.name("json ")}"')
        if label == "repeated" and kind in SCALARS and kind not in ("string", "bytes") and self.chance(0.5):
            options.append("packed = " + self.rng.choice(["true", "false"]))
        if not self.proto3 and label != "repeated" and kind in DEFAULTS and self.chance(0.5):
            options.append("default = " + DEFAULTS[kind])
        return [f"{label} {kind} {name} = {number}" + (f" [{', '.join(options)}];" if options else ";")]


def mutate(rng, text):
    """Removes, repeats or moves a line, or replaces a word by one that is often valid there."""
    lines = text.split("\n")
    if rng.random() < 0.35:
        line = rng.randrange(len(lines))
        moved = lines[line] if rng.random() < 0.2 else lines.pop(line)
        if rng.random() < 0.6:
            lines.insert(rng.randrange(len(lines) + 1), moved)
        return "\n".join(lines)
    words = list(re.finditer(r"[\w.]+", text, re.ASCII))
    word = rng.choice(words)
    families = [SCALARS, ["optional", "repeated", "required", ""], ["true", "false"], ["proto2", "proto3"]]
    choices = next((family for family in families if word[0] in family), [other[0] for other in words])
    if word[0].isdigit():
        choices = [*map(str, range(8)), "100", "2000", "19000", "536870912", "2147483647"]
    return text[:word.start()] + rng.choice(choices) + text[word.end():]


def scalar(rng, field, text_only):
    if field.enum_type:
        return rng.choice(field.enum_type.values).number
    if field.type in (Field.TYPE_STRING, Field.TYPE_BYTES):
        text = rng.choice(["", "plain", 'é "😀"\n\0\\'])
        return text if field.type == Field.TYPE_STRING else text.encode() + (b"" if text_only else rng.randbytes(2))
    if field.type == Field.TYPE_BOOL:
        return rng.random() < 0.5
    if field.type in (Field.TYPE_FLOAT, Field.TYPE_DOUBLE):
        any_value = struct.unpack(*(("f", rng.randbytes(4)) if field.type == Field.TYPE_FLOAT
                                    else ("d", rng.randbytes(8))))[0]
        return rng.choice([0.0, -0.0, 0.1, 1e20, float("inf"), float("-inf"), float("nan"),
                           any_value if any_value == any_value else 1.0])
    bits = 32 if field.cpp_type in (Field.CPPTYPE_INT32, Field.CPPTYPE_UINT32) else 64
    low = -(2 ** (bits - 1)) if field.cpp_type in (Field.CPPTYPE_INT32, Field.CPPTYPE_INT64) else 0
    return rng.choice([0, 1, low, low + 2**bits - 1, low + rng.randrange(2**bits)])


def fill_well_known(rng, message):
    match message.DESCRIPTOR.full_name.removeprefix("google.protobuf."):
        case "Timestamp":
            message.seconds = rng.choice([0, -62135596800, 253402300799, rng.randrange(-(2**33), 2**33)])
            message.nanos = rng.choice([0, 5, 7000, 120000000])
        case "Duration":
            sign = rng.choice([1, -1])
            message.seconds, message.nanos = sign * rng.choice([0, 3, 315576000000]), sign * rng.choice([0, 5, 7000])
        case "FieldMask":
            message.paths.extend(rng.sample(["a", "unit_price", "b.c_d"], rng.randrange(3)))
        case "Value":
            message.list_value.extend([None, 1.5, "x", True, {"a": {}, "b": []}])
        case "Any":
            inner = rng.choice([("lib.base.Id", b"\n\1x"), ("lib.Note", b"")])
            message.type_url, message.value = "example.com/" + inner[0], inner[1]
        case _:
            return False
    return True


def edition_file(rng):
    """A file of edition 2023 with features anywhere, so it is often invalid."""
    features = {"field_presence": ["EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"], "enum_type": ["OPEN", "CLOSED"],
                "repeated_field_encoding": ["PACKED", "EXPANDED"], "utf8_validation": ["VERIFY", "NONE"],
                "message_encoding": ["LENGTH_PREFIXED", "DELIMITED"], "json_format": ["ALLOW", "LEGACY_BEST_EFFORT"]}

    def some(chance, layout):
        return "".join(layout % f"features.{name} = {rng.choice(features[name])}"
                       for name in rng.sample(list(features), 3 if "option" in layout else 1) if rng.random() < chance)

    def field(number):
        kind = rng.choice(["sint32", "double", "string", "bytes", "E", "N"])
        shape = rng.choice(["%s f_%d = %d%s;"] * 2 + [
            "repeated %s f_%d = %d%s;", f"oneof o{number} {{ %s f_%d = %d%s; }}", "map<string, %s> f_%d = %d%s;"])
        return shape % (kind, number, number, some(0.3, " [%s]"))

    fields = "\n".join(field(number) for number in range(1, 5))
    return (f'edition = "2023"; {some(0.6, "option %s;")}\n'
            f"message M {{ {some(0.03, 'option %s;')} reserved old, older;\n{fields} }}\n"
            f"message N {{ int32 n = 1; }} enum E {{ {some(0.1, 'option %s;')} A = 0; B = 1; }}\n")


def fill(rng, message, depth=0, text_only=False):
    """Sets random fields. With `text_only`, bytes are UTF-8."""
    message.SetInParent()
    if fill_well_known(rng, message):
        return
    descriptor = message.DESCRIPTOR
    extensions = sorted(descriptor.file.pool.FindAllExtensions(descriptor), key=lambda field: field.number)
    for field in [*descriptor.fields, *extensions]:
        if not field.is_required and rng.random() < 0.3 + 0.2 * depth:
            continue
        current = message.Extensions[field] if field.is_extension else getattr(message, field.name)
        if field.message_type and field.message_type.GetOptions().map_entry:
            key, value = field.message_type.fields
            for _ in range(rng.randrange(3)):
                if value.message_type:
                    fill(rng, current[scalar(rng, key, True)], depth + 1, text_only)
                else:
                    current[scalar(rng, key, True)] = scalar(rng, value, text_only)
        elif field.message_type:
            for inner in [current.add() for _ in range(rng.randint(1, 2))] if field.is_repeated else [current]:
                fill(rng, inner, depth + 1, text_only)
        elif field.is_repeated:
            current.extend(scalar(rng, field, text_only) for _ in range(rng.randint(1, 3)))
        elif field.is_extension:
            message.Extensions[field] = scalar(rng, field, text_only)
        else:
            setattr(message, field.name, scalar(rng, field, text_only))
