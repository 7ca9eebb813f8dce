// The links of brokers to this controller, one session each (proto/session.proto).
//
//   new --Register--> waiting --committed--> joined --Follow--> following
//    |                                         ^
//    '-- Attach (same incarnation) ------------'          any --not active--> told so, closed
//
// Only committed state is sent. A broken session loses nothing: the broker attaches again, to this
// or another controller, and resumes where it stopped.
//
// A link that only carries LeaderChecks never joins, and standbys serve it too (sessions_reach.cc).

#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/timer.h"
#include "common/transport.h"
#include "controller/admin/admin.h"
#include "controller/brokers/brokers.h"
#include "controller/brokers/clocks.h"
#include "controller/migration/migration.h"
#include "controller/sessions/metadata_feed.h"
#include "controller/sessions/reach.h"
#include "controller/sessions/rollback.h"
#include "controller/state/ledger.h"
#include "proto/session.pb.h"
#include "security/acl/authorizer.h"

namespace barnabas::controller {

class Sessions {
 public:
  Sessions(Ledger& ledger, Migration& migration, MetadataFeed& feed, Brokers& brokers,
           Clocks& clocks, Reach& reach, Admin& admin, Executor& loop, Random& random,
           const Limits& limits, acl::Authorizer* authorizer, Conditions& conditions);
  ~Sessions();

  void accept(LinkPtr link);
  void active() { witnesses_.active(); }
  void passive();
  // Called after each batch of commits. Pushes the new entries to all brokers.
  void committed();
  size_t size() const { return sessions_.size(); }
  size_t attached() const { return joined_.size(); }
  // For Reach::Hooks.
  void survey();
  std::set<BrokerId> registering() const;

  static constexpr size_t kMaxSessions = 4096;
  // A link for LeaderChecks is closed after this much silence. Nothing else notices that it is
  // dead.
  static constexpr Duration kIdleCheckLink = std::chrono::seconds(5);

 private:
  struct Session;
  using SessionId = uint64_t;

  // Closes the session unless the ACLs let its peer be a broker.
  bool authorize(Session& session);
  // Ends the session, now or after a read-index round, if this quorum may have been rolled back.
  bool check_history(Session& session, const BrokerHistory& history);
  void confirm_rollback(Session& session, const BrokerHistory& history);
  void refuse_after_rollback(Session& session);
  void follow(Session& session, LogIndex applied);
  void receive(Session& session, const Buffer& frame);
  // Whether the link's credentials let its peer be this broker. Leaves no trace in the audit log.
  bool may_act_as(const Session& session, int32_t broker) const;
  void note_contact(Session& session, const proto::BrokerMessage& message);
  void check_leaders(Session& session, const proto::LeaderCheck& check);
  void close_idle_check_links();
  void register_broker(Session& session, proto::Register command);
  void attach(Session& session, const proto::Attach& command);
  void join(Session& session, Incarnation who);
  void heartbeat(Session& session, const proto::Heartbeat& command);
  void alter_partitions(Session& session, const proto::AlterPartitions& command);
  void allocate_producer_ids(Session& session, const proto::AllocateProducerIds& command);
  void change_tiers(const Session& session, const proto::ChangeTiers& command);
  void change_mirror(const Session& session, const proto::ChangeMirror& command);
  void forward_admin(Session& session, const proto::ForwardedAdmin& command);
  void notify_stoppable_brokers();
  // The voters' addresses. Cached for a short time, because they rarely change.
  const std::vector<std::string>& controllers();
  void push(Session& session);
  FeedCursor::Snapshot snapshot();
  void send(Session& session, const proto::ControllerMessage& message);
  void commit_and_send(SessionId id, const proto::Decision& decision,
                       proto::ControllerMessage response);
  void refuse(Session& session, const Failure& failure, bool final);
  void send_refusal(Session& session, const Failure& failure, bool final);  // without a warning
  void redirect(Session& session);  // names the active controller, and closes
  void closed(SessionId id, Close why);
  Session* find(SessionId id);

  Ledger& ledger_;
  Migration& migration_;
  MetadataFeed& feed_;
  Brokers& brokers_;
  Clocks& clocks_;
  Reach& reach_;
  Admin& admin_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  const Limits& limits_;
  acl::Authorizer* const authorizer_;  // may be null
  RollbackWitnesses witnesses_;
  std::map<SessionId, std::unique_ptr<Session>> sessions_;
  std::map<BrokerId, SessionId> joined_;
  SessionId last_ = 0;
  std::vector<std::string> controllers_;
  uint64_t controllers_version_ = 0;
  std::optional<Instant> controllers_looked_at_;
  // The latest snapshot, shared for as long as any session is still sending it.
  LogIndex snapshot_index_;
  Term snapshot_term_;
  std::weak_ptr<const std::string> snapshot_bytes_;
  Timer idle_timer_{loop_};
};

}  // namespace barnabas::controller
