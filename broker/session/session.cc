#include "broker/session/session.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "broker/session/session_errors.h"
#include "common/metrics/conditions.h"
#include "common/utf8.h"
#include "metadata/feature_levels.h"
#include "metadata/recovery.h"
#include "metadata/tiered_store.h"

namespace barnabas::broker {
namespace {

// Limits the reason why a replica is offline, because every heartbeat repeats it.
constexpr size_t kMaxReason = 300;

using kafka::ErrorCode;

proto::BrokerMessage to_message(uint64_t correlation, BrokerEpoch epoch,
                                const ProposalQueue::Batch& batch) {
  proto::BrokerMessage message;
  proto::AlterPartitions& out = *message.mutable_alter_partitions();
  out.set_correlation(correlation);
  out.set_epoch(epoch.value());
  for (const partition::InSyncProposal& proposal : batch) {
    proto::AlterPartition& line = *out.add_partitions();
    line.set_topic_id(proposal.partition.topic.bytes());
    line.set_index(proposal.partition.index.value());
    line.set_leader_epoch(proposal.leader_epoch.value());
    line.set_partition_epoch(proposal.partition_epoch.value());
    line.set_recovered(proposal.recovered);
    line.set_durable(proposal.durable);
    for (const auto& member : proposal.in_sync) {
      proto::InSyncMember& to = *line.add_in_sync();
      to.set_broker(member.broker.value());
      to.set_epoch(member.epoch.value());
      to.set_confirmed(member.confirmed);
    }
  }
  return message;
}

}  // namespace

Session::Session(SessionOptions options, Transport& transport, Executor& loop, Random& random,
                 SessionEvents& events)
    : options_(std::move(options)),
      transport_(transport),
      loop_(loop),
      events_(events),
      random_(random.fork("controller session")),
      learned_(options_.learned_controllers),
      cluster_id_(options_.cluster_id),
      waiters_(loop),
      heartbeat_waiters_(loop),
      image_waiters_(loop),
      admin_(loop, *random_,
             [this](uint64_t correlation, const proto::AdminRequest& request) {
               proto::BrokerMessage message;
               message.mutable_admin()->set_correlation(correlation);
               *message.mutable_admin()->mutable_request() = request;
               send(message);
             }),
      proposals_(
          [this](uint64_t correlation, const ProposalQueue::Batch& batch) {
            send(to_message(correlation, epoch_, batch));
          },
          [this](const partition::InSyncProposal& proposal, ErrorCode error) {
            events_.proposal_answered(proposal, error);
          }) {}

void Session::send(const proto::BrokerMessage& message) {
  if (active_ != nullptr) active_->send(message);
}

void Session::change_tiers(proto::ChangeTiers changes) {
  proto::BrokerMessage message;
  changes.set_epoch(epoch_.value());
  *message.mutable_change_tiers() = std::move(changes);
  send(message);
}

// ---- Searching ----

Session::Candidate& Session::candidate_at(const Endpoint& endpoint) {
  const Backoff backoff(options_.backoff_min, options_.backoff_max, /*growth_percent=*/150);
  return candidates_.try_emplace(endpoint, Candidate{nullptr, backoff, Timer(loop_)}).first->second;
}

void Session::start(std::vector<metadata::ListenerAddress> listeners) {
  listeners_ = std::move(listeners);
  for (const Endpoint& endpoint : options_.controllers) candidate_at(endpoint);
  search();
  unasked_ = learned_;
  std::erase_if(unasked_, [&](const Endpoint& endpoint) { return candidates_.contains(endpoint); });
  if (unasked_.empty()) return;
  unasked_timer_.after(options_.learned_grace, [this] { dial_learned_controllers(); });
}

void Session::dial_learned_controllers() {
  unasked_timer_.cancel();
  for (const Endpoint& endpoint : std::exchange(unasked_, {})) {
    Candidate& candidate = candidate_at(endpoint);
    candidate.backoff.reset();
    if (candidate.link == nullptr) dial(endpoint);
  }
}

void Session::search() {
  searching_since_ = loop_.now();
  search_warning_logged_ = false;
  for (auto& [endpoint, candidate] : candidates_) {
    candidate.backoff.reset();
    if (candidate.link == nullptr) dial(endpoint);
  }
}

void Session::dial(const Endpoint& to) {
  if (stopped_ || active_ != nullptr) return;
  Candidate& candidate = candidate_at(to);
  candidate.link = std::make_unique<ControllerLink>(to, transport_, loop_, *this);
  candidate.timer.after(options_.attempt_limit, [this, to] {
    retire(std::move(candidate_at(to).link));
    retry_later(to);
  });
}

void Session::retry_later(const Endpoint& to) {
  if (stopped_ || active_ != nullptr) return;
  warn_if_search_is_slow();
  Candidate& candidate = candidate_at(to);
  candidate.failed = true;
  if (!unasked_.empty() &&
      std::all_of(options_.controllers.begin(), options_.controllers.end(),
                  [&](const Endpoint& each) { return candidate_at(each).failed; })) {
    tasks_.post([this] { dial_learned_controllers(); });
  }
  const Duration wait =
      candidate.backoff.next() +
      Duration(random_->below(static_cast<uint64_t>(options_.backoff_min.count()) / 2 + 1));
  candidate.timer.after(wait, [this, to] { dial(to); });
}

// A starting broker blocks until it finds the active controller, so tell the operator why.
void Session::warn_if_search_is_slow() {
  if (search_warning_logged_ || loop_.now() - searching_since_ < options_.search_limit) return;
  search_warning_logged_ = true;
  LOG(WARNING) << "found no active controller within " << options_.search_limit.count() / 1000000
               << " s, asked "
               << absl::StrJoin(candidates_, ", ",
                                [](std::string* out, const auto& candidate) {
                                  *out += to_string(candidate.first);
                                })
               << ". Usual cause: most of the controllers are down, or controller.quorum.voters "
               << "names no current voter. The search continues; barnabas quorum status shows "
               << "the voters";
}

// Links are destroyed from the loop itself, never inside one of their own events.
void Session::retire(std::unique_ptr<ControllerLink> link) {
  if (link == nullptr) return;
  link->silence();
  link->close();
  if (retired_.empty()) {
    tasks_.post([this] { retired_.clear(); });
  }
  retired_.push_back(std::move(link));
}

void Session::give_up_searching() {
  unasked_timer_.cancel();
  for (const Endpoint& endpoint : std::exchange(unasked_, {})) candidate_at(endpoint);
  for (auto& [endpoint, candidate] : candidates_) {
    candidate.timer.cancel();
    retire(std::move(candidate.link));
  }
}

proto::BrokerMessage Session::introduction() const {
  proto::BrokerMessage message;
  if (epoch_ != kNoBrokerEpoch) {
    proto::Attach& attach = *message.mutable_attach();
    attach.set_cluster_id(cluster_id_);
    attach.set_broker(options_.self.value());
    attach.set_incarnation(options_.incarnation.bytes());
    attach.set_epoch(epoch_.value());
    const metadata::Tenure seen = image().history().newest();
    if (!seen.id.is_none()) metadata::write_tenure(seen, *attach.mutable_seen());
    return message;
  }
  proto::Register& registration = *message.mutable_register_();
  registration.set_cluster_id(cluster_id_);
  registration.set_broker(options_.self.value());
  registration.set_incarnation(options_.incarnation.bytes());
  for (const metadata::ListenerAddress& listener : listeners_) {
    proto::Listener& out = *registration.add_listeners();
    out.set_name(listener.name);
    out.set_host(listener.host);
    out.set_port(listener.port);
    out.set_protocol(listener.protocol);
  }
  registration.set_rack(options_.rack);
  registration.set_host_name(options_.host_name);
  options_.directories(registration);
  registration.set_software(options_.software);
  if (inventory_wanted_ && options_.inventory != nullptr) {
    options_.inventory(*registration.mutable_inventory());
  }
  proto::FeatureRange range;
  // An older controller would ignore all but the ids of several directories.
  range.set_min(registration.last_stops().empty()
                    ? metadata::kOldestMetadataVersion
                    : static_cast<int32_t>(metadata::Level::kLogDirectories));
  range.set_max(metadata::kNewestMetadataVersion);
  (*registration.mutable_features())[metadata::kMetadataVersion] = range;
  if (options_.has_tiered_store) {
    (*registration.mutable_features())[metadata::kTieredStorageFeature].set_max(1);
  }
  return message;
}

void Session::link_opened(ControllerLink& link) { link.send(introduction()); }

void Session::link_closed(ControllerLink& link, Close why) {
  if (stopped_) return;
  if (&link == active_.get()) {
    detach(absl::StrCat("the link was closed (", to_string(why), ")"));
    return check_invariants();
  }
  const Endpoint to = link.endpoint();
  retire(std::move(candidate_at(to).link));
  retry_later(to);
}

void Session::attach(ControllerLink& link, const proto::Registered& registered) {
  const BrokerEpoch epoch{registered.epoch()};
  if (epoch_ != kNoBrokerEpoch && epoch != epoch_) {
    return fatal(absl::AbortedError(absl::StrCat("registered as epoch ", epoch_.value(),
                                                 ", attached as epoch ", epoch.value(),
                                                 ": this incarnation was replaced")));
  }
  proto::Register stored;
  options_.directories(stored);
  if (metadata::predates_recovery(epoch, BrokerEpoch{stored.last_epoch()})) {
    return fatal(absl::FailedPreconditionError(absl::StrCat(
        "the controller at ", to_string(link.endpoint()),
        " has metadata from before barnabas quorum recover. Stop it and empty its directory")));
  }
  active_ = std::move(candidate_at(link.endpoint()).link);
  set_rolled_back("");
  give_up_searching();
  if (options_.conditions != nullptr)
    options_.conditions->set(Condition::kNodeLoginFailing, "session", "");
  LOG(INFO) << (epoch_ == kNoBrokerEpoch ? "registered with" : "attached to")
            << " the active controller at " << active_->endpoint() << " as epoch " << epoch;
  if (epoch_ == kNoBrokerEpoch) {
    cluster_id_ = registered.cluster_id();
    if (absl::Status status = events_.registered(cluster_id_, epoch); !status.ok()) {
      return fatal(std::move(status));
    }
    epoch_ = epoch;
    registered_at_ = LogIndex{registered.index()};
  }
  update_known_controllers(registered.controllers());
  stop_leader_checks();
  follower_.attached();
  lag_target_ = LogIndex{0};
  answered_at_ = loop_.now();
  proto::BrokerMessage resume;
  resume.mutable_follow()->set_applied(follower_.applied().value());
  send(resume);
  if (options_.attached != nullptr) options_.attached();
  heartbeat();
  proposals_.attached();
  admin_.attached();
  for (auto& [correlation, asked] : producer_ids_) ask_producer_ids(correlation);
}

void Session::detach(std::string_view why) {
  LOG(INFO) << "lost the controller at " << active_->endpoint() << ": " << why
            << "; looking for the active one, and still serving clients";
  heartbeat_timer_.cancel();
  retire(std::move(active_));
  proposals_.detached();
  admin_.detached();
  check_timer_.after(options_.first_leader_check, [this] { check_leaders(); });
  search();
}

void Session::refuse(const proto::Refused& refused) {
  const ErrorCode error = error_of(refused.error());
  const bool final = refused.final() || is_final(error, epoch_ != kNoBrokerEpoch);
  if (!final) {
    set_rolled_back(error == ErrorCode::kOffsetOutOfRange ? refused.error().message() : "");
    if (is_rolled_back_) return;
    inventory_wanted_ = refused.wants_inventory();
    search_warning_logged_ |= inventory_wanted_;
    if (error == ErrorCode::kClusterAuthorizationFailed && options_.conditions != nullptr) {
      const std::string text = "the controller refuses this broker: " + refused.error().message();
      const bool is_new = options_.conditions->set_for_a_while(Condition::kNodeLoginFailing,
                                                               "session", text, loop_);
      LOG_IF(WARNING, is_new) << text;
    }
    LOG_EVERY_N(INFO, 50) << "the controller does not register this broker yet: "
                          << kafka::error_name(error) << ": " << refused.error().message();
    return;  // the controller closes the link, and we try again
  }
  fatal(absl::FailedPreconditionError(
      absl::StrCat("the controller refuses this broker: ", std::string(kafka::error_name(error)),
                   " ", refused.error().code(), ": ", refused.error().message())));
}

// S63. An empty `detail` ends the state.
void Session::set_rolled_back(const std::string& detail) {
  const bool was = std::exchange(is_rolled_back_, !detail.empty());
  if (!was && !is_rolled_back_) return;
  const ConditionType& type = type_of(Condition::kMetadataRolledBack);
  // `barnabas doctor` takes the detail from this text.
  const std::string advice = absl::StrCat(type.name, ": ", detail, ". To fix it, ", type.fix);
  LOG_IF(ERROR, !was) << "this broker does not follow the controllers: " << advice;
  search_warning_logged_ = true;
  admin_.set_why_detached(is_rolled_back_ ? advice : "");
  if (options_.conditions != nullptr) {
    options_.conditions->set(Condition::kMetadataRolledBack, "", detail);
  }
}

void Session::fatal(absl::Status why) {
  if (stopped_) return;
  stop();
  events_.refused(std::move(why));
}

void Session::stop() {
  stopped_ = true;
  heartbeat_timer_.cancel();
  stop_leader_checks();
  give_up_searching();
  retire(std::move(active_));
  proposals_.detached();
  admin_.detached();
}

// Call only while attached, when no candidate has a link or a timer.
void Session::update_known_controllers(
    const google::protobuf::RepeatedPtrField<std::string>& endpoints) {
  if (endpoints.empty()) return;  // this controller does not report the voters
  std::vector<Endpoint> told;
  for (const std::string& text : endpoints) {
    if (const auto endpoint = parse_endpoint(text); endpoint.ok()) told.push_back(*endpoint);
  }
  std::sort(told.begin(), told.end());
  if (told != learned_) events_.controllers_changed(told);
  learned_ = std::move(told);
  std::set<Endpoint> known(options_.controllers.begin(), options_.controllers.end());
  known.insert(learned_.begin(), learned_.end());
  std::erase_if(candidates_, [&](const auto& entry) { return !known.contains(entry.first); });
  for (const Endpoint& endpoint : known) candidate_at(endpoint);
}

// ---- Attached ----

template <class Message>
void Session::follow(const Message& message) {
  is_applying_ = true;
  on_metadata_applied(follower_.apply(message));
  is_applying_ = false;
  image_waiters_.applied(follower_.applied());
}

void Session::check_invariants() {
  if (stopped_) return;
  const LogIndex applied = follower_.applied();
  invariants_.require(applied >= std::exchange(checked_applied_, applied),
                      "the broker's metadata went back (S8)");
  invariants_.require(served_ <= applied, "the broker serves metadata that it has not applied");
  invariants_.require(!caught_up_ || applied >= registered_at_,
                      "the broker counts as caught up before its own registration (S8)");
  invariants_.require(!fenced_.has_value() || epoch_ != kNoBrokerEpoch,
                      "the broker has a heartbeat response without a broker epoch");
  invariants_.require(proposals_.is_attached() == attached(),
                      "ISR proposals are not sent to the active controller (S14)");
  if (attached()) {
    invariants_.require(epoch_ != kNoBrokerEpoch, "the session is attached without a broker epoch");
    for (const auto& [endpoint, candidate] : candidates_) {
      invariants_.require(candidate.link == nullptr && !candidate.timer.pending(),
                          "an attached session still looks for a controller");
    }
  }
  if (invariants_.broken() == nullptr) return;
  fatal(absl::InternalError(absl::StrCat("broken invariant: ", invariants_.broken())));
}

void Session::link_message(ControllerLink& link, const proto::ControllerMessage& message) {
  if (stopped_) return;
  handle_message(link, message);
  check_invariants();
}

void Session::handle_message(ControllerLink& link, const proto::ControllerMessage& message) {
  using Message = proto::ControllerMessage;
  const bool active = &link == active_.get();
  switch (message.kind_case()) {
    case Message::kNotActive: {
      const std::string& hint = message.not_active().leader().endpoint();
      if (active) return detach("it is no longer the active controller");
      const Endpoint& asked = link.endpoint();  // a retired link lives until the next turn
      retire(std::move(candidate_at(asked).link));
      retry_later(asked);
      if (hint.empty()) return;
      const auto endpoint = parse_endpoint(hint);
      if (endpoint.ok() && !candidates_.contains(*endpoint)) dial(*endpoint);
      return;
    }
    case Message::kRefused:
      return refuse(message.refused());
    case Message::kRegistered:
      if (!active) attach(link, message.registered());
      return;
    default:
      break;
  }
  // The remaining messages are only for an attached broker. Ignore them on any other link.
  if (!active) return;
  switch (message.kind_case()) {
    case Message::kImageChunk:
      // Heartbeat responses queue behind the whole snapshot, so a chunk counts as one.
      lag_since_ = answered_at_ = loop_.now();
      return follow(message.image_chunk());
    case Message::kCommitted:
      return follow(message.committed());
    case Message::kHeartbeat:
      return heartbeat_answered(message.heartbeat());
    case Message::kSurvey:
      return answer_survey();
    case Message::kAlterPartitions:
      if (!proposals_.answered(message.alter_partitions())) {
        return detach("it is no longer the active controller");
      }
      return proposals_.flush();
    case Message::kAllocateProducerIds:
      return producer_ids_answered(message.allocate_producer_ids());
    case Message::kAdmin: {
      const proto::AdminAnswer& answer = message.admin().answer();
      if (error_of(answer.error()) == ErrorCode::kNotController) {
        return detach("it is no longer the active controller");
      }
      return admin_.answered(message.admin().correlation(), answer);
    }
    default:
      return;  // a kind from a newer controller
  }
}

void Session::on_metadata_applied(absl::StatusOr<std::optional<metadata::Delta>> changed) {
  if (!changed.ok()) return detach(std::string(changed.status().message()));
  if (!changed->has_value()) return;
  const LogIndex applied = follower_.applied();
  const bool own = applied >= registered_at_;
  std::erase_if(offline_replicas_, [&](const auto& replica) {
    // A replica that has moved away is deleted, and starts empty if it ever moves back.
    const metadata::PartitionImage* state = follower_.image().partition(replica.first);
    return (*changed)->removed_topics.contains(replica.first.topic) ||
           (own && state != nullptr && !state->has_replica(options_.self));
  });
  if (own) clock_check_.image_changed(follower_.image());
  events_.image_changed(acting_image(), **changed, own);
  // A client that has created a topic through this broker can write to it at once.
  events_.when_replicas_open([this, applied, own] {
    served_ = applied;
    waiters_.applied(applied);
    if (own && !std::exchange(caught_up_, true)) events_.caught_up();
  });
  if (urgent()) heartbeat();
}

// ---- Producer ids ----

void Session::ask_producer_ids(uint64_t correlation) {
  proto::BrokerMessage message;
  message.mutable_allocate_producer_ids()->set_correlation(correlation);
  message.mutable_allocate_producer_ids()->set_epoch(epoch_.value());
  send(message);
}

void Session::producer_ids_answered(const proto::AllocateProducerIdsAnswer& answer) {
  const ErrorCode error = error_of(answer.error());
  if (error == ErrorCode::kNotController) return detach("it is no longer the active controller");
  if (error != ErrorCode::kNone || answer.count() <= 0) {
    return finish_producer_ids(
        answer.correlation(),
        absl::UnavailableError(absl::StrCat("the controller refuses to allocate producer ids: ",
                                            std::string(kafka::error_name(error)), " ",
                                            answer.error().message())));
  }
  finish_producer_ids(answer.correlation(),
                      ProducerIdBlock{ProducerId{answer.first()}, answer.count()});
}

void Session::finish_producer_ids(uint64_t correlation, absl::StatusOr<ProducerIdBlock> block) {
  const auto found = producer_ids_.find(correlation);
  if (found == producer_ids_.end()) return;
  ProducerIdsAsked asked = std::move(found->second);
  producer_ids_.erase(found);
  asked.timer.cancel();
  asked.done(std::move(block));
}

// ---- Thread-safe interface ----

void Session::with_image(absl::FunctionRef<void(const metadata::Image&)> read) const {
  follower_.with_image(read);
}

void Session::propose(partition::InSyncProposal proposal) {
  bool first = false;
  {
    MutexLock lock(proposed_mutex_);
    first = proposed_.empty();
    proposed_.push_back(std::move(proposal));
  }
  if (!first) return;
  tasks_.post([this] {
    std::vector<partition::InSyncProposal> proposed;
    {
      MutexLock lock(proposed_mutex_);
      proposed.swap(proposed_);
    }
    for (partition::InSyncProposal& each : proposed) proposals_.add(std::move(each));
    proposals_.flush();
  });
}

// Each heartbeat lists all offline replicas, so the changes that are queued share one.
void Session::report_offline_replicas() {
  if (std::exchange(is_report_queued_, true)) return;
  tasks_.post([this] {
    is_report_queued_ = false;
    heartbeat();
  });
}

void Session::out_of_service(const metadata::TopicPartition& id, const std::string& why) {
  tasks_.post([this, id, why = readable_utf8(cut_utf8(why, kMaxReason))] {
    // Report at once: an offline replica must not stay leader until the next regular heartbeat.
    if (offline_replicas_.emplace(id, why).second) report_offline_replicas();
  });
}

void Session::back_in_service(const metadata::TopicPartition& id) {
  tasks_.post([this, id] {
    if (offline_replicas_.erase(id) > 0) report_offline_replicas();
  });
}

void Session::admin(proto::AdminRequest request, Duration deadline, AdminDone done) {
  tasks_.post([this, request = std::move(request), deadline, done = std::move(done)]() mutable {
    admin_.add(std::move(request), loop_.now() + deadline, std::move(done));
  });
}

void Session::forward(proto::AdminRequest&& request, Duration deadline,
                      std::weak_ptr<const void> client, AdminDone done) {
  tasks_.post([this, request = std::move(request), deadline, client = std::move(client),
               done = std::move(done)]() mutable {
    admin_.add(std::move(request), loop_.now() + deadline, std::move(done), std::move(client));
  });
}

void Session::allocate_producer_ids(BlockDone done) {
  tasks_.post([this, done = std::move(done)]() mutable {
    const uint64_t correlation = ++last_correlation_;
    ProducerIdsAsked& asked =
        producer_ids_.emplace(correlation, ProducerIdsAsked{std::move(done), Timer(loop_)})
            .first->second;
    asked.timer.after(options_.producer_ids_limit, [this, correlation] {
      finish_producer_ids(correlation,
                          absl::DeadlineExceededError("the controller allocated no producer ids"));
    });
    ask_producer_ids(correlation);
  });
}

void Session::when_applied(LogIndex index, Duration deadline, Task then) {
  tasks_.post([this, index, deadline, then = std::move(then)]() mutable {
    waiters_.add(served_, index, deadline, std::move(then));
  });
}

}  // namespace barnabas::broker
