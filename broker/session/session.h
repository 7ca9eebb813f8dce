// The broker's side of its session with the active controller.
//
//   searching --Registered--> attached --link closed, silence, NotActive, S8--> searching --> ...
//       |                         |
//       +--- Refused (final) -----+--> refused: the broker must exit (S12)
//
// While searching it has a link to every known controller at once and asks each: those that are not
// active say so (and name the active one, which is tried too), the first Registered wins. So a
// fail-over costs one round trip and not a sequence of timeouts. Asking several is safe: only the
// active controller can commit a registration, and the same incarnation gets the same epoch. Known
// are those of the configuration file and those that the active controller says vote now.
//
// Once attached: the metadata stream is resumed where the image is (S8), heartbeats go out every
// 400 ms, and everything that is owed an answer is sent again: proposals, admin requests under
// their old numbers, requests for producer ids. Nothing here touches the data path: a broker
// without a controller goes on serving what it leads.
//
// Public functions of ControllerSession are thread-safe; everything else happens on one loop.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/session/admin_queue.h"
#include "broker/session/applied_waiters.h"
#include "broker/session/controller_link.h"
#include "broker/session/controller_session.h"
#include "broker/session/metadata_follower.h"
#include "broker/session/proposal_queue.h"
#include "common/mutex.h"
#include "common/random.h"
#include "common/transport.h"

namespace barnabas::broker {

struct SessionOptions {
  std::vector<Endpoint> controllers;          // that the configuration names
  std::vector<Endpoint> learned_controllers;  // what the controllers said of themselves last
  BrokerId self;
  Uuid incarnation;        // drawn at this start
  std::string cluster_id;  // empty: has not joined one yet
  std::string rack;
  std::string host_name;  // what the machine calls itself
  std::vector<Uuid> directories;
  BrokerEpoch last_epoch = kNoBrokerEpoch;  // that this directory served (S10)
  bool clean_stop = false;
  std::string software;

  Duration heartbeat{std::chrono::milliseconds(400)};
  // While a state change is awaited (to be unfenced, to be let go).
  Duration heartbeat_eager{std::chrono::milliseconds(50)};
  // No answer to a heartbeat for so long: the controller is gone or paused. By the time that the
  // next heartbeat finds it so, the others have elected another one.
  Duration answer_limit{std::chrono::milliseconds(1000)};
  // The stream has stood still for so long while the commit index was ahead (S8).
  Duration stream_lag_limit{std::chrono::seconds(3)};
  // An attempt without any answer is given up. Longer than a session timeout: a registration may
  // wait for the end of the incarnation before.
  Duration attempt_limit{std::chrono::seconds(5)};
  Duration backoff_min{std::chrono::milliseconds(20)};
  Duration backoff_max{std::chrono::milliseconds(100)};
  // So long, unless all have failed before, only those are asked that the configuration names: they
  // know whether the data is another cluster's, which remembers its own controllers.
  Duration learned_grace{std::chrono::seconds(1)};
  // Whoever looks for an active controller for so long says so.
  Duration search_limit{std::chrono::seconds(3)};
  Duration producer_ids_limit{std::chrono::seconds(10)};

  // Adds what this broker knows of itself and its clients, for those who look at the cluster.
  std::function<void(proto::Heartbeat&)> describe;
  std::shared_ptr<Conditions> conditions;
  // True while `describe` has something to add that an election waits for.
  std::function<bool()> urgent;
  // Called before the first heartbeat on each new stream.
  std::function<void()> attached;
  // Lists this broker's logs when a controller asks for them after a disaster recovery.
  std::function<void(proto::Inventory&)> inventory;
};

// What the session tells its broker; on the session's loop.
class SessionEvents {
 public:
  // Committed. The epoch must be durable before a replica uses it (S10); an error ends the broker.
  virtual absl::Status registered(const std::string& cluster_id, BrokerEpoch epoch) = 0;
  // The controllers said that these are all there are; whenever it is news.
  virtual void controllers_told(const std::vector<Endpoint>& controllers) = 0;
  // `own`: the image has reached this broker's own registration (S8).
  virtual void image_changed(const metadata::Image& image, const metadata::Delta& delta,
                             bool own) = 0;
  // Runs `then` once the replicas that the image names so far are open. Calls complete in order.
  virtual void when_replicas_open(Task then) { then(); }
  // Once: the image has reached the registration.
  virtual void caught_up() = 0;
  virtual void fenced(bool fenced) = 0;  // by each heartbeat's answer that changes it
  virtual void proposal_answered(const partition::InSyncProposal& proposal,
                                 kafka::ErrorCode error) = 0;
  virtual void may_shut_down() = 0;
  // Final: this broker must not go on.
  virtual void refused(absl::Status why) = 0;

 protected:
  ~SessionEvents() = default;
};

class Session final : public ControllerSession, public ControllerLink::Owner {
 public:
  // On the loop, or before it runs; so is the destructor (or after it has stopped).
  Session(SessionOptions options, Transport& transport, Executor& loop, Random& random,
          SessionEvents& events);
  ~Session() override;

  std::shared_ptr<Conditions> conditions() const override { return options_.conditions; }

  // ---- On the loop ----
  void start(std::vector<metadata::ListenerAddress> listeners);
  // Closes everything; no event follows.
  void stop();
  // Recovered, caught up, listeners open: asks to be unfenced.
  void set_ready();
  // Asks to be relieved of all leaderships; may_shut_down() follows.
  void want_shutdown();
  const metadata::Image& image() const { return follower_.image(); }
  BrokerEpoch epoch() const { return epoch_; }
  bool attached() const { return active_ != nullptr; }
  size_t admin_requests() const { return admin_.size(); }  // that are not answered yet

  // ---- ControllerSession ----
  void propose(partition::InSyncProposal proposal) override;
  void out_of_service(const metadata::TopicPartition& id, const std::string& why) override;
  void in_service_after_all(const metadata::TopicPartition& id) override;
  void admin(proto::AdminRequest request, Duration deadline, AdminDone done) override;
  void forward(proto::AdminRequest&& request, Duration deadline, std::weak_ptr<const void> client,
               AdminDone done) override;
  void allocate_producer_ids(BlockDone done) override;
  void with_image(absl::FunctionRef<void(const metadata::Image&)> read) const override;
  void when_applied(LogIndex index, Duration deadline, Task then) override;

 private:
  struct Candidate {
    std::unique_ptr<ControllerLink> link;
    Duration backoff{};
    TimerId timer = 0;    // the next try, or the end of this one
    bool failed = false;  // at least once
  };

  void link_opened(ControllerLink& link) override;
  void link_message(ControllerLink& link, const proto::ControllerMessage& message) override;
  void link_closed(ControllerLink& link, Close why) override;

  // Runs `task` on the loop, unless this object is gone by then.
  void post(Task task);
  void send(const proto::BrokerMessage& message);

  void ask_learned();
  void search();
  void dial(const Endpoint& to);
  void retry_later(const Endpoint& to);
  void say_if_it_takes_long();
  void give_up_searching();
  void retire(std::unique_ptr<ControllerLink> link);
  proto::BrokerMessage introduction() const;

  void attach(ControllerLink& link, const proto::Registered& registered);
  void detach(std::string_view why);
  void refuse(const proto::Refused& refused);
  void fatal(absl::Status why);

  void take(absl::StatusOr<std::optional<metadata::Delta>> changed);
  void heartbeat();
  void send_heartbeat();
  void heartbeat_answered(const proto::HeartbeatAnswer& answer);
  void controllers_are(const google::protobuf::RepeatedPtrField<std::string>& endpoints);
  bool eager() const;
  bool urgent() const { return options_.urgent != nullptr && options_.urgent(); }
  void ask_producer_ids(uint64_t correlation);
  void producer_ids_answered(const proto::AllocateProducerIdsAnswer& answer);
  void finish_producer_ids(uint64_t correlation, absl::StatusOr<ProducerIdBlock> block);

  const SessionOptions options_;
  Transport& transport_;
  Executor& loop_;
  SessionEvents& events_;
  std::unique_ptr<Random> random_;
  LogIndex served_{0};  // the image is applied, and its replicas are open, up to here
  std::shared_ptr<char> alive_ = std::make_shared<char>();

  bool stopped_ = false;
  std::vector<metadata::ListenerAddress> listeners_;
  std::map<Endpoint, Candidate> candidates_;
  std::vector<Endpoint> learned_;  // what the controllers said of themselves last
  std::vector<Endpoint> unasked_;  // those of them that are not tried yet
  TimerId unasked_timer_ = 0;
  Instant searching_since_{};
  bool said_that_it_searches_ = false;
  std::unique_ptr<ControllerLink> active_;
  std::vector<std::unique_ptr<ControllerLink>> retired_;

  std::string cluster_id_;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  LogIndex registered_at_{0};
  bool inventory_wanted_ = false;
  bool caught_up_ = false;
  bool ready_ = false;
  bool want_shutdown_ = false;
  std::optional<bool> fenced_;

  MetadataFollower follower_;
  AppliedWaiters waiters_;
  AdminQueue admin_;
  ProposalQueue proposals_;
  Mutex proposed_mutex_;
  std::vector<partition::InSyncProposal> proposed_ GUARDED_BY(proposed_mutex_);
  // Said in every heartbeat, so that a new active controller hears of them too.
  std::map<metadata::TopicPartition, std::string> offline_replicas_;

  TimerId heartbeat_timer_ = 0;
  uint64_t heartbeat_sequence_ = 0;
  Instant answered_at_{};
  LogIndex lag_target_{0};  // 0: the stream is not behind
  Instant lag_since_{};

  struct ProducerIdsAsked {
    BlockDone done;
    TimerId timer = 0;
  };
  std::map<uint64_t, ProducerIdsAsked> producer_ids_;
  uint64_t last_correlation_ = 0;
};

}  // namespace barnabas::broker
