"""Kafka's messages from kafka/schemas. Fields have the names used there, and a missing one has its default."""

import glob
import os
import struct
import sys

import harness

sys.path.insert(0, os.path.join(harness.ROOT, "kafka", "generator"))
import schema

APIS = {entry.name: entry for path in glob.glob(os.path.join(harness.ROOT, "kafka", "schemas", "[0-9]*.txt"))
        for entry in schema.parse(path)}
NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "uint32": "I", "int64": "q",
           "float64": "d"}


class Elements:
    """An array whose elements are encoded already."""

    def __init__(self, count, data):
        self.count, self.data = count, data


def uvarint(number):
    out = b""
    while number > 127:
        out, number = out + bytes([number & 127 | 128]), number >> 7
    return out + bytes([number])


class Encoder:
    def __init__(self, api, version):
        self.api, self.version = APIS[api], version
        self.section = self.api.section("request")
        self.flexible = self.section.flexible(version)

    def request(self, values):
        header = struct.pack(">hhih", self.api.number, self.version, 1, 6) + b"limits" + b"\0" * self.flexible
        return header + self.struct(self.section.fields, values)

    def length(self, size, short=False):
        return uvarint(size + 1) if self.flexible else struct.pack(">h" if short else ">i", size)

    def element(self, field, value):
        may_be_null = self.version in field.nullable and not field.is_array
        if field.type in NUMBERS:
            default = {"true": "1", "false": "0", None: "0"}.get(field.default, field.default)
            return struct.pack(">" + NUMBERS[field.type], int(default, 0) if value is None else value)
        if field.type == "uuid":
            return value or bytes(16)
        if not field.is_simple:
            if value is None and may_be_null:
                return b"\xff"
            return b"\1" * may_be_null + self.struct(field.struct.fields, value or {})
        if value is None and may_be_null:
            return self.length(-1, field.type == "string")
        data = value.encode() if isinstance(value, str) else value or b""
        return self.length(len(data), field.type == "string") + data

    def array(self, field, value):
        if value is None:
            return self.length(-1 if self.version in field.nullable else 0)
        if not isinstance(value, Elements):
            value = Elements(len(value), b"".join(self.element(field, one) for one in value))
        return self.length(value.count) + value.data

    def struct(self, fields, values):
        plain, tagged = [], []
        for field in self.present(fields):
            value = values.get(field.name)
            data = self.array(field, value) if field.is_array else self.element(field, value)
            if self.version not in field.tagged:
                plain.append(data)
            elif value is not None:
                tagged.append(uvarint(field.tag) + uvarint(len(data)) + data)
        return b"".join(plain + ([uvarint(len(tagged)), *tagged] if self.flexible else []))

    def present(self, fields):
        return [field for field in fields if self.version in field.versions]


class Decoder:
    def __init__(self, api, version, frame):
        section = APIS[api].section("response")
        self.data, self.at, self.version, self.flexible = frame, 4, version, section.flexible(version)
        if api != "ApiVersions":
            self.skip_tags()
        self.response = self.struct(section.fields)

    def take(self, size):
        self.at += size
        return self.data[self.at - size:self.at]

    def number(self, code):
        return struct.unpack(">" + code, self.take(struct.calcsize(">" + code)))[0]

    def uvarint(self):
        byte = self.take(1)[0]
        return byte if byte < 128 else byte & 127 | self.uvarint() << 7

    def length(self, short=False):
        return self.uvarint() - 1 if self.flexible else self.number("h" if short else "i")

    def skip_tags(self):
        for _ in range(self.uvarint() if self.flexible else 0):
            self.uvarint()
            self.take(self.uvarint())

    def element(self, field):
        if field.type in NUMBERS:
            return self.number(NUMBERS[field.type])
        if field.type == "uuid":
            return self.take(16)
        if field.is_simple:
            size = self.length(field.type == "string")
            return None if size < 0 else self.take(size).decode() if field.type == "string" else self.take(size)
        is_null = self.version in field.nullable and not field.is_array and self.number("b") < 0
        return None if is_null else self.struct(field.struct.fields)

    def struct(self, fields):
        values = {field.name: [self.element(field) for _ in range(self.length())] if field.is_array
                  else self.element(field)
                  for field in fields if self.version in field.versions and self.version not in field.tagged}
        self.skip_tags()
        return values
