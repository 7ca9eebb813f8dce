// The broker's side of its session with the active controller.
//
//   searching --Registered--> attached --link closed, silence, NotActive, S8--> searching --> ...
//       |                         |
//       +--- Refused (final) -----+--> refused: the broker must exit (S12)
//
// While searching, the session contacts all known controllers at once. A standby replies NotActive
// and names the active one, which is tried too. The first Registered wins. So a failover costs one
// round trip, not a sequence of timeouts. Asking several is safe: only the active controller can
// commit a registration, and the same incarnation gets the same epoch. The known controllers are
// the configured ones plus the voters that the active controller last reported.
//
// Once attached, the session resumes the metadata stream at the image's index (S8), heartbeats
// every 400 ms, and resends all unanswered requests: ISR proposals, admin requests with their old
// sequence numbers, and producer id requests. The session is not on the data path: a broker without
// a controller keeps serving the partitions that it leads, until another node proves that they have
// a new leader (session_leader_checks.cc).
//
// Public functions of ControllerSession are thread-safe; everything else happens on one loop.

#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/session/admin_queue.h"
#include "broker/session/applied_waiters.h"
#include "broker/session/check_links.h"
#include "broker/session/clock_check.h"
#include "broker/session/controller_link.h"
#include "broker/session/controller_session.h"
#include "broker/session/metadata_follower.h"
#include "broker/session/proposal_queue.h"
#include "common/backoff.h"
#include "common/invariant.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/task_scope.h"
#include "common/timer.h"
#include "common/transport.h"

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

class Session final : public ControllerSession, public ControllerLink::Owner {
 public:
  // Construct and destroy on the loop, or while the loop is not running.
  Session(SessionOptions options, Transport& transport, Executor& loop, Random& random,
          SessionEvents& events);

  std::shared_ptr<Conditions> conditions() const override { return options_.conditions; }
  const Clock* checked_clock() const override { return &clock_check_.clock(); }

  // ---- On the loop ----
  void start(std::vector<metadata::ListenerAddress> listeners);
  // Closes everything; no event follows.
  void stop();
  // Asks to be unfenced. Call after recovery and catch-up, once the listeners are open.
  void set_ready();
  // Asks the controller to move all leaderships away; may_shut_down() follows.
  void want_shutdown();
  const metadata::Image& image() const { return follower_.image(); }
  // image(), without the leaderships that this broker knows it has lost since.
  const metadata::Image& acting_image() const { return follower_.acting_image(); }
  BrokerEpoch epoch() const { return epoch_; }
  bool attached() const { return active_ != nullptr; }
  // Sends the next heartbeat now, if the session is attached.
  void heartbeat();
  void tick() { clock_check_.update_conditions(); }
  // Dropped unless the session is attached.
  void change_tiers(proto::ChangeTiers changes);
  void send(const proto::BrokerMessage& message);
  size_t admin_requests() const { return admin_.size(); }  // still unanswered

  // ---- ControllerSession ----
  void propose(partition::InSyncProposal proposal) override;
  void out_of_service(const metadata::TopicPartition& id, const std::string& why) override;
  void back_in_service(const metadata::TopicPartition& id) override;
  void admin(proto::AdminRequest request, Duration deadline, AdminDone done) override;
  void forward(proto::AdminRequest&& request, Duration deadline, std::weak_ptr<const void> client,
               AdminDone done) override;
  void allocate_producer_ids(BlockDone done) override;
  void with_image(absl::FunctionRef<void(const metadata::Image&)> read) const override;
  void when_applied(LogIndex index, Duration deadline, Task then) override;
  void when_current(Duration deadline, Task then) override;
  bool is_applying() const override { return is_applying_; }

 private:
  struct Candidate {
    std::unique_ptr<ControllerLink> link;
    Backoff backoff;
    Timer timer;          // the next attempt, or the timeout of the current one
    bool failed = false;  // at least once
  };

  void link_opened(ControllerLink& link) override;
  void link_message(ControllerLink& link, const proto::ControllerMessage& message) override;
  void link_closed(ControllerLink& link, Close why) override;

  // Adds the candidate if it is new.
  Candidate& candidate_at(const Endpoint& endpoint);

  void dial_learned_controllers();
  void search();
  void dial(const Endpoint& to);
  void retry_later(const Endpoint& to);
  void warn_if_search_is_slow();
  void give_up_searching();
  void retire(std::unique_ptr<ControllerLink> link);
  proto::BrokerMessage introduction() const;

  void attach(ControllerLink& link, const proto::Registered& registered);
  void detach(std::string_view why);
  void refuse(const proto::Refused& refused);
  void set_rolled_back(const std::string& detail);
  void fatal(absl::Status why);
  // After each message, and the loss of the controller. All replicas depend on the session, so a
  // failure is fatal.
  void check_invariants();
  void handle_message(ControllerLink& link, const proto::ControllerMessage& message);

  template <class Message>
  void follow(const Message& message);
  void on_metadata_applied(absl::StatusOr<std::optional<metadata::Delta>> changed);
  void heartbeat_soon();
  void send_heartbeat();
  void report_offline_replicas();
  std::string describe_offline_replicas(bool only_replicas) const;
  void heartbeat_answered(const proto::HeartbeatAnswer& answer);
  void update_known_controllers(const google::protobuf::RepeatedPtrField<std::string>& endpoints);
  bool eager() const;
  bool urgent() const { return options_.urgent != nullptr && options_.urgent(); }
  proto::LeaderCheck leader_check() const;
  void answer_survey();
  bool checks_leaders() const;
  void add_brokers_to_ask(std::set<CheckLinks::Target>& targets) const;
  void check_leaders();
  void leaders_checked(const CheckLinks::Target& by, const proto::LeaderCheckAnswer& answer);
  void stop_leader_checks();
  void ask_producer_ids(uint64_t correlation);
  void producer_ids_answered(const proto::AllocateProducerIdsAnswer& answer);
  void finish_producer_ids(uint64_t correlation, absl::StatusOr<ProducerIdBlock> block);

  const SessionOptions options_;
  Transport& transport_;
  Executor& loop_;
  SessionEvents& events_;
  std::unique_ptr<Random> random_;
  LogIndex served_{0};  // the image is applied, and its replicas are open, up to here
  TaskScope tasks_{loop_};

  Invariants invariants_;
  LogIndex checked_applied_{0};
  bool stopped_ = false;
  std::vector<metadata::ListenerAddress> listeners_;
  std::map<Endpoint, Candidate> candidates_;
  std::vector<Endpoint> learned_;  // the voters that a controller last reported
  std::vector<Endpoint> unasked_;  // learned controllers that have not been tried yet
  Timer unasked_timer_{loop_};
  Instant searching_since_{};
  bool search_warning_logged_ = false;
  std::unique_ptr<ControllerLink> active_;
  std::vector<std::unique_ptr<ControllerLink>> retired_;

  std::string cluster_id_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  LogIndex registered_at_{0};
  bool inventory_wanted_ = false;
  bool is_rolled_back_ = false;
  bool caught_up_ = false;
  bool ready_ = false;
  bool want_shutdown_ = false;
  std::optional<bool> fenced_;

  ClockCheck clock_check_{loop_.clock(), options_.conditions};
  MetadataFollower follower_;
  std::atomic<bool> is_applying_{false};
  AppliedWaiters waiters_;  // for `served_`
  // The two steps of when_current(): a heartbeat's response, and then the index that it names.
  IndexWaiters<uint64_t> heartbeat_waiters_;
  AppliedWaiters image_waiters_;
  AdminQueue admin_;
  ProposalQueue proposals_;
  Mutex proposed_mutex_;
  std::vector<partition::InSyncProposal> proposed_ GUARDED_BY(proposed_mutex_);
  // Repeated in every heartbeat, so that a new active controller learns of them too.
  std::map<metadata::TopicPartition, std::string> offline_replicas_;
  bool is_report_queued_ = false;

  CheckLinks check_links_{transport_, options_.peers, loop_,
                          std::bind_front(&Session::leaders_checked, this)};
  Timer check_timer_{loop_};
  bool is_comparing_ = false;  // the led partitions have been sent since the last round

  Timer heartbeat_timer_{loop_};
  uint64_t heartbeat_sequence_ = 0;
  Instant sent_at_{};
  Instant answered_at_{};
  LogIndex reported_commit_{0};
  LogIndex lag_target_{0};  // 0: the stream is not behind
  Instant lag_since_{};

  struct ProducerIdsAsked {
    BlockDone done;
    Timer timer;
  };
  std::map<uint64_t, ProducerIdsAsked> producer_ids_;
  uint64_t last_correlation_ = 0;
};

}  // namespace barnabas::broker
