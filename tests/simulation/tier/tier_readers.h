// Clients that go back to tiered records while faults come. One at a time reads a partition from
// its log start, and others look up timestamps. Both are judged by the ledger (S45).

#pragma once

#include <functional>
#include <memory>
#include <string>

#include "tests/simulation/clients/consumer.h"
#include "tests/simulation/tier/tier_ledger.h"

namespace barnabas::simulation {

class TierReaders final : private Reader {
 public:
  // Does the broker go by an older leader epoch of the partition than others?
  using IsBehind = std::function<bool(BrokerId, const std::string& topic, int32_t partition)>;
  struct Counts {
    uint64_t records = 0;
    uint64_t lookups = 0;
    uint64_t corrupt = 0;  // responses with CORRUPT_MESSAGE
  };

  // CORRUPT_MESSAGE is allowed only while `is_damaged` is true.
  TierReaders(Cluster& cluster, SimExecutor& loop, const TierLedger& ledger, Findings& findings,
              IsBehind is_behind, std::function<bool()> is_damaged);

  void slow_down() { pause_ = std::chrono::seconds(30); }
  void finish() { finishing_ = true; }
  const Counts& counts() const { return counts_; }

 private:
  void record(const Uuid&, int32_t, const ConsumedRecord& record) override;
  void high_watermark(const Uuid&, int32_t, int32_t, Offset) override {}
  void skipped(const Uuid&, int32_t, Offset position, Offset start) override;
  void refused(kafka::ErrorCode error, LeaderEpoch epoch) override;

  void begin_visit();
  void go_on(int steps_left);
  void look_up_timestamp(const TierLedger::Partition& known);
  void judge_lookup(int64_t timestamp_ms, Offset answer);
  // The visited partition; null once its tier is deleted.
  const TierLedger::Partition* visited() const;
  void report(const std::string& what);

  Cluster& cluster_;
  SimExecutor& loop_;
  const TierLedger& ledger_;
  Findings& findings_;
  const IsBehind is_behind_;
  const std::function<bool()> is_damaged_;
  const std::unique_ptr<Random> random_;
  Duration pause_ = std::chrono::milliseconds(100);  // between visits
  bool finishing_ = false;
  Counts counts_;

  // Of the current visit.
  uint64_t visits_ = 0;
  std::string folder_;
  Offset end_;  // of the tier when the visit began
  std::unique_ptr<Client> client_;
  std::unique_ptr<Consumer> consumer_;
  bool looking_up_ = false;
  Findings consumer_findings_;
};

}  // namespace barnabas::simulation
