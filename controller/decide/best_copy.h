// Elects the best copy of partitions whose running ISR and ELR members are all unconfirmed (S30).
//
// Every member held all committed records, and at most one broker is damaged. So of any two members
// one is intact, and the better of the two logs contains the committed records of the intact one.
//
//   A: epoch 4, end 90 (its tail was cut)    B: epoch 4, end 100    ->  B leads
//   A: epoch 3, end 120 (never committed)    B: epoch 4, end 100    ->  B leads
//
// Reports are not committed: brokers send them again to each new active controller. Pure.

#pragma once

#include <absl/container/btree_map.h>

#include <chrono>
#include <optional>
#include <vector>

#include "common/clock.h"
#include "controller/decide/rules/decided.h"
#include "controller/decide/rules/incarnation.h"
#include "controller/decide/rules/partition_change.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// How long a partition waits for a second log. With requires_comparison() there is no limit.
inline constexpr Duration kSecondLogWait = std::chrono::seconds(5);

class BestCopyElections {
 public:
  // Ignores reports that no election waits for, which bounds the memory by the replica count.
  void report(const metadata::Image& image, Incarnation who,
              const google::protobuf::RepeatedPtrField<proto::LogReport>& logs);
  // Returns the elections that are due, up to the limit of one decision. They stay due until the
  // image shows them. Cheap if nothing has changed since the last call.
  proto::Decision decide(const metadata::Image& image, Instant now, const Limits& limits);

 private:
  struct Copy {
    Incarnation who;
    Offset start;
    Offset end;
    LeaderEpoch last_epoch;
    Offset intact_end;
    LeaderEpoch intact_epoch;
  };
  struct Election {
    LeaderEpoch epoch;
    std::vector<Copy> copies;
    std::optional<Instant> deadline;  // set if the wait for a second log has a time limit
  };

  static std::vector<BrokerId> best_of(const std::vector<Copy>& copies);
  std::optional<PartitionIntent> outcome(const metadata::Image& image,
                                         const metadata::PartitionImage& partition,
                                         const PartitionRules& rules, Instant now,
                                         Election& election);

  absl::btree_map<metadata::TopicPartition, Election> elections_;
  // Nothing is due while the image is at index `idle_at_` and `next_deadline_` has not passed.
  std::optional<LogIndex> idle_at_;
  std::optional<Instant> next_deadline_;
};

}  // namespace barnabas::controller
