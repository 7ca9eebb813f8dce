#include "controller/decide/best_copy.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "common/probe.h"
#include "controller/decide/rules/partition_sweep.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {
namespace {

bool waits_without_deadline(const PartitionRules& rules) {
  INJECTED_BUG("controller: a timer ends the wait for a log", return false);
  return requires_comparison(rules);
}

}  // namespace

void BestCopyElections::report(const metadata::Image& image, Incarnation who,
                               const google::protobuf::RepeatedPtrField<proto::LogReport>& logs) {
  for (const proto::LogReport& log : logs) {
    const absl::StatusOr<Uuid> topic = Uuid::from_bytes(log.topic_id());
    if (!topic.ok()) continue;
    const metadata::TopicPartition id{*topic, PartitionIndex{log.index()}};
    const metadata::PartitionImage* partition = image.partition(id);
    if (partition == nullptr || partition->leader != kNoBroker ||
        partition->leader_epoch.value() != log.leader_epoch() ||
        !partition->is_unconfirmed(who.broker)) {
      continue;
    }
    Election& election = elections_[id];
    if (election.epoch != partition->leader_epoch) election = {partition->leader_epoch, {}, {}};
    std::erase_if(election.copies, [&](const Copy& copy) { return copy.who.broker == who.broker; });
    election.copies.push_back({who, Offset{log.start()}, Offset{log.end()},
                               LeaderEpoch{log.last_epoch()}, Offset{log.intact_end()},
                               LeaderEpoch{log.intact_epoch()}});
    idle_at_.reset();
  }
}

// Returns the broker with the best log, or several if their logs are equal.
std::vector<BrokerId> BestCopyElections::best_of(const std::vector<Copy>& copies) {
  // Only committed records are deleted, so a log that ends before another one's start lacks some.
  // Epochs cannot show this: a log whose records were all deleted has none.
  const Offset start = std::ranges::max(copies, {}, &Copy::start).start;
  const auto rank = [start](const Copy& copy) {
    // Records behind a gap decide only between logs with the same gap: it may be a torn write that
    // no replica can repair.
    return std::tuple(copy.end >= start, copy.intact_epoch, copy.intact_end,
                      copy.intact_end == copy.end, copy.last_epoch, copy.end);
  };
  const auto best = rank(std::ranges::max(copies, {}, rank));
  std::vector<BrokerId> brokers;
  for (const Copy& copy : copies) {
    INJECTED_BUG("controller: takes any two logs for equal", {
      brokers.push_back(copy.who.broker);
      continue;
    });
    if (rank(copy) == best) brokers.push_back(copy.who.broker);
  }
  return brokers;
}

// nullopt: the election waits.
std::optional<PartitionIntent> BestCopyElections::outcome(const metadata::Image& image,
                                                          const metadata::PartitionImage& partition,
                                                          const PartitionRules& rules, Instant now,
                                                          Election& election) {
  std::vector<Copy> usable;
  std::ranges::copy_if(election.copies, std::back_inserter(usable), [&](const Copy& copy) {
    const metadata::BrokerImage* broker = image.broker(copy.who.broker);
    return broker != nullptr && broker->epoch == copy.who.epoch && broker->may_lead() &&
           partition.is_unconfirmed(copy.who.broker);
  });
  PartitionIntent intent;
  if (usable.size() >= 2) {
    reached("controller: two logs are compared");
    intent.confirmed = best_of(usable);
    return intent;
  }
  if (usable.empty() || waits_without_deadline(rules)) {
    election.deadline.reset();
    return std::nullopt;
  }
  if (!election.deadline.has_value()) election.deadline = now + kSecondLogWait;
  if (now < *election.deadline) {
    next_deadline_ = std::min(*election.deadline, next_deadline_.value_or(*election.deadline));
    return std::nullopt;
  }
  intent.stop_waiting = true;
  return intent;
}

proto::Decision BestCopyElections::decide(const metadata::Image& image, Instant now,
                                          const Limits& limits) {
  proto::Decision decision;
  const bool expired = next_deadline_.has_value() && now >= *next_deadline_;
  if (idle_at_ == image.index() && !expired) return decision;
  next_deadline_.reset();
  const auto eligibility = eligibility_in(image);
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (auto entry = elections_.begin(); entry != elections_.end();) {
    const metadata::TopicPartition id = entry->first;
    const metadata::PartitionImage* partition = image.partition(id);
    if (partition == nullptr || partition->leader_epoch != entry->second.epoch) {
      entry = elections_.erase(entry);
      continue;
    }
    const std::optional<PartitionIntent> intent =
        outcome(image, *partition, sweep.rules(id), now, entry->second);
    if (intent.has_value() && !sweep.add(id, *intent)) break;
    ++entry;
  }
  idle_at_ = decision.records().empty() ? std::optional(image.index()) : std::nullopt;
  return decision;
}

}  // namespace barnabas::controller
