#include "broker/group/kinds.h"

#include <memory>

#include "broker/group/classic/classic_groups.h"
#include "broker/group/consumer/consumer_protocol.h"
#include "broker/group/share/share_groups.h"

namespace barnabas::group {

// Kinds with groups in the GroupTable come before the classic kind, which takes every classic
// request that reaches it and erases the groups that are still unused after a load.
void add_kinds(GroupTable& table, Membership& classic, Random& random) {
  table.kinds.push_back(std::make_unique<ConsumerProtocol>(table, classic, random));
  table.kinds.push_back(std::make_unique<ClassicGroups>(table, classic));
  table.kinds.push_back(std::make_unique<ShareGroups>(table));
}

}  // namespace barnabas::group
