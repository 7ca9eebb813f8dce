// The file reads of a segment's lookups. All of them obey NonBlockingReads.

#include <algorithm>
#include <utility>

#include "common/status.h"
#include "storage/log/segment/segment.h"

namespace barnabas::storage {
namespace {

// A miss loads an aligned window, so that the last steps of a binary search share one load. The
// whole index may take megabytes, and some callers load on an event loop.
constexpr uint64_t kIndexWindowBytes = uint64_t{64} << 10;

// A read-only view of an index.
class NonBlockingIndex final : public File {
 public:
  NonBlockingIndex(FilePtr file, ColdBytes& cold) : file_(std::move(file)), cold_(cold) {}

  absl::StatusOr<size_t> read(uint64_t at, absl::Span<char> into) const override {
    if (read_cached(at, into) == into.size()) return into.size();
    const uint64_t from = at / kIndexWindowBytes * kIndexWindowBytes;
    cold_ = {file_, from, std::max(kIndexWindowBytes, at + into.size() - from)};
    return absl::UnavailableError("the index is not in memory");
  }
  size_t read_cached(uint64_t at, absl::Span<char> into) const override {
    return file_->read_cached(at, into);
  }
  absl::Status write(uint64_t, absl::Span<const std::string_view>) override { return read_only(); }
  absl::Status truncate(uint64_t) override { return read_only(); }
  uint64_t size() const override { return file_->size(); }

 private:
  static absl::Status read_only() { return absl::PermissionDeniedError("a read-only view"); }

  const FilePtr file_;
  ColdBytes& cold_;
};

}  // namespace

absl::StatusOr<FilePtr> Segment::index_file(FileCache::Slot& slot, std::string_view suffix) const {
  absl::StatusOr<FilePtr> index = home_.files.get(
      slot, home_.disk, OpenMode::kReadWrite, [&] { return path(suffix); }, home_.cold);
  if (!index.ok() || home_.cold == nullptr) return index;
  return FilePtr(std::make_shared<NonBlockingIndex>(*std::move(index), *home_.cold));
}

// A short file or a read error also counts as a miss. The last, blocking attempt reports it.
absl::StatusOr<size_t> Segment::read_at(const FilePtr& log, uint64_t at, absl::Span<char> into,
                                        size_t ahead) const {
  if (home_.cold == nullptr) return log->read(at, into);
  const size_t got = log->read_cached(at, into);
  if (got == into.size()) return got;
  *home_.cold = {log, at + got, into.size() - got + ahead};
  return absl::UnavailableError("the batches are not in memory");
}

BatchScanner Segment::scan(uint64_t from, size_t read_bytes) const {
  return BatchScanner(
      [this, from](uint64_t at, absl::Span<char> into) -> absl::StatusOr<size_t> {
        ASSIGN_OR_RETURN(const FilePtr log, file());
        // A scan starts again after each miss. Doubling the loaded range keeps its cost linear.
        return read_at(log, at, into, at > from ? at - from : 0);
      },
      from, size_, read_bytes);
}

}  // namespace barnabas::storage
