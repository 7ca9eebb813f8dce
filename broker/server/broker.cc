#include "broker/server/broker.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/config/self_check.h"
#include "broker/config/topic_defaults.h"
#include "broker/mirror/service.h"
#include "broker/quota/quotas.h"
#include "broker/registry/service/service.h"
#include "broker/server/listener_conditions.h"
#include "broker/share/service/service.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "metadata/advertised.h"
#include "metadata/default_layers.h"
#include "metadata/delegation_tokens.h"
#include "metadata/retired_brokers.h"
#include "security/acl/authorizer.h"
#include "security/sasl/authenticator.h"
#include "security/sasl/node_login.h"

namespace barnabas::broker {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
constexpr Duration kOfferTime = std::chrono::seconds(2);
// How long a stopping broker looks for an active controller: one election at the default timeout.
constexpr Duration kElectionWait = std::chrono::seconds(2);
constexpr int kOffersPerWarning = 60;

}  // namespace

Broker::Broker(BrokerConfig config, BrokerSeams seams, BrokerEvents events,
               std::string reachable_host)
    : config_(std::move(config)),
      seams_(std::move(seams)),
      events_(std::move(events)),
      reachable_host_(std::move(reachable_host)),
      random_(seams_.random.fork("broker")) {
  CHECK_EQ(config_.authorizer.enabled, seams_.authorizer != nullptr);
  for (const ListenerConfig& listener : config_.listeners) {
    CHECK_EQ(uses_sasl(listener.protocol),
             seams_.authenticator != nullptr &&
                 seams_.authenticator->settings().listeners.contains(listener.name));
  }
  options_.self = config_.node;
  options_.auto_create_topics = config_.auto_create_topics;
  options_.delete_topics = config_.delete_topics;
  options_.access = config_.authorizer;
  options_.brokers_use_plaintext = inter_broker_protocol(config_) == SecurityProtocol::kPlaintext;
  raise_listener_conditions(config_, *seams_.conditions);
  options_.broker_logins = {config_.logins_may_be_brokers, config_.inter_broker_listener, ""};
  dialer_.conditions = seams_.conditions;
  if (config_.broker_login.has_value()) {
    options_.broker_logins.principal = "User:" + config_.broker_login->user;
    dialer_.login = std::make_shared<sasl::Login>(*config_.broker_login);
  }
  if (config_.controller_login.has_value()) {
    login_transport_ = std::make_unique<sasl::NodeLoginTransport>(
        seams_.transport,
        sasl::NodeLoginOptions{*config_.controller_login, seams_.conditions, [this] {
                                 return config_.authorizer.strict ||
                                        config_.controller_tls.has_value();
                               }});
  }
  options_.advertise_reached = config_.advertised.empty();
  options_.host = config_.host;
  for (const ListenerConfig& listener : config_.listeners) {
    const std::string& host = listener.bind.host;
    if (host.empty() || host == "0.0.0.0" || host == "::") continue;
    options_.single_address_listeners.push_back(listener.name);
  }
  options_.advertised_map = config_.advertised_map;
  options_.registry = config_.registry;
  options_.fetch_max_bytes = config_.fetch_max_bytes;
  options_.rack_aware_fetch = config_.rack_aware_fetch;
  options_.file = config_.file;
  options_.topic_defaults = config_.topic_defaults;
  options_.chosen = {{"num.network.threads", std::to_string(config_.network_threads)},
                     {"broker.id", std::to_string(config_.node.value())},
                     {"node.id", std::to_string(config_.node.value())},
                     {"inter.broker.listener.name", config_.inter_broker_listener},
                     {"log.dir", config_.directory},
                     {"log.dirs", absl::StrJoin(config_.directories(), ",")}};
}

Broker::~Broker() {
  seams_.metadata_loop.cancel(tick_timer_);
  seams_.metadata_loop.cancel(stop_timer_);
  // Destroy the server before the parts that its request handlers use.
  server_.reset();
}

absl::StatusOr<std::unique_ptr<Broker>> Broker::start(BrokerConfig config, BrokerSeams seams,
                                                      BrokerEvents events,
                                                      std::string reachable_host) {
  std::unique_ptr<Broker> broker(new Broker(std::move(config), std::move(seams), std::move(events),
                                            std::move(reachable_host)));
  // Check the ports first, so that a port conflict leaves the directory and its clean-shutdown
  // marker untouched.
  RETURN_IF_ERROR(broker->check_listeners());
  RETURN_IF_ERROR(broker->open_directories());
  broker->make_parts();
  RETURN_IF_ERROR(broker->open_listeners(/*chosen_by_kernel=*/true));
  RETURN_IF_ERROR(broker->volumes_.recover(*broker->random_));
  broker->session_->start(broker->registered_listeners());
  broker->tick();
  return broker;
}

// ---- Start ----

absl::Status Broker::open_directories() {
  std::vector<DiskSeams> disks = {{seams_.disk, seams_.disk_loop, seams_.background_loop,
                                   seams_.files_loop, seams_.upkeep_loop}};
  std::ranges::copy(seams_.more_disks, std::back_inserter(disks));
  RETURN_IF_ERROR(volumes_.open(disks, *random_));
  options_.cluster_id = volumes_.cluster_id();
  for (const Volume* volume : volumes_.online()) {
    if (seams_.io_can_write) volume->log().flusher().serve(seams_.io_loops);
  }
  return absl::OkStatus();
}

// Tries each fixed port, to report a conflict before this broker registers. These listeners open
// only when the broker can serve, and refuse connections until then (S12: this incarnation must not
// accept a probe for the previous one). Listeners on port 0 open earlier, because the registration
// needs their ports.
absl::Status Broker::check_listeners() {
  for (const ListenerConfig& listener : config_.listeners) {
    endpoints_.push_back(listener.bind);
    if (listener.bind.port == 0) continue;
    auto trial =
        seams_.transport.listen(listener.bind, {Channel::kKafka, Channel::kFetch, Channel::kReport},
                                seams_.io_loops, [](Channel, LinkPtr) {});
    if (!trial.ok()) return annotate(trial.status(), absl::StrCat("listener ", listener.name));
  }
  return absl::OkStatus();
}

// ---- Session events ----

absl::Status Broker::registered(const std::string& cluster_id, BrokerEpoch epoch) {
  epoch_ = epoch;
  image_is_usable_ = false;
  // Writes nothing: it only refuses the directory of another cluster.
  for (const Volume* volume : volumes_.online()) {
    storage::DataDirectory& data = volume->log().data();
    if (!data.identity().cluster_id.empty()) RETURN_IF_ERROR(data.join_cluster(cluster_id));
  }
  options_.cluster_id = cluster_id;
  volumes_.write_epoch(cluster_id, epoch, std::bind_front(&Broker::epoch_written, this));
  return absl::OkStatus();
}

// S10: no replica acts in this epoch until it is durable. Heartbeats have gone out meanwhile.
void Broker::epoch_written(const absl::Status& status) {
  if (!status.ok()) return end(status);
  epoch_durable_ = true;
  if (image_has_registration_) {
    metadata::Delta everything;
    everything.whole = true;
    image_changed(session_->image(), everything, /*own=*/true);
  }
  for (Task& then : std::exchange(awaiting_epoch_, {})) when_replicas_open(std::move(then));
}

void Broker::controllers_changed(const std::vector<Endpoint>& controllers) {
  // A failure only warns: the list matters only after a restart with an outdated configuration.
  for (Volume* volume : volumes_.online()) {
    volume->files().run([volume, controllers]() -> Task {
      const absl::Status kept = volume->log().data().set_controllers(controllers);
      LOG_IF(WARNING, !kept.ok()) << "cannot keep where the controllers are: " << kept.message();
      return [] {};
    });
  }
}

void Broker::update_logins(const metadata::Image& image, const metadata::Delta& delta) {
  sasl::TokenStore& tokens = seams_.authenticator->delegation_tokens();
  if (delta.whole || !image_has_registration_) {
    seams_.authenticator->replace_users(image.users(), options_.cluster_id);
    tokens.replace(metadata::all_tokens(image));
  } else {
    seams_.authenticator->update_users(image.users(), delta.users);
    for (const auto& [type, id] : delta.configs) {
      if (type != metadata::ResourceType::kDelegationToken) continue;
      tokens.update(id, metadata::find_token(image, id));
    }
  }
  tokens.expire(session_->checked_clock()->expiry_time().value_or(kBeforeAnyExpiry));
}

void Broker::image_changed(const metadata::Image& image, const metadata::Delta& delta, bool own) {
  if (phase_ == Phase::kEnded) return;
  if (own && seams_.authenticator != nullptr) update_logins(image, delta);
  runtime_->image_changed(image, delta);
  tier_->set_copy_rate(runtime_->current().tier.copy_bytes_per_second);
  if (metadata::affects(delta, metadata::ResourceType::kClientMetrics)) {
    telemetry_->set_subscriptions(metadata::client_metrics_subscriptions(image));
  }
  image_has_registration_ = own;
  // An image from before this registration may lack ACLs.
  if (own && seams_.authorizer != nullptr) seams_.authorizer->publish(image.acls());
  image_is_usable_ = own && epoch_durable_;
  for (Volume* volume : volumes_.online()) {
    if (image_is_usable_) volume->record_level(image);
  }
  registry_->image_changed(image, delta);
  partitions_->apply(image, delta, epoch_, image_is_usable_);
  if (image_is_usable_) log_reporter_.image_changed(image, delta);
  if (image_is_usable_) tier_->image_changed(*partitions_, image, delta);
  if (own && image.broker(config_.node) == nullptr &&
      metadata::is_retired_directory(image, config_.node, volumes_.online().front()->log().id())) {
    LOG(INFO) << "stopping: broker " << config_.node << " has been decommissioned";
    return close_connections();
  }
  for (Volume* volume : volumes_.online()) {
    if (!image_is_usable_) break;
    volume->catalog().image_changed(image, delta);
    volume->seen_metadata().set(image.history().newest());
  }
  groups_->image_changed(image, delta, image_is_usable_);
  quotas_->image_changed(image, delta);
  transactions().image_changed(image, delta, image_is_usable_);
  shares_->image_changed(image, delta, image_is_usable_);
  if (image_is_usable_) mirrors_->image_changed(image, delta);
  if (delta.whole || delta.features ||
      (!delta.configs.empty() && delta.configs.rbegin()->first != metadata::ResourceType::kTopic)) {
    defaults_due_ = true;
    if (phase_ == Phase::kServing) offer_defaults([] {});
  }
  const std::pair own_settings{metadata::ResourceType::kBroker,
                               std::to_string(config_.node.value())};
  if (phase_ == Phase::kServing && (delta.whole || delta.configs.contains(own_settings))) {
    const std::string* setting = metadata::advertised_setting(image, config_.node);
    if (advertised_ == (setting == nullptr ? "" : *setting)) return;
    LOG_IF(INFO, setting == nullptr) << "clients are told again what the file says, or auto finds";
    check_advertised_addresses(image);
  }
}

void Broker::check_advertised_addresses(const metadata::Image& image) {
  BrokerConfig told = config_;
  const std::string* setting = metadata::advertised_setting(image, config_.node);
  advertised_ = setting == nullptr ? std::string() : *setting;
  if (setting != nullptr) {
    LOG(INFO) << "clients are told that this broker is at " << *setting
              << ", which was set while it ran and goes before its file";
    told.advertised = metadata::read_advertised(*setting);
  }
  check_advertised(told, seams_.transport, seams_.metadata_loop);
}

void Broker::when_replicas_open(Task then) {
  if (!epoch_durable_) return awaiting_epoch_.push_back(std::move(then));
  partitions_->when_settled(std::move(then));
}

void Broker::caught_up() {
  if (phase_ != Phase::kStarting) return;
  phase_ = Phase::kCaughtUp;
  // Publish before the first client connects, so that no topic is created with other defaults. The
  // broker serves even if publishing fails.
  offer_defaults([this] { serve(); });
}

void Broker::offer_defaults(Task then) {
  defaults_due_ = false;
  std::vector<std::string> shadowed = shadowed_lines(session_->image(), config_);
  for (const std::string& line : shadowed) {
    LOG_IF(WARNING, std::find(shadowed_.begin(), shadowed_.end(), line) == shadowed_.end()) << line;
  }
  shadowed_ = std::move(shadowed);
  seams_.conditions->set(Condition::kTopicDefaultOverridden, "", absl::StrJoin(shadowed_, "; "));
  auto request = publish_topic_defaults(session_->image(), config_);
  if (!request.has_value()) {
    seams_.conditions->set(Condition::kTopicDefaultsNotInForce, "", "");
    return then();
  }
  session_->admin(
      *std::move(request), kOfferTime,
      [this, then = std::move(then)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        std::string error(answer.ok() ? answer->error().message() : answer.status().message());
        if (answer.ok()) {
          for (const auto& one : answer->alter_configs().resources())
            error += one.error().message();
        }
        seams_.conditions->set(Condition::kTopicDefaultsNotInForce, "", error);
        if (!error.empty()) {
          LOG_EVERY_N(WARNING, kOffersPerWarning)
              << "cannot publish the topic defaults in this broker's file, retrying: " << error;
          defaults_due_ = true;
        }
        then();
      });
}

void Broker::serve() {
  if (phase_ != Phase::kCaughtUp) return;
  absl::Status status = open_listeners(/*chosen_by_kernel=*/false);
  if (!status.ok()) return end(std::move(status));
  registry_->serve();
  server_->open();
  for (Volume* volume : volumes_.online()) volume->serve();
  session_->set_ready();
}

absl::Status Broker::open_listeners(bool chosen_by_kernel) {
  for (size_t i = 0; i < config_.listeners.size(); ++i) {
    if ((config_.listeners[i].bind.port == 0) != chosen_by_kernel) continue;
    const std::string& name = config_.listeners[i].name;
    const bool for_brokers = config_.listeners.size() > 1 && name == config_.inter_broker_listener;
    auto endpoint = server_->listen(name, config_.listeners[i].bind, for_brokers,
                                    config_.listeners[i].protocol);
    if (!endpoint.ok()) return annotate(endpoint.status(), absl::StrCat("listener ", name));
    endpoints_[i] = *endpoint;
  }
  return absl::OkStatus();
}

void Broker::fenced(bool fenced) {
  fenced_ = fenced;
  if (phase_ == Phase::kCaughtUp && !fenced) {
    phase_ = Phase::kServing;
    for (size_t i = 0; i < endpoints_.size(); ++i) {
      LOG(INFO) << "broker " << config_.node << " serves " << config_.listeners[i].name << " at "
                << endpoints_[i] << " in cluster " << options_.cluster_id;
    }
    check_advertised_addresses(session_->image());
    events_.serving();
  } else if (phase_ == Phase::kServing) {
    LOG(WARNING) << (fenced ? "this broker was fenced: the controller had not heard of it in time; "
                              "its leaderships have moved"
                            : "this broker is no longer fenced");
  }
}

void Broker::proposal_answered(const partition::InSyncProposal& proposal, kafka::ErrorCode error) {
  if (const auto replica = partitions_->find(proposal.partition)) {
    replica->proposal_answered(proposal, error);
  }
}

void Broker::refused(absl::Status why) {
  if (epoch_ == kNoBrokerEpoch && phase_ == Phase::kStarting) {
    // Nothing was served or replicated. Stop cleanly, so that the start after a configuration fix
    // need not scan the logs.
    const absl::Status kept = volumes_.close();
    LOG_IF(WARNING, !kept.ok()) << "the next start looks through all logs: " << kept.message();
  }
  end(std::move(why));
}

// ---- Once a second ----

void Broker::tick() {
  if (phase_ == Phase::kStopping || phase_ == Phase::kEnded) return;
  const Instant now = seams_.metadata_loop.now();
  const bool has_stood_still =
      now - std::exchange(ticked_, now) > kTick + config_.flush_lag_max / 2;
  absl::Status trouble = volumes_.watch(seams_.was_busy() || has_stood_still);
  if (!trouble.ok()) return end(std::move(trouble));
  if (defaults_due_ && phase_ == Phase::kServing) offer_defaults([] {});
  if (image_is_usable_ && partitions_->lacks_replicas()) {
    partitions_->apply(session_->image(), {}, epoch_, /*registered=*/true);
  }
  for (Volume* volume : volumes_.online()) {
    if (image_is_usable_) volume->record_level(session_->image());
  }
  session_->tick();
  partitions_->tick();
  shares_->tick();
  tier_->tick();
  runtime_->tick();
  telemetry_->expire(now);
  if (seams_.authenticator != nullptr) {
    seams_.authenticator->delegation_tokens().expire(
        session_->checked_clock()->expiry_time().value_or(kBeforeAnyExpiry));
  }
  for (Volume* volume : volumes_.online()) volume->maintain();
  tick_timer_ = seams_.metadata_loop.after(kTick, [this] { tick(); });
}

// ---- End ----

void Broker::stop() {
  if (phase_ == Phase::kStopping || phase_ == Phase::kEnded) return;
  const bool relieve = phase_ == Phase::kServing;
  phase_ = Phase::kStopping;
  LOG(INFO) << "stopping" << (relieve ? ": asking the controller to move leaderships away" : "");
  if (!relieve) return close_connections();
  const auto give_up = [this] {
    LOG(WARNING) << "the controller has not let this broker go in time; stopping all the same";
    close_connections();
  };
  const Duration limit = config_.controlled_shutdown_limit;
  if (session_->attached() || limit <= kElectionWait) {
    stop_timer_ = seams_.metadata_loop.after(limit, give_up);
  } else {
    stop_timer_ = seams_.metadata_loop.after(kElectionWait, [this, give_up, limit] {
      if (!session_->attached()) return give_up();
      stop_timer_ = seams_.metadata_loop.after(limit - kElectionWait, give_up);
    });
  }
  session_->want_shutdown();
}

void Broker::may_shut_down() {
  if (phase_ == Phase::kStopping) close_connections();
}

void Broker::close_connections() {
  if (phase_ == Phase::kEnded) return;
  seams_.metadata_loop.cancel(stop_timer_);
  phase_ = Phase::kEnded;
  groups_->stop();
  transactions_->stop();
  shares_->stop();
  registry_->stop();
  mirrors_->stop();
  tier_->stop();
  volumes_.stop();
  server_->stop(seams_.metadata_loop, [this, alive = std::weak_ptr<char>(alive_)] {
    if (alive.lock() != nullptr) close_logs();
  });
}

void Broker::close_logs() {
  absl::Status status = volumes_.close();
  if (!status.ok()) LOG(ERROR) << "not a clean stop: " << status;
  session_->stop();
  events_.ended(std::move(status));
}

void Broker::end(absl::Status why) {
  if (phase_ == Phase::kEnded) return;
  phase_ = Phase::kEnded;
  registry_->stop();
  mirrors_->stop();
  tier_->stop();
  volumes_.stop();
  LOG(ERROR) << "broker " << config_.node << " ends: " << why.message();
  events_.ended(std::move(why));
}

}  // namespace barnabas::broker
