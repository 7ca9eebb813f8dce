// Checks the history of one partition from outside, using its replicas' views and logs and its
// producers' responses. replication_world.h lists the invariants.
//
// Only the first violation is kept; later ones are noise.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/ids.h"
#include "metadata/partition_image.h"

namespace barnabas::partition::testing {

// Names a batch, which has one record.
struct BatchNumber {
  int64_t producer = 0;
  int16_t epoch = 0;
  int32_t sequence = 0;
  friend auto operator<=>(const BatchNumber&, const BatchNumber&) = default;
  // The value of the batch's record, which identifies the batch in a log.
  std::string text() const;
};

class ReplicationChecker {
 public:
  // Reads a range of a log: one line for each record, with the leader epoch and the text of its
  // batch.
  using Read =
      absl::FunctionRef<absl::StatusOr<std::vector<std::string>>(Offset from, Offset below)>;

  // A broker starts, with this checkpointed log start offset.
  void starts(BrokerId broker, Offset log_start);
  // Before shows(), for a replica outside the ISR: it may start again at a lower log start (S32).
  void may_start_again(BrokerId broker, Offset log_start);
  // Checks the current view of a broker's replica. `newest`: the committed leader epoch.
  void shows(BrokerId broker, const PartitionView& view, LeaderEpoch newest, Read read);

  // The responses that producers receive. False: a violation was recorded.
  bool acknowledged(const BatchNumber& batch, Offset offset);
  void out_of_order(const BatchNumber& batch, const std::string& words);

  // After the calm phase there must be a leader and a full ISR. False: a violation was recorded.
  bool recovered(const metadata::PartitionImage& state);
  // The leader must then have every acknowledged record, and each sequence once.
  void judge(BrokerId leader, const PartitionView& view, Read read);
  // Every producer must have made progress.
  void got_on(int64_t producer);

  const std::string& violation() const { return violation_; }
  uint64_t acknowledged_count() const { return acknowledged_.size(); }

 private:
  // The state last seen from one incarnation of a broker.
  struct Shown {
    Offset high_watermark{0};
    Offset log_start{0};
    Offset compared{0};
    LeaderEpoch led = kNoLeaderEpoch;
  };

  void fail(std::string what);
  std::vector<std::string> lines(BrokerId broker, Read read, Offset from, Offset below);
  void compare(BrokerId broker, const PartitionView& view, Read read);
  void check_producer_epoch(const std::string& record);
  void check_complete(BrokerId leader, const PartitionView& view, Read read);

  std::string violation_;
  std::map<BrokerId, Shown> shown_;
  std::map<LeaderEpoch, BrokerId> leaders_;
  // By offset; nullopt: deleted before the checker saw it.
  std::vector<std::optional<std::string>> committed_;
  std::map<std::string, int> producer_epochs_;  // the newest committed epoch, by producer
  std::map<BatchNumber, Offset> acknowledged_;
};

}  // namespace barnabas::partition::testing
