#include "client/health/conditions.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "common/checked_clock.h"
#include "common/metrics/conditions.h"

namespace barnabas::client {
namespace {

std::optional<proto::DescribeQuorumAnswer> ask_voter(AdminClient& client,
                                                     const proto::VoterView& voter) {
  const auto answer = client.describe_quorum_at(voter, "read its conditions");
  if (!answer || answer.value().describe_quorum().answered_by() != voter.id()) {
    return std::nullopt;
  }
  return answer.value().describe_quorum();
}

// A standby gets no heartbeats, so it cannot raise `clock_wrong` itself.
void check_standby_clock(AdminClient& client, const proto::DescribeQuorumAnswer& active,
                         proto::DescribeQuorumAnswer& standby) {
  if (!active.has_majority_clock_ms() || !standby.has_clock_ms()) return;
  const auto skew_from = [&](const proto::DescribeQuorumAnswer& response) {
    return std::chrono::milliseconds(standby.clock_ms() - response.majority_clock_ms());
  };
  std::chrono::milliseconds skew = skew_from(active);
  if (skew > kMaxClockSkew) {
    // `active` is older than `standby`, possibly by several timeouts.
    const auto leader =
        std::ranges::find(active.voters(), active.answered_by(), &proto::VoterView::id);
    const auto newer = leader == active.voters().end() ? std::nullopt : ask_voter(client, *leader);
    if (newer.has_value() && newer->has_majority_clock_ms()) skew = skew_from(*newer);
  }
  if (std::chrono::abs(skew) <= kMaxClockSkew) return;
  proto::NodeCondition& condition = *standby.add_conditions();
  condition.set_name(std::string(type_of(Condition::kClockWrong).name));
  condition.set_detail("its clock is " + describe_skew(skew));
}

}  // namespace

bool is_heard(const proto::VoterView& voter) {
  constexpr int64_t kSilentMs = 3000;
  return voter.since_contact_ms() >= 0 && voter.since_contact_ms() < kSilentMs;
}

std::vector<proto::DescribeQuorumAnswer> ask_each_voter(AdminClient& client,
                                                        const proto::DescribeQuorumAnswer& quorum) {
  std::vector<proto::DescribeQuorumAnswer> out = {quorum};
  for (const proto::VoterView& voter : quorum.voters()) {
    if (voter.id() == quorum.answered_by() || !is_heard(voter)) continue;
    std::optional<proto::DescribeQuorumAnswer> standby = ask_voter(client, voter);
    if (!standby.has_value()) continue;
    check_standby_clock(client, quorum, *standby);
    out.push_back(*std::move(standby));
  }
  return out;
}

std::optional<Advice> advise_unasked_voters(AdminClient& client,
                                            const std::vector<proto::DescribeQuorumAnswer>& asked) {
  if (asked.empty()) return std::nullopt;
  const bool is_relayed = client.relay() != nullptr;
  std::set<int32_t> missing;
  for (const proto::VoterView& voter : asked.front().voters()) {
    if (is_heard(voter) && (is_relayed || client.is_foreign_name(voter.endpoint())))
      missing.insert(voter.id());
  }
  for (const proto::DescribeQuorumAnswer& one : asked) missing.erase(one.answered_by());
  if (missing.empty()) return std::nullopt;
  return Advice{absl::StrCat("the conditions of standby controllers were not checked: ",
                             absl::StrJoin(missing, ", ")),
                is_relayed ? "a broker relays requests only to the active controller"
                           : "their names do not lead to them from this machine",
                is_relayed ? "run barnabas status where the controllers can be reached"
                           : "give --controllers an address for each of them"};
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
                       role == std::string_view("broker"),
                   known == &type_of(Condition::kSingleMachine)});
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
