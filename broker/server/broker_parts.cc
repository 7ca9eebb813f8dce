// Broker: creates its parts and connects them.

#include <utility>

#include "broker/mirror/service.h"
#include "broker/partition/size_reporter.h"
#include "broker/partition/throttles.h"
#include "broker/quota/quotas.h"
#include "broker/registry/service/service.h"
#include "broker/server/broker.h"
#include "broker/share/service/service.h"
#include "common/version.h"
#include "metadata/feature_levels.h"
#include "storage/log/resources.h"

namespace barnabas::broker {
namespace {

constexpr Duration kSessionIdle = std::chrono::minutes(2);
constexpr size_t kMaxGuessesPerHeartbeat = 8;    // in each heartbeat
constexpr size_t kMaxUnreachedPerHeartbeat = 4;  // likewise

group::CoordinatorOptions group_options(const BrokerConfig& config) {
  group::CoordinatorOptions out;
  out.self = config.node;
  out.topic.partitions = config.offsets_partitions;
  out.topic.replication = config.offsets_replication;
  out.topic.segment_bytes = config.offsets_segment_bytes;
  out.runner.commit_timeout = config.offsets_commit_timeout;
  out.runner.skips_bad_records = config.skip_bad_records;
  group::Options& shard = out.runner.shard;
  shard.initial_rebalance_delay = config.group_initial_rebalance_delay;
  shard.min_session_timeout_ms =
      static_cast<int32_t>(config.group_min_session_timeout / std::chrono::milliseconds(1));
  shard.max_session_timeout_ms =
      static_cast<int32_t>(config.group_max_session_timeout / std::chrono::milliseconds(1));
  shard.max_group_size = static_cast<size_t>(config.group_max_size);
  shard.offset_metadata_max_bytes = static_cast<size_t>(config.offset_metadata_max_bytes);
  shard.offsets_retention =
      std::chrono::duration_cast<std::chrono::milliseconds>(config.offsets_retention);
  shard.retention_check_interval = config.offsets_retention_check;
  return out;
}

}  // namespace

void Broker::make_session() {
  const partition::DiskState* const disk = &volumes_.state();
  SessionOptions session;
  session.controllers = config_.controllers;
  session.learned_controllers = volumes_.newest().log().data().controllers();
  session.self = config_.node;
  session.incarnation = Uuid::make(*random_);
  session.cluster_id = volumes_.cluster_id();
  session.rack = config_.rack;
  session.host_name = config_.host.name;
  session.directories = [this](proto::Register& out) { volumes_.add_to(out); };
  session.software = kVersion;
  session.has_tiered_store = seams_.tier.objects != nullptr;
  session.conditions = seams_.conditions;
  session.inventory = [this](proto::Inventory& out) { volumes_.add_to(out); };
  session.attached = [this] {
    partitions_->size_reporter()->restart();
    log_reporter_.restart();
  };
  session.urgent = [this] { return log_reporter_.has_reports() || partitions_->is_urgent(); };
  session.describe = [guesses = options_.guesses, unreached = options_.unreached, disk, this,
                      begun = seams_.metadata_loop.now(),
                      clock = &seams_.metadata_loop.clock()](proto::Heartbeat& out) {
    out.set_uptime_ms(
        std::chrono::duration_cast<std::chrono::milliseconds>(clock->now() - begun).count());
    volumes_.add_space_to(out);
    partitions_->add_to(out);
    out.set_kept_replicas(disk->kept_replicas.load());
    if (metadata::is_finalized(session_->image(), metadata::Level::kBrokerReports)) {
      out.set_disk_wait_ms(disk->wait_ms.load());
      scrub::DamageReport damage;
      volumes_.add_damage_to(damage);
      for (auto& range : damage.ranges()) *out.add_damaged() = std::move(range);
    }
    if (metadata::is_finalized(session_->image(), metadata::Level::kReassignments)) {
      partitions_->size_reporter()->add_to(out);
    }
    if (metadata::is_finalized(session_->image(), metadata::Level::kVerifiedData)) {
      out.set_kept_tails(disk->kept_tails.load());
      seams_.conditions->add_to(*out.mutable_conditions());
      log_reporter_.add_to(out, session_->image(), *partitions_);
    }
    out.set_tier_owner(tier_->found_owner());
    for (std::string& host : unreached->unreached(kMaxUnreachedPerHeartbeat, clock->now())) {
      out.add_unreached(std::move(host));
    }
    for (api::Guess& guess : guesses->first(kMaxGuessesPerHeartbeat)) {
      proto::ToldAddress& told = *out.add_told();
      told.set_listener(std::move(guess.listener));
      told.set_network(std::move(guess.network));
      told.set_address(std::move(guess.told));
      told.set_reason(std::move(guess.reason));
    }
  };

  session_ = std::make_unique<Session>(std::move(session),
                                       login_transport_ ? *login_transport_ : seams_.transport,
                                       seams_.metadata_loop, *random_, *this);
}

void Broker::make_replicas() {
  // The limits on descriptors, memory and rates hold for all directories together.
  const auto count = static_cast<int>(volumes_.online().size());
  const auto options = [this, resources = std::make_shared<storage::LogResources>(),
                        throttles = std::make_shared<partition::Throttles>(config_.node),
                        sizes = std::make_shared<partition::SizeReporter>(count)](
                           storage::FlushScheduler& flusher, partition::Proposer& proposer) {
    partition::PartitionsOptions partitions{
        partition::PartitionEnvironment{config_.node, *session_->checked_clock(), flusher,
                                        proposer},
        config_.inter_broker_listener};
    partitions.environment.replica_lag_max = config_.replica_lag_max;
    partitions.environment.flush_lag_max = config_.flush_lag_max;
    partitions.environment.unflushed_bytes_max = config_.unflushed_bytes_max;
    partitions.environment.upkeep = runtime_->upkeep();
    partitions.environment.features = {&tier_->feature(), &mirror_feature_};
    partitions.environment.rescan_bytes =
        config_.rescan_bytes.value_or(partitions.environment.rescan_bytes);
    partitions.environment.log_options.resources = resources;
    partitions.throttles = throttles;
    partitions.sizes = sizes;
    partitions.quiet_rechecks = config_.quiet_rechecks.value_or(partitions.quiet_rechecks);
    partitions.fetch_wait = config_.replica_fetch_wait;
    partitions.fetch_bytes = config_.replica_fetch_bytes;
    partitions.fetch_response_bytes = config_.replica_fetch_response_bytes;
    partitions.retention_check = config_.retention_check;
    partitions.topic_defaults = config_.topic_defaults;
    partitions.stray_keep = config_.stray_keep;
    partitions.lost_leaders = &lost_leaders_;
    partitions.conditions = seams_.conditions;
    partitions.recovery = seams_.recovery;
    partitions.opened = [this](const metadata::Delta& delta) {
      if (phase_ == Phase::kEnded) return;
      log_reporter_.image_changed(session_->image(), delta);
      tier_->image_changed(*partitions_, session_->image(), delta);
      groups_->image_changed(session_->image(), delta, /*registered=*/true);
      transactions().image_changed(session_->image(), delta, /*registered=*/true);
      shares_->image_changed(session_->image(), delta, /*registered=*/true);
      mirrors_->image_changed(session_->image(), delta);
    };
    return partitions;
  };
  volumes_.make_parts({*session_, dialer_, seams_.io_loops, options},
                      {config_.node, seams_.metadata_loop, [this] { return session_->attached(); },
                       [this] { session_->heartbeat(); }},
                      *random_);
  partitions_.reset(&volumes_.replicas());
}

void Broker::make_registry() {
  registry_ = std::make_unique<registry::Service>(
      registry::Service::Parts{config_.node,
                               config_.registry,
                               config_.inter_broker_listener,
                               config_.skip_bad_records,
                               *session_,
                               *partitions_,
                               *groups_,
                               dialer_,
                               seams_.conditions,
                               {seams_.authorizer, *seams_.audit},
                               seams_.metadata_loop.clock(),
                               [this]() -> Executor& {
                                 return seams_.start_registry_loop ? seams_.start_registry_loop()
                                                                   : seams_.metadata_loop;
                               }},
      *random_);
}

void Broker::make_mirrors() {
  mirror::OpenAccess open = seams_.open_source;
  if (open == nullptr) {
    open = [this](const metadata::MirrorLink&, auto done) {
      done(mirror::Access{{std::shared_ptr<void>(), &seams_.transport}});
    };
  }
  const auto send = [this, alive = std::weak_ptr(alive_)](proto::BrokerMessage message) {
    seams_.metadata_loop.post([this, alive, message = std::move(message)] {
      if (!alive.expired()) session_->send(message);
    });
  };
  mirrors_ = std::make_unique<mirror::Service>(
      mirror::BrokerParts{*services_, config_.inter_broker_listener, dialer_,
                          *seams_.io_loops.front(), std::move(open), send},
      seams_.conditions, [this]() -> Executor& {
        return seams_.start_mirror_loop ? seams_.start_mirror_loop() : seams_.metadata_loop;
      });
}

// The parts depend on each other in a cycle: replicas propose ISR changes through the session,
// and the session's image updates the replicas. Only this file wires that cycle.
void Broker::make_parts() {
  runtime_ = std::make_unique<RuntimeSettings>(config_, seams_.network, *seams_.conditions,
                                               volumes_.online().size());
  make_session();
  tier_ = std::make_unique<tier::Service>(
      tier::Service::Parts{
          config_.node, config_.tier, options_.cluster_id, seams_.tier, seams_.metadata_loop,
          *seams_.conditions, volumes_.state(),
          [this](proto::ChangeTiers changes) { session_->change_tiers(std::move(changes)); }},
      *random_);
  make_replicas();
  const size_t quiet_rechecks = config_.quiet_rechecks.value_or(replication::kQuietRechecks);
  fetch_sessions_ = std::make_unique<api::FetchSessions>(config_.fetch_session_slots, kSessionIdle,
                                                         quiet_rechecks, *random_, seams_.memory);
  producer_ids_ = std::make_unique<api::ProducerIds>(*session_);
  auto_creation_ = std::make_unique<api::AutoCreation>(*session_);
  group::CoordinatorOptions groups = group_options(config_);
  groups.runner.shard.memory = seams_.memory;
  groups_ = std::make_unique<group::Coordinator>(groups, *session_, *partitions_, seams_.io_loops,
                                                 *random_, config_.topic_defaults);
  make_registry();
  remote_offsets_ = std::make_shared<RemoteOffsets>(config_.node, dialer_, seams_.metadata_loop,
                                                    config_.inter_broker_listener);
  if (!seams_.read_loops.empty()) readers_ = std::make_unique<api::ReaderPool>(seams_.read_loops);
  services_ = std::make_unique<api::Services>(
      api::Services{options_, *session_, *partitions_, *session_->checked_clock(), *fetch_sessions_,
                    *producer_ids_, *auto_creation_, volumes_.state(), *partitions_, metrics_,
                    lost_leaders_, *groups_, readers_.get()});
  services_->authorizer = seams_.authorizer;
  services_->authenticator = seams_.authenticator;
  services_->registry = registry_.get();
  services_->audit = seams_.audit;
  services_->memory = seams_.memory;
  services_->check_runtime_values = std::bind_front(&RuntimeSettings::check, runtime_.get());
  client_table_ = std::make_shared<clients::ClientTable>(seams_.metadata_loop.clock());
  telemetry_ =
      std::make_unique<clients::Telemetry>(config_.telemetry_max_bytes, random_->fork("telemetry"));
  services_->client_table = client_table_.get();
  services_->telemetry = telemetry_.get();
  if (seams_.worker_loop != nullptr) {
    worker_ = std::make_shared<FairRunner>(*seams_.worker_loop, FairRunner::Pace::kAllOfTheLoop);
    services_->worker = worker_.get();
  }
  quotas_ = std::make_shared<quota::Quotas>(config_.quota_burst);
  services_->quotas = quotas_.get();
  transactions_ = std::make_unique<transaction::Service>(config_.transactions, *services_, dialer_,
                                                         config_.inter_broker_listener,
                                                         seams_.io_loops, *random_);
  shares_ =
      std::make_unique<share::Service>(config_.shares, *services_, dialer_,
                                       config_.inter_broker_listener, seams_.io_loops, *random_);
  make_mirrors();
  network::ConnectionLimits limits;
  limits.inline_request_bytes = config_.inline_request_bytes.value_or(limits.inline_request_bytes);
  server_ =
      std::make_unique<network::Server>(seams_.transport, seams_.io_loops, *services_, limits);
}

}  // namespace barnabas::broker
