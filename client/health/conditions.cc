#include "client/health/conditions.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "common/metrics/conditions.h"

namespace barnabas::client {

bool is_heard(const proto::VoterView& voter) {
  constexpr int64_t kSilentMs = 3000;
  return voter.since_contact_ms() >= 0 && voter.since_contact_ms() < kSilentMs;
}

std::vector<proto::DescribeQuorumAnswer> ask_each_voter(AdminClient& client,
                                                        const proto::DescribeQuorumAnswer& quorum) {
  std::vector<proto::DescribeQuorumAnswer> out = {quorum};
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  for (const proto::VoterView& voter : quorum.voters()) {
    if (voter.id() == quorum.answered_by() || !is_heard(voter)) continue;
    const auto answer = client.call_any(request, "read its conditions", voter.endpoint());
    if (answer.ok() && answer.value().describe_quorum().answered_by() == voter.id()) {
      out.push_back(answer.value().describe_quorum());
    }
  }
  return out;
}

std::optional<Advice> advise_unasked_voters(AdminClient& client,
                                            const std::vector<proto::DescribeQuorumAnswer>& asked) {
  if (client.relay() == nullptr || asked.empty()) return std::nullopt;
  std::set<int32_t> missing;
  for (const proto::VoterView& voter : asked.front().voters()) {
    if (is_heard(voter)) missing.insert(voter.id());
  }
  for (const proto::DescribeQuorumAnswer& one : asked) missing.erase(one.answered_by());
  if (missing.empty()) return std::nullopt;
  return Advice{absl::StrCat("the conditions of standby controllers were not checked: ",
                             absl::StrJoin(missing, ", ")),
                "a broker relays requests only to the active controller",
                "run barnabas status where the controllers can be reached"};
}

bool has_offline_directory(const proto::BrokerView& broker) {
  return std::ranges::any_of(broker.conditions(), [](const proto::NodeCondition& condition) {
    return condition.name() == type_of(Condition::kLogDirectoryOffline).name ||
           condition.name() == type_of(Condition::kReplicasWithoutDirectory).name;
  });
}

std::vector<ConditionAdvice> advise_conditions(
    const proto::DescribeClusterAnswer& cluster,
    const std::vector<proto::DescribeQuorumAnswer>& quorums) {
  constexpr ConditionType kUnknown{"", Severity::kWarning, "a newer release reports this",
                                   "use the barnabas command of the node's release"};
  std::vector<ConditionAdvice> out;
  const auto add = [&](const char* role, int32_t id, const proto::NodeCondition& condition) {
    const ConditionType* const known = find_condition_type(condition.name());
    const ConditionType& type = known == nullptr ? kUnknown : *known;
    const bool is_harmless =
        known == &type_of(Condition::kReplicationImpossible) && cluster.brokers_size() == 1;
    out.push_back({{absl::StrCat(role, " ", id, ": ", condition.name(), ": ", condition.detail()),
                    type.meaning, type.fix},
                   type.severity == Severity::kDegraded && !is_harmless,
                   known == &type_of(Condition::kTopicDefaultOverridden) &&
                       role == std::string_view("broker")});
  };
  for (const proto::DescribeQuorumAnswer& quorum : quorums) {
    for (const auto& one : quorum.conditions()) add("controller", quorum.answered_by(), one);
  }
  for (const proto::BrokerView& broker : cluster.brokers()) {
    for (const auto& one : broker.conditions()) add("broker", broker.id(), one);
  }
  return out;
}

}  // namespace barnabas::client
