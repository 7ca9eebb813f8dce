#include "controller/sessions/sessions.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <vector>

#include "common/log_limit.h"
#include "controller/decide/alter_partition.h"
#include "controller/decide/change_tiers.h"
#include "controller/decide/features.h"
#include "controller/decide/producer_ids.h"
#include "controller/mirrors/changes.h"
#include "controller/sessions/large_answers.h"
#include "controller/sessions/session_state.h"
#include "metadata/records.h"
#include "metadata/recovery.h"
#include "metadata/tiered_store.h"
#include "security/acl/authorizer.h"

namespace barnabas::controller {

using proto::BrokerMessage;
using proto::ControllerMessage;

namespace {

// Two links that a broker dialled at the same time arrive less than this far apart.
constexpr Duration kDuplicateLinkWindow = std::chrono::milliseconds(300);

}  // namespace

Sessions::Sessions(Ledger& ledger, Migration& migration, MetadataFeed& feed, Brokers& brokers,
                   Clocks& clocks, Reach& reach, Admin& admin, Executor& loop, Random& random,
                   const Limits& limits, acl::Authorizer* authorizer, Conditions& conditions)
    : ledger_(ledger),
      migration_(migration),
      feed_(feed),
      brokers_(brokers),
      clocks_(clocks),
      reach_(reach),
      admin_(admin),
      loop_(loop),
      random_(random.fork("producer ids")),
      limits_(limits),
      authorizer_(authorizer),
      witnesses_(ledger, loop, conditions) {}

Sessions::~Sessions() = default;

void Sessions::accept(LinkPtr link) {
  if (sessions_.size() >= kMaxSessions) {
    LOG_EVERY_N(WARNING, 100) << "more than " << kMaxSessions << " broker sessions; "
                              << link->peer() << " is refused";
    return;  // destroying the link closes it
  }
  const SessionId id = ++last_;
  auto session = std::make_unique<Session>(*this, id, std::move(link));
  Session& placed = *session;
  sessions_.emplace(id, std::move(session));
  placed.link->start(placed);
}

Sessions::Session* Sessions::find(SessionId id) {
  const auto found = sessions_.find(id);
  return found == sessions_.end() || found->second->closing ? nullptr : found->second.get();
}

void Sessions::send(Session& session, const ControllerMessage& message) {
  session.link->send({Buffer::own(message.SerializeAsString())});
}

void Sessions::redirect(Session& session) {
  if (session.closing) return;
  ControllerMessage message;
  *message.mutable_not_active()->mutable_leader() = admin_.leader_hint();
  send(session, message);
  session.close();
}

void Sessions::refuse(Session& session, const Failure& failure, bool final) {
  static LogLimit limit(std::chrono::seconds(5));
  const bool repeats = !final && failure.code == ErrorCode::kClusterAuthorizationFailed;
  LOG_IF(WARNING, !repeats || limit.admit(loop_.now()).has_value())
      << "a broker at " << session.link->peer() << " is refused: " << failure.message;
  send_refusal(session, failure, final);
}

void Sessions::send_refusal(Session& session, const Failure& failure, bool final) {
  ControllerMessage message;
  set_error(message.mutable_refused()->mutable_error(), failure);
  // A finalized level is never lowered, so a broker that lacks it has nothing to wait for.
  message.mutable_refused()->set_final(final || failure.code == ErrorCode::kUnsupportedVersion);
  send(session, message);
  session.close();
}

void Sessions::closed(SessionId id, Close why) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  // The session owns the link that is calling, so keep it alive until this function returns.
  const std::unique_ptr<Session> session = std::move(found->second);
  sessions_.erase(found);
  if (!session->who) return;
  const auto joined = joined_.find(session->who->broker);
  if (joined == joined_.end() || joined->second != id) return;
  joined_.erase(joined);
  if (!ledger_.is_active()) return;
  LOG(INFO) << "the link of broker " << session->who->broker << " has closed: " << to_string(why);
  reach_.closed(session->who->broker);
  brokers_.closed(*session->who);
}

void Sessions::passive() {
  joined_.clear();
  witnesses_.passive();
  for (const auto& [id, session] : sessions_) redirect(*session);
}

bool Sessions::authorize(Session& session) {
  if (authorizer_ == nullptr || session.closing) return true;
  const Principal principal = session.link->principal();
  const std::string host = session.link->peer().host;
  std::string why;
  if (authorizer_->is_revoked_node(principal, host)) {
    why = absl::StrCat("A Deny ACL names ", principal.name, ".");
  } else if (authorizer_->config().strict &&
             !acl::Access(authorizer_, principal, host, "", "BrokerRegistration")
                  .check(acl::Operation::kClusterAction, acl::Resource::kCluster)) {
    why = acl::denial_message(principal.name, acl::Operation::kClusterAction,
                              acl::Resource::kCluster);
  }
  // Not final: the broker returns once the ACLs are corrected.
  if (!why.empty()) refuse(session, {ErrorCode::kClusterAuthorizationFailed, why}, /*final=*/false);
  return why.empty();
}

bool Sessions::check_history(Session& session, const BrokerHistory& history) {
  if (witnesses_.recognizes(history)) {
    refuse_after_rollback(session);
  } else if (is_ahead_of(ledger_.committed(), history)) {
    session.is_ahead = true;
    ledger_.read([this, id = session.id, history](CommitResult commit_result) {
      Session* found = find(id);
      if (found == nullptr) return;
      const bool is_proven = commit_result == CommitResult::kCommitted && ledger_.is_active() &&
                             is_ahead_of(ledger_.committed(), history);
      is_proven ? confirm_rollback(*found, history) : redirect(*found);
    });
  } else {
    witnesses_.forget(history.broker);
    if (witnesses_.stop_all()) refuse_after_rollback(session);
  }
  return !session.is_ahead && !session.closing;
}

void Sessions::confirm_rollback(Session& session, const BrokerHistory& history) {
  // If another process serves under this id, the witness is a copy, as from a rehearsed restore.
  const auto joined = joined_.find(history.broker);
  const bool is_copy = joined != joined_.end() && joined->second != session.id;
  witnesses_.add(history, !is_copy && ledger_.committed().broker(history.broker) != nullptr);
  refuse_after_rollback(session);
  if (!witnesses_.stop_all()) return;
  for (const auto& [id, other] : sessions_) {
    if (!other->closing && !other->is_ahead) refuse_after_rollback(*other);
  }
}

// Not final: the broker goes on as without a quorum, and joins once the right metadata is back.
void Sessions::refuse_after_rollback(Session& session) {
  send_refusal(session, {ErrorCode::kOffsetOutOfRange, witnesses_.describe()}, /*final=*/false);
}

void Sessions::follow(Session& session, LogIndex applied) {
  const metadata::BrokerImage* broker = ledger_.committed().broker(session.who->broker);
  if (broker != nullptr &&
      !check_history(session, {broker->id, broker->incarnation.bytes(), kNoBrokerEpoch, applied})) {
    return;
  }
  session.cursor.emplace(applied);
  push(session);
}

void Sessions::receive(Session& session, const Buffer& frame) {
  if (session.closing || session.is_ahead) return;
  BrokerMessage message;
  if (!message.ParseFromArray(frame.data(), static_cast<int>(frame.size()))) {
    LOG(WARNING) << session.link->peer() << " sent a malformed message";
    return session.close();
  }
  note_contact(session, message);
  if (message.has_leader_check()) return check_leaders(session, message.leader_check());
  if (!ledger_.is_active()) return redirect(session);
  const bool opening = message.has_register_() || message.has_attach();
  if (session.waiting || opening == session.who.has_value()) {
    LOG(WARNING) << session.link->peer() << " sent a message out of order";
    return session.close();
  }
  if (opening) {
    if (!authorize(session)) return;
    const int32_t claimed =
        message.has_attach() ? message.attach().broker() : message.register_().broker();
    const std::optional<int32_t> certified = session.link->principal().node;
    if (certified.has_value() && *certified != claimed) {
      return refuse(
          session,
          {ErrorCode::kClusterAuthorizationFailed,
           absl::StrCat("Broker ", claimed, " has the certificate of broker ", *certified, ".")},
          /*final=*/true);
    }
    if (migration_.is_pending()) {
      migration_.broker_called(message);
      return send_refusal(session, {ErrorCode::kFeatureUpdateFailed, migration_.describe()},
                          /*final=*/false);
    }
  }
  switch (message.kind_case()) {
    case BrokerMessage::kRegister:
      return register_broker(session, std::move(*message.mutable_register_()));
    case BrokerMessage::kAttach:
      return attach(session, message.attach());
    case BrokerMessage::kFollow:
      return follow(session, LogIndex{message.follow().applied()});
    case BrokerMessage::kHeartbeat:
      return heartbeat(session, message.heartbeat());
    case BrokerMessage::kAlterPartitions:
      return alter_partitions(session, message.alter_partitions());
    case BrokerMessage::kAllocateProducerIds:
      return allocate_producer_ids(session, message.allocate_producer_ids());
    case BrokerMessage::kAdmin:
      return forward_admin(session, message.admin());
    case BrokerMessage::kChangeTiers:
      return change_tiers(session, message.change_tiers());
    case BrokerMessage::kChangeMirror:
      return change_mirror(session, message.change_mirror());
    case BrokerMessage::kMirrorReport:
      return brokers_.mirrors().add(ledger_.working(), session.who->broker,
                                    std::move(*message.mutable_mirror_report()));
    case BrokerMessage::kLeaderCheck:  // handled above
    case BrokerMessage::KIND_NOT_SET:
      LOG(WARNING) << session.link->peer() << " sent a message of an unknown kind";
  }
}

void Sessions::register_broker(Session& session, proto::Register command) {
  if (is_level_query(command) && command.cluster_id() == brokers_.cluster_id()) {
    return send_refusal(session, check_features(ledger_.committed(), command), /*final=*/true);
  }
  session.waiting = true;
  command.set_peer_host(session.link->peer().host);
  // A broker that started before its network was up does not know its own address.
  for (proto::Listener& listener : *command.mutable_listeners()) {
    if (listener.host().empty()) listener.set_host(command.peer_host());
  }
  Inventories& inventories = admin_.state().inventories;
  if (metadata::is_recovery_pending(ledger_.committed())) {
    ControllerMessage message;
    *message.mutable_refused() =
        take_report(ledger_.committed(), brokers_.cluster_id(), std::move(command), inventories);
    send(session, message);
    return session.close();
  }
  inventories.clear();
  // A broker of another cluster, or of controllers that have lost everything, is refused for good.
  if (command.cluster_id() == brokers_.cluster_id() &&
      !check_known_cluster(ledger_.committed(), command).failed()) {
    if (!check_history(session, history_of(command))) return;
  } else if (command.cluster_id().empty()) {
    witnesses_.forget(BrokerId{command.broker()});  // its disk was replaced
    if (witnesses_.stop_all()) return refuse_after_rollback(session);
  }
  const BrokerId broker{command.broker()};
  brokers_.register_broker(
      command, [this, id = session.id, broker](std::optional<Brokers::Outcome> outcome) {
        Session* found = find(id);
        if (found == nullptr) return;
        found->waiting = false;
        if (!outcome) return redirect(*found);
        if (outcome->failure.failed()) return refuse(*found, outcome->failure, outcome->final);
        join(*found, {broker, outcome->epoch});
      });
}

void Sessions::attach(Session& session, const proto::Attach& command) {
  if (command.cluster_id() != brokers_.cluster_id()) {
    return refuse(
        session,
        {ErrorCode::kInconsistentClusterId, absl::StrCat("This is cluster ", brokers_.cluster_id(),
                                                         ", not ", command.cluster_id(), ".")},
        /*final=*/true);
  }
  if (metadata::is_recovery_pending(ledger_.committed())) {
    return refuse(
        session,
        {ErrorCode::kStaleBrokerEpoch,
         "The metadata was replaced by barnabas quorum recover. Start this broker again."},
        /*final=*/true);
  }
  if (!check_history(session, history_of(command))) return;
  const metadata::BrokerImage* broker = ledger_.committed().broker(BrokerId{command.broker()});
  if (broker == nullptr) {
    return refuse(session, unknown_broker(command.broker()),
                  /*final=*/false);
  }
  if (broker->epoch.value() != command.epoch() ||
      broker->incarnation.view() != command.incarnation()) {
    // S12: another process has taken the place of this one.
    return refuse(session,
                  {ErrorCode::kStaleBrokerEpoch,
                   absl::StrCat("Epoch ", command.epoch(), " of broker ", command.broker(),
                                " is stale; another process is registered with epoch ",
                                broker->epoch.value(), ".")},
                  /*final=*/broker->epoch.value() > command.epoch());
  }
  // The broker was cut off or paused during the migration.
  if (const Failure failure = check_features(ledger_.committed(), *broker); failure.failed()) {
    return refuse(session, failure, /*final=*/true);
  }
  join(session, {broker->id, broker->epoch});
}

void Sessions::join(Session& session, Incarnation who) {
  if (const auto before = joined_.find(who.broker); before != joined_.end()) {
    if (Session* old = find(before->second)) {
      if (old->who->epoch < who.epoch) {
        refuse(*old,
               {ErrorCode::kDuplicateBrokerRegistration,
                absl::StrCat("Another process has registered as broker ", who.broker.value(), ".")},
               /*final=*/true);
      } else if (loop_.now() - old->joined < kDuplicateLinkWindow) {
        // Brokers dial all controller addresses at once, and two may lead here. Keep the older
        // link: the broker drops the newer one, and would start again if both were closed.
        return session.close();
      } else {
        old->close();
      }
    }
  }
  joined_[who.broker] = session.id;
  session.joined = loop_.now();
  session.who = who;
  session.caller = who.broker;
  reach_.heard(who.broker);
  brokers_.attached(who);
  ControllerMessage message;
  proto::Registered* registered = message.mutable_registered();
  registered->set_cluster_id(brokers_.cluster_id());
  registered->set_epoch(who.epoch.value());
  registered->set_index(who.epoch.value());
  for (const std::string& endpoint : controllers()) registered->add_controllers(endpoint);
  session.controllers_version = controllers_version_;
  send(session, message);
}

const std::vector<std::string>& Sessions::controllers() {
  constexpr Duration kRefreshInterval = std::chrono::milliseconds(500);
  const Instant now = loop_.now();
  if (controllers_looked_at_.has_value() && now - *controllers_looked_at_ < kRefreshInterval) {
    return controllers_;
  }
  controllers_looked_at_ = now;
  std::vector<std::string> seen = admin_.voter_endpoints();
  if (seen != controllers_) {
    controllers_ = std::move(seen);
    ++controllers_version_;
  }
  return controllers_;
}

void Sessions::heartbeat(Session& session, const proto::Heartbeat& command) {
  session.heartbeat_sequence = command.sequence();
  ControllerMessage message;
  *message.mutable_heartbeat() = brokers_.heartbeat(*session.who, command);
  clocks_.heartbeat(session.who->broker, command, *message.mutable_heartbeat());
  session.stopping = command.want_shutdown() && !message.heartbeat().may_shut_down();
  const std::vector<std::string>& endpoints = controllers();
  if (session.controllers_version != controllers_version_) {
    session.controllers_version = controllers_version_;
    for (const std::string& endpoint : endpoints) {
      message.mutable_heartbeat()->add_controllers(endpoint);
    }
  }
  send(session, message);
  notify_stoppable_brokers();
}

// Tells brokers in controlled shutdown that they may stop, ahead of their next heartbeat.
void Sessions::notify_stoppable_brokers() {
  for (const auto& [id, session] : sessions_) {
    if (!session->stopping || session->closing || !brokers_.may_stop(*session->who)) continue;
    session->stopping = false;
    ControllerMessage message;
    proto::HeartbeatAnswer* answer = message.mutable_heartbeat();
    answer->set_may_shut_down(true);
    answer->set_commit(ledger_.committed().index().value());
    answer->set_sequence(session->heartbeat_sequence);
    send(*session, message);
  }
}

void Sessions::commit_and_send(SessionId id, const proto::Decision& decision,
                               ControllerMessage response) {
  ledger_.commit(decision, [this, id, response = std::move(response)](CommitResult commit_result) {
    Session* found = find(id);
    if (found == nullptr) return;
    if (commit_result != CommitResult::kCommitted) return redirect(*found);
    send(*found, response);
  });
}

void Sessions::alter_partitions(Session& session, const proto::AlterPartitions& command) {
  auto decided = decide_alter_partitions(ledger_.working(), session.who->broker, command, limits_);
  ControllerMessage response;
  *response.mutable_alter_partitions() = std::move(decided.answer);
  commit_and_send(session.id, decided.decision, std::move(response));
}

void Sessions::allocate_producer_ids(Session& session, const proto::AllocateProducerIds& command) {
  auto decided =
      decide_producer_ids(ledger_.working(), session.who->broker, command, limits_, *random_);
  ControllerMessage response;
  *response.mutable_allocate_producer_ids() = std::move(decided.answer);
  commit_and_send(session.id, decided.decision, std::move(response));
}

void Sessions::change_tiers(const Session& session, const proto::ChangeTiers& command) {
  // A broker that has not checked the current owner yet may have another store too.
  const auto has_other_store = [this](const metadata::BrokerImage& broker) {
    const std::optional<Brokers::View> view = brokers_.view({broker.id, broker.epoch});
    return !view.has_value() || view->about.tier_owner != metadata::tier_owner(ledger_.working());
  };
  const proto::Decision decision = decide_change_tiers(ledger_.working(), session.who->broker,
                                                       command, has_other_store, limits_);
  for (const proto::Record& record : decision.records()) {
    if (!record.has_remove_topic()) continue;
    const Uuid id = *Uuid::from_bytes(record.remove_topic().id());
    LOG(WARNING) << "purging the deleted topic " << ledger_.working().trashed(id)->topic.name
                 << " (" << id << "): broker " << session.who->broker
                 << " reports that the object store is full";
  }
  if (!decision.records().empty()) ledger_.commit(decision, [](CommitResult) {});
}

void Sessions::change_mirror(const Session& session, const proto::ChangeMirror& command) {
  const metadata::BrokerImage* sender = ledger_.working().broker(session.who->broker);
  if (sender == nullptr || sender->epoch != session.who->epoch) return;
  MirrorChange change = decide_change_mirror(ledger_.working(), sender->id, command,
                                             brokers_.cluster_id(), admin_.random(), limits_);
  if (!command.cluster_id().empty()) {
    brokers_.mirrors().set_refusals(command.name(), std::move(change.refusals));
  }
  if (!change.decision.records().empty()) ledger_.commit(change.decision, [](CommitResult) {});
}

void Sessions::forward_admin(Session& session, const proto::ForwardedAdmin& command) {
  proto::AdminRequest request = command.request();
  // Without a client's principal, it is the broker's own request.
  if (request.principal().empty()) {
    request.set_principal(
        acl::forwarded_name({.node = session.who ? session.who->broker.value() : -1}));
  }
  // The voter was not added, or the leadership did not move.
  const bool timeout_is_final = request.has_add_voter() || request.has_transfer_leadership();
  admin_.call(std::move(request), [this, id = session.id, timeout_is_final,
                                   correlation = command.correlation()](proto::AdminAnswer answer) {
    Session* found = find(id);
    if (found == nullptr) return;
    // An unknown outcome gets no response (P32): the broker retries at the next active controller,
    // with the same client and sequence.
    const auto code = code_of(answer.error());
    if ((code == ErrorCode::kRequestTimedOut && !timeout_is_final) ||
        code == ErrorCode::kNotController) {
      return redirect(*found);
    }
    fit_answer(answer);
    ControllerMessage message;
    message.mutable_admin()->set_correlation(correlation);
    *message.mutable_admin()->mutable_answer() = std::move(answer);
    send(*found, message);
  });
}

void Sessions::committed() {
  for (const auto& [id, session] : sessions_) {
    if (authorize(*session)) push(*session);
  }
  notify_stoppable_brokers();
}

void Sessions::push(Session& session) {
  if (session.closing || !session.cursor) return;
  session.cursor->push(feed_, *session.link, [this] { return snapshot(); });
}

FeedCursor::Snapshot Sessions::snapshot() {
  const metadata::Image& image = ledger_.committed();
  std::shared_ptr<const std::string> bytes = snapshot_bytes_.lock();
  if (bytes == nullptr || snapshot_index_ != image.index()) {
    bytes = std::make_shared<const std::string>(ledger_.snapshot());
    snapshot_bytes_ = bytes;
    snapshot_index_ = image.index();
    snapshot_term_ = ledger_.committed_term();
  }
  return {snapshot_index_, snapshot_term_, std::move(bytes)};
}

}  // namespace barnabas::controller
