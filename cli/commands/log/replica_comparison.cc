#include "cli/commands/log/replica_comparison.h"

#include <absl/hash/hash.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "cli/commands/log/batch_records.h"
#include "client/kafka_admin/broker_pool.h"
#include "client/kafka_admin/fetch_partition.h"
#include "common/probe.h"
#include "kafka/errors.h"
#include "kafka/records/marker.h"

namespace barnabas::cli {
namespace {

// Named limit: further missing records are not followed up.
constexpr size_t kMaxMissing = 250'000;

struct Digest {
  size_t content = 0;
  std::optional<size_t> key;
  int64_t transaction = -1;  // its producer, if the record is transactional
  enum class Kind { kValue, kTombstone, kCommit, kAbort } kind = Kind::kValue;
};

// One replica's batches from some offset on.
struct Window {
  int32_t broker = -1;
  client::ReplicaRecords read;
  int64_t end = 0;                             // behind its last whole batch
  std::map<int64_t, Digest> digests = {};      // of records, by offset
  std::map<int64_t, int64_t> unreadable = {};  // last -> first offset

  bool is_unreadable(int64_t offset) const {
    const auto range = unreadable.lower_bound(offset);
    return range != unreadable.end() && range->second <= offset;
  }
};

// Records that only some replicas have. Compaction explains one if a later record has its key, or
// its transaction is aborted.
class MissingRecords {
 public:
  struct Missing {
    int32_t holder;
    std::vector<int32_t> lacking;
  };

  // Call both in the order of the offsets, seen() first.
  void seen(const Digest& record) {
    INJECTED_BUG("verify: compaction explains no missing record", return);
    if (record.kind == Digest::Kind::kAbort || record.kind == Digest::Kind::kCommit) {
      const auto ended = by_transaction_.extract(record.transaction);
      if (ended.empty() || record.kind == Digest::Kind::kCommit) return;
      for (const int64_t offset : ended.mapped()) missing_.erase(offset);
    } else if (record.key.has_value()) {
      if (const auto replaced = by_key_.extract(*record.key)) missing_.erase(replaced.mapped());
    }
  }
  void add(int64_t offset, const Digest& record, Missing missing) {
    // Tombstones and markers expire.
    if (record.kind != Digest::Kind::kValue || missing_.size() >= kMaxMissing) return;
    missing_.emplace(offset, std::move(missing));
    if (record.key.has_value()) by_key_[*record.key] = offset;
    if (record.transaction >= 0) by_transaction_[record.transaction].push_back(offset);
  }

  const std::map<int64_t, Missing>& unexplained() const { return missing_; }

 private:
  std::map<int64_t, Missing> missing_;
  std::map<size_t, int64_t> by_key_;
  std::map<int64_t, std::vector<int64_t>> by_transaction_;
};

class Comparer {
 public:
  Comparer(ClusterPort& brokers, const TopicPartition& partition, std::vector<int32_t> replicas,
           bool tiered)
      : brokers_(brokers), partition_(partition), replicas_(std::move(replicas)), tiered_(tiered) {}

  ReplicaComparison run() {
    skip_to_local_start();
    while (at_ < end_ && !replicas_.empty() && out_.findings.size() < kMaxFindingsPerPartition) {
      step();
    }
    if (at_ >= end_) {
      for (const int32_t broker : replicas_) read_rest(broker);
      report_missing();
    }
    return std::move(out_);
  }

 private:
  // False if `at_` stays. A follower's local start is never above its leader's.
  bool skip_to_local_start() {
    if (!tiered_) return false;
    auto starts = brokers_.offsets_at({partition_}, kAtLocalStart);
    if (!starts) return false;
    const OffsetAnswer& start = starts.value()[partition_];
    if (start.code != kafka::ErrorCode::kNone || start.offset <= at_) return false;
    at_ = start.offset;
    return true;
  }

  // Advances `at_`, lowers `end_` to it, or drops a replica.
  void step() {
    std::vector<Window> windows;
    for (const int32_t broker : std::vector(replicas_)) {
      Result<client::ReplicaRecords> read = brokers_.read_replica(broker, partition_, at_);
      if (!read) {
        drop(broker, read.error().came_back, /*unchecked=*/true);
        continue;
      }
      const kafka::ErrorCode code = read.value().code;
      if (code == kafka::ErrorCode::kOffsetOutOfRange && read.value().log_start > at_) {
        at_ = read.value().log_start;
        missing_ = {};  // the records that explain them may be deleted
        return;
      }
      if (code != kafka::ErrorCode::kNone) {
        if (skip_to_local_start()) return;
        drop(broker, absl::StrCat("the read failed: ", client::code_text(code)),
             code != kafka::ErrorCode::kKafkaStorageError &&
                 (client::is_transient_error(code) || code == kafka::ErrorCode::kOffsetOutOfRange ||
                  (tiered_ && code == client::kRecordsNotReady)));
        continue;
      }
      windows.push_back({broker, std::move(read.value())});
    }
    // A follower learns of a commit a moment after its leader, and serves nothing beyond it.
    for (const Window& window : windows) end_ = std::min(end_, window.read.high_watermark);
    if (at_ >= end_) return;
    int64_t until = end_;
    for (Window& window : windows) {
      for (ReplicaFinding& damage : digest(window)) add(std::move(damage));
    }
    std::erase_if(windows, [&](const Window& window) {
      if (window.end > at_) return false;
      drop(window.broker, "no readable batch", /*unchecked=*/false);
      return true;
    });
    if (windows.empty()) return;
    for (const Window& window : windows) until = std::min(until, window.end);
    compare(windows, until);
    out_.offsets += until - at_;
    at_ = until;
  }

  // Returns the damaged batches.
  static std::vector<ReplicaFinding> digest(Window& window) {
    std::vector<ReplicaFinding> damage;
    kafka::BatchStream batches(window.read.batches);
    while (const auto batch = batches.next()) {
      const int32_t epoch = batch->leader_epoch().value();
      const std::string wrong = for_each_record(*batch, [&](const kafka::RecordView& record) {
        Digest& out = window.digests[record.offset.value()];
        out.content = absl::Hash<Content>()(
            {epoch, record.timestamp, bytes(record.key), bytes(record.value), record.header_bytes});
        if (record.key.has_value()) out.key = absl::Hash<Bytes>()(bytes(record.key));
        if (batch->transactional()) out.transaction = batch->producer_id().value();
        if (const auto marker = kafka::read_marker(*batch)) {
          out.kind = marker->commit ? Digest::Kind::kCommit : Digest::Kind::kAbort;
        } else if (record.key.has_value() && !record.value.has_value()) {
          out.kind = Digest::Kind::kTombstone;
        }
      });
      const int64_t first = batch->base_offset().value();
      const int64_t last = batch->last_offset().value();
      if (!wrong.empty()) {
        damage.push_back({window.broker, first, last, wrong});
        window.unreadable[last] = first;
      }
      window.end = last + 1;
    }
    return damage;
  }

  void compare(const std::vector<Window>& windows, int64_t until) {
    std::set<int64_t> offsets;
    for (const Window& window : windows) {
      const auto end = window.digests.lower_bound(until);
      for (auto one = window.digests.lower_bound(at_); one != end; ++one)
        offsets.insert(one->first);
    }
    for (const int64_t offset : offsets) {
      const Digest* first = nullptr;
      MissingRecords::Missing missing{};
      for (const Window& window : windows) {
        const auto found = window.digests.find(offset);
        if (found == window.digests.end()) {
          if (!window.is_unreadable(offset)) missing.lacking.push_back(window.broker);
        } else if (first == nullptr) {
          first = &found->second;
          missing.holder = window.broker;
        } else if (found->second.content != first->content) {
          add({window.broker, offset, offset,
               absl::StrCat("records differ from broker ", missing.holder)});
        }
      }
      missing_.seen(*first);
      if (!missing.lacking.empty()) missing_.add(offset, *first, std::move(missing));
    }
  }

  // nullopt: the replica serves nothing from there on.
  std::optional<Window> read_window(int32_t broker, int64_t offset) {
    Result<client::ReplicaRecords> read = brokers_.read_replica(broker, partition_, offset);
    if (!read || read.value().code != kafka::ErrorCode::kNone) return std::nullopt;
    Window window{broker, std::move(read.value())};
    digest(window);
    if (window.end <= offset) return std::nullopt;
    return window;
  }

  // Compaction goes on during the comparison, and may have used records beyond its end.
  void read_rest(int32_t broker) {
    for (int64_t at = at_, end = INT64_MAX; at < end && !missing_.unexplained().empty();) {
      const std::optional<Window> window = read_window(broker, at);
      if (!window.has_value()) return;
      for (auto one = window->digests.lower_bound(at); one != window->digests.end(); ++one) {
        missing_.seen(one->second);
      }
      at = window->end;
      end = std::min(end, window->read.high_watermark);
    }
  }

  // A record counts only if its holder still has it: all replicas may have removed it since,
  // together with the tombstone or marker that explains it.
  void report_missing() {
    std::map<int32_t, Window> again;
    for (const auto& [offset, missing] : missing_.unexplained()) {
      if (out_.findings.size() >= kMaxFindingsPerPartition) return;
      Window& window = again[missing.holder];
      if (window.end <= offset) {
        std::optional<Window> next = read_window(missing.holder, offset);
        if (!next.has_value()) continue;
        window = *std::move(next);
      }
      if (!window.digests.contains(offset)) continue;
      for (const int32_t broker : missing.lacking) {
        add({broker, offset, offset, absl::StrCat("records differ from broker ", missing.holder)});
      }
    }
  }

  // Extends a finding that this one continues or repeats.
  void add(ReplicaFinding finding) {
    for (ReplicaFinding& known : out_.findings) {
      if (known.broker == finding.broker && known.reason == finding.reason &&
          finding.first_offset >= known.first_offset &&
          finding.first_offset <= known.last_offset + 1) {
        known.last_offset = std::max(known.last_offset, finding.last_offset);
        return;
      }
    }
    if (out_.findings.size() < kMaxFindingsPerPartition)
      out_.findings.push_back(std::move(finding));
  }

  void drop(int32_t broker, std::string reason, bool unchecked) {
    out_.findings.push_back({broker, at_, -1, std::move(reason), unchecked});
    std::erase(replicas_, broker);
  }

  using Bytes = std::pair<bool, std::string_view>;
  using Content = std::tuple<int32_t, int64_t, Bytes, Bytes, std::string_view>;

  static Bytes bytes(std::optional<std::string_view> field) {
    return {field.has_value(), field.value_or("")};
  }

  ClusterPort& brokers_;
  const TopicPartition& partition_;
  std::vector<int32_t> replicas_;
  const bool tiered_;
  int64_t at_ = 0;
  int64_t end_ = INT64_MAX;
  MissingRecords missing_;
  ReplicaComparison out_;
};

}  // namespace

ReplicaComparison compare_replicas(ClusterPort& brokers, const TopicPartition& partition,
                                   std::vector<int32_t> replicas, bool tiered) {
  return Comparer(brokers, partition, std::move(replicas), tiered).run();
}

}  // namespace barnabas::cli
