// The broker's side of its session with the active controller.
//
//   searching --Registered--> attached --link closed, silence, NotActive, S8--> searching --> ...
//       |                         |
//       +--- Refused (final) -----+--> refused: the broker must exit (S12)
//
// Session routes the controller's messages to its parts, tells them when the stream begins and
// ends, and hands the metadata to the broker. Each part owns its state and its timers.
//
// Once attached, the session resumes the metadata stream at the image's index (S8), heartbeats
// every 400 ms, and resends all unanswered requests: ISR proposals, admin requests with their old
// sequence numbers, and producer id requests. The session is not on the data path: a broker without
// a controller keeps serving the partitions that it leads, until another node proves that they have
// a new leader (leader_checks.h).
//
// Public functions of ControllerSession are thread-safe; everything else happens on one loop.

#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/session/admin_queue.h"
#include "broker/session/applied_waiters.h"
#include "broker/session/clock_check.h"
#include "broker/session/controller_finder.h"
#include "broker/session/controller_session.h"
#include "broker/session/heartbeats.h"
#include "broker/session/leader_checks.h"
#include "broker/session/metadata_follower.h"
#include "broker/session/offline_report.h"
#include "broker/session/producer_id_requests.h"
#include "broker/session/proposal_queue.h"
#include "broker/session/registration.h"
#include "broker/session/session_options.h"
#include "common/invariant.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/task_scope.h"
#include "common/transport.h"

namespace barnabas::broker {

class Session final : public ControllerSession,
                      public ControllerLink::Owner,
                      public Heartbeats::Owner {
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
  void want_shutdown() { heartbeats_.want_shutdown(); }
  const metadata::Image& image() const { return follower_.image(); }
  // image(), without the leaderships that this broker knows it has lost since.
  const metadata::Image& acting_image() const { return follower_.acting_image(); }
  BrokerEpoch epoch() const { return registration_.epoch(); }
  bool attached() const override { return finder_.active() != nullptr; }
  // Sends the next heartbeat now, if the session is attached.
  void heartbeat() { heartbeats_.send_now(); }
  void tick() { clock_check_.update_conditions(); }
  // Dropped unless the session is attached.
  void change_tiers(proto::ChangeTiers changes);
  void send(const proto::BrokerMessage& message) { finder_.send(message); }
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
  void link_opened(ControllerLink& link) override;
  void link_message(ControllerLink& link, const proto::ControllerMessage& message) override;
  void link_closed(ControllerLink& link, Close why) override;
  void send_heartbeat(proto::Heartbeat heartbeat) override;
  void detach(std::string_view why) override;

  void handle_message(ControllerLink& link, const proto::ControllerMessage& message);
  void attach(const ControllerLink& link, const proto::Registered& registered);
  void refused(const proto::Refused& refused);
  void heartbeat_answered(const proto::HeartbeatAnswer& answer);
  void fatal(absl::Status why);
  // After each message, and the loss of the controller. All replicas depend on the session, so a
  // failure is fatal.
  void check_invariants();

  template <class Message>
  void follow(const Message& message);
  void on_metadata_applied(absl::StatusOr<std::optional<metadata::Delta>> changed);
  void resign(const CheckLinks::Target& by, const proto::LeaderCheckAnswer& answer);

  const SessionOptions options_;
  Executor& loop_;
  SessionEvents& events_;
  const std::unique_ptr<Random> random_;
  TaskScope tasks_{loop_};
  Invariants invariants_;
  bool stopped_ = false;

  MetadataFollower follower_;
  std::atomic<bool> is_applying_{false};
  LogIndex checked_applied_{0};
  LogIndex served_{0};             // the image is applied, and its replicas are open, up to here
  AppliedWaiters waiters_{loop_};  // for `served_`

  ControllerFinder finder_;
  Registration registration_{options_, loop_, events_};
  ClockCheck clock_check_{loop_.clock(), options_.conditions};
  OfflineReport offline_{options_, loop_, [this] { heartbeat(); }};
  Heartbeats heartbeats_{options_, loop_, events_, registration_, follower_, *this};
  LeaderChecks leader_checks_;
  AdminQueue admin_;
  ProducerIdRequests producer_ids_;
  ProposalQueue proposals_;
  Mutex proposed_mutex_;
  std::vector<partition::InSyncProposal> proposed_ GUARDED_BY(proposed_mutex_);
};

}  // namespace barnabas::broker
