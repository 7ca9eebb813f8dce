// Advice on the aftermath of a disaster recovery.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/doctor/doctor_advice.h"
#include "client/connection/connection_settings.h"
#include "proto/admin.pb.h"

namespace barnabas::cli {

// The advice if `message`, a broker's error for DescribeQuorum, reports a rollback.
std::optional<Advice> advise_rollback(const std::string& message);
// For when no broker responds for the quorum: a recovery is pending, or is needed after a rollback.
// It skips the default controllers, which may be another cluster's.
std::optional<Advice> ask_for_pending_recovery(const client::ConnectionSettings& settings);
std::vector<Advice> advise_kept_replicas(const proto::DescribeClusterAnswer& cluster);

}  // namespace barnabas::cli
