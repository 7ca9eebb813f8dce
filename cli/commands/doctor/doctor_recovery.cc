#include "cli/commands/doctor/doctor_recovery.h"

#include <absl/strings/str_cat.h>

#include "cli/framework/command_line.h"
#include "cli/output/output.h"
#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/health/health.h"

namespace barnabas::cli {

std::optional<Advice> ask_for_pending_recovery(const client::ConnectionSettings& settings) {
  constexpr Milliseconds kLimit{500};
  if (settings.controllers.empty() ||
      settings.controllers == client::split_addresses(kDefaultControllers)) {
    return std::nullopt;
  }
  const auto response =
      client::connect_controllers(settings, kLimit).describe_cluster("describe the cluster");
  return response.ok() ? client::advise_pending_recovery(response.value()) : std::nullopt;
}

std::vector<Advice> advise_kept_replicas(const proto::DescribeClusterAnswer& cluster) {
  std::vector<Advice> out;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    const int32_t kept = broker.kept_replicas() - broker.kept_tails();
    if (kept == 0) continue;
    out.push_back({absl::StrCat("broker ", broker.id(), " keeps ", counted(kept, "log", "logs"),
                                " that the recovered metadata does not assign to it"),
                   "the broker returned after barnabas quorum resume, or two topics had one name",
                   "read the *-kept directories in its log.dirs with barnabas log dump, then "
                   "delete them"});
  }
  return out;
}

}  // namespace barnabas::cli
