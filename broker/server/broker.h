// A broker: takes the list of its parts (broker_parts.h) through their lifecycle.
//
//   start(): lock and read the directories, recover the replicas
//     -> register (a new incarnation, which fences the old one; S9)
//     -> the epoch is durable (S10) -> follow the image until it has reached the registration
//     -> listeners -> unfenced: serving
//   stop(): leaderships are moved away (bounded) -> connections -> logs -> clean marker, last
//
// The last disk failing or hanging (S20), a final refusal by the controller or a similar fatal
// error calls events.ended with the reason, and the process must exit. The controller sees the
// session close and moves the broker's leaderships. Everything below runs on the metadata loop.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "broker/server/broker_parts.h"
#include "broker/server/listeners.h"
#include "common/task_scope.h"
#include "common/timer.h"

namespace barnabas::broker {

struct BrokerEvents {
  absl::AnyInvocable<void()> serving = [] {};
  // Called once. OK: a clean stop is complete. Else: why the process must exit now.
  absl::AnyInvocable<void(absl::Status)> ended = [](absl::Status) {};
};

class Broker final : public PartOwner {
 public:
  // Runs the startup until registration, and blocks on the disk. `reachable_host` is the local
  // address of the route to the cluster. Listeners that are bound to all addresses register it.
  static absl::StatusOr<std::unique_ptr<Broker>> start(BrokerConfig config, BrokerSeams seams,
                                                       BrokerEvents events,
                                                       std::string reachable_host);
  // Only after the loops have stopped or, if all loops are one, on that loop after `ended`.
  ~Broker() = default;

  // A clean stop; `ended` follows.
  void stop();

  const BrokerParts& parts() const { return parts_; }
  group::Coordinator& groups() { return *parts_.groups; }
  registry::Service& registry() { return *parts_.registry; }
  Session& session() { return *parts_.session; }
  directories::LogDirs& log_dirs() { return *parts_.log_dirs; }
  partition::Partitions& partitions() { return log_dirs(); }
  const std::vector<Endpoint>& endpoints() const { return listeners_.endpoints(); }
  bool is_serving() const override { return phase_ == Phase::kServing; }
  bool is_stopping() const { return phase_ == Phase::kStopping || phase_ == Phase::kEnded; }
  bool is_fenced() const { return fenced_; }
  BrokerEpoch epoch() const override { return epoch_; }
  const std::string& cluster_id() const { return parts_.options.cluster_id; }

 private:
  enum class Phase { kStarting, kCaughtUp, kServing, kStopping, kEnded };

  Broker(BrokerConfig config, BrokerSeams seams, BrokerEvents events, std::string reachable_host);

  absl::Status registered(const std::string& cluster_id, BrokerEpoch epoch) override;
  void controllers_changed(const std::vector<Endpoint>& controllers) override;
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool own) override;
  void when_replicas_open(Task then) override;
  void caught_up() override;
  void fenced(bool fenced) override;
  void proposal_answered(const partition::InSyncProposal& proposal,
                         kafka::ErrorCode error) override;
  void may_shut_down() override;
  void refused(absl::Status why) override;
  void replicas_opened(const metadata::Delta& delta) override;
  bool has_usable_image() const override { return image_is_usable_; }

  void epoch_written(const absl::Status& status);
  bool is_decommissioned(const metadata::Image& image);
  void serve();
  void tick();
  void close_connections();
  void close_logs();
  void end(absl::Status why);

  const BrokerConfig config_;
  const BrokerSeams seams_;
  BrokerEvents events_;
  const std::unique_ptr<Random> random_;
  Phase phase_ = Phase::kStarting;
  BrokerEpoch epoch_ = kNoBrokerEpoch;
  bool image_has_registration_ = false;  // the image includes this registration (S8)
  bool epoch_durable_ = false;
  bool image_is_usable_ = false;  // image_has_registration_ && epoch_durable_
  std::vector<Task> awaiting_epoch_;
  bool fenced_ = true;
  Instant ticked_;
  Listeners listeners_;
  BrokerParts parts_{config_, seams_, *random_, *this};
  TaskScope tasks_{seams_.metadata_loop};
  Timer tick_timer_{seams_.metadata_loop};
  Timer stop_timer_{seams_.metadata_loop};
};

}  // namespace barnabas::broker
