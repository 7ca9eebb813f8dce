// The part of Copier that asks the source for its leaders, offsets and settings.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/mirror/copier.h"
#include "common/probe.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/list_offsets.h"
#include "metadata/settings/source_settings.h"

namespace barnabas::mirror {
namespace {

// S52. A source without topic ids shows only that a topic is missing, or has fewer partitions.
bool is_other_topic(const SourceView::Topic& topic, const Uuid& copied_id, size_t index) {
  if (topic.error_code != 0) return false;
  INJECTED_BUG("mirror: follows a topic by its name", return false);
  return copied_id.is_none() ? index >= topic.partitions.size() : topic.id != copied_id;
}

}  // namespace

using metadata::TopicPartition;

void Copier::find_leaders() {
  constexpr Duration kFirstDescribeBackoff = std::chrono::milliseconds(20);
  constexpr Duration kLongestDescribeBackoff = std::chrono::seconds(1);
  wants_leaders_ = true;
  if (!context_.can_reach_source() || is_describing_ || describe_timer_.pending()) return;
  if (context_.loop.now() - described_at_ > 2 * kLongestDescribeBackoff) {
    describe_backoff_ = std::nullopt;
  }
  Instant when = described_at_;
  if (describe_backoff_.has_value()) {
    when += describe_backoff_->next();
  } else {
    describe_backoff_.emplace(kFirstDescribeBackoff, kLongestDescribeBackoff);
  }
  describe_timer_.at(when, [this] { describe_source(); });
}

void Copier::describe_source() {
  wants_leaders_ = false;
  described_at_ = context_.loop.now();
  std::set<std::string> names;
  for (const auto& [id, copied] : copies_) {
    if (copied.is_active) names.insert(copied.target.name);
  }
  if (names.empty()) return fetchers_.clear();
  is_describing_ = true;
  context_.source->describe(std::vector(names.begin(), names.end()),
                            [this](const absl::StatusOr<SourceView>& view) {
                              is_describing_ = false;
                              if (view.ok()) route(*view);
                              if (wants_leaders_ || !view.ok()) find_leaders();
                            });
}

void Copier::unroute(Copied& copied) {
  if (copied.broker != -1) fetchers_.at(std::exchange(copied.broker, -1))->unassign(copied.target);
}

void Copier::route(const SourceView& view) {
  for (auto& [id, copied] : copies_) {
    if (copied.is_active && !route(copied, view)) wants_leaders_ = true;
  }
  std::erase_if(fetchers_, [](const auto& fetcher) { return fetcher.second->is_empty(); });
  send_proposals();
}

// False: the partition has no leader in `view`, or that is out of date.
bool Copier::route(Copied& copied, const SourceView& view) {
  using kafka::ErrorCode;
  const auto found = view.topics.find(copied.target.name);
  if (found == view.topics.end()) return false;  // it was added after the request
  const SourceView::Topic& topic = found->second;
  const auto give_up = [&](std::string why) {
    unroute(copied);
    copied.unrouted = std::move(why);
    return false;
  };
  const auto index = static_cast<size_t>(copied.target.id.index.value());
  const bool is_other = is_other_topic(topic, copied.target.topic, index);
  if (is_other || topic.error_code == static_cast<int16_t>(ErrorCode::kUnknownTopicOrPartition)) {
    const Instant now = context_.loop.now();
    copied.missing_since = copied.missing_since.value_or(now);
    const char* const why = is_other ? "the source has deleted the topic and created it again"
                                     : "the source has deleted the topic";
    if (auto at = led(copied.target.id); at && now - *copied.missing_since >= kGoneAfter) {
      copied.copy.source_is_gone(at->position, why);
      note_proposal(*at);
    }
    return give_up(why);
  }
  copied.missing_since.reset();
  if (topic.error_code != 0) return give_up(responds(topic.error_code));
  const auto at = index < topic.partitions.size()
                      ? view.brokers.find(topic.partitions[index].broker)
                      : view.brokers.end();
  if (at == view.brokers.end() || at->first < 0) return give_up("it has no leader in the source");
  const LeaderEpoch epoch = topic.partitions[index].epoch;
  // An old leader would call the copy diverged.
  if (copied.broker != -1 && epoch < copied.target.leader_epoch) return false;
  if (const auto known = fetchers_.find(at->first);
      known != fetchers_.end() && known->second->endpoint() != at->second) {
    for (auto& [id, other] : copies_) {
      if (other.broker == at->first) other.broker = -1;
    }
    fetchers_.erase(known);
    wants_leaders_ = true;
  }
  if (copied.broker != at->first) unroute(copied);
  std::unique_ptr<Fetcher>& fetcher = fetchers_[at->first];
  if (fetcher == nullptr) {
    Fetcher::Sink& sink = *this;
    fetcher = std::make_unique<Fetcher>(*context_.source, at->second, context_.loop, pace_, sink);
  }
  copied.broker = at->first;
  copied.target.leader_epoch = epoch;
  copied.unrouted.clear();
  fetcher->assign(copied.target);
  return true;
}

void Copier::list_offsets(const std::set<TopicPartition>& ids, bool starts) {
  // A debugging client sees the log's end, and so the records that only acks=1 has confirmed.
  constexpr int32_t kConsumerId = -1, kDebuggerId = -2;
  constexpr int64_t kLatest = -1, kEarliest = -2;
  using Targets = std::map<std::pair<std::string, int32_t>, Fetcher::Target>;
  std::map<int32_t, std::shared_ptr<Targets>> by_broker;
  for (const TopicPartition& id : ids) {
    const auto found = copies_.find(id);
    if (found == copies_.end() || found->second.broker == -1) continue;
    std::shared_ptr<Targets>& targets = by_broker[found->second.broker];
    if (targets == nullptr) targets = std::make_shared<Targets>();
    targets->emplace(std::pair(found->second.target.name, id.index.value()), found->second.target);
  }
  for (const auto& [broker, targets] : by_broker) {
    if (!starts && !listing_ends_.insert(broker).second) continue;
    const auto make = [targets = targets, starts](int16_t) {
      kafka::ListOffsetsRequest request;
      request.replica_id = starts ? kConsumerId : kDebuggerId;
      for (const auto& [key, target] : *targets) {
        if (request.topics.empty() || request.topics.back().name != key.first) {
          request.topics.emplace_back().name = key.first;
        }
        auto& partition = request.topics.back().partitions.emplace_back();
        partition.partition_index = key.second;
        partition.current_leader_epoch = target.leader_epoch.value();
        partition.timestamp = starts ? kEarliest : kLatest;
      }
      return request;
    };
    const auto done = [this, broker = broker, targets = targets, starts, promotion = promotions_,
                       asked_at = context_.loop.now()](const absl::Status&,
                                                       const kafka::ListOffsetsResponse& response) {
      if (!starts) listing_ends_.erase(broker);
      for (const auto& topic : response.topics) {
        for (const auto& partition : topic.partitions) {
          const auto asked = targets->find({std::string(topic.name), partition.partition_index});
          std::optional<Led> at = asked == targets->end() ? std::nullopt : led(asked->second.id);
          if (!at.has_value() || !at->copied.is_active) continue;
          const Offset offset = partition.error_code == 0 ? Offset{partition.offset} : kNoOffset;
          if (starts && offset != kNoOffset) {
            at->copied.copy.source_starts_at(at->position, offset);
            note_proposal(*at);
          } else if (!starts && promotion == promotions_) {
            at->copied.copy.source_ends_at(at->position, offset, asked_at);
          }
        }
      }
      send_proposals();
    };
    context_.source->shared(fetchers_.at(broker)->endpoint())
        .call<kafka::ListOffsetsRequest>({1, 7}, make, done);
  }
}

void Copier::describe_compaction(const std::set<TopicPartition>& ids) {
  constexpr int8_t kTopicResource = 2;
  auto topics = std::make_shared<std::map<std::string, std::vector<TopicPartition>>>();
  for (const TopicPartition& id : ids) {
    const auto found = copies_.find(id);
    if (found != copies_.end()) (*topics)[found->second.target.name].push_back(id);
  }
  const auto make = [topics](int16_t) {
    kafka::DescribeConfigsRequest request;
    for (const auto& [name, partitions] : *topics) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = kTopicResource;
      resource.resource_name = name;
      resource.configuration_keys =
          std::vector<std::string_view>{"cleanup.policy", "delete.retention.ms"};
    }
    return request;
  };
  const auto done = [this, topics](const absl::Status&,
                                   const kafka::DescribeConfigsResponse& response) {
    for (const auto& result : response.results) {
      const auto asked = topics->find(std::string(result.resource_name));
      if (asked == topics->end() || result.error_code != 0) continue;
      const int64_t kept_ms = metadata::source_tombstone_ms(described_settings(result.configs));
      for (const TopicPartition& id : asked->second) {
        std::optional<Led> at = led(id);
        if (!at.has_value()) continue;
        at->copied.copy.source_keeps_tombstones(at->position, kept_ms, context_.loop.now());
        if (at->copied.broker != -1) fetchers_.at(at->copied.broker)->touch(at->copied.target);
      }
    }
  };
  context_.source->any().call<kafka::DescribeConfigsRequest>({1, 4}, make, done);
}

}  // namespace barnabas::mirror
