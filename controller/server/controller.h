// One controller of the quorum: the metadata state machine on top of raft::Node. While the node is
// active (it leads and has applied an entry of its own term), it also makes decisions and serves
// broker sessions and admin requests.
//
//   quorum --committed entries--> ledger --> store (one batch)
//                                   |  '---> feed --> brokers' links
//                                   '------> responses
//
// No acknowledged state lives only in memory: kill -9 loses only requests without a response.
// Single-threaded: every call and callback runs on the given loop.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/caller.h"
#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "common/random.h"
#include "common/task_scope.h"
#include "common/transport.h"
#include "controller/admin/admin.h"
#include "controller/brokers/balance.h"
#include "controller/brokers/brokers.h"
#include "controller/brokers/clocks.h"
#include "controller/brokers/trash_expiry.h"
#include "controller/decide/rules/partition_sweep.h"
#include "controller/migration/migration.h"
#include "controller/moves/mover.h"
#include "controller/sessions/machines.h"
#include "controller/sessions/metadata_feed.h"
#include "controller/sessions/reach.h"
#include "controller/sessions/sessions.h"
#include "controller/state/ledger.h"
#include "raft/node/node.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::sasl {
class Authenticator;
}

namespace barnabas::controller {

struct Options {
  ControllerId self;
  std::map<ControllerId, Endpoint> endpoints;  // all controllers, for leader hints
  std::string machine = {};                    // these two as in Machines::Options
  bool is_loopback = false;
  Brokers::Options brokers;
  Limits limits;
  bool balance_leaders = true;  // auto.leader.rebalance.enable
  Duration balance_delay = std::chrono::seconds(1);
  // The topic defaults in this controller's file, and where each is set.
  std::map<std::string, std::string> broker_defaults;
  std::map<std::string, std::string> broker_default_lines;
  ScramUsers initial_users = {};  // created with a new cluster
  // Gets the finalized `metadata.version` at the start and after each change.
  std::function<void(int32_t)> level_finalized = {};
  acl::Authorizer* authorizer = nullptr;  // nullptr: every operation is allowed
  AuditLog* audit = &no_audit_log();
  sasl::Authenticator* authenticator = nullptr;  // is given the committed credentials
  std::shared_ptr<Conditions> conditions = std::make_shared<Conditions>();
};

class Controller final : private Ledger::Watcher {
 public:
  Controller(Options options, Executor& loop, Transport& transport, Random& random,
             storage::MetadataStore& store);

  // In this order: load(), raft::Node::start(machine()), attach().
  absl::Status load();
  raft::StateMachine& machine() { return ledger_; }
  void attach(raft::Node& node);
  void on_fatal(absl::AnyInvocable<void(absl::Status)> handler) {
    ledger_.on_fatal(std::move(handler));
  }

  // A broker's link (Channel::kController).
  void accept(LinkPtr link) { sessions_.accept(std::move(link)); }
  // Replaces the request's own claim of a principal and a host with the caller's.
  void call(proto::AdminRequest request, Admin::Answered answered, const Caller& caller = {});

  // A node has failed to log in at this controller.
  void login_failed(std::string detail) {
    if (migration_.is_pending()) migration_.login_failed(std::move(detail));
  }

  bool is_active() const { return ledger_.is_active(); }
  const metadata::Image& committed_image() const { return ledger_.committed(); }
  const metadata::Image& working_image() const { return ledger_.working(); }  // while active only
  const std::string& store_trouble() const { return ledger_.trouble(); }
  // Time since the broker's last heartbeat; nullopt if this controller has no liveness data for it.
  std::optional<Duration> silence(BrokerId broker) const;
  std::optional<WallTime> last_backup() const { return admin_.state().backups.last_completed(); }
  size_t sessions() const { return sessions_.size(); }  // also those that have not joined
  size_t attached_brokers() const { return sessions_.attached(); }
  const Reach& reach() const { return reach_; }
  proto::ListReassignmentsAnswer move_totals() const { return mover_.totals(); }

 private:
  void committed(LogIndex index, Term term, std::string_view payload,
                 const metadata::Delta& delta) override;
  void batch_committed() override;
  void replaced() override;
  void active(Term term) override;
  void passive() override;

  bool is_serving() const { return is_active() && !migration_.is_pending(); }
  void serve(Term term);
  void hand_over_for_clock();
  void publish_users();
  void report_level() const;
  void load_acls();
  void publish_acls();
  void compare_voters();
  void publish_file();
  void schedule_repair();
  void repair_next();
  void repair_later();

  const Options options_;
  Executor& loop_;
  const std::unique_ptr<Random> random_;
  raft::Node* node_ = nullptr;
  Ledger ledger_;
  Migration migration_;
  MetadataFeed feed_;
  Brokers brokers_;
  Clocks clocks_;
  TrashExpiry trash_expiry_;
  Balance balance_;
  Mover mover_;
  Admin admin_;
  Reach reach_;
  Machines machines_;
  Sessions sessions_;
  Repair repair_;
  bool repairing_ = false;             // a call of repair_next() is posted
  bool repair_retry_pending_ = false;  // a repair was refused, and the retry timer is running
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::controller
