#include "broker/server/broker.h"

#include <glog/logging.h>

#include <utility>

#include "broker/server/listener_conditions.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "metadata/retired_brokers.h"
#include "security/sasl/authenticator.h"

namespace barnabas::broker {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
// How long a stopping broker looks for an active controller: one election at the default timeout.
constexpr Duration kElectionWait = std::chrono::seconds(2);

}  // namespace

Broker::Broker(BrokerConfig config, BrokerSeams seams, BrokerEvents events,
               std::string reachable_host)
    : config_(std::move(config)),
      seams_(std::move(seams)),
      events_(std::move(events)),
      random_(seams_.random.fork("broker")),
      listeners_(config_, seams_, std::move(reachable_host)) {
  CHECK_EQ(config_.authorizer.enabled, seams_.authorizer != nullptr);
  for (const ListenerConfig& listener : config_.listeners) {
    CHECK_EQ(uses_sasl(listener.protocol),
             seams_.authenticator != nullptr &&
                 seams_.authenticator->settings().listeners.contains(listener.name));
  }
  raise_listener_conditions(config_, *seams_.conditions);
}

// ---- Start ----

absl::StatusOr<std::unique_ptr<Broker>> Broker::start(BrokerConfig config, BrokerSeams seams,
                                                      BrokerEvents events,
                                                      std::string reachable_host) {
  std::unique_ptr<Broker> broker(new Broker(std::move(config), std::move(seams), std::move(events),
                                            std::move(reachable_host)));
  // Check the ports first, so that a port conflict leaves the directory and its clean-shutdown
  // marker untouched.
  RETURN_IF_ERROR(broker->listeners_.check_ports());
  RETURN_IF_ERROR(make_parts(broker->parts_));
  RETURN_IF_ERROR(broker->listeners_.open(*broker->parts_.server, /*chosen_by_kernel=*/true));
  RETURN_IF_ERROR(broker->log_dirs().recover(*broker->random_));
  broker->session().start(broker->listeners_.to_register());
  broker->tick();
  return broker;
}

absl::Status Broker::registered(const std::string& cluster_id, BrokerEpoch epoch) {
  epoch_ = epoch;
  image_is_usable_ = false;
  RETURN_IF_ERROR(
      log_dirs().write_epoch(cluster_id, epoch, std::bind_front(&Broker::epoch_written, this)));
  parts_.options.cluster_id = cluster_id;
  return absl::OkStatus();
}

// S10: no replica acts in this epoch until it is durable. Heartbeats have gone out meanwhile.
void Broker::epoch_written(const absl::Status& status) {
  if (!status.ok()) return end(status);
  epoch_durable_ = true;
  if (image_has_registration_) {
    metadata::Delta everything;
    everything.whole = true;
    image_changed(session().image(), everything, /*own=*/true);
  }
  for (Task& then : std::exchange(awaiting_epoch_, {})) when_replicas_open(std::move(then));
}

void Broker::caught_up() {
  if (phase_ != Phase::kStarting) return;
  phase_ = Phase::kCaughtUp;
  // Publish before the first client connects, so that no topic is created with other defaults. The
  // broker serves even if publishing fails.
  parts_.defaults->publish([this] { serve(); });
}

void Broker::serve() {
  if (phase_ != Phase::kCaughtUp) return;
  absl::Status status = listeners_.open(*parts_.server, /*chosen_by_kernel=*/false);
  if (!status.ok()) return end(std::move(status));
  parts_.list.run(&BrokerPart::serve);
  session().set_ready();
}

// ---- Session events ----

void Broker::controllers_changed(const std::vector<Endpoint>& controllers) {
  log_dirs().write_controllers(controllers);
}

void Broker::image_changed(const metadata::Image& image, const metadata::Delta& delta, bool own) {
  if (phase_ == Phase::kEnded) return;
  image_has_registration_ = own;
  image_is_usable_ = own && epoch_durable_;
  const ImageChange change{image, delta, own, image_is_usable_};
  parts_.list.run(&BrokerPart::before_replicas, change);
  log_dirs().apply(image, delta, epoch_, image_is_usable_);
  if (own && is_decommissioned(image)) {
    LOG(INFO) << "stopping: broker " << config_.node << " has been decommissioned";
    return close_connections();
  }
  parts_.list.run(&BrokerPart::image_changed, change);
  if (is_serving()) listeners_.image_changed(image, delta);
}

bool Broker::is_decommissioned(const metadata::Image& image) {
  return image.broker(config_.node) == nullptr &&
         metadata::is_retired_directory(image, config_.node,
                                        log_dirs().online().front()->storage().id());
}

void Broker::replicas_opened(const metadata::Delta& delta) {
  if (phase_ == Phase::kEnded) return;
  const ImageChange change{session().acting_image(), delta, /*has_registration=*/true,
                           /*is_usable=*/true};
  parts_.list.run(&BrokerPart::image_changed, change);
}

void Broker::when_replicas_open(Task then) {
  if (!epoch_durable_) return awaiting_epoch_.push_back(std::move(then));
  log_dirs().when_replicas_applied(std::move(then));
}

void Broker::fenced(bool fenced) {
  fenced_ = fenced;
  if (phase_ == Phase::kCaughtUp && !fenced) {
    phase_ = Phase::kServing;
    for (size_t i = 0; i < endpoints().size(); ++i) {
      LOG(INFO) << "broker " << config_.node << " serves " << config_.listeners[i].name << " at "
                << endpoints()[i] << " in cluster " << cluster_id();
    }
    listeners_.check_advertised_addresses(session().image());
    events_.serving();
  } else if (phase_ == Phase::kServing) {
    LOG(WARNING) << (fenced ? "this broker was fenced: the controller received no heartbeat in "
                              "time; its partitions have new leaders"
                            : "this broker is no longer fenced");
  }
}

void Broker::proposal_answered(const partition::InSyncProposal& proposal, kafka::ErrorCode error) {
  if (const auto replica = log_dirs().find(proposal.partition)) {
    replica->proposal_answered(proposal, error);
  }
}

void Broker::refused(absl::Status why) {
  if (epoch_ == kNoBrokerEpoch && phase_ == Phase::kStarting) {
    // Nothing was served or replicated. Stop cleanly, so that the start after a configuration fix
    // need not scan the logs.
    const absl::Status kept = log_dirs().close();
    LOG_IF(WARNING, !kept.ok()) << "the next start will recover all logs: " << kept.message();
  }
  end(std::move(why));
}

// ---- Once a second ----

void Broker::tick() {
  if (is_stopping()) return;
  const Instant now = seams_.metadata_loop.now();
  const bool has_stood_still =
      now - std::exchange(ticked_, now) > kTick + config_.flush_lag_max / 2;
  // First, so that no part gives more work to a disk that has failed.
  absl::Status trouble = log_dirs().watch(seams_.was_busy() || has_stood_still);
  if (!trouble.ok()) return end(std::move(trouble));
  parts_.list.run(&BrokerPart::tick);
  tick_timer_.after(kTick, [this] { tick(); });
}

// ---- End ----

void Broker::stop() {
  if (is_stopping()) return;
  const bool relieve = phase_ == Phase::kServing;
  phase_ = Phase::kStopping;
  LOG(INFO) << "stopping" << (relieve ? ": requesting a controlled shutdown" : "");
  if (!relieve) return close_connections();
  const auto give_up = [this] {
    LOG(WARNING) << "controlled shutdown timed out; stopping anyway";
    close_connections();
  };
  const Duration limit = config_.controlled_shutdown_limit;
  if (session().attached() || limit <= kElectionWait) {
    stop_timer_.after(limit, give_up);
  } else {
    stop_timer_.after(kElectionWait, [this, give_up, limit] {
      if (!session().attached()) return give_up();
      stop_timer_.after(limit - kElectionWait, give_up);
    });
  }
  session().want_shutdown();
}

void Broker::may_shut_down() {
  if (phase_ == Phase::kStopping) close_connections();
}

// The logs close last: a request on an open connection could still append to them.
void Broker::close_connections() {
  if (phase_ == Phase::kEnded) return;
  stop_timer_.cancel();
  phase_ = Phase::kEnded;
  parts_.list.run(&BrokerPart::resign);
  parts_.list.run(&BrokerPart::stop);
  parts_.server->stop(seams_.metadata_loop, tasks_.guard([this] { close_logs(); }));
}

void Broker::close_logs() {
  absl::Status status = log_dirs().close();
  if (!status.ok()) LOG(ERROR) << "not a clean stop: " << status;
  session().stop();
  events_.ended(std::move(status));
}

void Broker::end(absl::Status why) {
  if (phase_ == Phase::kEnded) return;
  phase_ = Phase::kEnded;
  parts_.list.run(&BrokerPart::stop);
  LOG(ERROR) << "broker " << config_.node << " ends: " << why.message();
  events_.ended(std::move(why));
}

}  // namespace barnabas::broker
