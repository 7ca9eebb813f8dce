// Finds out whether a lookup in a segment's index would wait for the disk.

#include <array>

#include "storage/log/segment/file_names.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {
namespace {

// A read-only view that fails with kUnavailable instead of waiting.
class CachedPartOfFile final : public File {
 public:
  explicit CachedPartOfFile(const File& file) : file_(file) {}

  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const override {
    const size_t got = read_cached(at, into);
    if (got == into.size() || at + got >= size()) return got;
    return absl::UnavailableError("not in memory");
  }
  size_t read_cached(uint64_t at, absl::Span<char> into) const override {
    return file_.read_cached(at, into);
  }
  absl::Status write(uint64_t, absl::Span<const std::string_view>) override { return read_only(); }
  absl::Status truncate(uint64_t) override { return read_only(); }
  uint64_t size() const override { return file_.size(); }

 private:
  static absl::Status read_only() { return absl::PermissionDeniedError("a read-only view"); }

  const File& file_;
};

}  // namespace

// Every other failure is left for the lookup itself to find.
ColdBytes Segment::cold_part_of_seek(const ReadRequest& request) const {
  const int64_t relative = distance(base_, request.from);
  std::optional<OffsetEntry> entry;
  if (index_.has_value()) {
    entry = index_->floor_offset(relative);
  } else if (const auto index = index_file(offset_index_slot_, kOffsetIndexSuffix); index.ok()) {
    const auto stored = floor_in_offset_index(CachedPartOfFile(**index), relative);
    if (absl::IsUnavailable(stored.status())) return {*index, 0, (*index)->size()};
    if (stored.ok()) entry = *stored;
  }
  const absl::StatusOr<FilePtr> log = file();
  if (!entry.has_value() || entry->position < 0 || !log.ok()) return {};
  const auto position = static_cast<uint64_t>(entry->position);
  std::array<char, kafka::kBatchHeaderSize> header;
  if (CachedPartOfFile(**log).read(position, absl::MakeSpan(header)).ok()) return {};
  return {*log, position,
          header.size() + request.max_bytes + static_cast<size_t>(home_.index_interval_bytes)};
}

}  // namespace barnabas::storage
