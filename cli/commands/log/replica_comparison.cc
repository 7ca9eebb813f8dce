#include "cli/commands/log/replica_comparison.h"

#include <absl/hash/hash.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "cli/commands/log/batch_records.h"
#include "client/broker_pool.h"

namespace barnabas::cli {
namespace {

constexpr int kOffsetOutOfRangeCode = 1;
constexpr int kStorageErrorCode = 56;

// One replica's batches from the current offset on.
struct Window {
  int32_t broker = -1;
  client::ReplicaRecords read;
  int64_t end = 0;                                // behind its last whole batch
  std::map<int64_t, size_t> digests = {};         // of records, by offset
  std::map<int64_t, int64_t> may_be_absent = {};  // last -> first offset: compacted or unreadable

  bool accounts_for(int64_t offset) const {
    const auto range = may_be_absent.lower_bound(offset);
    return range != may_be_absent.end() && range->second <= offset;
  }
};

class Comparer {
 public:
  Comparer(ClusterPort& brokers, const TopicPartition& partition, std::vector<int32_t> replicas)
      : brokers_(brokers), partition_(partition), replicas_(std::move(replicas)) {}

  ReplicaComparison run() {
    while (at_ < end_ && !replicas_.empty() && out_.findings.size() < kMaxFindingsPerPartition) {
      step();
    }
    return std::move(out_);
  }

 private:
  // Advances `at_`, lowers `end_` to it, or drops a replica.
  void step() {
    std::vector<Window> windows;
    for (const int32_t broker : std::vector(replicas_)) {
      Result<client::ReplicaRecords> read = brokers_.read_replica(broker, partition_, at_);
      if (!read.ok()) {
        drop(broker, read.problem().came_back, /*unchecked=*/true);
        continue;
      }
      const int code = read.value().code;
      if (code == kOffsetOutOfRangeCode && read.value().log_start > at_) {
        at_ = read.value().log_start;
        return;
      }
      if (code != 0) {
        drop(broker, absl::StrCat("the read failed: ", client::code_text(code)),
             code != kStorageErrorCode && (client::passes(code) || code == kOffsetOutOfRangeCode));
        continue;
      }
      windows.push_back({broker, std::move(read.value())});
    }
    // A follower learns of a commit a moment after its leader, and serves nothing beyond it.
    for (const Window& window : windows) end_ = std::min(end_, window.read.high_watermark);
    if (at_ >= end_) return;
    int64_t until = end_;
    for (Window& window : windows) digest(window);
    std::erase_if(windows, [&](const Window& window) {
      if (window.end > at_) return false;
      drop(window.broker, "no readable batch", /*unchecked=*/false);
      return true;
    });
    if (windows.empty()) return;
    for (const Window& window : windows) until = std::min(until, window.end);
    for (size_t i = 1; i < windows.size(); ++i) compare(windows.front(), windows[i], until);
    out_.offsets += until - at_;
    at_ = until;
  }

  void digest(Window& window) {
    kafka::BatchStream batches(window.read.batches);
    while (const auto batch = batches.next()) {
      const int32_t epoch = batch->leader_epoch().value();
      const std::string wrong = for_each_record(*batch, [&](const kafka::RecordView& record) {
        window.digests[record.offset.value()] = absl::Hash<Content>()(
            {epoch, record.timestamp, bytes(record.key), bytes(record.value), record.header_bytes});
      });
      const int64_t first = batch->base_offset().value();
      const int64_t last = batch->last_offset().value();
      if (!wrong.empty()) add({window.broker, first, last, wrong});
      if (!wrong.empty() || batch->record_count() <= batch->last_offset_delta()) {
        window.may_be_absent[last] = first;
      }
      window.end = last + 1;
    }
  }

  void compare(const Window& first, const Window& other, int64_t until) {
    std::vector<int64_t> different;
    const auto collect = [&](const Window& has, const Window& partner) {
      for (auto one = has.digests.lower_bound(at_); one != has.digests.lower_bound(until); ++one) {
        const auto same = partner.digests.find(one->first);
        if (same == partner.digests.end() ? !partner.accounts_for(one->first)
                                          : same->second != one->second) {
          different.push_back(one->first);
        }
      }
    };
    collect(first, other);
    collect(other, first);
    std::sort(different.begin(), different.end());
    const std::string reason = absl::StrCat("records differ from broker ", first.broker);
    for (const int64_t offset : different) add({other.broker, offset, offset, reason});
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
  int64_t at_ = 0;
  int64_t end_ = INT64_MAX;
  ReplicaComparison out_;
};

}  // namespace

ReplicaComparison compare_replicas(ClusterPort& brokers, const TopicPartition& partition,
                                   std::vector<int32_t> replicas) {
  return Comparer(brokers, partition, std::move(replicas)).run();
}

}  // namespace barnabas::cli
