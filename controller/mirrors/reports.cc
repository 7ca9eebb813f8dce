#include "controller/mirrors/reports.h"

#include <utility>

namespace barnabas::controller {

void MirrorReports::add(const metadata::Image& image, BrokerId broker, proto::MirrorReport report) {
  const Instant now = clock_.now();
  if (now - dropped_at_ > kFresh) drop_deleted(image);
  const std::optional<metadata::MirrorLink> link = metadata::find_mirror(image, report.name());
  if (!link.has_value() || link->id.view() != report.id()) return;
  OfMirror& known = mirrors_[link->name];
  if (known.id != link->id) known = {link->id, {}, {}, {}};
  for (proto::MirrorReport::Partition& reported : *report.mutable_partitions()) {
    const metadata::TopicPartition id{Uuid::from_bytes(reported.topic_id()).value_or(Uuid()),
                                      PartitionIndex{reported.index()}};
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr || state->leader != broker ||
        state->leader_epoch.value() != reported.leader_epoch()) {
      continue;
    }
    const auto [place, is_new] = known.rows.try_emplace(id);
    Row& row = place->second;
    // A new leader may never reach the source, and a failover needs to know what it held.
    if (!is_new && reported.source_end() < 0) {
      reported.set_source_end(row.reported.source_end());
      if (row.reported.lag_ms() >= 0) {
        reported.set_lag_ms(row.reported.lag_ms() + age(row) / std::chrono::milliseconds(1));
      }
    }
    row = {std::move(reported), report.promotion(), now};
  }
  report.clear_partitions();
  if (report.has_discovery() && report.discovery().pending().empty() &&
      report.discovery().problem().empty()) {
    known.refusals.clear();
  }
  known.brokers[broker] = {now, std::move(report)};
}

void MirrorReports::drop_deleted(const metadata::Image& image) {
  dropped_at_ = clock_.now();
  std::erase_if(mirrors_,
                [&](const auto& one) { return !metadata::find_mirror(image, one.first); });
  for (auto& [name, known] : mirrors_) {
    std::erase_if(known.rows,
                  [&](const auto& row) { return image.partition(row.first) == nullptr; });
  }
}

void MirrorReports::set_refusals(const std::string& mirror, std::vector<std::string> refusals) {
  if (const auto found = mirrors_.find(mirror); found != mirrors_.end()) {
    found->second.refusals = std::move(refusals);
  }
}

const MirrorReports::OfMirror* MirrorReports::find(const metadata::MirrorLink& link) const {
  const auto found = mirrors_.find(link.name);
  return found != mirrors_.end() && found->second.id == link.id ? &found->second : nullptr;
}

const MirrorReports::Row* MirrorReports::row(const metadata::MirrorLink& link,
                                             const metadata::TopicPartition& id) const {
  const OfMirror* known = find(link);
  if (known == nullptr) return nullptr;
  const auto found = known->rows.find(id);
  return found == known->rows.end() ? nullptr : &found->second;
}

bool MirrorReports::is_current(const Row* row, const metadata::PartitionImage& partition) const {
  return row != nullptr && row->reported.leader_epoch() == partition.leader_epoch.value() &&
         age(*row) < kFresh;
}

std::map<BrokerId, const proto::MirrorReport*> MirrorReports::of_brokers(
    const metadata::Image& image, const metadata::MirrorLink& link) const {
  std::map<BrokerId, const proto::MirrorReport*> out;
  const OfMirror* known = find(link);
  for (const auto& [id, broker] : image.brokers()) {
    if (broker.fenced) continue;
    const proto::MirrorReport*& report = out[id];
    if (known == nullptr || !known->brokers.contains(id)) continue;
    const auto& [at, last] = known->brokers.at(id);
    if (clock_.now() - at < kFresh) report = &last;
  }
  return out;
}

std::vector<std::string> MirrorReports::refusals(const metadata::MirrorLink& link) const {
  const OfMirror* known = find(link);
  return known == nullptr ? std::vector<std::string>() : known->refusals;
}

}  // namespace barnabas::controller
