// Names the share groups whose dead letters are blocked, whose state is unavailable, that one key
// holds back, or whose delay outlasts a topic's retention.

#pragma once

#include <string>
#include <vector>

#include "cli/commands/doctor/doctor.h"
#include "cli/commands/doctor/doctor_advice.h"
#include "client/share/share_admin.h"

namespace barnabas::cli {

inline constexpr size_t kMaxShareGroupsChecked = 1000;
inline constexpr size_t kMaxShareAdviceShown = 10;

std::vector<Advice> advise_share_group(const std::string& group,
                                       const client::ShareOffsets& offsets);
// For every share group.
std::vector<Advice> advise_shares(client::WireCluster& cluster);

}  // namespace barnabas::cli
