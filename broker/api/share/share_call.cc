#include "broker/api/share/share_call.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/api/access_of.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;

const char* api_name(const ShareRequest& request) {
  return request.is_fetch ? "ShareFetch" : "ShareAcknowledge";
}

}  // namespace

ErrorCode ShareItem::fetch_error() const {
  // Acquired records are locked, so they must be sent. The next fetch gets the error again.
  if (!fetched || acquisition.count > 0) return ErrorCode::kNone;
  return error != ErrorCode::kNone ? error : load_error;
}

ShareCall::ShareCall(Services& services, const Request& request, Responder responder,
                     ShareRequest message)
    : services_(services),
      connection_(request.connection),
      loop_(*connection_->loop),
      received_(request.received),
      responder_(std::move(responder)),
      message_(std::move(message)) {}

void ShareCall::run() {
  deadline_ = received_ + std::clamp<Duration>(std::chrono::milliseconds(message_.max_wait_ms),
                                               Duration::zero(), services_.options.fetch_wait_max);
  responder_.keep(shared_from_this());
  if (admit() && find_session()) {
    const bool updated = update_session();
    if (updated) acknowledge();
    if (message_.epoch == share::kCloseEpoch) {
      share::Sessions::end(*session_, /*back_off=*/false);
    } else if (updated && message_.is_fetch) {
      begin_fetch();
    }
  }
  finish_or_wait();
}

// ---- The session ----

bool ShareCall::refuse(ErrorCode error, std::string message) {
  error_ = error;
  error_message_ = std::move(message);
  return false;
}

bool ShareCall::admit() {
  const acl::Access access = access_of(services_, *connection_, api_name(message_));
  if (!access.check(acl::Operation::kRead, acl::Resource::kGroup, message_.group)) {
    return refuse(ErrorCode::kGroupAuthorizationFailed,
                  acl::denial_message(connection_->principal.name, acl::Operation::kRead,
                                      acl::Resource::kGroup));
  }
  if (services_.shares == nullptr)
    return refuse(ErrorCode::kUnsupportedVersion, "this broker has no share groups");
  if (!message_.problem.empty()) return refuse(ErrorCode::kInvalidRequest, message_.problem);
  return true;
}

metadata::ShareGroupSettings ShareCall::group_settings() const {
  metadata::ShareGroupSettings settings;
  services_.session.with_image([&](const metadata::Image& image) {
    settings = metadata::share_group_settings(image, message_.group, services_.options.self,
                                              services_.options.topic_defaults);
  });
  return settings;
}

bool ShareCall::find_session() {
  const std::shared_ptr<share::Sessions>& sessions = services_.shares->sessions();
  if (!opens_session()) {
    const auto [error, session] = sessions->resume(message_.group, message_.member, message_.epoch);
    session_ = session;
    return session != nullptr ||
           refuse(error, error == ErrorCode::kShareSessionNotFound
                             ? "the member has no share session on this broker"
                             : "the share session expects another epoch");
  }
  if (!message_.is_fetch) {
    return refuse(ErrorCode::kInvalidShareSessionEpoch, "only ShareFetch opens a share session");
  }
  if (std::ranges::any_of(message_.partitions, [](auto& entry) { return entry.second.has_acks; })) {
    return refuse(ErrorCode::kInvalidRequest,
                  "the request that opens a share session cannot acknowledge records");
  }
  const int32_t limit = group_settings().max_share_sessions;
  const auto [error, session] = sessions->open(message_.group, message_.member, connection_.get(),
                                               static_cast<size_t>(limit));
  if (session == nullptr) {
    collecting_ = true;  // the client retries at once, so the response waits like an empty one
    return refuse(error, absl::StrCat("this broker has ", limit,
                                      " share sessions (group.share.max.share.sessions)"));
  }
  session_ = session;
  connection_->on_close = [weak = std::weak_ptr(sessions), id = connection_.get()] {
    if (const auto alive = weak.lock()) alive->connection_closed(id);
  };
  return true;
}

// Applies the request to the session, and makes an item of each partition to fetch or acknowledge.
bool ShareCall::update_session() {
  share::Session& session = *session_;
  MutexLock lock(session.mutex);
  const uint64_t version = services_.shares->settings_version();
  if (std::exchange(session.settings_version, version) != version) {
    session.lock_duration = group_settings().record_lock_duration;
  }
  lock_duration_ms_ = static_cast<int32_t>(session.lock_duration.count());

  auto& partitions = session.partitions;
  size_t size = partitions.size();
  for (const auto& [id, named] : message_.partitions) size += partitions.contains(id) ? 0 : 1;
  if (size > share::kMaxSessionPartitions) {
    return refuse(
        ErrorCode::kInvalidRequest,
        absl::StrCat("a share session has at most ", share::kMaxSessionPartitions, " partitions"));
  }
  for (const auto& [id, named] : message_.partitions) partitions[id].fetched |= message_.is_fetch;
  for (const metadata::TopicPartition& id : message_.forgotten) {
    if (const auto found = partitions.find(id); found != partitions.end()) {
      found->second.fetched = false;
    }
  }
  const bool fetches = message_.is_fetch && message_.epoch != share::kCloseEpoch;
  for (auto entry = partitions.begin(); entry != partitions.end();) {
    const auto& [id, partition] = *entry;
    const auto named = message_.partitions.find(id);
    const bool has_acks =
        named != message_.partitions.end() && (named->second.has_acks || !message_.is_fetch);
    if (has_acks || (fetches && partition.fetched)) {
      items_.push_back({.id = id, .has_acks = has_acks, .fetched = fetches && partition.fetched});
    }
    const bool needed =
        has_acks || partition.fetched ||
        (partition.runner != nullptr && partition.runner->holds_locks(session.member));
    entry = needed ? std::next(entry) : partitions.erase(entry);
  }
  const std::vector<LeaderEpoch> epochs = check_items();
  for (size_t i = 0; i < items_.size(); ++i) attach(partitions[items_[i].id], items_[i], epochs[i]);
  return true;
}

// Returns the leader epoch of each item.
std::vector<LeaderEpoch> ShareCall::check_items() {
  // Each request is checked again, so a revoked permission ends the session's reads.
  const acl::Access access = access_of(services_, *connection_, api_name(message_));
  std::vector<LeaderEpoch> epochs;
  epochs.reserve(items_.size());
  services_.session.with_image([&](const metadata::Image& image) {
    const metadata::TopicImage* checked = nullptr;
    bool allowed = false;
    for (ShareItem& item : items_) {
      const metadata::TopicImage* topic = image.topic(item.id.topic);
      if (topic != nullptr && std::exchange(checked, topic) != topic) {
        allowed = access.check(acl::Operation::kRead, acl::Resource::kTopic, topic->name);
      }
      const ReplicaLookup at = seek(topic, item.id.index.value());
      epochs.push_back(at.leader.epoch);
      item.error = topic == nullptr               ? ErrorCode::kUnknownTopicId
                   : !allowed                     ? ErrorCode::kTopicAuthorizationFailed
                   : at.error != ErrorCode::kNone ? at.error
                   : at.leader.leader != services_.options.self ? ErrorCode::kNotLeaderOrFollower
                                                                : ErrorCode::kNone;
    }
  });
  return epochs;
}

void ShareCall::attach(share::Session::Partition& partition, ShareItem& item, LeaderEpoch epoch) {
  if (partition.runner != nullptr && partition.runner->stopped()) partition.runner = nullptr;
  if (item.error != ErrorCode::kNone) return;
  if (partition.runner == nullptr || partition.runner->epoch() < epoch) {
    partition.attached = received_;
    auto [error, runner] = services_.shares->runner({item.id, message_.group}, epoch);
    item.error = error;
    partition.runner = std::move(runner);
  } else if (opens_session()) {
    partition.attached = received_;
  }
  item.runner = partition.runner;
  item.attached = partition.attached;
}

// ---- Acknowledgements ----

void ShareCall::acknowledge() {
  for (size_t i = 0; i < items_.size(); ++i) {
    ShareItem& item = items_[i];
    if (!item.has_acks) continue;
    const ShareRequest::Partition& named = message_.partitions.at(item.id);
    item.ack_error = named.valid ? item.error : ErrorCode::kInvalidRequest;
    if (item.ack_error != ErrorCode::kNone || named.acks.empty()) continue;
    item.ack_generation = item.runner->generation();
    const std::optional<ErrorCode> error = item.runner->acknowledge(
        session_->member, named.acks, loop_, [weak = weak_from_this(), i](ErrorCode late) {
          if (const auto self = weak.lock()) self->acknowledged(i, late);
        });
    // The default is the error to report on a timeout. The change may still become durable then.
    item.ack_error = error.value_or(ErrorCode::kCoordinatorNotAvailable);
    item.ack_pending = !error.has_value();
    pending_acks_ += item.ack_pending ? 1 : 0;
  }
}

void ShareCall::acknowledged(size_t index, ErrorCode error) {
  if (responded_) return;
  items_[index].ack_error = error;
  if (std::exchange(items_[index].ack_pending, false)) --pending_acks_;
  finish_or_wait();
}

// ---- The response ----

void ShareCall::finish_or_wait() {
  if (responded_) return;
  Instant next = collecting_ && !on_reader_ ? collection_deadline() : Instant::max();
  if (pending_acks_ > 0) {
    next = std::min<Instant>(next, received_ + services_.shares->settings().write_timeout);
  } else if (!collecting_) {
    responded_ = true;
    waiter_.reset();
    const auto alive = shared_from_this();  // sending drops the connection's reference
    return respond(items_);
  }
  if (next >= timer_at_) return;
  timer_at_ = next;
  timer_.at(next, [this] { shared_from_this()->timer_fired(); });
}

void ShareCall::timer_fired() {
  timer_at_ = Instant::max();
  if (loop_.now() >= received_ + services_.shares->settings().write_timeout) {
    for (ShareItem& item : items_) {
      if (!std::exchange(item.ack_pending, false)) continue;
      item.runner->ack_timed_out(session_->member, message_.partitions.at(item.id).acks,
                                 item.ack_generation);
    }
    pending_acks_ = 0;
  }
  if (session_ == nullptr) collecting_ = loop_.now() < deadline_;
  if (session_ != nullptr) collect();
  finish_or_wait();
}

std::optional<std::string_view> ShareCall::explain(ErrorCode error, bool acknowledgement) {
  switch (error) {
    case ErrorCode::kInvalidRequest:
      return "acknowledgement batches must ascend without overlap, and have one valid type, or one "
             "for each offset";
    case ErrorCode::kInvalidRecordState:
      return message_.renews ? "the member does not hold the lock of every record, or the group "
                               "has share.renew.acknowledge.enable=false"
                             : "the member does not hold the lock of every record: a lock has "
                               "expired, or the partition's leader has changed";
    case ErrorCode::kCoordinatorNotAvailable:
      return "the share coordinator has not stored the acknowledgement in time; it may still take "
             "effect";
    case ErrorCode::kUnknownTopicOrPartition:
      if (acknowledgement) return std::nullopt;
      return "the partition does not exist, or the share group has not been assigned it";
    case ErrorCode::kPolicyViolation:
      return "this broker serves too many share partitions (share.fetch.max.share.partitions)";
    default:
      return std::nullopt;
  }
}

}  // namespace barnabas::api
