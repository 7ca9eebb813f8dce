// The on-disk format of one journal round: everything that one sync makes durable.
//
//    0 magic     u32   "BJ02"
//    4 CRC-32C   u32   over byte 8 to the end of the last entry
//    8 length    u32   from byte 12 to the end of the last entry
//   12 use       u64   the number in the file's name, which changes each time the file is reused
//   20 key       u64   the other half of that name
//   28 round     u32   0, 1, 2 ... within this use
//   32 before    u64   the number of the file that was written before this one; 0: none was
//   40           u32   and how many rounds it has
//   44 entries         each: topic id (16 bytes), partition i32, offset of the first record i64,
//                      leader epoch i32 and checksum u32 of the batch before it, length u32, and
//                      that many bytes of batches; then zeros up to a whole block

#pragma once

#include <absl/types/span.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/journal/entry.h"

namespace barnabas::storage {

// One use of a journal file, as encoded in its name. The numbers ascend. The key is random, so that
// client records left in the file from an earlier use cannot imitate a round of this use.
struct JournalUse {
  uint64_t number = 0;
  uint64_t key = 0;
  friend auto operator<=>(const JournalUse&, const JournalUse&) = default;
};

struct RoundNumber {
  JournalUse use;
  uint32_t round = 0;
  friend bool operator==(const RoundNumber&, const RoundNumber&) = default;
};

// The end of a journal file. All its rounds were on disk before the next file was begun.
struct JournalEnd {
  uint64_t number = 0;
  uint32_t rounds = 0;
};

inline constexpr size_t kRoundHeaderBytes = 44;
inline constexpr size_t kEntryHeaderBytes = 40;

// Encodes a round, padded to whole blocks (kBlockBytes in disk.h).
std::string round_bytes(const RoundNumber& number, JournalEnd before,
                        absl::Span<const JournalEntry> entries);

struct ParsedRound {
  RoundNumber number;
  JournalEnd before;
  size_t size = 0;  // with its padding
  std::vector<JournalEntry> entries;
};
// Parses the round at the start of `bytes`, which its entries share. Size 0: no intact round.
ParsedRound parse_round(const Buffer& bytes);

}  // namespace barnabas::storage
