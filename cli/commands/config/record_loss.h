// Finds the changes of settings that let the brokers delete records which they keep today.

#pragma once

#include <string>
#include <vector>

#include "client/operations/settings.h"

namespace barnabas::cli {

using client::Setting;

// Stands for an assumed value.
inline constexpr char kUnknownDefault[] = "the cluster's default";

// Whether a change of this key, of a topic or a broker, can have that effect.
bool can_lose_records(const std::string& key);

// "retention.ms: -1 -> 1000" for each such change. Both lists hold the values in force. An
// assumed value counts as the worst case.
std::vector<std::string> record_losses(const std::vector<Setting>& before,
                                       const std::vector<Setting>& after);

// Whether a topic's own value keeps records that one of its defaults would not, whatever the
// topic's other settings are. A key that `defaults` lacks counts as the worst case.
bool reset_can_lose_records(const std::string& key, const std::string& value,
                            const std::vector<Setting>& defaults);

}  // namespace barnabas::cli
