#include "broker/mirror/copier.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "common/utf8.h"
#include "metadata/records.h"

namespace barnabas::mirror {

using metadata::TopicPartition;

std::optional<Copier::Led> Copier::led(const TopicPartition& id) {
  const auto found = copies_.find(id);
  if (found == copies_.end()) return std::nullopt;
  std::shared_ptr<partition::Partition> replica = context_.broker.services.partitions.find(id);
  std::optional<CopyPosition> position =
      replica == nullptr ? std::nullopt : MirrorTarget(replica).position();
  if (!position.has_value() || position->leader_epoch != found->second.leader_epoch) {
    return std::nullopt;
  }
  return Led{found->second, MirrorTarget(std::move(replica)), *std::move(position)};
}

// ---- The committed state ----

void Copier::update(const std::vector<TopicPartition>& ids) {
  context_.with_image([&](const metadata::Image& image) {
    for (const TopicPartition& id : ids) update(image, id);
  });
}

void Copier::update_all() {
  pace_.bytes_per_second = context_.link.throttle;
  pace_.free_at = std::min(pace_.free_at, context_.loop.now() + std::chrono::seconds(1));
  context_.with_image([&](const metadata::Image& image) {
    std::vector<TopicPartition> ids = image.partitions_of(context_.self());
    for (const auto& [id, copied] : copies_) ids.push_back(id);
    for (const TopicPartition& id : ids) update(image, id);
  });
}

void Copier::update(const metadata::Image& image, const TopicPartition& id) {
  const metadata::PartitionImage* state = image.partition(id);
  const bool leads = state != nullptr && state->mirror && state->mirror->id == context_.link.id &&
                     state->leader == context_.self();
  auto found = copies_.find(id);
  if (found != copies_.end() && (!leads || found->second.leader_epoch != state->leader_epoch)) {
    unroute(found->second);
    copies_.erase(std::exchange(found, copies_.end()));
  }
  if (!leads) return;
  if (found == copies_.end()) {
    const std::string name = image.topic(id.topic)->name.substr(context_.link.prefix.size());
    found = copies_
                .emplace(id, Copied{{id, name, state->mirror->source_topic, kNoLeaderEpoch},
                                    state->leader_epoch})
                .first;
  }
  Copied& copied = found->second;
  copied.is_active = state->is_mirrored() && !state->mirror->is_stopped();
  if (!copied.is_active) {
    copied.missing_since.reset();
    unroute(copied);
  } else if (copied.broker == -1) {
    describe_backoff_ = std::nullopt;
    find_leaders();
  } else {
    fetchers_.at(copied.broker)->touch(copied.target);
  }
}

void Copier::drop_source() {
  for (auto& [id, copied] : copies_) {
    copied.broker = -1;
    copied.unrouted.clear();
    copied.missing_since.reset();
  }
  fetchers_.clear();
  need_start_.clear();
  need_settings_.clear();
  listing_ends_.clear();
  describe_timer_.cancel();
  is_describing_ = false;
}

void Copier::promotion_begins() {
  ++promotions_;
  for (auto& [id, copied] : copies_) copied.copy.promotion_begins();
}

// ---- Fetching ----

std::optional<Ask> Copier::ask(const TopicPartition& id) {
  std::optional<Led> at = led(id);
  if (!at.has_value() || context_.link.holds_records()) return std::nullopt;
  return at->copied.copy.ask(at->position, context_.loop.now());
}

bool Copier::fetched(const TopicPartition& id, const Ask& asked, const Fetched& data) {
  std::optional<Led> at = led(id);
  if (!at.has_value()) return false;
  PartitionCopy& copy = at->copied.copy;
  const PartitionCopy::Step step = copy.fetched(at->position, asked, data, now());
  if (!step.append.empty()) {
    const absl::Status status =
        at->replica.append(at->position.leader_epoch, at->position.end, step.append.view());
    if (status.ok()) {
      bytes_ += std::ssize(step.append.view());
    } else {
      copy.append_failed(std::string(status.message()), context_.loop.now());
    }
  }
  if (step.needs_last_batch) {
    const Offset end = at->position.end;
    const absl::StatusOr<Buffer> last = at->replica.read_batch_before(end);
    if (absl::IsUnavailable(last.status())) {
      copy.last_batch_is_unavailable(context_.loop.now());
    } else {
      copy.last_batch_is(at->position, last.ok() ? last->view() : "");
    }
  }
  if (step.needs_leader) find_leaders();
  if (step.needs_start) need_start_.insert(id);
  if (step.needs_settings) need_settings_.insert(id);
  note_proposal(*at);
  return copy.is_verified();
}

void Copier::round_ended(bool failed) {
  if (failed) find_leaders();
  if (!need_start_.empty()) list_offsets(std::exchange(need_start_, {}), /*starts=*/true);
  if (!need_settings_.empty()) describe_compaction(std::exchange(need_settings_, {}));
  send_proposals();
}

void Copier::note_proposal(Led& at) {
  const metadata::MirrorState* next = at.copied.copy.proposal(at.position);
  if (next == nullptr) return;
  const TopicPartition& id = at.copied.target.id;
  LOG_IF(WARNING, next->is_stopped() && !at.position.mirror->is_stopped())
      << "mirror " << context_.link.name << ": " << at.replica.topic() << "-" << id.index
      << " stops (" << next->stop_cause << "): " << next->stop_detail;
  proto::ChangeMirror::Partition& change = *proposals_.add_partitions();
  change.set_topic_id(id.topic.bytes());
  change.set_index(id.index.value());
  change.set_leader_epoch(at.position.leader_epoch.value());
  *change.mutable_next() = metadata::mirror_record(*next);
  if (proposals_.partitions_size() >= kMaxReportedPartitions) send_proposals();
}

void Copier::send_proposals() {
  if (!proposals_.partitions().empty()) context_.send(std::exchange(proposals_, {}));
}

// ---- Once a second ----

CopyTotals Copier::tick(proto::MirrorReport& out) {
  constexpr Duration kDescribeEvery = std::chrono::seconds(10);
  if (context_.loop.now() - described_at_ > kDescribeEvery) find_leaders();
  CopyTotals totals{.bytes = bytes_};
  std::set<TopicPartition> routed;
  std::vector<TopicPartition> finished;
  auto next = copies_.upper_bound(reported_last_);
  for (size_t left = copies_.size(); left > 0; --left, ++next) {
    if (next == copies_.end()) next = copies_.begin();
    std::optional<Led> at = led(next->first);
    if (!at.has_value()) continue;
    Copied& copied = at->copied;
    const Fetcher* fetcher = copied.broker == -1 ? nullptr : fetchers_.at(copied.broker).get();
    copied.copy.tick(at->position,
                     fetcher == nullptr ? std::nullopt : fetcher->heard_of(copied.target), now());
    note_proposal(*at);
    if (at->position.mirror->is_promoted()) {
      if (at->position.high_watermark >= at->position.end &&
          copied.copy.proposal(at->position) == nullptr) {
        finished.push_back(next->first);
      }
      continue;
    }
    if (const Offset start = copied.copy.start_to_follow(at->position); start != kNoOffset) {
      at->replica.follow_start(copied.leader_epoch, start);
    }
    if (fetcher != nullptr && context_.link.promotion != 0) routed.insert(next->first);
    const bool has_room = out.partitions_size() < kMaxReportedPartitions;
    if (has_room) reported_last_ = next->first;
    report(*at, totals, has_room ? out.add_partitions() : nullptr);
  }
  for (const TopicPartition& id : finished) copies_.erase(id);
  send_proposals();
  list_offsets(routed, /*starts=*/false);
  for (const auto& [broker, fetcher] : fetchers_) {
    if (fetcher->is_empty()) continue;
    if (out.problem().empty()) out.set_problem(readable_utf8(fetcher->problem()));
    if (fetcher->version() == 0 || fetcher->version() >= 13) continue;
    out.set_warning(
        fetcher->version() == 12
            ? "the source has no topic ids in Fetch, so a recreated topic may go unnoticed"
            : "the source's Fetch has no leader epochs, so a truncated or recreated "
              "topic may go unnoticed");
  }
  return totals;
}

void Copier::report(const Led& at, CopyTotals& totals, proto::MirrorReport::Partition* row) const {
  const Copied& copied = at.copied;
  const CopyProgress& progress = copied.copy.progress();
  const metadata::MirrorState& state = *at.position.mirror;
  const Offset end = PartitionCopy::copied(at.position);
  const int64_t lag_ms = progress.lag_ms(end, context_.loop.clock().wall());
  const std::string problem =
      copied.broker == -1 ? copied.unrouted : copied.copy.problem(at.position);
  const auto name = [&] {
    return absl::StrCat(at.replica.topic(), "-", copied.target.id.index.value());
  };
  ++(state.is_stopped() ? totals.stopped : totals.copying);
  totals.lag_records += progress.lag_records(end);
  totals.lag_ms = std::max(totals.lag_ms, lag_ms);
  if (state.is_stopped() && totals.first_stop.empty()) {
    totals.first_stop = absl::StrCat(name(), " (", state.stop_cause, ")");
  } else if (!state.is_stopped() && !problem.empty() && totals.first_problem.empty()) {
    totals.first_problem = absl::StrCat(name(), ": ", problem);
  }
  if (row == nullptr) return;
  row->set_topic_id(copied.target.id.topic.bytes());
  row->set_index(copied.target.id.index.value());
  row->set_leader_epoch(copied.leader_epoch.value());
  row->set_end(end.value());
  row->set_source_end(progress.source_end().value());
  row->set_lag_ms(lag_ms);
  row->set_gain(progress.gain());
  row->set_open_transactions(static_cast<int32_t>(at.position.open_transactions));
  row->set_problem(readable_utf8(problem));
  if (context_.link.promotion == 0) return;
  const bool is_fetched =
      copied.broker != -1 && fetchers_.at(copied.broker)->heard_of(copied.target);
  std::string waiting_for = problem.empty() ? copied.copy.waiting_for(at.position) : problem;
  if (waiting_for.empty() && !is_fetched) waiting_for = "the source does not respond";
  row->set_waiting_for(readable_utf8(waiting_for));
}

}  // namespace barnabas::mirror
