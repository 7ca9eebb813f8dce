"""Produce, Fetch, ListOffsets and DeleteRecords for one partition, with full control of the bytes."""

import gzip
import struct
from typing import NamedTuple

import lz4.frame
import snappy
import wire
import zstandard

LATEST, EARLIEST, MAX_TIMESTAMP, EARLIEST_LOCAL = -1, -2, -3, -4
NONE, GZIP, SNAPPY, LZ4, ZSTD = range(5)
LOG_APPEND_TIME = 8  # a batch attribute
XERIAL = b"\x82SNAPPY\0"
COMPRESS = (bytes, lambda data: gzip.compress(data, mtime=0), snappy.compress, lz4.frame.compress, zstandard.compress)


class Record(NamedTuple):
    offset: int  # in a batch to be produced: the offset delta
    timestamp: int
    key: bytes | None
    value: bytes | None

    def __repr__(self):
        return f"{self.offset}@{self.timestamp}:{self.key}={self.value and len(self.value)}"


class Fetched(NamedTuple):
    error: int
    high_watermark: int
    log_start: int
    records: list[Record]  # at or after the fetch offset
    next_offset: int  # after the last whole batch


def nullable(data):
    return wire.varint(-1) if data is None else wire.varint(len(data)) + data


def encode_records(records):
    bodies = [b"\0" + wire.varint(each.timestamp - records[0].timestamp) + wire.varint(each.offset)
              + nullable(each.key) + nullable(each.value) + wire.varint(0) for each in records]
    return b"".join(wire.varint(len(body)) + body for body in bodies)


def batch(records, codec=NONE, *, payload=None, attributes=0, max_timestamp=None, count=None, producer=(-1, -1, -1)):
    """`producer` is (id, epoch, sequence). The other options override what follows from the records."""
    count = len(records) if count is None else count
    if max_timestamp is None:
        max_timestamp = max(each.timestamp for each in records)
    if payload is None:
        payload = COMPRESS[codec](encode_records(records))
    body = struct.pack(">hiqqqhii", codec | attributes, count - 1, records[0].timestamp, max_timestamp, *producer,
                       count) + payload
    return struct.pack(">qiibI", 0, 9 + len(body), -1, 2, wire.crc32c(body)) + body


class Reader:
    def __init__(self, data, at=0):
        self.data, self.at = data, at

    def left(self):
        return len(self.data) - self.at

    def take(self, size):
        self.at += size
        return self.data[self.at - size:self.at]

    def unpack(self, layout):
        return struct.unpack(">" + layout, self.take(struct.calcsize(">" + layout)))

    def varint(self):
        number = shift = 0
        while True:
            byte, = self.take(1)
            number |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return (number >> 1) ^ -(number & 1)

    def nullable(self):
        size = self.varint()
        return None if size < 0 else self.take(size)


def decompress(codec, data):
    if codec == SNAPPY and data.startswith(XERIAL):
        blocks, plain = Reader(data, 16), b""
        while blocks.left():
            plain += snappy.uncompress(blocks.take(*blocks.unpack("i")))
        return plain
    if codec == ZSTD:
        return zstandard.ZstdDecompressor().stream_reader(data, read_across_frames=True).read()
    return (bytes, gzip.decompress, snappy.uncompress, lz4.frame.decompress)[codec](data)


def decode_batches(data):
    """Yields the records and the next offset of each whole batch."""
    batches = Reader(data)
    while batches.left() >= 12:
        base, size = batches.unpack("qi")
        if size > batches.left():
            return
        attributes, last_delta, first_ms, max_ms, count = batches.unpack("9xhiqq14xi")
        payload = batches.take(size - 49)
        bodies, records = Reader(decompress(attributes & 7, payload) if count else b""), []
        for _ in range(count):
            fields = Reader(bodies.nullable(), 1)
            timestamp = first_ms + fields.varint()
            records.append(Record(base + fields.varint(), max_ms if attributes & LOG_APPEND_TIME else timestamp,
                                  fields.nullable(), fields.nullable()))
        yield records, base + last_delta + 1


class Partition:
    """Partition 0 of a topic, on the broker that listens on a loopback port."""

    def __init__(self, port, topic):
        self.port, self.topic = port, topic
        self.address = struct.pack(">i", 1) + wire.string(topic) + struct.pack(">ii", 1, 0)

    def ask(self, request, skip):
        with wire.Connection(self.port) as connection:
            return Reader(connection.ask(request), 4 + skip)

    def produce(self, records):
        """The error code and the base offset."""
        return self.ask(wire.produce(self.topic, records, version=7), len(self.address)).unpack("hq")

    def fetch(self, offset, max_bytes=1 << 20, min_bytes=0, wait_ms=0):
        request = (wire.header(1, 11) + struct.pack(">iiiibii", -1, wait_ms, min_bytes, 1 << 24, 0, 0, -1)
                   + self.address + struct.pack(">iqqii", -1, offset, -1, max_bytes, 0) + wire.string(""))
        response = self.ask(request, 10 + len(self.address))
        error, high_watermark, log_start, size = response.unpack("hq8xq8xi")
        if error:
            return Fetched(error, -1, -1, [], offset)
        batches = list(decode_batches(response.take(max(size, 0))))
        records = [each for some, _ in batches for each in some if each.offset >= offset]
        return Fetched(0, high_watermark, log_start, records, batches[-1][1] if batches else offset)

    def read(self, offset=None):
        """All records from an offset on; by default from the log start."""
        offset = self.list_offset(EARLIEST)[2] if offset is None else offset
        records = []
        while (fetched := self.fetch(offset)).next_offset > offset:
            records += fetched.records
            offset = fetched.next_offset
        assert fetched.error or offset == fetched.high_watermark, f"no progress at offset {offset}: {fetched}"
        return records

    def list_offset(self, timestamp):
        """The error code, the timestamp, the offset, and whether a leader epoch is given."""
        request = wire.header(2, 8) + wire.list_offsets(self.topic, timestamp)[len(wire.header(2, 7)):]
        *found, epoch = self.ask(request, 12 + len(self.topic)).unpack("hqqi")
        return *found, epoch >= 0

    def delete_records(self, offset):
        """The low watermark and the error code."""
        request = wire.header(21, 1) + self.address + struct.pack(">qi", offset, 10_000)
        return self.ask(request, 4 + len(self.address)).unpack("qh")

    def configure(self, configs):
        request = (wire.header(44, 0) + struct.pack(">ib", 1, 2) + wire.string(self.topic)
                   + struct.pack(">i", len(configs))
                   + b"".join(wire.string(key) + b"\0" + wire.string(str(value)) for key, value in configs.items())
                   + b"\0")
        error, = self.ask(request, 8).unpack("h")
        assert error == 0, f"error {error} for {configs}"
