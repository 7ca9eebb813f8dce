// Broker: creates its parts and connects them.

#include <utility>

#include "broker/partition/size_reporter.h"
#include "broker/quota/quotas.h"
#include "broker/scrub/broker_peers.h"
#include "broker/server/broker.h"
#include "broker/server/recovery.h"
#include "broker/share/service/service.h"
#include "common/version.h"
#include "metadata/feature_levels.h"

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

void Broker::make_parts() {
  // The parts depend on each other in a cycle: replicas propose ISR changes through the session,
  // and the session's image updates the replicas. Only this function wires that cycle.
  const storage::DataDirectory& data = directory_->data();
  partition::DiskState* const disk = &directory_->state();
  SessionOptions session;
  session.controllers = config_.controllers;
  session.learned_controllers = data.controllers();
  session.self = config_.node;
  session.incarnation = Uuid::make(*random_);
  session.cluster_id = data.identity().cluster_id;
  session.rack = config_.rack;
  session.host_name = config_.host.name;
  session.directories = {data.identity().directory_id};
  session.last_epoch = data.last_broker_epoch();
  session.clean_stop = data.was_clean();
  session.software = kVersion;
  session.has_tiered_store = seams_.tier.objects != nullptr;
  session.conditions = seams_.conditions;
  session.inventory = [this](proto::Inventory& out) {
    take_inventory(*partitions_, out);
    catalog_.add_to(out);
  };
  session.attached = [this] {
    partitions_->size_reporter()->restart();
    log_reporter_.restart();
  };
  session.urgent = [this] { return log_reporter_.has_reports(); };
  session.describe = [guesses = options_.guesses, unreached = options_.unreached, disk, this,
                      begun = seams_.metadata_loop.now(),
                      clock = &seams_.metadata_loop.clock()](proto::Heartbeat& out) {
    out.set_uptime_ms(
        std::chrono::duration_cast<std::chrono::milliseconds>(clock->now() - begun).count());
    out.set_disk_free_bytes(static_cast<int64_t>(disk->free_bytes.load()));
    out.set_disk_total_bytes(static_cast<int64_t>(disk->total_bytes.load()));
    out.set_disk_full(disk->full.load());
    out.set_kept_replicas(disk->kept_replicas.load());
    if (metadata::is_finalized(session_->image(), metadata::Level::kBrokerReports)) {
      out.set_disk_wait_ms(disk->wait_ms.load());
      if (scrubber_ != nullptr) {
        for (auto& range : scrubber_->report().ranges()) *out.add_damaged() = std::move(range);
      }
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
  if (Executor* loop = seams_.background_loop) {
    scrubber_ = std::make_unique<scrub::Scrubber>(
        scrub::ScrubOptions{config_.scrub_bytes_per_second, config_.scrub_interval}, seams_.disk,
        std::make_unique<scrub::BrokerPeers>(config_.node, *session_, dialer_, *loop,
                                             config_.inter_broker_listener),
        *loop);
  }
  tier_ = std::make_unique<tier::Service>(
      tier::Service::Parts{
          config_.node, config_.tier, options_.cluster_id, seams_.tier, seams_.metadata_loop,
          *seams_.conditions, *disk,
          [this](proto::ChangeTiers changes) { session_->change_tiers(std::move(changes)); }},
      *random_);
  partition::PartitionsOptions partitions{
      partition::PartitionEnvironment{config_.node, seams_.metadata_loop.clock(),
                                      directory_->flusher(), *session_},
      config_.inter_broker_listener};
  partitions.environment.replica_lag_max = config_.replica_lag_max;
  partitions.environment.flush_lag_max = config_.flush_lag_max;
  partitions.environment.unflushed_bytes_max = config_.unflushed_bytes_max;
  partitions.environment.producer_expiry = config_.producer_expiry;
  partitions.environment.disk_room = &disk->room;
  partitions.environment.damage = scrubber_.get();
  partitions.environment.disk = &seams_.disk;
  partitions.environment.tier_loader = &tier_->loader();
  partitions.environment.tier_starts = tier_.get();
  partitions.environment.tail_kept = &disk->tail_kept;
  partitions.environment.transactions_enabled = &recorded_level_.transactions();
  partitions.environment.rescan_bytes =
      config_.rescan_bytes.value_or(partitions.environment.rescan_bytes);
  const size_t quiet_rechecks = config_.quiet_rechecks.value_or(partitions.quiet_rechecks);
  partitions.quiet_rechecks = quiet_rechecks;
  partitions.fetch_wait = config_.replica_fetch_wait;
  partitions.fetch_bytes = config_.replica_fetch_bytes;
  partitions.fetch_response_bytes = config_.replica_fetch_response_bytes;
  partitions.retention_check = config_.retention_check;
  partitions.topic_defaults = config_.topic_defaults;
  partitions.stray_keep = config_.stray_keep;
  partitions.background = config_.compaction ? seams_.background_loop : nullptr;
  partitions.compaction_pause = config_.compaction_pause;
  partitions.compaction_bytes_per_second = config_.compaction_bytes_per_second;
  partitions.compaction_keys_bytes = config_.compaction_keys_bytes;
  partitions.lost_leaders = &lost_leaders_;
  partitions.conditions = seams_.conditions;
  partitions.recovery = seams_.recovery;
  partitions.files = seams_.files_loop;
  partitions.upkeep = seams_.upkeep_loop;
  partitions.opened = [this](const metadata::Delta& delta) {
    if (phase_ == Phase::kEnded) return;
    log_reporter_.image_changed(session_->image(), delta);
    tier_->image_changed(*partitions_, session_->image(), delta);
    groups_->image_changed(session_->image(), delta, /*registered=*/true);
    transactions().image_changed(session_->image(), delta, /*registered=*/true);
    shares_->image_changed(session_->image(), delta, /*registered=*/true);
  };
  partitions_ = partition::Partitions::make(std::move(partitions), *directory_, dialer_,
                                            seams_.metadata_loop, seams_.io_loops, *random_);
  fetch_sessions_ = std::make_unique<api::FetchSessions>(config_.fetch_session_slots, kSessionIdle,
                                                         quiet_rechecks, *random_, seams_.memory);
  producer_ids_ = std::make_unique<api::ProducerIds>(*session_);
  auto_creation_ = std::make_unique<api::AutoCreation>(*session_);
  group::CoordinatorOptions groups = group_options(config_);
  groups.runner.shard.memory = seams_.memory;
  groups_ = std::make_unique<group::Coordinator>(groups, *session_, *partitions_, seams_.io_loops,
                                                 *random_, config_.topic_defaults);
  remote_offsets_ = std::make_shared<RemoteOffsets>(config_.node, dialer_, seams_.metadata_loop,
                                                    config_.inter_broker_listener);
  if (!seams_.read_loops.empty()) readers_ = std::make_unique<api::ReaderPool>(seams_.read_loops);
  services_ = std::make_unique<api::Services>(api::Services{
      options_, *session_, *partitions_, seams_.metadata_loop.clock(), *fetch_sessions_,
      *producer_ids_, *auto_creation_, *disk, metrics_, lost_leaders_, *groups_, readers_.get()});
  services_->authorizer = seams_.authorizer;
  services_->authenticator = seams_.authenticator;
  services_->audit = seams_.audit;
  services_->memory = seams_.memory;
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
  network::ConnectionLimits limits;
  limits.inline_request_bytes = config_.inline_request_bytes.value_or(limits.inline_request_bytes);
  server_ =
      std::make_unique<network::Server>(seams_.transport, seams_.io_loops, *services_, limits);
}

}  // namespace barnabas::broker
