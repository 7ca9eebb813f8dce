// The settings of the controller session, and its callbacks to the broker.

#pragma once

#include <absl/status/status.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "broker/peer/dialer.h"
#include "common/metrics/conditions.h"
#include "common/transport.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::broker {

struct SessionOptions {
  std::vector<Endpoint> controllers;          // from the configuration
  std::vector<Endpoint> learned_controllers;  // the voters that a controller last reported
  BrokerId self;
  Uuid incarnation;        // random, new at each start
  std::string cluster_id;  // empty: the broker has not joined a cluster yet
  std::string rack;
  std::string host_name;  // the machine's own host name
  // Adds the log directories and how their last use ended (S10).
  std::function<void(proto::Register&)> directories;
  std::string software;
  bool has_tiered_store = false;
  const peer::Dialer* peers = nullptr;  // null: only controllers get LeaderChecks
  std::string inter_broker_listener;

  Duration heartbeat{std::chrono::milliseconds(400)};
  // The interval while the broker waits for a state change, such as unfencing or shutdown.
  Duration heartbeat_eager{std::chrono::milliseconds(50)};
  // The shortest interval, for the heartbeats that when_current() asks for.
  Duration heartbeat_gap{std::chrono::milliseconds(5)};
  // After this long without a heartbeat response, the controller counts as dead or paused. By the
  // time the next heartbeat detects that, the other controllers have elected a new one.
  Duration answer_limit{std::chrono::milliseconds(1000)};
  // Detach if the metadata stream lags behind the reported commit index for this long (S8).
  Duration stream_lag_limit{std::chrono::seconds(3)};
  // Timeout of one attempt. Longer than the session timeout, because a registration may have to
  // wait for the previous incarnation to expire.
  Duration attempt_limit{std::chrono::seconds(5)};
  Duration backoff_min{std::chrono::milliseconds(20)};
  Duration backoff_max{std::chrono::milliseconds(100)};
  // For this long, or until all of them have failed, only the configured controllers are tried.
  // They can detect a directory from another cluster, which remembers that cluster's controllers.
  Duration learned_grace{std::chrono::seconds(1)};
  // A search for the active controller logs a warning after this long.
  Duration search_limit{std::chrono::seconds(3)};
  Duration producer_ids_limit{std::chrono::seconds(10)};
  // LeaderChecks begin this long after the session's end, so a controller failover needs none.
  Duration first_leader_check{std::chrono::milliseconds(500)};
  Duration leader_check{std::chrono::milliseconds(250)};
  Duration leader_check_when_fenced{std::chrono::seconds(1)};

  // Adds the status of this broker and its clients to each heartbeat.
  std::function<void(proto::Heartbeat&)> describe;
  std::shared_ptr<Conditions> conditions;
  // True while `describe` has something to add that an election waits for.
  std::function<bool()> urgent;
  // Called before the first heartbeat on each new stream.
  std::function<void()> attached;
  // Lists this broker's logs when a controller asks for them after a disaster recovery.
  std::function<void(proto::Inventory&)> inventory;
};

// The session's callbacks to its broker; on the session's loop.
class SessionEvents {
 public:
  // Registration committed. Persist the epoch before any replica uses it (S10). Errors are fatal.
  virtual absl::Status registered(const std::string& cluster_id, BrokerEpoch epoch) = 0;
  // The active controller has reported a different set of voters.
  virtual void controllers_changed(const std::vector<Endpoint>& controllers) = 0;
  // `own`: the image has reached this broker's own registration (S8).
  virtual void image_changed(const metadata::Image& image, const metadata::Delta& delta,
                             bool own) = 0;
  // Runs `then` once the replicas that the image names so far are open. Calls complete in order.
  virtual void when_replicas_open(Task then) { then(); }
  // Called once, when the image has reached this broker's registration.
  virtual void caught_up() = 0;
  virtual void fenced(bool fenced) = 0;  // when a heartbeat response changes the state
  virtual void proposal_answered(const partition::InSyncProposal& proposal,
                                 kafka::ErrorCode error) = 0;
  virtual void may_shut_down() = 0;
  // A final refusal: the broker must exit.
  virtual void refused(absl::Status why) = 0;

 protected:
  ~SessionEvents() = default;
};

}  // namespace barnabas::broker
