// A broker's part in a disaster recovery (decision 0029).

#pragma once

#include "broker/partition/partitions.h"
#include "proto/session.pb.h"

namespace barnabas::broker {

// Lists the open logs. They do not change, because the broker is not registered yet.
void take_inventory(const partition::Partitions& partitions, proto::Inventory& inventory);

}  // namespace barnabas::broker
