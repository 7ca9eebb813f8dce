#include "kafka/records/compression.h"

#include <absl/strings/str_cat.h>

#include "kafka/records/codecs.h"

namespace barnabas::kafka {

absl::StatusOr<std::string> decompress(Codec codec, std::string_view input,
                                       const DecompressionLimits& limits, bool* unportable) {
  const size_t bound = limits.max_output;
  switch (codec) {
    case Codec::kNone:
      return std::string(input);
    case Codec::kGzip:
      return gzip_decompress(input, bound, unportable);
    case Codec::kSnappy:
      return snappy_decompress(input, bound);
    case Codec::kLz4:
      return lz4_decompress(input, bound, unportable);
    case Codec::kZstd:
      return zstd_decompress(input, bound);
  }
  return absl::UnimplementedError(
      absl::StrCat("there is no codec ", static_cast<int>(codec), "; the valid codecs are 0 to 4"));
}

absl::StatusOr<std::string> compress(Codec codec, std::string_view input,
                                     std::optional<int> level) {
  switch (codec) {
    case Codec::kNone:
      return std::string(input);
    case Codec::kGzip:
      return gzip_compress(input, level.value_or(-1));
    case Codec::kSnappy:
      return snappy_compress(input);
    case Codec::kLz4:
      return lz4_compress(input, level.value_or(9));
    case Codec::kZstd:
      return zstd_compress(input, level.value_or(3));
  }
  return absl::UnimplementedError(
      absl::StrCat("there is no codec ", static_cast<int>(codec), "; the valid codecs are 0 to 4"));
}

}  // namespace barnabas::kafka
