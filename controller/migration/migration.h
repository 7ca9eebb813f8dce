// Runs on an active controller whose metadata is older than the baseline. Until the migration is
// committed, that controller makes no other decision and serves no broker. So the metadata stays as
// it is, and the old release can start again on every node.
//
// The migration is one Raft entry. After a crash it is either committed, or the next active
// controller begins again. Single-threaded, on the controller's loop.

#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "common/executor.h"
#include "common/task_scope.h"
#include "common/timer.h"
#include "controller/migration/migration_gate.h"
#include "controller/state/ledger.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class Migration {
 public:
  Migration(ControllerId self, Duration session_timeout, Ledger& ledger, Executor& loop)
      : self_(self), session_timeout_(session_timeout), ledger_(ledger), loop_(loop) {}

  // Also starts to warn, on a standby too, for as long as the metadata is old.
  void attach(raft::Node& node);
  // `migrated` runs once the entry is committed, unless passive() comes first.
  void begin(std::function<void()> migrated);
  void passive();

  bool is_pending() const { return gate_.has_value(); }
  // These three only while is_pending(). `opening` is a Register or an Attach.
  void broker_called(const proto::BrokerMessage& opening);
  void login_failed(std::string detail) { gate_->login_failed(std::move(detail), loop_.now()); }
  std::string describe() const;

 private:
  void check();
  void warn();

  const ControllerId self_;
  const Duration session_timeout_;
  Ledger& ledger_;
  Executor& loop_;
  raft::Node* node_ = nullptr;
  std::optional<MigrationGate> gate_;
  std::function<void()> migrated_;
  bool is_handing_over_ = false;
  Timer check_timer_{loop_};
  Timer warning_timer_{loop_};
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::controller
