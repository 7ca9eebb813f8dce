#include "storage/log/segment/gap.h"

#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>

#include "common/bytes.h"
#include "common/status.h"
#include "storage/log/segment/batch_scanner.h"

namespace barnabas::storage {
namespace {

constexpr char kLostPayload[] = "barnabas/lost";
constexpr size_t kGapSearchBytes = size_t{1} << 20;
constexpr size_t kEpochField = 12;
constexpr size_t kMagicField = 16;
constexpr size_t kDeltaField = 23;

// Whether the batch between the two boundaries passes its checksum.
absl::StatusOr<bool> passes_checksum(ReadAt read, Boundary begin, Boundary end) {
  BatchScanner batches(read, begin.position, end.position, /*read_bytes=*/0);
  const absl::StatusOr<std::optional<kafka::BatchView>> batch = batches.next();
  if (absl::IsOutOfRange(batch.status()) || absl::IsDataLoss(batch.status())) return false;
  if (!batch.ok()) return batch.status();
  return batch->has_value() && (*batch)->crc_matches();
}

// A batch that the byte search has found counts only if the next header continues it. Its base
// offset is outside the checksum, and a record's value may contain a batch.
absl::StatusOr<bool> is_continued(ReadAt read, Boundary end, uint64_t size) {
  std::array<char, kafka::kBatchPrefixSize> prefix{};
  if (end.position < size) RETURN_IF_ERROR(read(end.position, absl::MakeSpan(prefix)).status());
  const bool nothing_follows = std::ranges::all_of(prefix, [](char byte) { return byte == 0; });
  return nothing_follows || load_big_endian<int64_t>(prefix.data()) == end.offset.value();
}

absl::StatusOr<bool> starts_intact_batch(ReadAt read, Boundary at, uint64_t size) {
  ASSIGN_OR_RETURN(const auto header, read_unchecked_header(read, at, size));
  if (!header.has_value()) return false;
  ASSIGN_OR_RETURN(const bool continued, is_continued(read, header->end, size));
  if (!continued) return false;
  return passes_checksum(read, at, header->end);
}

}  // namespace

absl::Status gap_error(const std::string& path, const Gap& gap) {
  absl::Status error = absl::DataLossError(absl::StrCat(
      path, " is damaged at byte ", gap.begin.position, ": offsets ", gap.begin.offset.value(),
      " to ", gap.end.offset.value() - 1, " are unreadable"));
  if (gap.lost) error.SetPayload(kLostPayload, absl::Cord());
  return error;
}

bool is_lost(const absl::Status& status) { return status.GetPayload(kLostPayload).has_value(); }

absl::StatusOr<std::optional<UncheckedHeader>> read_unchecked_header(ReadAt read, Boundary at,
                                                                     uint64_t size) {
  std::array<char, kafka::kBatchHeaderSize> header{};
  if (at.position + header.size() > size) return std::nullopt;
  ASSIGN_OR_RETURN(const size_t got, read(at.position, absl::MakeSpan(header)));
  const absl::StatusOr<size_t> length = kafka::BatchView::peek_size({header.data(), got});
  const auto delta = load_big_endian<int32_t>(header.data() + kDeltaField);
  if (got < header.size() || !length.ok() || *length > size - at.position || delta < 0 ||
      load_big_endian<int64_t>(header.data()) != at.offset.value()) {
    return std::nullopt;
  }
  return UncheckedHeader{{at.position + *length, advance(at.offset, int64_t{delta} + 1)},
                         LeaderEpoch{load_big_endian<int32_t>(header.data() + kEpochField)},
                         header[kMagicField] == kafka::kBatchMagic};
}

absl::StatusOr<std::optional<Boundary>> find_intact_batch(
    ReadAt read, Boundary damaged, uint64_t size,
    absl::FunctionRef<bool(Offset base, LeaderEpoch epoch)> fits) {
  // Usually only records are damaged, and the headers still lead from batch to batch.
  ASSIGN_OR_RETURN(auto header, read_unchecked_header(read, damaged, size));
  Boundary known = damaged;  // the last boundary that two headers agree on
  while (header.has_value()) {
    const Boundary at = header->end;
    ASSIGN_OR_RETURN(header, read_unchecked_header(read, at, size));
    if (!header.has_value()) break;
    known = at;
    if (!fits(at.offset, header->epoch)) continue;
    ASSIGN_OR_RETURN(const bool intact, passes_checksum(read, at, header->end));
    if (intact) return at;
  }

  std::string bytes;
  for (uint64_t from = known.position; from + kafka::kBatchHeaderSize <= size;
       from += kGapSearchBytes) {
    bytes.resize(std::min<uint64_t>(kGapSearchBytes + kMagicField, size - from));
    ASSIGN_OR_RETURN(const size_t got, read(from, absl::MakeSpan(bytes)));
    for (size_t i = 0; i + kMagicField < got; ++i) {
      if (bytes[i + kMagicField] != kafka::kBatchMagic) continue;
      const Boundary at{from + i, Offset{load_big_endian<int64_t>(&bytes[i])}};
      const LeaderEpoch epoch{load_big_endian<int32_t>(&bytes[i + kEpochField])};
      if (at.position == known.position || at.offset <= known.offset || !fits(at.offset, epoch)) {
        continue;
      }
      ASSIGN_OR_RETURN(const bool intact, starts_intact_batch(read, at, size));
      if (intact) return at;
    }
    if (got < bytes.size()) break;
  }
  return std::nullopt;
}

}  // namespace barnabas::storage
