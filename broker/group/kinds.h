// The table of group kinds.

#pragma once

#include "broker/group/classic/membership.h"
#include "broker/group/state/group_table.h"
#include "common/random.h"

namespace barnabas::group {

// Fills table.kinds.
void add_kinds(GroupTable& table, Membership& classic, Random& random);

}  // namespace barnabas::group
