// Judges a history of one partition from outside: by what its replicas show and hold, and by what
// its producers are told. What must be true is listed in replication_world.h.
//
// The first violation stands; everything after it is noise.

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

#include "broker/partition/partition.h"
#include "common/ids.h"
#include "metadata/partition_image.h"

namespace barnabas::partition::testing {

// Names a batch, which has one record.
struct BatchNumber {
  int64_t producer = 0;
  int16_t epoch = 0;
  int32_t sequence = 0;
  friend auto operator<=>(const BatchNumber&, const BatchNumber&) = default;
  // What its record says, and by what it is known again.
  std::string text() const;
};

class ReplicationChecker {
 public:
  // What a log holds from one offset up to another: a line for each record, with the leader epoch
  // and the text of its batch.
  using Read =
      absl::FunctionRef<absl::StatusOr<std::vector<std::string>>(Offset from, Offset below)>;

  // A broker starts; its log start was written down.
  void starts(BrokerId broker, Offset log_start);
  // Before shows(), for a replica outside the ISR: it may start again at a lower log start (S32).
  void may_start_again(BrokerId broker, Offset log_start);
  // Its replica at one moment. `newest`: the leader epoch that is committed.
  void shows(BrokerId broker, const PartitionView& view, LeaderEpoch newest, Read read);

  // What producers are told. False: it is reported.
  bool acknowledged(const BatchNumber& batch, Offset offset);
  void out_of_order(const BatchNumber& batch, const std::string& words);

  // After the calm somebody leads, and all replicas are in sync. False: it is reported.
  bool recovered(const metadata::PartitionImage& state);
  // Then the leader has everything, and each sequence once.
  void judge(BrokerId leader, const PartitionView& view, Read read);
  // And every producer has got on.
  void got_on(int64_t producer);

  const std::string& violation() const { return violation_; }
  uint64_t acknowledged_count() const { return acknowledged_.size(); }

 private:
  // What one process of a broker has shown.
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
  // By offset; nothing: trimmed before anybody looked.
  std::vector<std::optional<std::string>> committed_;
  std::map<std::string, int> producer_epochs_;  // by producer, the newest that is committed
  std::map<BatchNumber, Offset> acknowledged_;
};

}  // namespace barnabas::partition::testing
