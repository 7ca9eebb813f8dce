#include "storage/log/salvage.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/status.h"

namespace barnabas::storage {
namespace {

constexpr uint64_t kSectorSize = 512;
// Named limit: a damaged batch that is larger counts as torn.
constexpr uint64_t kMaxExaminedBytes = uint64_t{128} << 20;

// The bytes from a batch's first one to the end of the file, none of which can be trusted.
class Suspect {
 public:
  static absl::StatusOr<Suspect> load(ReadAt read, Boundary at, uint64_t size) {
    Suspect suspect(at);
    suspect.bytes_.resize(std::min(size - std::min(size, at.position), kMaxExaminedBytes));
    ASSIGN_OR_RETURN(const size_t got, read(at.position, absl::MakeSpan(suspect.bytes_)));
    suspect.bytes_.resize(got);
    return suspect;
  }

  bool has_header() const { return bytes_.size() >= kafka::kBatchHeaderSize; }
  bool has_right_offset() const { return field<int64_t>(0) == at_.offset.value(); }
  uint64_t claimed_size() const { return size_of(field<uint32_t>(kLengthAt)); }

  // The size at which the checksum matches: the claimed one, or one that differs in one bit.
  std::optional<uint64_t> proven_size() const {
    if (matches(bytes_, claimed_size())) return claimed_size();
    for (uint32_t bit = 1; bit != 0; bit <<= 1) {
      const uint64_t size = size_of(field<uint32_t>(kLengthAt) ^ bit);
      if (matches(bytes_, size)) return size;
    }
    return std::nullopt;
  }

  bool torn() const {
    if (!has_header()) return true;
    if (has_empty_sector(kafka::kBatchHeaderSize)) return true;
    if (proven_size().has_value()) return false;
    return claimed_size() < kafka::kBatchHeaderSize || claimed_size() > bytes_.size() ||
           has_empty_sector(claimed_size());
  }

  std::optional<UncheckedHeader> measure() const {
    if (torn()) return std::nullopt;
    const std::optional<uint64_t> proven = proven_size();
    if (!proven.has_value() && !has_right_offset()) return std::nullopt;
    const uint64_t size = proven.value_or(claimed_size());
    int64_t offsets = int64_t{field<int32_t>(kLastDeltaAt)} + 1;
    if (const auto records = field<int32_t>(kRecordCountAt); records > 0 && records != offsets) {
      std::string corrected = bytes_.substr(0, size);
      store_big_endian(corrected.data() + kLastDeltaAt, records - 1);
      if (matches(corrected, size)) offsets = records;
    }
    if (offsets <= 0) return std::nullopt;
    return UncheckedHeader{{at_.position + size, advance(at_.offset, offsets)},
                           LeaderEpoch{field<int32_t>(kLeaderEpochAt)}};
  }

 private:
  static constexpr size_t kLengthAt = 8;
  static constexpr size_t kLeaderEpochAt = 12;
  static constexpr size_t kChecksumAt = 17;
  static constexpr size_t kCheckedFrom = 21;
  static constexpr size_t kLastDeltaAt = 23;
  static constexpr size_t kRecordCountAt = 57;

  explicit Suspect(Boundary at) : at_(at) {}

  template <class T>
  T field(size_t position) const {
    return load_big_endian<T>(bytes_.data() + position);
  }
  static uint64_t size_of(uint32_t length) { return uint64_t{length} + kLeaderEpochAt; }
  bool matches(std::string_view bytes, uint64_t size) const {
    return size >= kafka::kBatchHeaderSize && size <= bytes.size() &&
           crc32c(bytes.substr(kCheckedFrom, size - kCheckedFrom)) == field<uint32_t>(kChecksumAt);
  }

  bool has_empty_sector(uint64_t size) const {
    for (uint64_t from = 0; from < size;) {
      const uint64_t to = std::min(size, from + kSectorSize - (at_.position + from) % kSectorSize);
      // The leading bytes of an offset are zeros anyway.
      const bool expected = to <= kLengthAt && has_right_offset();
      if (!expected && bytes_.find_first_not_of('\0', from) >= to) return true;
      from = to;
    }
    return false;
  }

  Boundary at_;
  std::string bytes_;
};

}  // namespace

absl::StatusOr<bool> looks_torn(ReadAt read, Boundary at, uint64_t size) {
  ASSIGN_OR_RETURN(const Suspect suspect, Suspect::load(read, at, size));
  return suspect.torn();
}

absl::StatusOr<std::optional<UncheckedHeader>> measure_damaged_batch(ReadAt read, Boundary at,
                                                                     uint64_t size) {
  ASSIGN_OR_RETURN(const Suspect suspect, Suspect::load(read, at, size));
  return suspect.measure();
}

absl::StatusOr<std::optional<Boundary>> find_batch_after(
    ReadAt read, Boundary damaged, uint64_t size,
    absl::FunctionRef<bool(Offset base, LeaderEpoch epoch)> fits) {
  ASSIGN_OR_RETURN(const auto found, find_intact_batch(read, damaged, size, fits));
  if (!found.has_value()) return found;
  ASSIGN_OR_RETURN(const Suspect suspect, Suspect::load(read, damaged, size));
  if (!suspect.has_header() || !suspect.has_right_offset()) return found;
  const uint64_t end = damaged.position + suspect.proven_size().value_or(suspect.claimed_size());
  if (found->position >= end) return found;
  if (end >= size) return std::nullopt;
  return find_intact_batch(read, {end - 1, damaged.offset}, size, fits);
}

}  // namespace barnabas::storage
