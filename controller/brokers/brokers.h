// Broker lifecycle on the active controller: registration, heartbeats, fencing and controlled
// shutdown. decide/ computes the records and liveness.h decides when to fence. This class is the
// shell around both, with the timer and the probes.
//
// A new incarnation waits while the previous one may still be alive (S12): until a probe of the old
// one's address is refused, its fence is committed, or it has been silent for a session timeout. If
// the old one keeps sending heartbeats, the new one is a duplicate and is told to exit.
//
// Single-threaded, on the controller's loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/invariant.h"
#include "common/task_scope.h"
#include "common/timer.h"
#include "common/transport.h"
#include "controller/brokers/liveness.h"
#include "controller/brokers/probe_addresses.h"
#include "controller/brokers/storage_usage.h"
#include "controller/decide/best_copy.h"
#include "controller/decide/deferred_elections.h"
#include "controller/decide/registration.h"
#include "controller/decide/rules/decided.h"
#include "controller/health/demotions.h"
#include "controller/mirrors/reports.h"
#include "controller/state/ledger.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

class Brokers {
 public:
  struct Options {
    Liveness::Options liveness;
    Duration probe_again = std::chrono::milliseconds(100);
    // How long a restarted broker may hold back its partitions' high watermarks before it is ready.
    Duration return_limit = std::chrono::seconds(10);
    HealthOptions health = {};
  };
  Brokers(Ledger& ledger, Executor& loop, Transport& transport, const Limits& limits,
          Options options);

  void active(const std::string& cluster_id);
  void passive();
  const std::string& cluster_id() const { return cluster_id_; }

  struct Outcome {
    Failure failure;
    bool final = false;  // the broker must exit
    BrokerEpoch epoch = kNoBrokerEpoch;
  };
  // nullopt: no outcome. The broker must retry, perhaps at another controller.
  using Registered = absl::AnyInvocable<void(std::optional<Outcome>)>;
  void register_broker(const proto::Register& command, Registered done);

  void attached(Incarnation who);
  void closed(Incarnation who);
  proto::HeartbeatAnswer heartbeat(Incarnation who, const proto::Heartbeat& heartbeat);
  // True once the broker leads nothing, and every live broker has applied that change.
  bool may_stop(Incarnation who) const;
  // Called after each batch of commits.
  void committed();

  // A broker's report on itself and its clients, shown to operators.
  struct About {
    int64_t uptime_ms = 0;
    int64_t disk_free_bytes = 0;
    int64_t disk_total_bytes = 0;  // 0: not known yet
    bool disk_full = false;
    std::vector<proto::ToldAddress> told;
    std::vector<std::string> unreached;
    int64_t disk_wait_ms = 0;
    std::vector<proto::DamagedRange> damaged;
    int32_t kept_replicas = 0;
    int32_t kept_tails = 0;
    std::vector<proto::NodeCondition> conditions;
    std::string tier_owner;
    std::string machine;
  };
  struct View {
    Duration since_heartbeat;
    LogIndex applied;
    About about;
  };
  std::optional<View> view(Incarnation who) const;
  StorageUsage& usage() { return usage_; }
  const StorageUsage& usage() const { return usage_; }
  MirrorReports& mirrors() { return mirrors_; }
  const MirrorReports& mirrors() const { return mirrors_; }

 private:
  struct Waiting {
    proto::Register command;
    Registered done;
    Instant since;
    Instant deadline;
    Instant probe_at;
    bool old_is_dead = false;
  };

  void try_register(BrokerId broker);
  void finish_registration(BrokerId broker, std::optional<Outcome> outcome);
  void commit_registration(BrokerId broker, const Registration& decided);
  void check_waiting(BrokerId broker);
  bool must_wait(const Waiting& waiting) const;
  void fence(const std::vector<Incarnation>& gone, const char* why);
  void change(Incarnation who, const proto::Heartbeat& heartbeat);
  bool handle_offline_replicas(Incarnation who, const proto::Heartbeat& heartbeat);
  bool handle_directories(Incarnation who, const proto::Heartbeat& heartbeat);
  bool is_current(Incarnation who) const;
  void elect_deferred(Incarnation who);
  void elect_best_copies();
  void probe(Incarnation who, absl::AnyInvocable<void(Probe)> done);
  void test_listeners(const metadata::BrokerImage& broker);
  void arm();
  void on_timer();
  Instant now() const { return loop_.now(); }

  Ledger& ledger_;
  Executor& loop_;
  Transport& transport_;
  const Limits& limits_;
  const Options options_;
  std::string cluster_id_;
  Liveness liveness_;
  ProbeAddresses probe_addresses_;
  StorageUsage usage_;
  MirrorReports mirrors_{loop_.clock()};
  BestCopyElections elections_;
  Demotions demotions_{ledger_, loop_, limits_, options_.health};
  DeferredElections deferred_;
  std::map<BrokerId, Waiting> waiting_;
  std::map<Incarnation, LogIndex> applied_;     // from heartbeats
  std::map<Incarnation, About> about_;          // from heartbeats
  std::map<Incarnation, LogIndex> stop_after_;  // index that the other brokers must apply first
  std::map<Incarnation, Instant> returning_since_;
  Timer timer_{loop_};
  Instant timer_when_;
  Invariants invariants_;
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::controller
