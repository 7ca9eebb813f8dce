#include "broker/metrics/metrics_shares.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "broker/share/service/service.h"

namespace barnabas::broker {

ShareCollector::ShareCollector(share::Service* shares, const ControllerSession& session)
    : shares_(shares) {
  if (shares == nullptr) return;
  const share::StateFacts facts = shares->coordinator().facts();
  states_ = facts.states;
  writes_ = facts.writes;
  session.with_image([&](const metadata::Image& image) {
    for (const share::StateFacts::Position& position : facts.positions) {
      const auto& [partition, group] = position.key;
      const metadata::TopicImage* topic = image.topic(partition.topic);
      if (topic == nullptr) continue;
      starts_.push_back({group, topic->name, partition.index.value(), position.start});
      details_.push_back({position.complete, position.pending_dead_letters, position.blocked});
    }
  });
}

void ShareCollector::collect(const std::vector<PartitionFacts>& partitions,
                             const RemoteOffsets::Ranges& remote, Exposition& into) const {
  if (shares_ == nullptr) return;
  const share::DeliveryFacts facts = shares_->facts();
  const share::DeliveryCounters& counters = facts.counters;
  into.gauge("barnabas_share_sessions", "Share sessions on this broker", facts.sessions);
  into.gauge("barnabas_share_partitions", "Share partitions that this broker serves",
             facts.partitions);
  into.gauge("barnabas_share_partitions_loading",
             "Share partitions that wait for their stored state", facts.loading);
  into.gauge("barnabas_share_acquired_records", "Records that share consumers have locked",
             facts.acquired);
  into.gauge("barnabas_share_waiting_records", "Records whose retry backoff has not ended",
             facts.waiting);
  into.gauge("barnabas_share_look_ahead_records",
             "Unfinished records whose keys are in memory for share.ordering=key",
             facts.look_ahead);
  std::map<std::string, int64_t> held = {{"", 0}};
  for (const auto& [group, count] : facts.held)
    held[held.size() <= kMaxGroups ? group : ""] += count;
  for (const auto& [group, count] : held) {
    into.gauge("barnabas_share_held_partitions",
               "Share partitions that one key holds back; sum over brokers", count,
               {{"group", group}});
  }
  into.counter("barnabas_share_delivered_records_total",
               "Records delivered to share consumers, including retries", counters.delivered);
  into.counter("barnabas_share_redelivered_records_total", "Deliveries after a record's first",
               counters.redelivered);
  for (const auto& [type, count] : {std::pair{"accept", counters.accepted},
                                    {"release", counters.released},
                                    {"reject", counters.rejected},
                                    {"renew", counters.renewed}}) {
    into.counter("barnabas_share_acknowledged_records_total",
                 "Records that share consumers have acknowledged, by type", count,
                 {{"type", type}});
  }
  into.counter("barnabas_share_lock_timeouts_total", "Records whose acquisition lock expired",
               counters.lock_timeouts);
  into.counter("barnabas_share_exhausted_records_total", "Records that failed their last delivery",
               counters.exhausted);
  into.counter("barnabas_share_dead_letters_total",
               "Records retired after their dead letter was written", counters.dead_letters);
  into.counter(
      "barnabas_share_deleted_records_total",
      "Records that retention or DeleteRecords removed before a share group had completed them",
      counters.deleted);
  into.counter("barnabas_share_state_write_failures_total",
               "Writes of delivery state that this broker had to retry", facts.failed_writes);
  into.counter("barnabas_share_over_limit_total",
               "Requests refused because of the limit on share sessions or share partitions",
               facts.over_limit);
  into.gauge("barnabas_share_states", "Share partitions whose state this broker coordinates",
             states_);
  into.counter("barnabas_share_state_writes_total", "Writes of delivery state to this coordinator",
               writes_);
  collect_groups(partitions, remote, into);
}

// The share partitions of a group have different coordinators, so each broker has a part of the
// sum.
void ShareCollector::collect_groups(const std::vector<PartitionFacts>& partitions,
                                    const RemoteOffsets::Ranges& remote, Exposition& into) const {
  struct Sums {
    int64_t lag = 0;
    bool lag_is_known = true;
    int64_t pending_dead_letters = 0;
    int64_t blocked = 0;
  };
  RemoteOffsets::Ranges ranges = remote;
  for (const PartitionFacts& partition : partitions) {
    if (!partition.here || starts_.empty()) continue;
    ranges[{partition.topic, partition.id.index.value()}] = {partition.view.log_start,
                                                             partition.view.high_watermark};
  }
  std::map<std::string, Sums> groups = {{"", {}}};
  for (size_t i = 0; i < starts_.size(); ++i) {
    const group::OffsetFacts& start = starts_[i];
    const bool named = groups.size() <= kMaxGroups || groups.contains(start.group);
    Sums& sums = groups[named ? start.group : ""];
    sums.pending_dead_letters += details_[i].pending_dead_letters;
    sums.blocked += details_[i].blocked ? 1 : 0;
    const auto range = ranges.find({start.topic, start.partition});
    sums.lag_is_known &= range != ranges.end();
    if (range == ranges.end()) continue;
    const int64_t first =
        std::max(start.offset + details_[i].complete, range->second.log_start.value());
    sums.lag += std::max<int64_t>(0, range->second.high_watermark.value() - first);
  }
  for (const auto& [group, sums] : groups) {
    if (sums.lag_is_known) {
      into.gauge("barnabas_share_lag_records",
                 "Records that a share group has not completed; sum over brokers", sums.lag,
                 {{"group", group}});
    }
    into.gauge("barnabas_share_pending_dead_letters",
               "Failed records that are not yet in the dead letter topic; sum over brokers",
               sums.pending_dead_letters, {{"group", group}});
    into.gauge("barnabas_share_blocked_partitions",
               "Share partitions that cannot write to their dead letter topic; sum over brokers",
               sums.blocked, {{"group", group}});
  }
}

}  // namespace barnabas::broker
