// The part of GroupSync that commits the source's offsets in this cluster.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/api/share_groups/state_operations.h"
#include "broker/group/coordinator.h"
#include "broker/mirror/group_sync.h"
#include "broker/share/state_admin.h"
#include "kafka/messages/list_offsets.h"

namespace barnabas::mirror {
namespace {

using kafka::ErrorCode;

// A reset discards delivery counts, so a share group's start offsets only move forward. Runs on an
// I/O loop, and `done` too.
void advance_share_group(api::Services& services, Executor& loop, const std::string& name,
                         std::vector<share::NewStart> starts,
                         absl::AnyInvocable<void(ErrorCode)> done) {
  std::vector<metadata::TopicPartition> partitions;
  partitions.reserve(starts.size());
  for (const share::NewStart& start : starts) partitions.push_back(start.partition);
  auto compare = [&services, &loop, name, starts = std::move(starts),
                  done = std::move(done)](const std::vector<share::Summary>& local) mutable {
    std::vector<share::NewStart> changed;
    group::BeginShareOperationCommand command{.group = name};
    for (size_t i = 0; i < starts.size(); ++i) {
      if (local[i].error != ErrorCode::kNone) return done(local[i].error);
      const auto topic = services.groups.catalog().topic(starts[i].partition.topic);
      if (starts[i].offset <= local[i].start_offset || !topic.has_value()) continue;
      changed.push_back(starts[i]);
      if (command.topics.empty() || command.topics.back() != *topic)
        command.topics.push_back(*topic);
    }
    if (changed.empty()) return done(ErrorCode::kNone);
    api::change_share_state(services, loop, std::move(command), std::move(changed),
                            [done = std::move(done)](const api::ShareChange& change) mutable {
                              ErrorCode error = change.error;
                              for (const auto& [partition, outcome] : change.partitions) {
                                if (error == ErrorCode::kNone) error = outcome;
                              }
                              done(error);
                            });
  };
  services.share_states->summarize(name, std::move(partitions), loop, std::move(compare));
}

}  // namespace

void GroupSync::find_ends(const SourceView& view) {
  std::map<Endpoint, std::map<Place, LeaderEpoch>> by_leader;
  context_.with_image([&](const metadata::Image& image) {
    for (const auto& [name, group] : groups_) {
      for (const auto& [place, offset] : group.offsets) {
        const metadata::TopicImage* topic = image.topic_by_name(context_.link.prefix + place.first);
        if (topic == nullptr || !topic->is_mirrored() || copies_.contains(place)) continue;
        const metadata::TopicPartition id{topic->id, PartitionIndex{place.second}};
        const metadata::PartitionImage* state = image.partition(id);
        const auto source = view.topics.find(place.first);
        const Uuid& pinned = topic->partitions[0].mirror->source_topic;
        if (state != nullptr && state->mirror->is_stopped()) continue;
        const metadata::BrokerImage* leader =
            state == nullptr ? nullptr : image.broker(state->leader);
        const auto at = leader == nullptr ? std::nullopt
                                          : partition::endpoint_of(
                                                *leader, context_.broker.inter_broker_listener);
        if (!at.has_value() || source == view.topics.end() || source->second.error_code != 0 ||
            (!pinned.is_none() && source->second.id != pinned)) {
          capped_.insert(topic->id);
          continue;
        }
        Copy& copy = copies_[place] = {id, {.first_epoch = state->mirror->first_epoch}};
        if (place.second < std::ssize(source->second.partitions)) {
          const SourceView::Leader& there =
              source->second.partitions[static_cast<size_t>(place.second)];
          if (view.brokers.contains(there.broker))
            copy.source_leader = view.brokers.at(there.broker);
          copy.source_epoch = there.epoch;
        }
        by_leader[*at][place] = state->leader_epoch;
      }
    }
  });
  for (const auto& [leader, partitions] : by_leader) {
    ask_leader(leader, partitions, Bound::kStart);
    ask_leader(leader, partitions, Bound::kEnd);
  }
}

// Any number can be committed as an offset. A promotion must not wait for records that do not
// exist.
void GroupSync::find_source_ends() {
  std::map<Endpoint, std::map<Place, LeaderEpoch>> by_leader;
  for (const auto& [name, group] : groups_) {
    for (const auto& [place, offset] : group.offsets) {
      const auto copy = copies_.find(place);
      if (copy == copies_.end() || offset.offset <= copy->second.range.end.value()) continue;
      if (const auto& leader = copy->second.source_leader) {
        by_leader[*leader][place] = copy->second.source_epoch;
      }
    }
  }
  for (const auto& [leader, partitions] : by_leader)
    ask_leader(leader, partitions, Bound::kSourceEnd);
}

// With the leader epochs, so that a partition that has been promoted meanwhile gives no offset.
void GroupSync::ask_leader(const Endpoint& leader, const std::map<Place, LeaderEpoch>& partitions,
                           Bound bound) {
  constexpr int64_t kLatest = -1, kEarliest = -2;
  const bool in_source = bound == Bound::kSourceEnd;
  const std::string prefix = in_source ? "" : context_.link.prefix;
  std::map<std::string, std::map<int32_t, LeaderEpoch>> by_name;
  std::set<Uuid> topics;
  for (const auto& [place, epoch] : partitions) {
    topics.insert(copies_.at(place).id.topic);
    by_name[prefix + place.first][place.second] = epoch;
  }
  auto make = [by_name = std::move(by_name), bound](int16_t) {
    kafka::ListOffsetsRequest request;
    request.replica_id = -1;
    for (const auto& [name, epochs] : by_name) {
      request.topics.emplace_back().name = name;
      for (const auto& [index, epoch] : epochs) {
        auto& partition = request.topics.back().partitions.emplace_back();
        partition.partition_index = index;
        partition.current_leader_epoch = epoch.value();
        partition.timestamp = bound == Bound::kStart ? kEarliest : kLatest;
      }
    }
    return request;
  };
  const auto listed = [this, prefix, bound, topics = std::move(topics)](
                          const absl::Status& status, const kafka::ListOffsetsResponse& response) {
    if (!status.ok()) {
      for (const Uuid& topic : topics) fail(topic, std::string(status.message()));
    }
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const auto copy = copies_.find(
            {std::string(topic.name.substr(prefix.size())), partition.partition_index});
        if (copy == copies_.end()) continue;
        if (partition.error_code == 0) {
          copy->second.at(bound) = Offset{partition.offset};
        } else if (bound == Bound::kEnd &&
                   partition.error_code ==
                       static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed)) {
          fail(copy->second.id.topic,
               absl::StrCat("the brokers of this cluster need the permission Describe on ",
                            std::string(topic.name)));
        }
      }
    }
  };
  (in_source ? context_.source->shared(leader) : peers_.to(leader))
      .call<kafka::ListOffsetsRequest>({1, 7}, std::move(make), awaited(listed));
}

void GroupSync::commit_groups() {
  for (auto& [name, group] : groups_) {
    std::erase_if(group.offsets, [&](const auto& entry) {
      const auto copy = copies_.find(entry.first);
      if (copy == copies_.end()) return true;
      const Copy& here = copy->second;
      const Offset end = here.range.end;
      const bool is_whole = here.source_end != kNoOffset && here.source_end <= end;
      if (entry.second.offset > end.value() && !is_whole) capped_.insert(here.id.topic);
      return end == kNoOffset;
    });
    if (group.offsets.empty()) continue;
    group.is_share ? commit_share(name, group) : commit(name, group);
  }
}

void GroupSync::commit(const std::string& name, const Group& group) {
  group::FetchOffsetsCommand fetch{.group = name, .topics = std::vector<group::TopicPartitions>()};
  for (const auto& [place, offset] : group.offsets) {
    fetch.topics->push_back({context_.link.prefix + place.first, {place.second}});
  }
  context_.broker.services.groups.call(
      std::move(fetch), context_.loop,
      awaited(
          [this, name](const group::FetchOffsetsAnswer& local) { commit_changes(name, local); }));
}

void GroupSync::commit_changes(const std::string& name, const group::FetchOffsetsAnswer& local) {
  if (local.error != ErrorCode::kNone) return count(name, local.error, topics_of(groups_.at(name)));
  group::CommitOffsetsCommand command;
  command.group = name;
  command.user = "mirror " + context_.link.name;
  std::vector<Uuid> ids;  // in the order of the command
  bool is_ahead = false;
  auto known = local.topics.begin();  // in the order of the request
  for (const auto& [place, source] : groups_.at(name).offsets) {
    const Copy& copy = copies_.at(place);
    const group::FetchedTopic& topic = *known++;
    const group::FetchedOffset& here = topic.partitions.front();
    if (auto offset = offset_to_commit(source, here, copy.range, renew_before_ms_)) {
      ids.push_back(copy.id.topic);
      command.topics.push_back({topic.topic, {*std::move(offset)}, copy.id.topic});
    } else {
      is_ahead |= is_local_progress(here, copy.range.first_epoch);
    }
  }
  if (command.topics.empty()) {
    return count(name, is_ahead ? ErrorCode::kNonEmptyGroup : ErrorCode::kNone, {});
  }
  // The coordinator refuses this while the group has members.
  context_.broker.services.groups.call(
      std::move(command), context_.loop,
      awaited([this, name, ids = std::move(ids)](const group::CommitOffsetsAnswer& answer) {
        ErrorCode error = ErrorCode::kNone;
        std::set<Uuid> refused;
        for (size_t i = 0; i < answer.topics.size(); ++i) {
          if (answer.topics[i].partitions.front().error == ErrorCode::kNone) continue;
          error = answer.topics[i].partitions.front().error;
          refused.insert(ids.at(i));
        }
        count(name, error, refused);
      }));
}

void GroupSync::commit_share(const std::string& name, const Group& group) {
  std::vector<share::NewStart> starts;
  for (const auto& [place, source] : group.offsets) {
    const Copy& copy = copies_.at(place);
    starts.push_back({copy.id, std::min(Offset{source.offset}, copy.range.end)});
  }
  auto counted =
      awaited([this, name](ErrorCode error) { count(name, error, topics_of(groups_.at(name))); });
  Executor& io = context_.broker.io_loop;
  io.post([&services = context_.broker.services, &io, &loop = context_.loop, name,
           starts = std::move(starts), counted = std::move(counted)]() mutable {
    advance_share_group(services, io, name, std::move(starts),
                        [&loop, counted = std::move(counted)](ErrorCode error) mutable {
                          loop.post(std::bind_front(std::move(counted), error));
                        });
  });
}

}  // namespace barnabas::mirror
