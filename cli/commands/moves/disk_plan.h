// Plans moves between the log directories of one broker. Pure functions.
//
// A replica that is already moving counts at its destination, and is not planned again. The broker
// chooses the order of moves, so a plan never relies on the space that one of them frees.
// `reserve` is balance.disk.reserve.bytes.

#pragma once

#include "client/kafka_admin/disk_port.h"

namespace barnabas::cli {

struct DiskMove {
  int32_t broker = -1;
  client::TopicPartition replica;
  std::string from;
  std::string to;
  int64_t bytes = 0;
};
using DiskMoves = std::vector<DiskMove>;

// Queued or running.
DiskMoves moves_under_way(const client::BrokerDisks& disks);

// Evens out the share of each online, uncordoned directory that its replicas fill.
DiskMoves plan_disk_balance(const client::BrokerDisks& disks, int64_t reserve);

// Empties the directory `from`. nullopt: its replicas do not fit in the others.
std::optional<DiskMoves> plan_disk_drain(const client::BrokerDisks& disks,
                                         const client::LogDirectory& from, int64_t reserve);

}  // namespace barnabas::cli
