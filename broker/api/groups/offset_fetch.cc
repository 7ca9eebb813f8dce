// OffsetFetch (9): the committed offsets of one group, or of many from version 8 on. Topics are
// given by id from version 10 on.

#include "kafka/messages/offset_fetch.h"

#include <absl/container/btree_set.h>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "kafka/extensions/source_relay.h"

namespace barnabas::api {
namespace {

using group::FetchedTopic;
using kafka::ErrorCode;
using kafka::OffsetFetchRequest;
using kafka::OffsetFetchResponse;

constexpr int16_t kTopErrors = 2;  // older versions have only per-partition errors
constexpr int16_t kManyGroups = 8;
constexpr int16_t kFetchByTopicId = 10;

class FetchOffsetsCall : public AsyncCall<FetchOffsetsCall> {
 public:
  using AsyncCall::AsyncCall;

  void run();

 private:
  using Topics = OffsetFetchRequest::OffsetFetchRequestTopics;
  using ResponseTopics = OffsetFetchResponse::OffsetFetchResponseTopics;

  std::vector<group::Command> commands(const metadata::Image& image);
  group::TopicPartitions named(const metadata::Image& image, const Topics& topic) const;
  void answered(std::vector<group::Result> results);
  void fill_one(const group::FetchOffsetsAnswer& answer);
  void fill_group(const OffsetFetchRequest::OffsetFetchRequestGroup& asked,
                  const group::FetchOffsetsAnswer& answer, const metadata::Image& image);
  void note(ErrorCode error) {
    if (first_error_ == ErrorCode::kNone) first_error_ = error;
  }

  OffsetFetchRequest message_;
  OffsetFetchResponse response_;
  ErrorCode first_error_ = ErrorCode::kNone;
};

// An unknown topic id becomes the empty name, which has no committed offsets.
group::TopicPartitions FetchOffsetsCall::named(const metadata::Image& image,
                                               const Topics& topic) const {
  group::TopicPartitions out{std::string(topic.name), topic.partition_indexes};
  if (request_.version < kFetchByTopicId) return out;
  const metadata::TopicImage* known = image.topic(topic.topic_id);
  if (known != nullptr) out.topic = known->name;
  return out;
}

std::vector<group::Command> FetchOffsetsCall::commands(const metadata::Image& image) {
  std::vector<group::Command> out;
  const auto add = [&](std::string_view group) -> group::FetchOffsetsCommand& {
    group::FetchOffsetsCommand command;
    command.group = group;
    command.require_stable = message_.require_stable;
    return std::get<group::FetchOffsetsCommand>(out.emplace_back(std::move(command)));
  };
  if (request_.version < kManyGroups) {
    group::FetchOffsetsCommand& command = add(message_.group_id);
    if (!message_.topics.has_value()) return out;
    command.topics.emplace();
    for (const auto& topic : *message_.topics) {
      command.topics->push_back({std::string(topic.name), topic.partition_indexes});
    }
    return out;
  }
  for (const auto& group : message_.groups) {
    group::FetchOffsetsCommand& command = add(group.group_id);
    command.member_id = group.member_id.value_or("");
    command.member_epoch = group.member_epoch;
    if (!group.topics.has_value()) continue;
    command.topics.emplace();
    for (const Topics& topic : *group.topics) command.topics->push_back(named(image, topic));
  }
  return out;
}

using Partitions = absl::btree_set<std::tuple<Uuid, std::string_view, int32_t>>;

// Removes duplicate partitions, because the metadata committed with an offset may be large.
template <class Topics>
void drop_repeated_partitions(std::optional<Topics>& topics, Partitions& seen) {
  if (!topics.has_value()) return;
  for (auto& topic : *topics) {
    Uuid id;
    if constexpr (requires { topic.topic_id; }) id = topic.topic_id;
    std::erase_if(topic.partition_indexes,
                  [&](int32_t index) { return !seen.emplace(id, topic.name, index).second; });
  }
}

void FetchOffsetsCall::run() {
  if (!decode(request_, message_, responder_)) return;
  Partitions seen;
  drop_repeated_partitions(message_.topics, seen);
  std::map<std::string_view, Partitions> of_groups;
  std::set<std::string_view> whole;
  std::erase_if(message_.groups, [&](const auto& group) {
    return !group.topics.has_value() && !whole.insert(group.group_id).second;
  });
  for (auto& group : message_.groups)
    drop_repeated_partitions(group.topics, of_groups[group.group_id]);
  std::vector<group::Command> all;
  services_.session.with_image([&](const metadata::Image& image) { all = commands(image); });
  services_.groups.ask_all(std::move(all), *request_.connection->loop,
                           [self = shared_from_this()](std::vector<group::Result> results) {
                             self->answered(std::move(results));
                           });
}

template <class Partition>
void copy(const group::FetchedOffset& from, Partition& to,
          const kafka::OffsetFetchRequest& request) {
  to.partition_index = from.partition;
  to.committed_offset = from.offset;
  to.committed_leader_epoch = from.leader_epoch;
  to.metadata = from.metadata;
  if (from.is_copied && kafka::has_copied_offset_tag(request.unknown_tags)) {
    to.unknown_tags.add({kafka::kCopiedOffsetTag, ""});
  }
  to.error_code = code(from.error);
}

void FetchOffsetsCall::fill_one(const group::FetchOffsetsAnswer& answer) {
  note(answer.error);
  if (request_.version >= kTopErrors) response_.error_code = code(answer.error);
  for (const FetchedTopic& topic : answer.topics) {
    auto& out = response_.topics.emplace_back();
    out.name = topic.topic;
    for (const group::FetchedOffset& offset : topic.partitions) {
      copy(offset, out.partitions.emplace_back(), message_);
    }
  }
  if (answer.error == ErrorCode::kNone || request_.version >= kTopErrors) return;
  response_.topics.clear();
  if (!message_.topics.has_value()) return;
  for (const auto& topic : *message_.topics) {
    auto& out = response_.topics.emplace_back();
    out.name = topic.name;
    for (int32_t index : topic.partition_indexes) {
      auto& partition = out.partitions.emplace_back();
      partition.partition_index = index;
      partition.committed_offset = -1;
      partition.error_code = code(answer.error);
    }
  }
}

void FetchOffsetsCall::fill_group(const OffsetFetchRequest::OffsetFetchRequestGroup& asked,
                                  const group::FetchOffsetsAnswer& answer,
                                  const metadata::Image& image) {
  note(answer.error);
  auto& out = response_.groups.emplace_back();
  out.group_id = asked.group_id;
  out.error_code = code(answer.error);
  if (answer.error != ErrorCode::kNone) return;
  for (size_t t = 0; t < answer.topics.size(); ++t) {
    const FetchedTopic& topic = answer.topics[t];
    ResponseTopics to;
    to.name = topic.topic;
    bool known = true;
    if (request_.version >= kFetchByTopicId) {
      if (asked.topics.has_value() && t < asked.topics->size()) {
        to.topic_id = (*asked.topics)[t].topic_id;
        known = image.topic(to.topic_id) != nullptr;
      } else {
        const metadata::TopicImage* its = image.topic_by_name(topic.topic);
        if (its == nullptr) continue;  // the topic was deleted, so it has no id to report
        to.topic_id = its->id;
      }
      to.name = {};
    }
    for (const group::FetchedOffset& offset : topic.partitions) {
      auto& partition = to.partitions.emplace_back();
      copy(offset, partition, message_);
      if (!known) {
        partition.error_code = code(ErrorCode::kUnknownTopicId);
        note(ErrorCode::kUnknownTopicId);
      }
    }
    out.topics.push_back(std::move(to));
  }
}

void FetchOffsetsCall::answered(std::vector<group::Result> results) {
  // Older clients do not expect COORDINATOR_NOT_AVAILABLE here, but NOT_COORDINATOR makes them look
  // for the coordinator again.
  for (group::Result& result : results) {
    ErrorCode& error = std::get<group::FetchOffsetsAnswer>(result).error;
    if (error == ErrorCode::kCoordinatorNotAvailable) error = ErrorCode::kNotCoordinator;
  }
  if (request_.version < kManyGroups) {
    fill_one(std::get<group::FetchOffsetsAnswer>(results[0]));
  } else {
    services_.session.with_image([&](const metadata::Image& image) {
      for (size_t i = 0; i < results.size(); ++i) {
        fill_group(message_.groups[i], std::get<group::FetchOffsetsAnswer>(results[i]), image);
      }
    });
  }
  responder_.send(response_, code(first_error_));
}

}  // namespace

void handle_offset_fetch(Services& services, Request request, Responder responder) {
  std::make_shared<FetchOffsetsCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
