// Describes a metadata record as events. Config values and credentials are never included.

#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "common/uuid.h"
#include "proto/admin.pb.h"
#include "proto/metadata.pb.h"

namespace barnabas::controller {

inline constexpr size_t kMaxEventsPerRecord = 4;
inline constexpr char kControllerElected[] = "controller_elected";

// The number and order of the events depend only on the record, so all controllers agree on them.
std::vector<proto::Event> events_of(const proto::Record& record,
                                    absl::FunctionRef<std::string(const Uuid&)> topic_name);

// Why the active controller hands over, in words.
std::string evidence_of(const proto::HandOver& record);

const std::set<std::string>& event_types();

}  // namespace barnabas::controller
