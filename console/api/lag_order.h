// Sorts a list of consumer groups or share groups by lag.

#pragma once

#include <absl/functional/function_ref.h>

#include <map>
#include <string>
#include <vector>

#include "client/kafka_admin/cluster_port.h"

namespace barnabas::console {

inline constexpr size_t kMaxSortedGroups = 2000;

using GroupLags = std::map<std::string, int64_t>;
using ReadLags = absl::FunctionRef<client::Result<GroupLags>(const std::vector<std::string>&)>;

// The largest lag comes first, and unknown ones last. Returns why the order is incomplete, or "".
std::string sort_by_lag(std::vector<client::GroupListing>& groups, ReadLags read_lags);

}  // namespace barnabas::console
