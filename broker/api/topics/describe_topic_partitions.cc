// DescribeTopicPartitions (75): topics in name order, with their eligible leader replicas
// (KIP-966). A response has a limited number of partitions, and a cursor for the next request.
//
// The response borrows its strings from the image, so it is encoded inside with_image().

#include "kafka/messages/describe_topic_partitions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/partition_state.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using kafka::DescribeTopicPartitionsRequest;
using kafka::DescribeTopicPartitionsResponse;
using kafka::ErrorCode;
using DescribedTopic = DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;

// max.request.partition.size.limit
constexpr int32_t kMostPartitions = 2000;

class Page {
 public:
  Page(Services& services, const Request& request, const DescribeTopicPartitionsRequest& message)
      : connection_(*request.connection),
        access_(access_of(services, connection_, "DescribeTopicPartitions")),
        left_(static_cast<size_t>(
            std::clamp(message.response_partition_limit, int32_t{1}, kMostPartitions))) {
    if (!message.cursor.has_value()) return;
    from_topic_ = message.cursor->topic_name;
    from_partition_ = static_cast<size_t>(message.cursor->partition_index);
  }

  std::string_view from_topic() const { return from_topic_; }
  const acl::Access& access() const { return access_; }
  DescribeTopicPartitionsResponse& response() { return response_; }

  // The add functions return false when the page is full.
  bool add(const metadata::Image& image, const metadata::TopicImage& topic) {
    if (is_full(topic.name)) return false;
    DescribedTopic& out = add_topic(topic.name, ErrorCode::kNone);
    out.topic_id = topic.id;
    size_t index = topic.name == from_topic_ ? from_partition_ : 0;
    for (; index < topic.partitions.size(); ++index, --left_) {
      if (left_ == 0) {
        set_cursor(topic.name, static_cast<int32_t>(index));
        return false;
      }
      add_partition(image, topic.partitions[index], static_cast<int32_t>(index), out);
    }
    return true;
  }
  bool add_unknown(std::string_view name) {
    if (is_full(name)) return false;
    add_topic(name, is_topic_name(name) ? ErrorCode::kUnknownTopicOrPartition
                                        : ErrorCode::kInvalidTopicException);
    return true;
  }
  bool add_denied(std::string_view name) {
    if (is_full(name)) return false;
    add_topic(name, ErrorCode::kTopicAuthorizationFailed);
    return true;
  }

 private:
  bool is_full(std::string_view next) {
    if (left_ > 0) return false;
    set_cursor(next, 0);
    return true;
  }
  void set_cursor(std::string_view topic, int32_t partition) {
    DescribeTopicPartitionsResponse::Cursor cursor;
    cursor.topic_name = topic;
    cursor.partition_index = partition;
    response_.next_cursor = cursor;
  }
  DescribedTopic& add_topic(std::string_view name, ErrorCode error) {
    DescribedTopic& out = response_.topics.emplace_back();
    out.error_code = code(error);
    out.name = name;
    out.is_internal = is_internal_topic(name);
    out.topic_authorized_operations = access_.operations(acl::Resource::kTopic, name);
    return out;
  }
  void add_partition(const metadata::Image& image, const metadata::PartitionImage& state,
                     int32_t index, DescribedTopic& topic) {
    auto& out = topic.partitions.emplace_back();
    const ReachableLeader leader = reachable_leader(image, state, connection_);
    out.error_code = code(leader.error);
    out.partition_index = index;
    out.leader_id = leader.id.value();
    out.leader_epoch = state.leader_epoch.value();
    add_ids(state.replicas, out.replica_nodes);
    add_ids(state.in_sync, out.isr_nodes);
    add_ids(state.eligible, out.eligible_leader_replicas.emplace());
    add_ids(state.last_known_eligible, out.last_known_elr.emplace());
    add_offline(image, state, out.offline_replicas);
  }

  const ConnectionFacts& connection_;
  const acl::Access access_;
  size_t left_;
  std::string_view from_topic_;
  size_t from_partition_ = 0;
  DescribeTopicPartitionsResponse response_;
};

// The response has no top-level error, so each topic gets the error.
void refuse(const DescribeTopicPartitionsRequest& message, Responder& responder) {
  DescribeTopicPartitionsResponse response;
  for (const auto& topic : message.topics) {
    auto& out = response.topics.emplace_back();
    out.error_code = code(ErrorCode::kInvalidRequest);
    out.name = topic.name;
  }
  responder.send(response, code(ErrorCode::kInvalidRequest));
}

void add_all(const metadata::Image& image, Page& page) {
  const auto& names = image.topics_by_name();
  for (auto at = names.lower_bound(page.from_topic()); at != names.end(); ++at) {
    if (!page.access().allows(acl::Operation::kDescribe, acl::Resource::kTopic, at->first))
      continue;
    if (!page.add(image, *image.topic(at->second))) return;
  }
}

void add_named(const metadata::Image& image, const std::set<std::string_view>& names, Page& page) {
  for (auto at = names.lower_bound(page.from_topic()); at != names.end(); ++at) {
    if (!page.access().check(acl::Operation::kDescribe, acl::Resource::kTopic, *at)) {
      if (!page.add_denied(*at)) return;
      continue;
    }
    const metadata::TopicImage* topic = image.topic_by_name(*at);
    if (!(topic == nullptr ? page.add_unknown(*at) : page.add(image, *topic))) return;
  }
}

}  // namespace

void handle_describe_topic_partitions(Services& services, Request request, Responder responder) {
  DescribeTopicPartitionsRequest message;
  if (!decode(request, message, responder)) return;
  std::set<std::string_view> names;
  for (const auto& topic : message.topics) names.insert(topic.name);
  if (message.cursor.has_value()) {
    const bool is_asked_for = names.empty() || names.contains(message.cursor->topic_name);
    if (!is_asked_for || message.cursor->partition_index < 0) return refuse(message, responder);
  }
  std::vector<NamedTopic> named;
  named.reserve(names.size());
  for (const std::string_view name : names) named.push_back({name});
  if (holds_for_topics(services, request, responder, named, handle_describe_topic_partitions))
    return;
  Page page(services, request, message);
  services.session.with_image([&](const metadata::Image& image) {
    if (names.empty()) {
      add_all(image, page);
    } else {
      add_named(image, names, page);
    }
    const auto& topics = page.response().topics;
    responder.send(page.response(), first_error_of(topics), 256 + 64 * topics.size());
  });
}

}  // namespace barnabas::api
