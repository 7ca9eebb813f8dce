#include "cli/commands/health.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "cli/commands/doctor/doctor_conditions.h"
#include "cli/commands/doctor/doctor_damage.h"
#include "cli/commands/doctor/doctor_elections.h"
#include "cli/commands/doctor/doctor_recovery.h"
#include "cli/output/output.h"
#include "cli/output/problem_text.h"

namespace barnabas::cli {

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
    if (broker.disk_full()) {
      reason(kStatusDegraded,
             absl::StrCat("the disk of broker ", broker.id(),
                          " is full: what it leads takes no records until there is room "
                          "(log.dirs.free.min.bytes)"));
    }
  }
  for (const Advice& damage : advise_damage(cluster)) {
    reason(kStatusDegraded, absl::StrCat(damage.met, "; ", damage.cause, "; ", damage.fix));
  }
  for (const auto& [advice, degrades, has_own_check] : advise_conditions(cluster, voters)) {
    const std::string text = absl::StrCat(advice.met, "; ", advice.cause, "; ", advice.fix);
    degrades ? reason(kStatusDegraded, text) : health.warnings.push_back(text);
  }
  if (running == 0) reason(kStatusDown, "no broker is running");
  if (cluster.leaderless() > 0) {
    const bool all = cluster.leaderless() >= cluster.partitions();
    reason(all ? kStatusDown : kStatusDegraded,
           absl::StrCat(counted(cluster.leaderless(), "partition has", "partitions have"),
                        " no leader and can neither be written nor read"));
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
        reason(kStatusDegraded,
               absl::StrCat("controller ", voter.id(), " has come back with another directory and ",
                            "does not vote: barnabas quorum replace ", voter.id()));
        continue;
      }
      reason(kStatusDegraded, absl::StrCat("controller ", voter.id(), " (", voter.endpoint(),
                                           ") is not heard from"));
    }
  }
  return health;
}

}  // namespace barnabas::cli
