// Metadata (3): brokers, topics, leaders. The response borrows its strings from the image, so it
// is encoded inside with_image().

#include "kafka/messages/metadata.h"

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/addresses.h"
#include "broker/api/auto_creation.h"
#include "broker/api/mutation_quota.h"
#include "broker/api/partition_state.h"
#include "broker/api/repeats.h"
#include "broker/api/replica_wait.h"
#include "broker/api/table.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using acl::Operation;
using acl::Resource;
using kafka::ErrorCode;
using kafka::MetadataRequest;
using kafka::MetadataResponse;

class MetadataResponseBuilder {
 public:
  MetadataResponseBuilder(Services& services, const Request& request,
                          const MetadataRequest& message)
      : services_(services),
        request_(request),
        message_(message),
        access_(access_of(services, *request.connection, "Metadata")) {}

  void build(const metadata::Image& image);
  MetadataResponse& response() { return response_; }
  std::vector<std::string>& wished() { return wished_; }
  ErrorCode first_error() const { return first_error_; }

 private:
  void add_brokers();
  void add_known(const metadata::TopicImage& topic);
  void add_asked(const MetadataRequest::MetadataRequestTopic& asked);
  void add_failed(std::optional<std::string_view> name, const Uuid& id, ErrorCode error);
  void add_partition(const metadata::PartitionImage& state, int32_t index,
                     MetadataResponse::MetadataResponseTopic& out);

  Services& services_;
  const Request& request_;
  const MetadataRequest& message_;
  const acl::Access access_;
  const metadata::Image* image_ = nullptr;
  MetadataResponse response_;
  std::deque<std::string> texts_;
  std::vector<std::string> wished_;  // unknown names that may be created
  ErrorCode first_error_ = ErrorCode::kNone;
};

// Lists the live brokers, and briefly one that has just died. librdkafka (2.14) drops a broker that
// is no longer listed, and partitions that the same response moves away from it can stay leaderless
// until its next refresh, a second later. Only briefly, because Sarama keeps calling a dead
// coordinator while it is listed. If all brokers are fenced, all are listed: after an empty list,
// librdkafka (2.10 to 2.16) never connects again.
void MetadataResponseBuilder::add_brokers() {
  log_advertised_address(*image_, *request_.connection, services_.options);
  const std::vector<BrokerId> lost = services_.lost_leaders.recent(services_.clock.now());
  const bool all_fenced =
      std::ranges::all_of(image_->brokers(), [](const auto& known) { return known.second.fenced; });
  for (const auto& [id, broker] : image_->brokers()) {
    if (broker.fenced && !all_fenced && std::ranges::find(lost, id) == lost.end()) continue;
    const auto address = address_for(*image_, broker, *request_.connection, services_.options);
    if (!address.has_value()) continue;
    auto& out = response_.brokers.emplace_back();
    out.node_id = id.value();
    out.host = texts_.emplace_back(address->host);
    out.port = address->port;
    if (!broker.rack.empty()) out.rack = broker.rack;
  }
}

void MetadataResponseBuilder::add_partition(const metadata::PartitionImage& state, int32_t index,
                                            MetadataResponse::MetadataResponseTopic& out) {
  auto& partition = out.partitions.emplace_back();
  partition.partition_index = index;
  partition.leader_epoch = state.leader_epoch.value();
  add_ids(state.replicas, partition.replica_nodes);
  add_ids(state.in_sync, partition.isr_nodes);
  add_offline(*image_, state, partition.offline_replicas);
  const ReachableLeader leader = reachable_leader(*image_, state, *request_.connection);
  partition.leader_id = leader.id.value();
  ErrorCode error = leader.error;
  if (error == ErrorCode::kListenerNotFound && request_.version < 6) {
    error = ErrorCode::kLeaderNotAvailable;
  } else if (error == ErrorCode::kNone && request_.version == 0 &&
             !partition.offline_replicas.empty()) {
    error = ErrorCode::kReplicaNotAvailable;
  }
  partition.error_code = code(error);
}

void MetadataResponseBuilder::add_known(const metadata::TopicImage& topic) {
  auto& out = response_.topics.emplace_back();
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = is_internal_topic(topic.name);
  if (request_.version >= 8 && message_.include_topic_authorized_operations) {
    out.topic_authorized_operations = access_.operations(Resource::kTopic, topic.name);
  }
  out.partitions.reserve(topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    add_partition(topic.partitions[i], static_cast<int32_t>(i), out);
  }
}

void MetadataResponseBuilder::add_failed(std::optional<std::string_view> name, const Uuid& id,
                                         ErrorCode error) {
  auto& out = response_.topics.emplace_back();
  out.error_code = code(error);
  // Before version 12 a name cannot be null.
  if (!name.has_value() && request_.version < 12) name = std::string_view();
  out.name = name;
  out.topic_id = id;
  if (name.has_value()) out.is_internal = is_internal_topic(*name);
  if (first_error_ == ErrorCode::kNone) first_error_ = error;
}

void MetadataResponseBuilder::add_asked(const MetadataRequest::MetadataRequestTopic& asked) {
  if (!asked.topic_id.is_none() || !asked.name.has_value()) {
    if (request_.version < 12) {
      return add_failed(asked.name, asked.topic_id, ErrorCode::kInvalidRequest);
    }
    const metadata::TopicImage* topic = image_->topic(asked.topic_id);
    if (topic == nullptr) {
      return add_failed(std::nullopt, asked.topic_id, ErrorCode::kUnknownTopicId);
    }
    if (!access_.check(Operation::kDescribe, Resource::kTopic, topic->name)) {
      return add_failed(std::nullopt, asked.topic_id, ErrorCode::kTopicAuthorizationFailed);
    }
    return add_known(*topic);
  }
  if (!access_.check(Operation::kDescribe, Resource::kTopic, *asked.name)) {
    return add_failed(asked.name, Uuid(), ErrorCode::kTopicAuthorizationFailed);
  }
  if (const metadata::TopicImage* topic = image_->topic_by_name(*asked.name)) {
    return add_known(*topic);
  }
  if (!is_topic_name(*asked.name)) {
    return add_failed(asked.name, Uuid(), ErrorCode::kInvalidTopicException);
  }
  // Internal topics are not auto-created here. They are created on first use, with their settings.
  const bool allowed = (request_.version < 4 || message_.allow_auto_topic_creation) &&
                       !is_internal_topic(*asked.name);
  if (allowed && services_.options.settings->auto_create_topics) {
    if (!access_.allows(Operation::kCreate, Resource::kCluster) &&
        !access_.check(Operation::kCreate, Resource::kTopic, *asked.name)) {
      return add_failed(asked.name, Uuid(), ErrorCode::kTopicAuthorizationFailed);
    }
    wished_.emplace_back(*asked.name);
  }
  add_failed(asked.name, Uuid(), ErrorCode::kUnknownTopicOrPartition);
}

void MetadataResponseBuilder::build(const metadata::Image& image) {
  image_ = &image;
  response_.cluster_id = services_.options.cluster_id;
  response_.controller_id = stand_in_controller(image).value();
  if (request_.version >= 8 && request_.version <= 10 &&
      message_.include_cluster_authorized_operations) {
    response_.cluster_authorized_operations = cluster_operations(access_);
  }
  add_brokers();
  const bool all =
      !message_.topics.has_value() || (request_.version == 0 && message_.topics->empty());
  if (all) {
    response_.topics.reserve(image.topics_by_name().size());
    for (const auto& [name, id] : image.topics_by_name()) {
      if (access_.allows(Operation::kDescribe, Resource::kTopic, name)) add_known(*image.topic(id));
    }
    return;
  }
  // Remove duplicates by topic id where there is one, because the name is then ignored.
  std::vector<MetadataRequest::MetadataRequestTopic> topics = *message_.topics;
  drop_repeats(topics, [](const auto& asked) {
    return std::pair(asked.topic_id,
                     asked.topic_id.is_none() ? asked.name.value_or("") : std::string_view());
  });
  for (const auto& asked : topics) add_asked(asked);
}

// Builds and sends the response. If topics should be created first, returns their names instead.
std::vector<std::string> respond_or_list_missing(Services& services, const Request& request,
                                                 const MetadataRequest& message,
                                                 bool may_auto_create, Responder& responder) {
  MetadataResponseBuilder answer(services, request, message);
  services.session.with_image([&](const metadata::Image& image) {
    answer.build(image);
    if (may_auto_create && !answer.wished().empty()) return;
    answer.wished().clear();
    responder.send(answer.response(), code(answer.first_error()),
                   256 + 64 * answer.response().topics.size());
  });
  return std::move(answer.wished());
}

constexpr Duration kFencingPollInterval = std::chrono::milliseconds(2);
// A dead process's connections close one by one, so its clients may notice before this broker.
constexpr Duration kMetadataRefreshDelay = std::chrono::milliseconds(5);
// A request on a connection older than this is a refresh: periodic, or after losing a leader.
constexpr Duration kBootstrapPeriod = std::chrono::milliseconds(100);

// Whether this is the only live broker, so that there is no other broker's failure to wait for.
bool is_only_live_broker(Services& services) {
  bool others = false;
  services.session.with_image([&](const metadata::Image& image) {
    others = std::any_of(image.brokers().begin(), image.brokers().end(), [&](const auto& known) {
      return known.first != services.options.self && !known.second.fenced;
    });
  });
  return !others;
}

// Whether a leader that this broker replicates from is probably dead, but not yet fenced.
bool is_fencing_pending(Services& services) {
  const std::vector<BrokerId> lost = services.lost_leaders.recent(services.clock.now());
  if (lost.empty()) return false;
  bool near = false;
  services.session.with_image([&](const metadata::Image& image) {
    near = std::any_of(lost.begin(), lost.end(), [&](BrokerId id) {
      const metadata::BrokerImage* broker = image.broker(id);
      return broker != nullptr && !broker->fenced;
    });
  });
  return near;
}

void answer(Services& services, Request request, MetadataRequest message, Responder responder);

// Delays the response until the controller fences a lost leader, for at most LostLeaders::kMoment.
void respond_after_fencing(Duration wait, Services& services, Request request,
                           MetadataRequest message, Responder responder) {
  Executor& loop = *request.connection->loop;
  loop.after(wait, [&services, request = std::move(request), message = std::move(message),
                    responder = std::move(responder)]() mutable {
    if (responder.abandoned()) return;
    if (is_fencing_pending(services)) {
      return respond_after_fencing(kFencingPollInterval, services, std::move(request),
                                   std::move(message), std::move(responder));
    }
    answer(services, std::move(request), std::move(message), std::move(responder));
  });
}

void answer_or_create(Services& services, Request request, MetadataRequest message,
                      Responder responder) {
  std::vector<std::string> wished =
      respond_or_list_missing(services, request, message, /*may_auto_create=*/true, responder);
  if (wished.empty()) return;
  wished.resize(std::min(wished.size(), AutoCreation::kMaxUnderWay));
  if (!admit_auto_creation(services, *request.connection, wished.size())) {
    respond_or_list_missing(services, request, message, /*may_auto_create=*/false, responder);
    return;
  }
  // `message` borrows from the frame, which `request` holds.
  const ConnectionFacts& connection = *request.connection;
  services.auto_creation.create(wished, connection,
                                [&services, request, message = std::move(message),
                                 responder = std::move(responder)]() mutable {
                                  if (responder.abandoned()) return;
                                  respond_or_list_missing(services, request, message,
                                                          /*may_auto_create=*/false, responder);
                                });
}

// Whether the image lacks a topic that the client names and may describe. An auto-creation asks the
// controller anyway.
bool names_unknown_topic(Services& services, const Request& request,
                         const MetadataRequest& message) {
  if (!message.topics.has_value()) return false;
  const acl::Access access = access_of(services, *request.connection, "Metadata");
  const bool creates = services.options.settings->auto_create_topics &&
                       (request.version < 4 || message.allow_auto_topic_creation);
  bool found = false;
  services.session.with_image([&](const metadata::Image& image) {
    found = std::ranges::any_of(*message.topics, [&](const auto& asked) {
      if (!asked.topic_id.is_none()) return image.topic(asked.topic_id) == nullptr;
      const std::string_view name = asked.name.value_or("");
      return image.topic_by_name(name) == nullptr &&
             access.allows(Operation::kDescribe, Resource::kTopic, name) &&
             !(creates && (access.allows(Operation::kCreate, Resource::kCluster) ||
                           access.allows(Operation::kCreate, Resource::kTopic, name)));
    });
  });
  return found;
}

// A client may have created the topic through another broker, which had the new image first.
void answer(Services& services, Request request, MetadataRequest message, Responder responder) {
  if (!names_unknown_topic(services, request, message)) {
    return answer_or_create(services, std::move(request), std::move(message), std::move(responder));
  }
  Executor& loop = *request.connection->loop;
  await_current_image(services, loop, kMaxMetadataWait,
                      [&services, request = std::move(request), message = std::move(message),
                       responder = std::move(responder)]() mutable {
                        if (responder.abandoned()) return;
                        answer_or_create(services, std::move(request), std::move(message),
                                         std::move(responder));
                      });
}

}  // namespace

void handle_metadata(Services& services, Request request, Responder responder) {
  MetadataRequest message;
  if (!decode(request, message, responder)) return;
  const bool brokers_only =
      message.topics.has_value() && message.topics->empty() && request.version > 0;
  const bool asks_again = request.received - request.connection->opened > kBootstrapPeriod &&
                          !is_only_live_broker(services);
  if (!brokers_only && (asks_again || is_fencing_pending(services))) {
    return respond_after_fencing(asks_again ? kMetadataRefreshDelay : kFencingPollInterval,
                                 services, std::move(request), std::move(message),
                                 std::move(responder));
  }
  answer(services, std::move(request), std::move(message), std::move(responder));
}

}  // namespace barnabas::api
