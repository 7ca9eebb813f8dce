#include "broker/session/session.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <functional>
#include <utility>

#include "broker/session/session_errors.h"

namespace barnabas::broker {

namespace {

constexpr std::string_view kNoLongerActive = "it is no longer the active controller";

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
      loop_(loop),
      events_(events),
      random_(random.fork("controller session")),
      finder_(options_, transport, loop, *random_, *this),
      leader_checks_(options_, transport, loop, finder_, registration_, follower_,
                     std::bind_front(&Session::resign, this)),
      admin_(loop, *random_,
             [this](uint64_t correlation, const proto::AdminRequest& request) {
               proto::BrokerMessage message;
               message.mutable_admin()->set_correlation(correlation);
               *message.mutable_admin()->mutable_request() = request;
               send(message);
             }),
      producer_ids_(loop, options_.producer_ids_limit,
                    [this](uint64_t correlation) {
                      proto::BrokerMessage message;
                      message.mutable_allocate_producer_ids()->set_correlation(correlation);
                      message.mutable_allocate_producer_ids()->set_epoch(epoch().value());
                      send(message);
                    }),
      proposals_(
          [this](uint64_t correlation, const ProposalQueue::Batch& batch) {
            send(to_message(correlation, epoch(), batch));
          },
          [this](const partition::InSyncProposal& proposal, ErrorCode error) {
            events_.proposal_answered(proposal, error);
          }) {}

void Session::start(std::vector<metadata::ListenerAddress> listeners) {
  registration_.set_listeners(std::move(listeners));
  finder_.start();
}

void Session::stop() {
  stopped_ = true;
  heartbeats_.detached();
  leader_checks_.stop();
  finder_.stop();
  proposals_.detached();
  admin_.detached();
}

void Session::fatal(absl::Status why) {
  if (stopped_) return;
  stop();
  events_.refused(std::move(why));
}

void Session::set_ready() {
  registration_.ask_for_unfencing();
  heartbeat();
}

void Session::change_tiers(proto::ChangeTiers changes) {
  proto::BrokerMessage message;
  changes.set_epoch(epoch().value());
  *message.mutable_change_tiers() = std::move(changes);
  send(message);
}

// ---- The stream ----

void Session::link_opened(ControllerLink& link) { link.send(registration_.introduction(image())); }

void Session::link_message(ControllerLink& link, const proto::ControllerMessage& message) {
  if (stopped_) return;
  handle_message(link, message);
  check_invariants();
}

void Session::link_closed(ControllerLink& link, Close why) {
  if (stopped_) return;
  if (&link != finder_.active()) return finder_.failed(link);
  detach(absl::StrCat("the link was closed (", to_string(why), ")"));
  check_invariants();
}

void Session::handle_message(ControllerLink& link, const proto::ControllerMessage& message) {
  using Message = proto::ControllerMessage;
  const bool active = &link == finder_.active();
  switch (message.kind_case()) {
    case Message::kNotActive:
      if (active) return detach(kNoLongerActive);
      return finder_.failed(link, message.not_active().leader().endpoint());
    case Message::kRefused:
      return refused(message.refused());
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
      heartbeats_.chunk_received();
      return follow(message.image_chunk());
    case Message::kCommitted:
      return follow(message.committed());
    case Message::kHeartbeat:
      return heartbeat_answered(message.heartbeat());
    case Message::kSurvey:
      return leader_checks_.answer_survey();
    case Message::kAlterPartitions:
      if (!proposals_.answered(message.alter_partitions())) return detach(kNoLongerActive);
      return proposals_.flush();
    case Message::kAllocateProducerIds:
      if (!producer_ids_.answered(message.allocate_producer_ids())) detach(kNoLongerActive);
      return;
    case Message::kAdmin: {
      const proto::AdminAnswer& answer = message.admin().answer();
      if (error_of(answer.error()) == ErrorCode::kNotController) return detach(kNoLongerActive);
      return admin_.answered(message.admin().correlation(), answer);
    }
    default:
      return;  // a kind from a newer controller
  }
}

void Session::attach(const ControllerLink& link, const proto::Registered& registered) {
  if (absl::Status status = registration_.check(registered, link.endpoint()); !status.ok()) {
    return fatal(std::move(status));
  }
  finder_.found(link);
  admin_.set_why_detached("");
  if (absl::Status status = registration_.accept(registered, link.endpoint()); !status.ok()) {
    return fatal(std::move(status));
  }
  if (finder_.set_voters(registered.controllers())) events_.controllers_changed(finder_.voters());
  leader_checks_.stop();
  follower_.attached();
  heartbeats_.attached();
  proto::BrokerMessage resume;
  resume.mutable_follow()->set_applied(follower_.applied().value());
  send(resume);
  if (options_.attached != nullptr) options_.attached();
  heartbeat();
  proposals_.attached();
  admin_.attached();
  producer_ids_.attached();
}

void Session::detach(std::string_view why) {
  LOG(INFO) << "lost the controller at " << finder_.active()->endpoint() << ": " << why
            << "; looking for the active one, and still serving clients";
  heartbeats_.detached();
  finder_.drop_active();
  proposals_.detached();
  admin_.detached();
  leader_checks_.start();
  finder_.search();
}

void Session::refused(const proto::Refused& refused) {
  if (absl::Status status = registration_.refused(refused); !status.ok()) {
    return fatal(std::move(status));
  }
  const std::string& advice = registration_.rollback_advice();
  if (!advice.empty() || registration_.is_inventory_wanted()) finder_.skip_warning();
  admin_.set_why_detached(advice);
}

void Session::send_heartbeat(proto::Heartbeat heartbeat) {
  offline_.add_to(heartbeat, image());
  if (options_.describe != nullptr) options_.describe(heartbeat);
  clock_check_.add_to(heartbeat);
  proto::BrokerMessage message;
  *message.mutable_heartbeat() = std::move(heartbeat);
  send(message);
}

void Session::heartbeat_answered(const proto::HeartbeatAnswer& answer) {
  const ErrorCode error = error_of(answer.error());
  if (error == ErrorCode::kNotController) return detach(kNoLongerActive);
  if (is_final(error, true)) {
    return fatal(absl::AbortedError(absl::StrCat(
        "the controller no longer knows this incarnation: ", std::string(kafka::error_name(error)),
        " ", answer.error().code(), ": ", answer.error().message())));
  }
  if (error == ErrorCode::kNone) {
    if (finder_.set_voters(answer.controllers())) events_.controllers_changed(finder_.voters());
    if (heartbeats_.is_prompt(answer)) clock_check_.answered(answer);
  }
  heartbeats_.answered(answer);
}

void Session::check_invariants() {
  if (stopped_) return;
  const LogIndex applied = follower_.applied();
  invariants_.require(applied >= std::exchange(checked_applied_, applied),
                      "the broker's metadata went back (S8)");
  invariants_.require(served_ <= applied, "the broker serves metadata that it has not applied");
  invariants_.require(!registration_.is_caught_up() || registration_.is_within(applied),
                      "the broker counts as caught up before its own registration (S8)");
  invariants_.require(!heartbeats_.has_response() || registration_.has_epoch(),
                      "the broker has a heartbeat response without a broker epoch");
  invariants_.require(proposals_.is_attached() == attached(),
                      "ISR proposals are not sent to the active controller (S14)");
  if (attached()) {
    invariants_.require(registration_.has_epoch(),
                        "the session is attached without a broker epoch");
    invariants_.require(!finder_.has_attempts(),
                        "an attached session still looks for a controller");
  }
  if (invariants_.broken() == nullptr) return;
  fatal(absl::InternalError(absl::StrCat("broken invariant: ", invariants_.broken())));
}

// ---- Metadata ----

template <class Message>
void Session::follow(const Message& message) {
  is_applying_ = true;
  on_metadata_applied(follower_.apply(message));
  is_applying_ = false;
  heartbeats_.metadata_applied();
}

void Session::on_metadata_applied(absl::StatusOr<std::optional<metadata::Delta>> changed) {
  if (!changed.ok()) return detach(std::string(changed.status().message()));
  if (!changed->has_value()) return;
  const LogIndex applied = follower_.applied();
  const bool own = registration_.is_within(applied);
  offline_.image_changed(image(), **changed, own);
  events_.image_changed(acting_image(), **changed, own);
  // A client that has created a topic through this broker can write to it at once.
  events_.when_replicas_open([this, applied, own] {
    served_ = applied;
    waiters_.applied(applied);
    if (own) registration_.set_caught_up();
  });
  heartbeats_.send_if_urgent();
}

void Session::resign(const CheckLinks::Target& by, const proto::LeaderCheckAnswer& answer) {
  is_applying_ = true;
  const metadata::Delta resigned = follower_.learn(options_.self, answer);
  if (!resigned.partitions.empty()) {
    LOG(WARNING) << "this broker reaches no active controller, and the "
                 << (by.is_broker ? "broker" : "controller") << " at " << by.at
                 << " knows that it no longer leads " << resigned.partitions.size()
                 << " partition(s); their clients are sent to the new leaders";
    events_.image_changed(acting_image(), resigned, /*own=*/true);
  }
  is_applying_ = false;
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

void Session::out_of_service(const metadata::TopicPartition& id, const std::string& why) {
  offline_.add(id, why);
}

void Session::back_in_service(const metadata::TopicPartition& id) { offline_.remove(id); }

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
  tasks_.post([this, done = std::move(done)]() mutable { producer_ids_.add(std::move(done)); });
}

void Session::when_applied(LogIndex index, Duration deadline, Task then) {
  tasks_.post([this, index, deadline, then = std::move(then)]() mutable {
    waiters_.add(served_, index, deadline, std::move(then));
  });
}

void Session::when_current(Duration deadline, Task then) {
  tasks_.post([this, deadline, then = std::move(then)]() mutable {
    heartbeats_.when_current(deadline, std::move(then));
  });
}

}  // namespace barnabas::broker
