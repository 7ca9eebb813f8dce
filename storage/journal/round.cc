#include "storage/journal/round.h"

#include <utility>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "storage/disk/disk.h"

namespace barnabas::storage {
namespace {

constexpr uint32_t kMagic = 0x424a3032;  // "BJ02"
constexpr size_t kChecked = 8;           // the checksum covers the bytes from here on

size_t whole_blocks(size_t bytes) { return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes; }

}  // namespace

std::string round_bytes(const RoundNumber& number, JournalEnd before,
                        absl::Span<const JournalEntry> entries) {
  size_t size = kRoundHeaderBytes;
  for (const JournalEntry& entry : entries) size += kEntryHeaderBytes + entry.batches.size();
  ByteWriter out(whole_blocks(size));
  out.write_uint32(kMagic);
  out.write_uint32(0);
  out.write_uint32(static_cast<uint32_t>(size - kChecked - sizeof(uint32_t)));
  out.write_uint64(number.use.number);
  out.write_uint64(number.use.key);
  out.write_uint32(number.round);
  out.write_uint64(before.number);
  out.write_uint32(before.rounds);
  for (const JournalEntry& entry : entries) {
    out.write_bytes(entry.log.topic.view());
    out.write_int32(entry.log.partition.value());
    out.write_int64(entry.first.value());
    out.write_int32(entry.before.epoch.value());
    out.write_uint32(entry.before.crc);
    out.write_uint32(static_cast<uint32_t>(entry.batches.size()));
    out.write_bytes(entry.batches.view());
  }
  out.patch<uint32_t>(4, crc32c(out.view().substr(kChecked)));
  std::string bytes = out.take();
  bytes.resize(whole_blocks(size));
  return bytes;
}

ParsedRound parse_round(const Buffer& bytes) {
  ByteReader head(bytes.view());
  const bool known = head.read_uint32() == kMagic;
  const uint32_t crc = head.read_uint32();
  const size_t length = head.read_uint32();
  if (!known || !head.ok() || length > head.remaining()) return {};
  const size_t size = kChecked + sizeof(uint32_t) + length;
  if (crc32c(bytes.view().substr(kChecked, size - kChecked)) != crc) return {};
  ParsedRound parsed;
  parsed.number.use.number = head.read_uint64();
  parsed.number.use.key = head.read_uint64();
  parsed.number.round = head.read_uint32();
  parsed.before.number = head.read_uint64();
  parsed.before.rounds = head.read_uint32();
  ByteReader in(bytes.view().substr(0, size));
  in.read_bytes(kRoundHeaderBytes);
  while (in.ok() && !in.at_end()) {
    JournalEntry entry;
    entry.log.topic = Uuid::from_bytes(in.read_bytes(16)).value_or(Uuid());
    entry.log.partition = PartitionIndex{in.read_int32()};
    entry.first = Offset{in.read_int64()};
    entry.before.epoch = LeaderEpoch{in.read_int32()};
    entry.before.crc = in.read_uint32();
    const size_t batches = in.read_uint32();
    const size_t at = in.position();
    in.read_bytes(batches);
    if (in.ok()) entry.batches = bytes.slice(at, batches);
    parsed.entries.push_back(std::move(entry));
  }
  if (!in.ok() || !head.ok()) return {};
  parsed.size = whole_blocks(size);
  return parsed;
}

}  // namespace barnabas::storage
