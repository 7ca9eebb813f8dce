#include "storage/log/segment/file_read.h"

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/crc32c.h"
#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::storage {
namespace {

using kafka::kBatchHeaderSize;

// Named limit: bytes read to find a header. A smaller read costs as much.
constexpr size_t kSeekReadBytes = size_t{16} << 10;
// Named limit: bytes read before they are checked, so that they are still in the CPU's cache.
constexpr size_t kCheckedPieceBytes = size_t{256} << 10;
constexpr size_t kCrcCoversFrom = 21;

// The fields of a batch whose records may not have been read yet (kafka/records/batch.h).
struct PeekedHeader {
  // `bytes` hold the header, unless the file ends first. `left`: the bytes up to that end.
  static absl::StatusOr<PeekedHeader> parse(std::string_view bytes, uint64_t left) {
    constexpr char kCutOff[] = "a batch that reaches beyond the end of the file";
    if (left < kBatchHeaderSize) return absl::DataLossError(kCutOff);
    ASSIGN_OR_RETURN(const size_t size, kafka::BatchView::peek_size(bytes));
    if (bytes[kafka::kBatchStampSize] != kafka::kBatchMagic) {
      return kafka::BatchView::parse(bytes).status();
    }
    if (size > left) return absl::DataLossError(kCutOff);
    const char* const at = bytes.data();
    return PeekedHeader{.base = Offset{load_big_endian<int64_t>(at)},
                        .size = size,
                        .epoch = LeaderEpoch{load_big_endian<int32_t>(at + 12)},
                        .crc = load_big_endian<uint32_t>(at + 17),
                        .last_delta = load_big_endian<int32_t>(at + 23),
                        .records = load_big_endian<int32_t>(at + 57)};
  }
  Offset last() const { return Offset{base.value() + last_delta}; }

  Offset base;
  size_t size;
  LeaderEpoch epoch;
  uint32_t crc;
  int32_t last_delta;
  int32_t records;
};

// Notes damage unless the batch at `result.next` has the base offset that is expected there.
bool is_contiguous(const PeekedHeader& header, ReadResult& result) {
  const BatchPlace& place = result.next;
  if (!place.base.has_value() || header.base == *place.base) return true;
  result.damage = {place.position, absl::StrCat("offset ", header.base.value(), " where ",
                                                place.base->value(), " should follow")};
  return false;
}

// Checks and accepts the batches from `result.next` on, while their bytes arrive. Each read is
// checked (S25): the kernel may have evicted and reread any page, even one that this process wrote.
class BatchCollector {
 public:
  // `room`: the most bytes to accept. Clears `result.is_pinned` at a batch that must be copied.
  BatchCollector(const ReadPlan& plan, size_t room, ReadResult& result)
      : plan_(plan), room_(room), result_(result), last_size_(result.next.size) {
    INJECTED_BUG("storage: a cold read is not verified", verifies_ = false);
  }

  // `bytes` begin at the first batch, and grow from call to call. Returns how many are needed to
  // go on, or 0 if the collection is complete.
  size_t collect(std::string_view bytes) {
    for (BatchPlace& next = result_.next; next.position < plan_.end;) {
      const uint64_t left = plan_.end - next.position;
      const std::string_view rest = bytes.substr(accepted_);
      if (left < kBatchHeaderSize) break;
      if (rest.size() < kBatchHeaderSize) return accepted_ + kBatchHeaderSize;
      const absl::StatusOr<PeekedHeader> header = PeekedHeader::parse(rest, left);
      // The next read reports a bad header after sound batches.
      if (!header.ok()) break;
      next.size = last_size_ = header->size;
      if (accepted_ + header->size > room_ || !is_contiguous(*header, result_)) break;
      // Verify a first batch even if it is not readable: a damaged header could hide it forever.
      const bool readable = header->last() < plan_.request.below;
      if (!readable && accepted_ > 0) break;
      if (result_.is_pinned && !may_pin(*header)) {
        result_.is_pinned = false;
        break;
      }
      const std::string_view arrived = rest.substr(0, header->size);
      crc_ = crc32c_extend(crc_, arrived.substr(std::exchange(checked_, arrived.size())));
      if (arrived.size() < header->size) return accepted_ + header->size;
      if (!verify(*header) || !readable) break;
      accepted_ += header->size;
      next = {next.position + header->size, header->last().next()};
    }
    return 0;
  }

  size_t accepted() const { return accepted_; }
  // Where the next piece ends if later batches are as large as the last one.
  size_t likely_end() const {
    return accepted_ + std::min(kCheckedPieceBytes, room_ - accepted_) / last_size_ * last_size_;
  }

 private:
  // Compaction may have removed a batch's records, or those from `from` on.
  bool may_pin(const PeekedHeader& header) const {
    return header.last() < plan_.request.pin_below && header.records > 0 &&
           (header.base >= plan_.request.from || header.records > header.last_delta);
  }

  bool verify(const PeekedHeader& header) {
    const uint32_t crc = std::exchange(crc_, 0);
    checked_ = kCrcCoversFrom;
    if (!verifies_) return true;
    if (crc != header.crc) {
      result_.damage = {result_.next.position, "a batch whose checksum does not match"};
      return false;
    }
    if (result_.epochs.empty() || result_.epochs.back().epoch != header.epoch) {
      result_.epochs.push_back({header.epoch, result_.next.position, header.last(), header.last()});
    }
    result_.epochs.back().last = header.last();
    return true;
  }

  const ReadPlan& plan_;
  const size_t room_;
  ReadResult& result_;
  size_t last_size_;
  size_t accepted_ = 0;
  uint32_t crc_ = 0;  // of the next batch, up to its byte `checked_`
  size_t checked_ = kCrcCoversFrom;
  bool verifies_ = true;
};

// Carries out one ReadPlan. Its window is the part of the file that it holds in memory.
class PlanReader {
 public:
  PlanReader(const File& file, const ReadPlan& plan, bool may_wait, ReadResult& result)
      : file_(file), plan_(plan), request_(plan.request), may_wait_(may_wait), result_(result) {}

  void run() {
    if (!seek()) return;
    const BatchPlace first = result_.next;
    if (first.size > request_.max_bytes && !request_.at_least_one) return;
    const size_t room = clamp_to_end(first.position, std::max(request_.max_bytes, first.size));
    if (!pin_batches(first, room)) copy_batches(first.position, room);
  }

 private:
  // Moves `result_.next` to the batch that holds `request_.from`. False: the read has failed.
  bool seek() {
    BatchPlace& next = result_.next = plan_.start;
    while (next.position < plan_.end) {
      if (window(next.position).size() < clamp_to_end(next.position, kBatchHeaderSize) &&
          !read_for_header(next)) {
        return false;
      }
      const absl::StatusOr<PeekedHeader> header =
          PeekedHeader::parse(window(next.position), plan_.end - next.position);
      if (!header.ok()) {
        result_.damage = {next.position, std::string(header.status().message())};
        return false;
      }
      if (!is_contiguous(*header, result_)) return false;
      if (header->last() >= request_.from) {
        next = {next.position, header->base, header->size};
        return true;
      }
      next = {next.position + header->size, header->last().next()};
    }
    result_.damage = {UINT64_MAX,
                      absl::StrCat("it ends without the offset ", request_.from.value())};
    return false;
  }

  bool read_for_header(const BatchPlace& batch) {
    const size_t wanted = clamp_to_end(batch.position, request_.max_bytes);
    size_t size = kSeekReadBytes;
    if (batch.base == request_.from && !request_.at_least_one) {
      size = std::min(size, wanted + kBatchHeaderSize);
    }
    move_window(batch.position, clamp_to_end(batch.position, size));
    return fill(capacity_, clamp_to_end(batch.position, wanted + kSeekReadBytes));
  }

  // False: `result_` is unchanged. The copying read then also reports any damage or I/O error.
  bool pin_batches(const BatchPlace& first, size_t room) {
    if (request_.from >= request_.pin_below) return false;
    // A follower's read of the file's end probably reaches uncommitted batches.
    if (request_.pin_below < request_.below && plan_.is_active &&
        first.position + room == plan_.end)
      return false;
    ReadResult pinned = result_;
    pinned.is_pinned = true;
    const size_t most = clamp_to_end(first.position, room + kBatchHeaderSize);
    pinned.batches = file_.pin(first.position, first.size, most, [&](std::string_view bytes) {
      BatchCollector batches(plan_, room, pinned);
      batches.collect(bytes);
      return pinned.is_pinned && !pinned.damage.has_value() ? batches.accepted() : 0;
    });
    if (pinned.batches.empty()) return false;
    result_ = std::move(pinned);
    return true;
  }

  void copy_batches(uint64_t begin, size_t room) {
    BatchCollector batches(plan_, room, result_);
    size_t needed = batches.collect(window(begin));
    // The header after the last batch tells the next read whether its first batch fits.
    if (needed > 0) move_window(begin, clamp_to_end(begin, room + kBatchHeaderSize));
    for (; needed > 0; needed = batches.collect(window(begin))) {
      const size_t wanted = std::max(needed, batches.likely_end()) + kBatchHeaderSize;
      if (!fill(std::min({wanted, filled_ + kCheckedPieceBytes, capacity_}), capacity_)) return;
    }
    if (batches.accepted() == 0) return;
    result_.batches = Buffer(bytes_, window(begin).substr(0, batches.accepted()));
  }

  size_t clamp_to_end(uint64_t position, size_t size) const {
    return static_cast<size_t>(std::min<uint64_t>(size, plan_.end - position));
  }

  // The bytes in memory from `position` on.
  std::string_view window(uint64_t position) const {
    if (position < at_ || position >= at_ + filled_) return {};
    return std::string_view(bytes_.get(), filled_).substr(position - at_);
  }

  void move_window(uint64_t position, size_t capacity) {
    // Not zeroed: pages that no read reaches are never touched.
    auto bytes = std::make_shared_for_overwrite<char[]>(capacity);
    filled_ = window(position).copy(bytes.get(), capacity);
    bytes_ = std::move(bytes);
    capacity_ = capacity;
    at_ = position;
  }

  // Reads until the window has `size` bytes. After a miss, its first `load_size` are to be loaded.
  bool fill(size_t size, size_t load_size) {
    const absl::Span<char> into(bytes_.get() + filled_, size - filled_);
    const absl::StatusOr<size_t> got =
        may_wait_ ? file_.read(at_ + filled_, into)
                  : absl::StatusOr<size_t>(file_.read_cached(at_ + filled_, into));
    result_.status = got.status();
    if (!got.ok()) return false;
    filled_ += *got;
    if (filled_ == size) return true;
    if (may_wait_) {
      result_.damage = {at_ + filled_, "the file is shorter than it was"};
    } else {
      // A short file or a read error also counts as a miss. The last, waiting attempt reports it.
      result_.status = absl::UnavailableError("the batches are not in memory");
      result_.missed_at = at_ + filled_;
      result_.missed_bytes = load_size - filled_;
    }
    return false;
  }

  const File& file_;
  const ReadPlan& plan_;
  const ReadRequest& request_;
  const bool may_wait_;
  ReadResult& result_;

  std::shared_ptr<char[]> bytes_;
  uint64_t at_ = 0;  // the file position of `bytes_`
  size_t capacity_ = 0;
  size_t filled_ = 0;
};

}  // namespace

void FileRead::run(ColdBytes* cold) {
  auto found = std::make_shared<ReadResult>();
  const absl::Status ran =
      file->run_reads([found, planned = plan, may_wait = cold == nullptr](const File& direct) {
        PlanReader(direct, planned, may_wait, *found).run();
      });
  if (!ran.ok()) {
    // The abandoned reads may still write to their result.
    found = std::make_shared<ReadResult>();
    found->status = ran;
  }
  if (cold != nullptr && found->missed_bytes > 0) {
    *cold = {file, found->missed_at, found->missed_bytes};
  }
  result = std::move(found);
}

}  // namespace barnabas::storage
