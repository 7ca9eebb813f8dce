// FetchCall: identifies the client, opens its session and finds the replicas.

#include <algorithm>
#include <utility>

#include "broker/api/addresses.h"
#include "broker/api/brokers_only.h"
#include "broker/api/data/fetch_call.h"
#include "kafka/extensions/fetcher_number.h"
#include "kafka/extensions/on_disk.h"

namespace barnabas::api {

using kafka::ErrorCode;
using kafka::FetchRequest;

namespace {

// Asks the authorizer once for consecutive partitions of a topic.
class TopicReadCheck {
 public:
  TopicReadCheck(const acl::Access& access, bool follower)
      : access_(access), needed_(!follower && !access.unrestricted()) {}

  bool operator()(std::string_view topic) {
    if (needed_ && topic != last_) {
      last_ = topic;
      allowed_ = access_.check(acl::Operation::kRead, acl::Resource::kTopic, topic);
    }
    return allowed_;
  }

 private:
  const acl::Access& access_;
  const bool needed_;
  std::optional<std::string_view> last_;
  bool allowed_ = true;
};

}  // namespace

ErrorCode FetchCall::identify(const FetchRequest& message) {
  const int32_t id = version_ >= 15 ? message.replica_state.replica_id : message.replica_id;
  by_follower_ = id >= 0;
  if (!by_follower_) return ErrorCode::kNone;
  if (!may_act_as_broker(services_, *connection_, id, "Fetch") ||
      !access_.check(acl::Operation::kClusterAction, acl::Resource::kCluster)) {
    return ErrorCode::kClusterAuthorizationFailed;
  }
  // Before version 15 there is no broker epoch, so any client could claim to be a broker.
  if (version_ < 15) return ErrorCode::kClusterAuthorizationFailed;
  services_.session.with_image([&](const metadata::Image& image) {
    replica_ = api::identify(image, BrokerId{id}, BrokerEpoch{message.replica_state.replica_epoch});
  });
  return replica_.has_value() ? ErrorCode::kNone : ErrorCode::kStaleBrokerEpoch;
}

ErrorCode FetchCall::open_session(const FetchRequest& message) {
  if (version_ < 7 || message.session_epoch == -1) {
    if (version_ >= 7 && message.session_id != 0) {
      services_.fetch_sessions.close(message.session_id);
    }
    return ErrorCode::kNone;
  }
  const std::optional<BrokerId> owner =
      replica_.has_value() ? std::optional<BrokerId>(replica_->broker) : std::nullopt;
  const Instant now = connection_->loop->now();
  if (message.session_epoch == 0) {
    if (message.session_id != 0) services_.fetch_sessions.close(message.session_id);
    // Sessions need topic ids (version 13). Supporting names would need a second kind of session,
    // and an older client loses only speed without one.
    if (version_ < 13) return ErrorCode::kNone;
    const bool names_any = !message.topics.empty() && !message.topics[0].partitions.empty();
    session_ = services_.fetch_sessions.open(
        owner, now, connection_->user(),
        names_any ? message.topics[0].partitions[0].replica_directory_id : Uuid(),
        kafka::fetcher_number(message.unknown_tags));
    return ErrorCode::kNone;
  }
  if (version_ < 13) return ErrorCode::kFetchSessionIdNotFound;
  FetchSessions::Held held =
      services_.fetch_sessions.begin(message.session_id, message.session_epoch, owner, now);
  session_ = std::move(held.session);
  incremental_ = session_ != nullptr;
  return held.error;
}

void FetchCall::close_session() {
  if (session_ == nullptr) return;
  const std::shared_ptr<FetchSession> session = std::exchange(session_, nullptr);
  services_.fetch_sessions.finish(session, connection_->loop->now());
  services_.fetch_sessions.close(session->id());
}

bool FetchCall::session_fits(const FetchRequest& message) {
  if (session_ == nullptr) return true;
  size_t partitions = session_->partitions().size();
  for (const FetchRequest::FetchTopic& topic : message.topics) {
    for (const FetchRequest::FetchPartition& asked : topic.partitions) {
      if (!session_->has({topic.topic_id, PartitionIndex{asked.partition}})) ++partitions;
    }
  }
  return services_.fetch_sessions.reserve(*session_, partitions, connection_->loop->now());
}

// A partition entry is small in the request, but its state is large and lives as long as the fetch
// or its session. A valid client names no more partitions than exist, plus some just deleted.
bool FetchCall::names_too_many(const FetchRequest& message) const {
  constexpr size_t kAlwaysTaken = 10'000;
  size_t named = session_ == nullptr ? 0 : session_->partitions().size();
  for (const FetchRequest::FetchTopic& topic : message.topics) named += topic.partitions.size();
  if (named <= kAlwaysTaken) return false;
  size_t there = 0;
  services_.session.with_image(
      [&](const metadata::Image& image) { there = image.partition_count(); });
  return named > kAlwaysTaken + 2 * there;
}

void FetchCall::add_requested_partitions(const FetchRequest& message) {
  if (session_ == nullptr) {
    size_t named = 0;
    for (const FetchRequest::FetchTopic& topic : message.topics) named += topic.partitions.size();
    items_.reserve(named);
  }
  for (const FetchRequest::FetchTopic& topic : message.topics) {
    const std::string_view name =
        topic.topic.empty() ? std::string_view() : texts_.emplace_back(topic.topic);
    for (const FetchRequest::FetchPartition& asked : topic.partitions) {
      if (session_ != nullptr) {
        SessionPartition entry;
        entry.id = {topic.topic_id, PartitionIndex{asked.partition}};
        entry.offset = Offset{asked.fetch_offset};
        entry.leader_epoch = LeaderEpoch{asked.current_leader_epoch};
        entry.last_fetched_epoch = LeaderEpoch{asked.last_fetched_epoch};
        entry.local_start = Offset{asked.log_start_offset};
        entry.max_bytes = asked.partition_max_bytes;
        entry.directory = asked.replica_directory_id;
        entry.on_disk = kafka::says_on_disk(asked.unknown_tags);
        session_->set(entry);
        continue;
      }
      FetchItem& item = items_.emplace_back();
      item.topic = name;
      item.topic_id = topic.topic_id;
      item.index = asked.partition;
      item.max_bytes = static_cast<size_t>(std::max(asked.partition_max_bytes, 0));
      item.args.offset = Offset{asked.fetch_offset};
      item.args.leader_epoch = LeaderEpoch{asked.current_leader_epoch};
      item.args.last_fetched_epoch = LeaderEpoch{asked.last_fetched_epoch};
      item.args.local_start = Offset{asked.log_start_offset};
      item.args.replica = replica_;
      if (replica_.has_value() && !asked.replica_directory_id.is_none()) {
        item.args.replica->directory = asked.replica_directory_id;
        item.args.on_disk = kafka::says_on_disk(asked.unknown_tags);
      }
    }
  }
  if (session_ == nullptr) return;
  for (const FetchRequest::ForgottenTopic& topic : message.forgotten_topics_data) {
    for (int32_t index : topic.partitions) {
      session_->forget({topic.topic_id, PartitionIndex{index}});
    }
  }
  add_session_partitions();
}

// Makes an item of each partition that is not quiet. In a new session, that is all of them.
void FetchCall::add_session_partitions() {
  const std::vector<size_t> awake = session_->awake(connection_->loop->now());
  items_.reserve(awake.size());
  for (const size_t place : awake) add_from_session(place);
  if (incremental_) start_ = session_->next_start();
}

void FetchCall::add_from_session(size_t place) {
  const SessionPartition& entry = session_->partitions()[place];
  FetchItem& item = items_.emplace_back();
  item.place = place;
  item.topic_id = entry.id.topic;
  item.index = entry.id.index.value();
  item.max_bytes = static_cast<size_t>(std::max(entry.max_bytes, 0));
  item.limit_left = item.max_bytes;
  item.args.offset = item.counted = entry.offset;
  item.args.leader_epoch = entry.leader_epoch;
  item.args.last_fetched_epoch = entry.last_fetched_epoch;
  item.args.local_start = entry.local_start;
  item.args.on_disk = entry.on_disk;
  item.args.replica = replica_;
  if (replica_.has_value() && !entry.directory.is_none()) {
    item.args.replica->directory = entry.directory;
  }
}

void FetchCall::find_replicas(size_t first) {
  const absl::Span<FetchItem> items = absl::MakeSpan(items_).subspan(first);
  services_.session.with_image([&](const metadata::Image& image) {
    // Each request of a session is checked again, so a revoked permission ends its reads.
    TopicReadCheck may_read(access_, by_follower_);
    for (FetchItem& item : items) {
      const metadata::TopicImage* topic =
          version_ >= 13 ? image.topic(item.topic_id) : image.topic_by_name(item.topic);
      if ((topic != nullptr || version_ < 13) &&
          !may_read(topic != nullptr ? std::string_view(topic->name) : item.topic)) {
        item.at.error = ErrorCode::kTopicAuthorizationFailed;
        continue;
      }
      item.at = seek(topic, item.index);
      if (topic == nullptr && version_ >= 13) item.at.error = ErrorCode::kUnknownTopicId;
      // KIP-110: reject old versions only if the topic's compression.type is zstd. If producers
      // choose the codec, the client may support it: aiokafka before 0.14 reads zstd at version 4.
      if (version_ < 10 && topic != nullptr &&
          metadata::topic_settings(image, topic->name, services_.options.self,
                                   services_.options.topic_defaults)
                  .compression_type == "zstd") {
        item.at.error = ErrorCode::kUnsupportedCompressionType;
      }
      if (item.at.error == ErrorCode::kNone) find_nearby(image, item);
    }
  });
  const bool zero_copy = connection_->accepts_piped && services_.options.settings->fetch_zero_copy;
  for (FetchItem& item : items) {
    find_replica(services_, item.at);
    item.args.zero_copy = zero_copy;
    item.args.asked = received_;
    item.args.read_committed = read_committed_;
    item.args.with_emptied = by_repair_;
    item.args.any_replica = !replica_.has_value() && version_ >= 11;
  }
}

// KIP-392: finds the ISR members in the consumer's rack. If this broker is one of them, or there
// are none, no other replica is preferred.
void FetchCall::find_nearby(const metadata::Image& image, FetchItem& item) {
  if (rack_.empty() || replica_.has_value() || !services_.options.rack_aware_fetch) return;
  const metadata::PartitionImage* state = image.partition(item.at.id);
  for (const BrokerId member : state->in_sync) {
    const metadata::BrokerImage* broker = image.broker(member);
    if (broker == nullptr || broker->fenced || broker->rack != rack_) continue;
    // The client could not reach that broker, and would return here forever.
    if (!has_listener(*broker, connection_->listener)) continue;
    if (member == services_.options.self) return item.args.nearby.clear();
    item.args.nearby.push_back(member);
  }
}

}  // namespace barnabas::api
