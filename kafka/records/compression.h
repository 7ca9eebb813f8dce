// The codecs of record batches.
//
// Reading accepts what any client writes: gzip with several members, snappy as one raw block and
// in the framing of the Java client (xerial), lz4 frames, zstd with several frames. Writing uses
// what every client reads: snappy in xerial framing, lz4 with independent blocks of 64 KiB.
//
// A few kilobytes can claim to be gigabytes. So reading takes limits, and nothing is ever
// allocated on the word of the input: output grows with what was really produced.

#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "kafka/records/batch.h"

namespace barnabas::kafka {

struct DecompressionLimits {
  // The ratio is not limited: zstd shrinks legitimate repetitive values by 10,000 times and more.
  size_t max_output = size_t{128} << 20;
};

// DATA_LOSS: damaged, cut off, or followed by bytes of another kind. RESOURCE_EXHAUSTED: beyond
// the limits. UNIMPLEMENTED: no such codec. With kNone, a copy.
//
// With `unportable`, bytes after a gzip or lz4 stream are ignored, as Apache Kafka ignores them. It
// is set to true if some clients cannot read the input: such bytes, several gzip members or lz4
// frames, or linked lz4 blocks.
absl::StatusOr<std::string> decompress(Codec codec, std::string_view input,
                                       const DecompressionLimits& limits = {},
                                       bool* unportable = nullptr);

// `level`: as Kafka numbers them (compression.gzip.level and its like); nothing: Kafka's default.
// Snappy has none. INTERNAL if the library fails.
absl::StatusOr<std::string> compress(Codec codec, std::string_view input,
                                     std::optional<int> level = std::nullopt);

}  // namespace barnabas::kafka
