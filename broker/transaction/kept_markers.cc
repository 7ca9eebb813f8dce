#include "broker/transaction/kept_markers.h"

#include <glog/logging.h>

#include <algorithm>

namespace barnabas::transaction {

std::vector<coordinator::LogRecord> KeptMarkers::keep(const std::string& id,
                                                      const Metadata& prepared,
                                                      const PartitionSet& trashed) {
  CHECK(prepared.prepared());
  std::map<Uuid, PartitionSet> by_topic;
  for (const NamedPartition& partition : trashed) by_topic[partition.topic_id].insert(partition);
  std::vector<coordinator::LogRecord> records;
  for (auto& [topic, partitions] : by_topic) {
    CHECK(!topic.is_none());
    Metadata outcome;
    outcome.producer = prepared.producer;
    outcome.timeout_ms = prepared.timeout_ms;
    outcome.state = prepared.state;
    outcome.version = prepared.version;
    outcome.partitions = std::move(partitions);
    records.push_back(encode_kept_record(id, topic, &outcome));
    // A coordinator that loads the Prepare record again keeps the same outcome again.
    kept_[{id, topic}] = {std::move(outcome)};
  }
  return records;
}

void KeptMarkers::replay(Record record) {
  const std::pair key(std::move(record.id), record.kept_for);
  if (record.metadata.has_value()) {
    kept_[key] = {*std::move(record.metadata)};
  } else {
    kept_.erase(key);
  }
}

bool KeptMarkers::blocks(const std::string& id, const PartitionSet& partitions) const {
  return !kept_.empty() && std::ranges::any_of(partitions, [&](const NamedPartition& partition) {
    return kept_.contains({id, partition.topic_id});
  });
}

std::optional<Instant> KeptMarkers::next_deadline() const {
  return kept_.empty() ? std::nullopt : std::optional(due_);
}

void KeptMarkers::send_by(Instant deadline) { due_ = std::min(due_, deadline); }

// Each attempt has a new stamp. It precedes that of any later verification for the topic.
void KeptMarkers::tick(Instant now, absl::FunctionRef<kafka::TransactionStamp()> next_stamp,
                       Effects& effects) {
  if (kept_.empty() || now < due_) return;
  due_ = now + kCheckInterval;
  for (auto& [key, kept] : kept_) {
    if (kept.in_flight.has_value()) continue;
    kept.in_flight = next_stamp();
    const Metadata& outcome = kept.outcome;
    effects.markers.push_back({key.first, *kept.in_flight, outcome.producer, outcome.commits(),
                               outcome.version, outcome.partitions});
  }
}

std::optional<coordinator::LogRecord> KeptMarkers::reported(const MarkerReport& report,
                                                            Instant now) {
  auto found = kept_.lower_bound({report.id, Uuid()});
  const auto is_of_id = [&] { return found != kept_.end() && found->first.first == report.id; };
  while (is_of_id() && found->second.in_flight != report.stamp) ++found;
  if (!is_of_id()) return std::nullopt;
  Kept& kept = found->second;
  kept.in_flight.reset();
  kept.outcome.partitions = report.unmarked();
  if (!report.failed.empty()) send_by(now + kRetryDelay);
  if (!kept.outcome.partitions.empty()) return std::nullopt;
  const Uuid topic = found->first.second;
  kept_.erase(found);
  return encode_kept_record(report.id, topic, nullptr);
}

}  // namespace barnabas::transaction
