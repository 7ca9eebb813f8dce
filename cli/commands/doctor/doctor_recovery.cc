#include "cli/commands/doctor/doctor_recovery.h"

#include <absl/strings/str_cat.h>

#include "cli/framework/command_line.h"
#include "cli/output/output.h"
#include "client/admin_grpc.h"
#include "client/connection/addresses.h"
#include "client/health/health.h"
#include "common/metrics/conditions.h"

namespace barnabas::cli {

std::optional<Advice> advise_rollback(const std::string& message) {
  const ConditionType& type = type_of(Condition::kMetadataRolledBack);
  const std::string label = absl::StrCat(type.name, ": ");
  const size_t at = message.find(label);
  if (at == std::string::npos) return std::nullopt;
  const std::string rest = message.substr(at + label.size());
  return Advice{rest.substr(0, rest.find(". ")), type.meaning, type.fix};
}

std::optional<Advice> ask_for_pending_recovery(const client::ConnectionSettings& settings) {
  constexpr Milliseconds kLimit{500};
  if (settings.controllers.empty() ||
      settings.controllers == client::split_addresses(kDefaultControllers)) {
    return std::nullopt;
  }
  auto admin = client::connect_controllers(settings, kLimit);
  const auto cluster = admin.describe_cluster("describe the cluster");
  if (!cluster) {
    const client::Problem& problem = cluster.error();
    if (problem.error_code != kafka::ErrorCode::kFeatureUpdateFailed) return std::nullopt;
    return Advice{problem.came_back, problem.cause, problem.next};  // a migration waits
  }
  if (auto pending = client::advise_pending_recovery(cluster.value())) return pending;
  const auto quorum = client::describe_quorum(admin);
  if (!quorum) return std::nullopt;
  const ConditionType& rolled_back = type_of(Condition::kMetadataRolledBack);
  for (const proto::NodeCondition& condition : quorum.value().conditions()) {
    if (condition.name() != rolled_back.name) continue;
    return Advice{condition.detail(), rolled_back.meaning, rolled_back.fix};
  }
  return std::nullopt;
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
