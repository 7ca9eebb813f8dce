#include "broker/mirror/late_writes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/mirror/core/late_records.h"
#include "broker/mirror/core/late_schemas.h"
#include "broker/mirror/replica/mirror_target.h"
#include "common/utf8.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/list_offsets.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::mirror {

using metadata::TopicPartition;

// ---- The committed state ----

bool LateWrites::is_watched(const metadata::PartitionImage* state) const {
  return state != nullptr && state->leader == context_.self() && state->mirror &&
         state->mirror->id == context_.link.id && state->mirror->is_promoted() &&
         state->mirror->copied_end != kNoOffset;
}

void LateWrites::update(const metadata::Image& image, const TopicPartition& id) {
  const metadata::PartitionImage* state = image.partition(id);
  const Watched* known = find(id);
  if (known != nullptr) {
    if (is_watched(state) && known->state->copied_end == state->mirror->copied_end) return;
    auto next = watched_.erase(watched_.find(id));
    while (id.index == PartitionIndex{0} && next != watched_.end() &&
           next->first.topic == id.topic) {
      next = next->second.is_gained ? watched_.erase(next) : std::next(next);
    }
    summary_.reset();
  }
  if (!is_watched(state)) return;
  Watched watched{image.topic(id.topic)->name.substr(context_.link.prefix.size()), state->mirror,
                  state->mirror->source_topic};
  start_over(watched, state->mirror->copied_end);
  watched_.emplace(id, std::move(watched));
}

void LateWrites::drop_others(const metadata::Image& image) {
  std::erase_if(watched_, [&](const auto& one) {
    const metadata::PartitionImage* state = image.partition(one.first);
    if (!one.second.is_gained) return !is_watched(state);
    return state != nullptr || !is_watched(image.partition({one.first.topic, PartitionIndex{0}}));
  });
  summary_.reset();
}

void LateWrites::start_over(Watched& watched, Offset copied_end) const {
  if (context_.link.prefix.empty() && !watched.is_gained &&
      watched.name == metadata::kSchemasTopic) {
    watched.check = std::make_unique<LateSchemas>(copied_end);
  } else {
    watched.check = std::make_unique<LateRecords>(copied_end);
  }
}

LateWrites::Watched* LateWrites::find(const TopicPartition& id) {
  const auto found = watched_.find(id);
  return found == watched_.end() ? nullptr : &found->second;
}

std::optional<LocalLog> LateWrites::local_log(const TopicPartition& id) {
  if (watched_.at(id).is_gained) {
    return LocalLog{.offset_at = [](int64_t) -> absl::StatusOr<Offset> { return kNoOffset; }};
  }
  const std::shared_ptr<partition::Partition> replica =
      context_.broker.services.partitions.find(id);
  const std::optional<CopyPosition> position =
      replica == nullptr ? std::nullopt : MirrorTarget(replica).position();
  // A new leader's high watermark may be below records that were copied back.
  if (!position.has_value() || replica->list_offsets({}).error != kafka::ErrorCode::kNone) {
    return std::nullopt;
  }
  const Offset end = replica->view().high_watermark;
  const auto read = [this, replica, end](Offset from) {
    absl::StatusOr<Buffer> batches = replica->read_log(from, kMaxReadBytes, end);
    if (batches.ok()) local_bytes_ += batches->size();
    return batches;
  };
  const auto offset_at = [replica](int64_t timestamp) -> absl::StatusOr<Offset> {
    const partition::ListOffsetsResult found = replica->list_offsets(
        {.kind = partition::ListOffsetsKind::kTimestamp, .timestamp_ms = timestamp});
    if (found.error != kafka::ErrorCode::kNone) return absl::UnavailableError("no offset");
    return found.offset;
  };
  return LocalLog{position->log_start, end, position->compacted, read, offset_at};
}

// ---- Rounds ----

void LateWrites::drop_source() {
  rounds_ = {};
  not_before_ = {};
  finished_round_ = ++round_;
  summary_.reset();
}

void LateWrites::tick() {
  const Instant now = context_.loop.now();
  if (watched_.empty() || !context_.can_reach_source() || now < not_before_ ||
      !rounds_.begin(/*is_urgent=*/false, now)) {
    return;
  }
  ++round_;
  local_bytes_ = 0;
  open_calls_ = 1;
  std::set<std::string> names;
  for (const auto& [id, watched] : watched_) names.insert(watched.name);
  context_.source->describe(std::vector(names.begin(), names.end()),
                            [this](const absl::StatusOr<SourceView>& view) {
                              if (view.ok()) {
                                find_leaders(*view);
                              } else {
                                not_before_ = context_.loop.now() + kPauseWithoutSource;
                              }
                              call_ended();
                            });
}

void LateWrites::call_ended() {
  if (--open_calls_ > 0) return;
  finished_round_ = round_;
  summary_.reset();
  rounds_.end(/*succeeded=*/true, context_.loop.now());
}

void LateWrites::watch_gained(const SourceView& view) {
  context_.with_image([&](const metadata::Image& image) {
    for (const auto& [id, first] : watched_) {
      const auto source = view.topics.find(first.name);
      const metadata::TopicImage* topic = image.topic(id.topic);
      if (id.index != PartitionIndex{0} || source == view.topics.end() || topic == nullptr)
        continue;
      for (size_t i = topic->partitions.size(); i < source->second.partitions.size(); ++i) {
        const TopicPartition gained{id.topic, PartitionIndex{static_cast<int32_t>(i)}};
        if (watched_.contains(gained)) continue;
        watched_.emplace(gained, Watched{.name = first.name,
                                         .state = first.state,
                                         .source_topic = first.source_topic,
                                         .check = std::make_unique<LateRecords>(Offset{0}),
                                         .is_gained = true});
      }
    }
  });
}

void LateWrites::find_leaders(const SourceView& view) {
  watch_gained(view);
  std::map<Endpoint, Ids> by_leader;
  for (auto& [id, watched] : watched_) {
    const auto found = view.topics.find(watched.name);
    if (found == view.topics.end()) continue;
    const SourceView::Topic& topic = found->second;
    const auto index = static_cast<size_t>(id.index.value());
    if (topic.error_code == static_cast<int16_t>(kafka::ErrorCode::kUnknownTopicOrPartition) ||
        (topic.error_code == 0 && index >= topic.partitions.size())) {
      start_over(watched, watched.copied_end());
      watched.source_topic = watched.state->source_topic;
      watched.checked_in = round_;
      continue;
    }
    if (topic.error_code != 0 || !view.brokers.contains(topic.partitions[index].broker)) continue;
    // A forgotten producer may have created the topic again.
    if (!watched.source_topic.is_none() &&
        std::exchange(watched.source_topic, topic.id) != topic.id) {
      start_over(watched, Offset{0});
    }
    watched.source_epoch = topic.partitions[index].epoch;
    by_leader[view.brokers.at(topic.partitions[index].broker)].push_back(id);
  }
  for (const auto& [leader, ids] : by_leader) check_ends(leader, ids);
}

void LateWrites::check_ends(const Endpoint& leader, const Ids& ids) {
  constexpr int64_t kLatest = -1;
  list_offsets(leader, ids, kLatest, [this, leader](const auto& ends) {
    Ids longer;
    for (const auto& [id, end] : ends) {
      Watched& watched = watched_.at(id);
      if (watched.check->saw_end(watched.source_epoch, end)) {
        longer.push_back(id);
      } else {
        watched.checked_in = round_;
      }
    }
    if (!longer.empty()) check_starts(leader, longer);
  });
}

void LateWrites::check_starts(const Endpoint& leader, const Ids& ids) {
  constexpr int64_t kEarliest = -2;
  list_offsets(leader, ids, kEarliest, [this, leader](const auto& starts) {
    std::vector<std::pair<TopicPartition, Offset>> asks;
    for (const auto& [id, start] : starts) {
      const std::optional<LocalLog> local = local_log(id);
      if (!local.has_value()) continue;
      Watched& watched = watched_.at(id);
      if (const std::optional<Offset> from = watched.check->saw_start(start, *local)) {
        asks.emplace_back(id, *from);
      } else {
        watched.checked_in = round_;
      }
    }
    if (!asks.empty()) fetch(leader, std::move(asks));
  });
}

// With the leader epochs, so that a log that a reversal is about to truncate gives no response.
void LateWrites::list_offsets(const Endpoint& leader, const Ids& ids, int64_t timestamp,
                              Listed done) {
  using Asked = std::map<std::pair<std::string, int32_t>, std::pair<TopicPartition, LeaderEpoch>>;
  const auto asked = std::make_shared<Asked>();
  for (const TopicPartition& id : ids) {
    const Watched& watched = watched_.at(id);
    (*asked)[{watched.name, id.index.value()}] = {id, watched.source_epoch};
  }
  const auto make = [asked, timestamp](int16_t) {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    for (const auto& [key, target] : *asked) {
      if (request.topics.empty() || request.topics.back().name != key.first) {
        request.topics.emplace_back().name = key.first;
      }
      auto& partition = request.topics.back().partitions.emplace_back();
      partition.partition_index = key.second;
      partition.current_leader_epoch = target.second.value();
      partition.timestamp = timestamp;
    }
    return request;
  };
  const auto listed = [this, asked, done = std::move(done)](
                          const absl::Status& status, const kafka::ListOffsetsResponse& response) {
    std::map<TopicPartition, Offset> offsets;
    for (const auto& topic : response.topics) {
      for (const auto& one : topic.partitions) {
        const auto id = asked->find({std::string(topic.name), one.partition_index});
        if (id != asked->end() && watched_.contains(id->second.first) && one.error_code == 0 &&
            one.offset >= 0) {
          offsets[id->second.first] = Offset{one.offset};
        }
      }
    }
    if (status.ok()) done(offsets);
    call_ended();
  };
  ++open_calls_;
  context_.source->shared(leader).call<kafka::ListOffsetsRequest>({1, 7}, make, listed);
}

// Only a response's first batch may exceed the limits, so the partitions take turns.
void LateWrites::fetch(const Endpoint& leader,
                       std::vector<std::pair<TopicPartition, Offset>> asks) {
  struct Line {
    std::string name;
    TopicPartition id;
    Offset from;
  };
  std::ranges::stable_sort(asks, {},
                           [&](const auto& ask) { return watched_.at(ask.first).fetched_in; });
  const auto lines = std::make_shared<std::vector<Line>>();
  for (const auto& [id, from] : asks) {
    if (lines->size() < kMaxFetchedPartitions) lines->push_back({watched_.at(id).name, id, from});
  }
  watched_.at(lines->front().id).fetched_in = round_;
  const auto make = [lines](int16_t) {
    kafka::FetchRequest request;
    request.max_bytes = kMaxFetchBytes;
    for (const Line& line : *lines) {
      if (request.topics.empty() || request.topics.back().topic != line.name) {
        request.topics.emplace_back().topic = line.name;
      }
      auto& partition = request.topics.back().partitions.emplace_back();
      partition.partition = line.id.index.value();
      partition.fetch_offset = line.from.value();
      partition.partition_max_bytes = kMaxReadBytes;
    }
    return request;
  };
  const auto fetched = [this, lines](const absl::Status&, const kafka::FetchResponse& response) {
    for (const auto& topic : response.responses) {
      for (const auto& one : topic.partitions) {
        const auto line = std::ranges::find_if(*lines, [&](const Line& asked) {
          return asked.name == topic.topic && asked.id.index.value() == one.partition_index;
        });
        Watched* watched = line == lines->end() ? nullptr : find(line->id);
        if (watched == nullptr || local_bytes_ > kMaxLocalBytes) continue;
        if (one.error_code != 0) watched->fetched_in = round_;
        const std::optional<LocalLog> local = local_log(line->id);
        if (one.error_code == 0 && one.records.has_value() && local.has_value() &&
            watched->check->examine(line->from, one.records->view(), *local).ok()) {
          watched->checked_in = watched->fetched_in = round_;
        }
      }
    }
    call_ended();
  };
  constexpr Versions kByName = {4, 12};
  ++open_calls_;
  context_.source->shared(leader).call<kafka::FetchRequest>(kByName, make, fetched);
}

// ---- Findings ----

// A finding stays while the source cannot be reached.
const LateWrites::Summary& LateWrites::summary() {
  if (summary_.has_value()) return *summary_;
  Summary& out = summary_.emplace(Summary());
  int64_t others = 0;
  for (const auto& [id, watched] : watched_) {
    if (!watched.is_gained && watched.checked_in >= finished_round_ && watched.checked_in > 0) {
      out.report.set_checked_partitions(out.report.checked_partitions() + 1);
    }
    const LateFinding finding = watched.check->finding();
    if (finding.records == 0) continue;
    out.report.set_records(out.report.records() +
                           std::min(finding.records, INT64_MAX - out.report.records()));
    const auto add = [&, &name = watched.name, index = id.index](const std::string& text) {
      std::string problem =
          readable_utf8(absl::StrCat(context_.link.prefix, name, "-", index.value(), ": ", text));
      if (out.report.problems_size() < kMaxReportedProblems) out.report.add_problems(problem);
      return problem;
    };
    if (!finding.collision.empty()) out.collision = add(finding.collision);
    if (finding.problem.empty()) continue;
    std::string problem = add(finding.problem);
    if (out.late.empty()) {
      out.late = std::move(problem);
    } else {
      ++others;
    }
  }
  if (others > 0) absl::StrAppend(&out.late, "; and ", others, " more");
  return out;
}

}  // namespace barnabas::mirror
