// The values that pass between a partition's leader, its followers and the controller.

#pragma once

#include <vector>

#include "broker/replication/durable_report.h"
#include "common/ids.h"
#include "common/uuid.h"
#include "metadata/image.h"

namespace barnabas::partition {

// The replica that fetches or reports. The broker epoch identifies its incarnation.
struct ReplicaIdentity {
  BrokerId broker;
  BrokerEpoch epoch;
  Uuid directory;
};

using replication::DurableReport;
using replication::DurableReportAnswer;

// An ISR change that the leader proposes. The result arrives in Partition::proposal_answered().
struct InSyncProposal {
  metadata::TopicPartition partition;
  LeaderEpoch leader_epoch;
  PartitionEpoch partition_epoch;
  struct Member {
    BrokerId broker;
    BrokerEpoch epoch;
    bool confirmed = false;  // unconfirmed in the committed state, but now caught up (S30)
    friend bool operator==(const Member&, const Member&) = default;
  };
  std::vector<Member> in_sync;
  bool recovered = false;
  bool durable = false;  // S11
  friend bool operator==(const InSyncProposal&, const InSyncProposal&) = default;
};

}  // namespace barnabas::partition
