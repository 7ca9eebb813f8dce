#include "client/health/health.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <set>
#include <thread>

#include "client/health/conditions.h"
#include "client/health/damage.h"
#include "client/health/elections.h"
#include "client/health/sickness.h"
#include "client/text/message_json.h"
#include "client/text/words.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

// A new active controller lists a broker as running until its session times out, even a dead one.
bool is_unconfirmed(const proto::BrokerView& broker) {
  return broker.state() == "running" && broker.since_heartbeat_ms() < 0;
}

// Gives the brokers a second to find a new active controller.
Result<proto::DescribeClusterAnswer> describe_cluster_after_failover(AdminClient& client) {
  constexpr Milliseconds kInterval{100};
  constexpr int kMaxWaits = 10;
  for (int waits = 0;; ++waits) {
    auto cluster = client.describe_cluster("read the state of the cluster");
    if (!cluster || waits == kMaxWaits ||
        std::ranges::none_of(cluster.value().brokers(), is_unconfirmed)) {
      return cluster;
    }
    std::this_thread::sleep_for(kInterval);
  }
}

}  // namespace

Health judge(const proto::DescribeClusterAnswer& cluster, const proto::DescribeQuorumAnswer* quorum,
             const std::vector<proto::DescribeQuorumAnswer>& voters) {
  Health health;
  const auto reason = [&](int level, const std::string& text) {
    health.level = std::max(health.level, level);
    health.reasons.push_back(text);
  };
  if (const auto pending = advise_pending_recovery(cluster)) {
    reason(kStatusDown, absl::StrCat(pending->met, ": ", pending->fix));
  }
  int running = 0;
  for (const proto::BrokerView& broker : cluster.brokers()) {
    if (broker.state() == "running") {
      ++running;
    } else {
      reason(kStatusDegraded, absl::StrCat("broker ", broker.id(), " is ", broker.state()));
    }
    if (is_unconfirmed(broker)) {
      reason(kStatusDegraded,
             absl::StrCat("broker ", broker.id(), " has not contacted the active controller"));
    }
    if (broker.disk_full()) {
      reason(kStatusDegraded, absl::StrCat("the disk of broker ", broker.id(),
                                           " is full: the partitions that it leads reject writes "
                                           "until space is freed (log.dirs.free.min.bytes)"));
    }
  }
  for (const auto& [advice, stops_writes] : advise_sickness(cluster)) {
    reason(kStatusDegraded, absl::StrCat(advice.met, "; ", advice.cause, "; ", advice.fix));
  }
  for (const Advice& damage : advise_damage(cluster)) {
    reason(kStatusDegraded, absl::StrCat(damage.met, "; ", damage.cause, "; ", damage.fix));
  }
  for (const ConditionAdvice& one : advise_conditions(cluster, voters)) {
    const Advice& advice = one.advice;
    const std::string text = absl::StrCat(advice.met, "; ", advice.cause, "; ", advice.fix);
    one.degrades ? reason(kStatusDegraded, text) : health.warnings.push_back(text);
  }
  if (running == 0) reason(kStatusDown, "no broker is running");
  if (cluster.leaderless() > 0) {
    const bool all = cluster.leaderless() >= cluster.partitions();
    reason(all ? kStatusDown : kStatusDegraded,
           absl::StrCat(counted(cluster.leaderless(), "partition has", "partitions have"),
                        " no leader and can neither be written nor read"));
  }
  if (const auto imports = advise_waiting_imports(cluster)) {
    reason(cluster.importing() >= cluster.partitions() ? kStatusDown : kStatusDegraded,
           absl::StrCat(imports->met, "; ", imports->cause, "; ", imports->fix));
  }
  std::vector<Advice> elections = advise_kept_tails(cluster);
  if (const auto waiting = advise_waiting_elections(cluster)) elections.push_back(*waiting);
  for (const Advice& advice : elections) {
    reason(kStatusDegraded, absl::StrCat(advice.met, "; ", advice.cause, "; ", advice.fix));
  }
  if (cluster.under_min_in_sync() > 0) {
    reason(kStatusDegraded,
           absl::StrCat(counted(cluster.under_min_in_sync(), "partition has", "partitions have"),
                        " fewer replicas in sync than min.insync.replicas: acks=all is refused"));
  }
  if (cluster.under_replicated() > 0) {
    reason(kStatusDegraded,
           absl::StrCat(counted(cluster.under_replicated(), "partition has", "partitions have"),
                        " a replica that is not in sync"));
  }
  if (quorum != nullptr && !quorum->trouble().empty()) {
    for (const absl::string_view trouble : absl::StrSplit(quorum->trouble(), '\n')) {
      reason(kStatusDegraded, std::string(trouble));
    }
  }
  if (quorum != nullptr && quorum->answered_by() == quorum->leader()) {
    for (const proto::VoterView& voter : quorum->voters()) {
      if (voter.id() == quorum->leader() || is_heard(voter)) continue;
      const auto& observers = quorum->observers();
      if (std::any_of(observers.begin(), observers.end(),
                      [&](const auto& observer) { return observer.id() == voter.id(); })) {
        reason(
            kStatusDegraded,
            absl::StrCat("controller ", voter.id(), " has restarted with a new directory id and ",
                         "does not vote: barnabas quorum replace ", voter.id()));
        continue;
      }
      reason(kStatusDegraded, absl::StrCat("controller ", voter.id(), " (", voter.endpoint(),
                                           ") is not responding"));
    }
  }
  return health;
}

std::optional<Advice> advise_pending_recovery(const proto::DescribeClusterAnswer& cluster) {
  if (!cluster.recovery_pending()) return std::nullopt;
  return Advice{"a disaster recovery is pending",
                "after barnabas quorum recover, brokers report their logs and accept no clients",
                "start every broker, then run barnabas quorum resume"};
}

std::optional<Advice> advise_waiting_imports(const proto::DescribeClusterAnswer& cluster) {
  if (cluster.importing() == 0 || cluster.recovery_pending()) return std::nullopt;
  return Advice{
      absl::StrCat(counted(cluster.importing(), "partition waits", "partitions wait"),
                   " for an import from the object store and can neither be written nor read"),
      "after a restore or a recovery, each leader first needs the previous owner's objects",
      "if this lasts, barnabas tier status names the topics and the error. Make the store "
      "reachable, or put its objects back. If they are lost, serve the local records: barnabas "
      "topic alter TOPIC -c remote.log.delete.on.disable=true -c remote.storage.enable=false"};
}

Result<proto::DescribeQuorumAnswer> describe_quorum(AdminClient& client) {
  const std::string tried = "ask the controllers for the quorum";
  proto::AdminRequest request;
  request.mutable_describe_quorum();
  TRY_ASSIGN(const auto any, client.call_any(request, tried));
  proto::DescribeQuorumAnswer seen = any.describe_quorum();
  // Only the one that is troubled knows it.
  std::map<int32_t, std::string> troubles = {{seen.answered_by(), seen.trouble()}};
  // One that does not vote, or is cut off, knows no leader where others do.
  const std::vector<std::string> endpoints = client.endpoints();
  for (size_t i = 0; i < endpoints.size() && seen.leader() < 0; ++i) {
    const auto other = client.call_any(request, tried, endpoints[i]);
    if (other && other.value().describe_quorum().leader() >= 0) {
      seen = other.value().describe_quorum();
      troubles[seen.answered_by()] = seen.trouble();
    }
  }
  // Only the leader knows how far the others are.
  for (const proto::VoterView& voter : seen.voters()) {
    if (voter.id() != seen.leader() || seen.leader() == seen.answered_by()) continue;
    const auto leader = client.describe_quorum_at(voter, tried);
    if (!leader) continue;
    seen = leader.value().describe_quorum();
    troubles[seen.answered_by()] = seen.trouble();
    break;
  }
  // A removed controller keeps naming the last leader that it heard from.
  for (const std::string& endpoint : endpoints) {
    if (seen.leader() < 0 || seen.leader() == seen.answered_by()) break;
    const auto other = client.call_any(request, tried, endpoint);
    if (!other) continue;
    const proto::DescribeQuorumAnswer& view = other.value().describe_quorum();
    if (view.leader() == view.answered_by()) seen = view;
  }
  if (seen.leader() < 0 || seen.leader() != seen.answered_by()) return seen;
  for (const proto::VoterView& voter : seen.voters()) {
    const bool behind = voter.lag() > 0 && !voter.snapshotting() && voter.since_contact_ms() >= 0;
    if (!behind || troubles.count(voter.id()) != 0) continue;
    const auto itself = client.describe_quorum_at(voter, tried);
    if (itself) troubles[voter.id()] = itself.value().describe_quorum().trouble();
  }
  // Of those without a vote the list itself says what to do.
  std::set<int32_t> voters;
  for (const proto::VoterView& voter : seen.voters()) voters.insert(voter.id());
  for (const auto& [id, trouble] : troubles) {
    if (trouble.empty() || id == seen.answered_by() || voters.count(id) == 0) continue;
    const bool elsewhere = std::any_of(seen.observers().begin(), seen.observers().end(),
                                       [id = id](const auto& other) { return other.id() == id; });
    if (elsewhere) continue;
    absl::StrAppend(seen.mutable_trouble(), seen.trouble().empty() ? "" : "\n", "controller ", id,
                    ": ", trouble);
  }
  return seen;
}

Result<ClusterStatus> cluster_status(AdminClient& client) {
  ClusterStatus status;
  // Without an active controller records still flow, but the state of the partitions is unknown.
  const auto without_cluster = [&](const Problem& problem, int level,
                                   const char* reason) -> Result<ClusterStatus> {
    if (problem.exit == ExitCode::kUnauthorised) return problem;
    status.health.level = level;
    status.health.reasons.emplace_back(reason);
    status.result = problem;
    return status;
  };
  const auto quorum = describe_quorum(client);
  if (!quorum && quorum.error().error_code == ErrorCode::kNotController) {
    return without_cluster(quorum.error(), kStatusDegraded, "no controller is active");
  }
  if (!quorum) return without_cluster(quorum.error(), kStatusDown, "no controller responds");
  status.quorum = quorum.value();
  const auto answer = describe_cluster_after_failover(client);
  if (!answer) {
    const bool migrates = answer.error().error_code == ErrorCode::kFeatureUpdateFailed;
    return without_cluster(
        answer.error(), kStatusDegraded,
        migrates ? "the migration of older data waits" : "no controller is active");
  }
  proto::DescribeClusterAnswer& cluster = status.cluster.emplace(answer.value());
  std::sort(cluster.mutable_brokers()->begin(), cluster.mutable_brokers()->end(),
            [](const auto& a, const auto& b) { return a.id() < b.id(); });
  const auto voters = ask_each_voter(client, quorum.value());
  status.health = judge(cluster, &quorum.value(), voters);
  if (const auto unasked = advise_unasked_voters(client, voters)) {
    status.health.warnings.push_back(unasked->met);
  }
  return status;
}

Json status_json(const ClusterStatus& status) {
  return {{"verdict", status.health.word()},
          {"reasons", status.health.reasons},
          {"warnings", status.health.warnings},
          {"cluster", status.cluster ? message_json(*status.cluster) : Json()},
          {"quorum", status.quorum ? message_json(*status.quorum) : Json()}};
}

}  // namespace barnabas::client
