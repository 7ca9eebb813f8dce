#include "console/records/scan.h"

#include <absl/functional/function_ref.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "client/kafka_admin/record_scan.h"
#include "kafka/records/compression.h"

namespace barnabas::console {
namespace {

// Kafka reads only forward, so a backward scan reads windows of offsets, from the last to the
// first. A window counts only once it was read to its end, so it must stay small.
constexpr int64_t kMaxWindowBytes = 4 << 20;
constexpr int64_t kMaxWindowOffsets = 1 << 20;
constexpr int kGrowth = 4;  // of windows and of fetch sizes
constexpr size_t kMaxNotes = 5;

std::optional<ShownBytes> shorten(std::optional<std::string_view> bytes, size_t limit) {
  if (!bytes.has_value()) return std::nullopt;
  return ShownBytes{std::string(bytes->substr(0, limit)), bytes->size()};
}

ScannedRecord copy_record(int32_t partition, const kafka::BatchView& batch,
                          const kafka::RecordView& record, size_t value_bytes) {
  ScannedRecord out;
  out.partition = partition;
  out.offset = record.offset.value();
  out.timestamp = record.timestamp;
  out.key = shorten(record.key, value_bytes / 4);
  out.value = shorten(record.value, value_bytes);
  out.header_count = record.header_count;
  out.codec = batch.codec();
  out.producer_id = batch.producer_id().value();
  out.transactional = batch.transactional();
  size_t room = value_bytes / 4;
  for (const kafka::RecordHeaderView& header : record.headers()) {
    if (room == 0 || out.headers.size() == kMaxHeadersShown) break;
    ShownBytes name = *shorten(header.key, room);
    room -= name.prefix.size();
    std::optional<ShownBytes> value = shorten(header.value, room);
    if (value.has_value()) room -= value->prefix.size();
    out.headers.emplace_back(std::move(name), std::move(value));
  }
  return out;
}

// nullopt if the filter rejects the record, as the decoder shows it.
std::optional<ScannedRecord> select_record(int32_t partition, const kafka::BatchView& batch,
                                           const kafka::RecordView& record,
                                           const ScanOptions& options) {
  DecodedRecord decoded = options.decoder.decode(record);
  kafka::RecordView searched = record;
  if (decoded.key.has_value()) searched.key = *decoded.key;
  if (decoded.value.has_value()) searched.value = *decoded.value;
  if (!options.filter.matches(searched)) return std::nullopt;
  ScannedRecord out = copy_record(partition, batch, record, options.value_bytes);
  out.decoded_key = shorten(decoded.key, options.value_bytes / 4);
  out.decoded_value = shorten(decoded.value, options.value_bytes);
  for (const RecordColumn& column : options.columns) {
    out.cells.push_back(shorten(column.cell(searched, kMaxCellBytes + 1), kMaxCellBytes));
  }
  if (options.check_schemas != nullptr) options.check_schemas(record, decoded);
  out.key_schema = decoded.key_schema;
  out.value_schema = decoded.value_schema;
  return out;
}

class Scanner {
 public:
  Scanner(const ScanOptions& options, const Fetch& fetch) : options_(options), fetch_(fetch) {}

  client::Result<ScanResult> run(std::vector<ScanRange>& ranges) {
    size_t read = 0;
    for (ScanRange& range : ranges) {
      if (is_pending(range)) {
        if (read == kMaxScannedPartitions || (read > 0 && exhausted())) break;
        ++read;
        rank_ = INT64_MIN;
        fetch_size_ = client::kSmallFetchBytes;
        options_.backward ? read_backward(range) : read_forward(range);
        TRY(access_);
      }
      ++result_.visited;
    }
    result_.more = std::ranges::any_of(ranges, [&](const ScanRange& range) {
      const bool waits = !options_.backward && range.unstable_from == range.position;
      return is_pending(range) && !waits && !failed_.contains(range.partition);
    });
    for (auto& [order, entry] : page_) result_.records.push_back(std::move(entry.record));
    return std::move(result_);
  }

 private:
  struct Entry {
    ScanRange* range;
    ScannedRecord record;
  };
  // Returns false to stop before this record.
  using Visit = absl::FunctionRef<bool(const kafka::BatchView&, const kafka::RecordView&)>;
  enum class Step { kRead, kStopped, kNoRecords, kFailed };

  bool is_pending(const ScanRange& range) const {
    return options_.backward ? range.position > range.start : range.position < range.end;
  }
  bool exhausted() const {
    return result_.fetched_bytes >= options_.max_fetched_bytes || options_.out_of_time();
  }

  void note(const std::string& text) {
    auto& notes = result_.notes;
    if (notes.size() < kMaxNotes && std::ranges::count(notes, text) == 0) notes.push_back(text);
  }

  // A lower rank comes earlier on the page. Ranks never fall within a partition, which keeps its
  // records in offset order. Returns whether a record of this time has a place on the page.
  bool advance_rank(int64_t timestamp) {
    rank_ = std::max(rank_, options_.backward ? ~timestamp : timestamp);
    return page_.size() < options_.limit || rank_ < page_.rbegin()->first.first;
  }

  void add(ScanRange& range, ScannedRecord record) {
    page_.emplace(std::pair(rank_, added_++), Entry{&range, std::move(record)});
    if (page_.size() <= options_.limit) return;
    // The last record of the page is the last one of its partition, which was read earlier.
    const auto last = std::prev(page_.end());
    last->second.range->position = last->second.record.offset + (options_.backward ? 1 : 0);
    page_.erase(last);
  }

  // One fetch. Visits its records in [from, to), and moves `from` past those that were visited.
  Step read(ScanRange& range, int64_t& from, int64_t to, Visit visit) {
    const auto fetched = fetch_(range.partition, from, fetch_size_);
    fetch_size_ = std::min(fetch_size_ * kGrowth, client::kLargeFetchBytes);
    if (!fetched) {
      if (fetched.error().exit == client::ExitCode::kUnauthorised) access_ = fetched.error();
      note(absl::StrCat("Partition ", range.partition,
                        " could not be read: ", fetched.error().came_back));
      failed_.insert(range.partition);
      return Step::kFailed;
    }
    result_.fetched_bytes += std::ssize(fetched.value().batches);
    std::optional<int64_t> stop;
    client::HiddenOffsets hidden;
    const int64_t end =
        client::visit_batches(fetched.value(), hidden, [&](const kafka::BatchView& batch) {
          if (stop.has_value() || batch.last_offset().value() < from) return;
          if (batch.base_offset().value() >= to) return;
          stop = read_batch(range, batch, from, to, visit);
        });
    if (stop.has_value()) {
      from = *stop;
      return Step::kStopped;
    }
    if (end > from) {
      from = std::min(end, to);
      return Step::kRead;
    }
    range.unstable_from = from;
    if (from < fetched.value().high_watermark) {
      note(absl::StrCat("An open transaction holds back records of partition ", range.partition,
                        "."));
    }
    return Step::kNoRecords;
  }

  // Returns the offset at which `visit` stopped.
  std::optional<int64_t> read_batch(const ScanRange& range, const kafka::BatchView& batch,
                                    int64_t from, int64_t to, Visit visit) {
    const auto records =
        kafka::decompress(batch.codec(), batch.payload(), {.max_output = kMaxDecompressedBytes});
    absl::Status status = records.status();
    if (records.ok()) {
      kafka::RecordReader reader(batch, *records);
      while (const auto record = reader.next()) {
        const int64_t offset = record->offset.value();
        if (offset < from) continue;
        if (offset >= to) break;
        if (!visit(batch, *record)) return offset;
        ++result_.scanned_records;
      }
      status = reader.status();
    }
    if (!status.ok()) {
      note(absl::StrCat("Offsets ", batch.base_offset().value(), " to ",
                        batch.last_offset().value(), " of partition ", range.partition,
                        " were skipped: ", status.message()));
    }
    return std::nullopt;
  }

  void read_forward(ScanRange& range) {
    const auto visit = [&](const kafka::BatchView& batch, const kafka::RecordView& record) {
      if (!advance_rank(record.timestamp)) return false;
      if (auto match = select_record(range.partition, batch, record, options_)) {
        add(range, *std::move(match));
      }
      return true;
    };
    while (read(range, range.position, range.end, visit) == Step::kRead && is_pending(range) &&
           !exhausted()) {
    }
  }

  struct Window {
    int64_t first = 0;                       // it ends at the range's position
    std::deque<ScannedRecord> matches = {};  // the last ones; one more than fit on a page
    int64_t record_bytes = 0;
    int64_t oldest = INT64_MAX;
  };

  // Returns a smaller window if this one has too many bytes, and nullopt if a fetch fails.
  std::optional<Window> read_window(ScanRange& range, int64_t offsets) {
    const int64_t to = range.position;
    Window window{.first = to - std::min(offsets, to - range.start)};
    const auto visit = [&](const kafka::BatchView& batch, const kafka::RecordView& record) {
      window.record_bytes += static_cast<int64_t>(record.size);
      window.oldest = std::min(window.oldest, record.timestamp);
      auto match = select_record(range.partition, batch, record, options_);
      if (!match.has_value()) return true;
      if (window.matches.size() > options_.limit) window.matches.pop_front();
      window.matches.push_back(*std::move(match));
      return true;
    };
    int64_t fetched_before = result_.fetched_bytes;
    for (int64_t from = window.first; from < to;) {
      if (result_.fetched_bytes - fetched_before > kMaxWindowBytes) {
        from = std::max(from, to - std::max<int64_t>(1, (from - window.first) / 2));
        window = {.first = from};
        fetched_before = result_.fetched_bytes;
      }
      const Step step = read(range, from, to, visit);
      if (step == Step::kFailed) return std::nullopt;
      if (step == Step::kNoRecords) break;
    }
    return window;
  }

  void read_backward(ScanRange& range) {
    auto offsets = static_cast<int64_t>(options_.limit);
    do {
      std::optional<Window> window = read_window(range, offsets);
      if (!window.has_value()) return;
      offsets = range.position - window->first;
      if (window->record_bytes * kGrowth < kMaxWindowBytes) {
        offsets = std::min(offsets * kGrowth, kMaxWindowOffsets);
      }
      // If the window dropped matches, it has more than a page, and this loop returns.
      for (; !window->matches.empty(); window->matches.pop_back()) {
        ScannedRecord& record = window->matches.back();
        if (!advance_rank(record.timestamp)) {
          range.position = record.offset + 1;
          return;
        }
        add(range, std::move(record));
      }
      range.position = window->first;
      if (!advance_rank(window->oldest)) return;
    } while (is_pending(range) && !exhausted());
  }

  const ScanOptions& options_;
  const Fetch& fetch_;
  ScanResult result_;
  std::map<std::pair<int64_t, int64_t>, Entry> page_;  // by rank, then in the order of adding
  int64_t added_ = 0;
  std::set<int32_t> failed_;
  client::Result<void> access_;
  // Of the partition that is being read.
  int64_t rank_ = 0;
  int32_t fetch_size_ = 0;
};

}  // namespace

client::Result<ScanResult> scan(std::vector<ScanRange>& ranges, const ScanOptions& options,
                                const Fetch& fetch) {
  CHECK_GT(options.limit, 0U);
  return Scanner(options, fetch).run(ranges);
}

}  // namespace barnabas::console
