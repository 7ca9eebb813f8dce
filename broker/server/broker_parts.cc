#include "broker/server/broker_parts.h"

#include <absl/strings/str_join.h>

#include <utility>

#include "broker/api/auto_creation.h"
#include "broker/api/fetch_session.h"
#include "broker/api/producer_ids.h"
#include "broker/api/reader_pool.h"
#include "broker/clients/client_table.h"
#include "broker/clients/telemetry.h"
#include "broker/directories/reports.h"
#include "broker/group/coordinator.h"
#include "broker/health/health_monitor.h"
#include "broker/mirror/service.h"
#include "broker/quota/quotas.h"
#include "broker/registry/service/service.h"
#include "broker/server/listener_conditions.h"
#include "broker/server/log_reporter.h"
#include "broker/share/service/service.h"
#include "broker/transaction/service/service.h"
#include "common/limits/worker_pool.h"
#include "common/status.h"
#include "common/task_scope.h"
#include "common/version.h"
#include "metadata/default_layers.h"
#include "metadata/delegation_tokens.h"
#include "security/acl/authorizer.h"
#include "security/sasl/authenticator.h"
#include "security/sasl/node_login.h"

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

api::Options api_options(const BrokerConfig& config) {
  api::Options out;
  out.self = config.node;
  out.access = config.authorizer;
  out.brokers_use_plaintext = inter_broker_protocol(config) == SecurityProtocol::kPlaintext;
  out.broker_logins = {config.logins_may_be_brokers, config.inter_broker_listener, ""};
  if (config.broker_login.has_value()) {
    out.broker_logins.principal = "User:" + config.broker_login->user;
  }
  out.advertise_reached = config.advertised.empty();
  out.host = config.host;
  for (const ListenerConfig& listener : config.listeners) {
    const std::string& host = listener.bind.host;
    if (host.empty() || host == "0.0.0.0" || host == "::") continue;
    out.single_address_listeners.push_back(listener.name);
  }
  out.advertised_map = config.advertised_map;
  out.registry = config.registry;
  out.rack_aware_fetch = config.rack_aware_fetch;
  out.file = config.file;
  out.topic_defaults = config.topic_defaults;
  out.chosen = {{"num.network.threads", std::to_string(config.network_threads)},
                {"num.io.threads", std::to_string(config.worker_threads)},
                {"num.replica.fetchers", std::to_string(config.replica_fetchers)},
                {"broker.id", std::to_string(config.node.value())},
                {"node.id", std::to_string(config.node.value())},
                {"inter.broker.listener.name", config.inter_broker_listener},
                {"log.dir", config.directories.at(0)},
                {"log.dirs", absl::StrJoin(config.directories, ",")}};
  return out;
}

// ---- The parts ----

void add_clients(BrokerParts& broker) {
  Executor& loop = broker.seams.metadata_loop;
  broker.client_table = &broker.list.make<clients::ClientTable>(loop.clock());
  auto& telemetry = broker.list.make<clients::Telemetry>(broker.config.telemetry_max_bytes,
                                                         broker.random.fork("telemetry"));
  broker.telemetry = &telemetry;
  const auto subscribe = [&](const ImageChange& change) {
    if (!metadata::affects(change.delta, metadata::ResourceType::kClientMetrics)) return;
    telemetry.set_subscriptions(metadata::client_metrics_subscriptions(change.image));
  };
  broker.list.add({.before_replicas = subscribe, .tick = [&] { telemetry.expire(loop.now()); }});
}

absl::Status add_log_dirs(BrokerParts& broker) {
  const BrokerSeams& seams = broker.seams;
  auto& dirs = broker.list.make<directories::LogDirs>(broker.config, seams.disks,
                                                      seams.metadata_loop, *seams.conditions);
  broker.log_dirs = &dirs;
  RETURN_IF_ERROR(dirs.open(broker.random));
  broker.options.cluster_id = dirs.cluster_id();
  for (const directories::LogDir* dir : dirs.online()) {
    if (seams.io_can_write) dir->storage().flusher().serve(seams.io_loops);
  }
  return absl::OkStatus();
}

void add_runtime_settings(BrokerParts& broker) {
  auto& runtime = broker.list.make<RuntimeSettings>(broker.config, broker.options.settings,
                                                    broker.seams.network, *broker.seams.conditions,
                                                    broker.log_dirs->online().size());
  broker.runtime = &runtime;
  broker.list.add({
      .before_replicas =
          [&](const ImageChange& change) { runtime.image_changed(change.image, change.delta); },
      .tick = [&] { runtime.tick(); },
  });
}

Transport& controller_transport(BrokerParts& broker) {
  const BrokerConfig& config = broker.config;
  if (!config.controller_login.has_value()) return broker.seams.transport;
  return broker.list.make<sasl::NodeLoginTransport>(
      broker.seams.transport, controller_login_options(config, broker.seams.conditions));
}

void add_session(BrokerParts& broker) {
  const BrokerConfig& config = broker.config;
  directories::LogDirs& dirs = *broker.log_dirs;
  Executor& loop = broker.seams.metadata_loop;
  auto& logs = broker.list.make<LogReporter>(config.node);
  SessionOptions options;
  options.controllers = config.controllers;
  options.learned_controllers = dirs.newest().storage().data().controllers();
  options.self = config.node;
  options.incarnation = Uuid::make(broker.random);
  options.cluster_id = dirs.cluster_id();
  options.rack = config.rack;
  options.host_name = config.host.name;
  options.directories = [&](proto::Register& out) { directories::add_to_registration(dirs, out); };
  options.software = kVersion;
  options.has_tiered_store = broker.seams.tier.objects != nullptr;
  options.peers = &broker.dialer;
  options.inter_broker_listener = config.inter_broker_listener;
  options.conditions = broker.seams.conditions;
  options.inventory = [&](proto::Inventory& out) { directories::add_to_inventory(dirs, out); };
  options.attached = [&] {
    dirs.sizes().restart();
    logs.restart();
  };
  options.urgent = [&] { return logs.has_reports() || dirs.is_urgent(); };
  options.describe = [&](proto::Heartbeat& out) { broker.list.run(&BrokerPart::heartbeat, out); };
  auto& session = broker.list.make<Session>(std::move(options), controller_transport(broker), loop,
                                            broker.random, broker.owner);
  broker.session = &session;
  const auto describe = [&, begun = loop.now()](proto::Heartbeat& out) {
    out.set_uptime_ms(
        std::chrono::duration_cast<std::chrono::milliseconds>(loop.clock().now() - begun).count());
    broker.seams.conditions->add_to(*out.mutable_conditions());
    logs.add_to(out, session.image(), dirs);
    out.set_machine(broker.config.machine);
  };
  broker.list.add({
      .image_changed =
          [&](const ImageChange& change) {
            if (change.is_usable) logs.image_changed(change.image, change.delta);
          },
      .tick = [&] { session.tick(); },
      .heartbeat = describe,
  });
}

void add_logins(BrokerParts& broker) {
  if (broker.seams.authenticator == nullptr) return;
  sasl::Authenticator& authenticator = *broker.seams.authenticator;
  sasl::TokenStore& tokens = authenticator.delegation_tokens();
  const auto expire = [&] {
    tokens.expire(broker.session->checked_clock()->expiry_time().value_or(kBeforeAnyExpiry));
  };
  // Images without the registration are skipped, so the first one with it is read in full.
  const auto update = [&, expire, saw_previous = false](const ImageChange& change) mutable {
    const bool is_next = std::exchange(saw_previous, change.has_registration);
    if (!change.has_registration) return;
    const metadata::Image& image = change.image;
    const metadata::Delta& delta = change.delta;
    if (delta.whole || !is_next) {
      authenticator.replace_users(image.users(), broker.options.cluster_id);
      tokens.replace(image.tokens());
    } else {
      authenticator.update_users(image.users(), delta.users);
      for (const auto& [type, id] : delta.configs) {
        if (type != metadata::ResourceType::kDelegationToken) continue;
        tokens.update(id, metadata::find_token(image, id));
      }
    }
    expire();
  };
  broker.list.add({.before_replicas = update, .tick = expire});
}

void add_acls(BrokerParts& broker) {
  if (broker.seams.authorizer == nullptr) return;
  broker.list.add({.before_replicas = [&](const ImageChange& change) {
    if (change.has_registration) broker.seams.authorizer->publish(change.image.acls());
  }});
}

void add_tiering(BrokerParts& broker) {
  auto& tier = broker.list.make<tier::Service>(
      tier::Service::Parts{
          broker.config.node, broker.config.tier, broker.options.cluster_id, broker.seams.tier,
          broker.seams.metadata_loop, *broker.seams.conditions, broker.log_dirs->state(),
          [&](proto::ChangeTiers changes) { broker.session->change_tiers(std::move(changes)); }},
      broker.random);
  broker.tier = &tier;
  broker.list.add({
      .before_replicas =
          [&](const ImageChange&) {
            tier.set_copy_rate(broker.runtime->current().tier.copy_bytes_per_second);
          },
      .image_changed =
          [&](const ImageChange& change) {
            if (change.is_usable) tier.image_changed(*broker.log_dirs, change.image, change.delta);
          },
      .tick = [&] { tier.tick(); },
      .heartbeat = [&](proto::Heartbeat& out) { out.set_tier_owner(tier.found_owner()); },
      .collect = [&](Exposition& into) { tier.health().collect(into); },
      .stop = [&] { tier.stop(); },
  });
}

partition::PartitionsOptions replica_options(BrokerParts& broker, storage::FlushScheduler& flusher,
                                             partition::Proposer& proposer) {
  const BrokerConfig& config = broker.config;
  partition::PartitionsOptions partitions{
      partition::PartitionEnvironment{config.node, *broker.session->checked_clock(), flusher,
                                      proposer},
      config.inter_broker_listener};
  partitions.environment.replica_lag_max = config.replica_lag_max;
  partitions.environment.flush_lag_max = config.flush_lag_max;
  partitions.environment.unflushed_bytes_max = config.unflushed_bytes_max;
  partitions.environment.upkeep = broker.runtime->upkeep();
  partitions.environment.features = {&broker.tier->feature(), &broker.mirror_feature};
  partitions.environment.rescan_bytes =
      config.rescan_bytes.value_or(partitions.environment.rescan_bytes);
  partitions.quiet_rechecks = config.quiet_rechecks.value_or(partitions.quiet_rechecks);
  partitions.fetchers = [&broker, directories = broker.log_dirs->online().size()] {
    return (broker.runtime->current().replica_fetchers + directories - 1) / directories;
  };
  partitions.fetch_wait = config.replica_fetch_wait;
  partitions.fetch_bytes = config.replica_fetch_bytes;
  partitions.fetch_response_bytes = config.replica_fetch_response_bytes;
  partitions.retention_check = config.retention_check;
  partitions.topic_defaults = config.topic_defaults;
  partitions.stray_keep = config.stray_keep;
  partitions.lost_leaders = &broker.lost_leaders;
  partitions.conditions = broker.seams.conditions;
  partitions.recovery = broker.seams.recovery;
  partitions.opened = std::bind_front(&PartOwner::replicas_opened, &broker.owner);
  return partitions;
}

// Replicas propose ISR changes through the session, and the session's image updates the replicas.
// Broker closes that cycle: it applies each image between the two image hooks.
void add_replicas(BrokerParts& broker) {
  directories::LogDirs& dirs = *broker.log_dirs;
  Session& session = *broker.session;
  dirs.make_replicas(
      {session, broker.dialer, broker.seams.io_loops,
       std::bind_front(replica_options, std::ref(broker))},
      [&] { return session.attached(); }, [&] { session.heartbeat(); }, broker.random);
  broker.list.add({
      .serve =
          [&] {
            for (directories::LogDir* dir : dirs.online()) dir->serve();
          },
      .tick =
          [&] {
            if (broker.owner.has_usable_image()) dirs.retry(broker.owner.epoch());
            dirs.tick();
          },
      .heartbeat =
          [&](proto::Heartbeat& out) {
            dirs.add_to(out);
            directories::add_disk_health(dirs, out);
          },
      .stop = [&] { dirs.stop(); },
      .destroy = [&] { dirs.drop_replicas(); },
  });
}

void add_health(BrokerParts& broker) {
  auto& monitor = broker.list.make<health::HealthMonitor>(
      broker.config.node, broker.config.inter_broker_listener, broker.dialer, *broker.log_dirs,
      broker.seams.metadata_loop);
  broker.list.add({
      .image_changed =
          [&](const ImageChange& change) {
            if (change.is_usable) monitor.image_changed(change.image, change.delta);
          },
      .heartbeat = [&](proto::Heartbeat& out) { monitor.add_to(out); },
      .stop = [&] { monitor.stop(); },
  });
}

template <class Coordinator>
auto follow_image(Coordinator& coordinator) {
  return [&coordinator](const ImageChange& change) {
    coordinator.image_changed(change.image, change.delta, change.is_usable);
  };
}

void add_groups(BrokerParts& broker) {
  group::CoordinatorOptions options = group_options(broker.config);
  options.runner.shard.memory = broker.seams.memory;
  auto& groups = broker.list.make<group::Coordinator>(options, *broker.session, *broker.log_dirs,
                                                      broker.seams.io_loops, broker.random,
                                                      broker.config.topic_defaults);
  broker.groups = &groups;
  broker.list.add({.image_changed = follow_image(groups), .resign = [&] { groups.stop(); }});
  broker.remote_offsets = &broker.list.make<RemoteOffsets>(broker.config.node, broker.dialer,
                                                           *broker.seams.io_loops.back(),
                                                           broker.config.inter_broker_listener);
}

void add_registry(BrokerParts& broker) {
  const BrokerConfig& config = broker.config;
  const BrokerSeams& seams = broker.seams;
  const auto start_loop = [&]() -> Executor& {
    return seams.start_registry_loop ? seams.start_registry_loop() : seams.metadata_loop;
  };
  auto& registry =
      broker.list.make<registry::Service>(registry::Service::Parts{config.node,
                                                                   config.registry,
                                                                   config.inter_broker_listener,
                                                                   config.skip_bad_records,
                                                                   *broker.session,
                                                                   *broker.log_dirs,
                                                                   *broker.groups,
                                                                   broker.dialer,
                                                                   seams.conditions,
                                                                   {seams.authorizer, *seams.audit},
                                                                   seams.metadata_loop.clock(),
                                                                   start_loop},
                                          broker.random);
  broker.registry = &registry;
  broker.list.add({
      .before_replicas =
          [&](const ImageChange& change) { registry.image_changed(change.image, change.delta); },
      .serve = [&] { registry.serve(); },
      .collect = [&](Exposition& into) { registry.collect(into); },
      .stop = [&] { registry.stop(); },
  });
}

void add_quotas(BrokerParts& broker) {
  auto& quotas = broker.list.make<quota::Quotas>(broker.config.quota_burst);
  broker.quotas = &quotas;
  broker.list.add({.before_replicas = [&](const ImageChange& change) {
    quotas.image_changed(change.image, change.delta);
  }});
}

void add_request_services(BrokerParts& broker) {
  const BrokerSeams& seams = broker.seams;
  PartList& list = broker.list;
  Session& session = *broker.session;
  directories::LogDirs& dirs = *broker.log_dirs;
  auto& fetch_sessions = list.make<api::FetchSessions>(
      broker.config.fetch_session_slots, kSessionIdle,
      broker.config.quiet_rechecks.value_or(replication::kQuietRechecks), broker.random,
      seams.memory);
  auto& producer_ids = list.make<api::ProducerIds>(session);
  const auto refill = [&] {
    if (broker.owner.is_serving() && session.attached()) producer_ids.refill();
  };
  list.add({.serve = [&] { producer_ids.refill(); }, .tick = refill});
  auto& auto_creation = list.make<api::AutoCreation>(session);
  auto& services = list.make<api::Services>(api::Services{
      broker.options, session, dirs, *session.checked_clock(), fetch_sessions, producer_ids,
      auto_creation, dirs.state(), dirs, broker.metrics, broker.lost_leaders, *broker.groups,
      *broker.registry, *broker.quotas, *broker.client_table, *broker.telemetry});
  broker.services = &services;
  services.authorizer = seams.authorizer;
  services.authenticator = seams.authenticator;
  services.audit = seams.audit;
  services.memory = seams.memory;
  services.check_runtime_values = std::bind_front(&RuntimeSettings::check, broker.runtime);
  if (!seams.read_loops.empty()) services.readers = &list.make<api::ReaderPool>(seams.read_loops);
  if (!seams.worker_loops.empty()) services.workers = &list.make<WorkerPool>(seams.worker_loops);
}

void add_transactions(BrokerParts& broker) {
  auto& transactions = broker.list.make<transaction::Service>(
      broker.config.transactions, *broker.services, broker.dialer,
      broker.config.inter_broker_listener, broker.seams.io_loops, broker.random);
  broker.list.add({
      .image_changed = follow_image(transactions.coordinator()),
      .resign = [&] { transactions.stop(); },
  });
}

void add_shares(BrokerParts& broker) {
  auto& shares = broker.list.make<share::Service>(
      broker.config.shares, *broker.services, broker.dialer, broker.config.inter_broker_listener,
      broker.seams.io_loops, broker.random);
  broker.list.add({
      .image_changed = follow_image(shares),
      .tick = [&] { shares.tick(); },
      .resign = [&] { shares.stop(); },
  });
}

void add_mirrors(BrokerParts& broker) {
  const BrokerSeams& seams = broker.seams;
  mirror::OpenAccess open = seams.open_source;
  if (open == nullptr) {
    open = [&](const metadata::MirrorLink&, auto done) {
      done(mirror::Access{{std::shared_ptr<void>(), &seams.transport}});
    };
  }
  const auto send =
      broker.list.make<TaskScope>(seams.metadata_loop)
          .on_loop([&](const proto::BrokerMessage& message) { broker.session->send(message); });
  auto& mirrors = broker.list.make<mirror::Service>(
      mirror::BrokerParts{*broker.services, broker.config.inter_broker_listener, broker.dialer,
                          *seams.io_loops.front(), std::move(open), send},
      seams.conditions, [&]() -> Executor& {
        return seams.start_mirror_loop ? seams.start_mirror_loop() : seams.metadata_loop;
      });
  broker.services->source_relay = &mirrors.relay();
  broker.list.add({
      .image_changed =
          [&](const ImageChange& change) {
            if (change.is_usable) mirrors.image_changed(change.image, change.delta);
          },
      .collect = [&](Exposition& into) { mirrors.collect(into); },
      .stop = [&] { mirrors.stop(); },
  });
}

void add_topic_defaults(BrokerParts& broker) {
  auto& defaults =
      broker.list.make<DefaultsPublisher>(broker.config, *broker.session, *broker.seams.conditions);
  broker.defaults = &defaults;
  const auto publish = [&] {
    if (defaults.is_due() && broker.owner.is_serving()) defaults.publish([] {});
  };
  broker.list.add({
      .image_changed =
          [&, publish](const ImageChange& change) {
            if (defaults.image_changed(change.delta)) publish();
          },
      .tick = publish,
  });
}

void add_server(BrokerParts& broker) {
  network::ConnectionLimits limits;
  limits.inline_request_bytes =
      broker.config.inline_request_bytes.value_or(limits.inline_request_bytes);
  auto& server = broker.list.make<network::Server>(broker.seams.transport, broker.seams.io_loops,
                                                   *broker.services, limits);
  broker.server = &server;
  const auto report_client_addresses = [&](proto::Heartbeat& out) {
    const Instant now = broker.seams.metadata_loop.clock().now();
    for (std::string& host : broker.options.unreached->unreached(kMaxUnreachedPerHeartbeat, now)) {
      out.add_unreached(std::move(host));
    }
    for (api::Guess& guess : broker.options.guesses->first(kMaxGuessesPerHeartbeat)) {
      proto::ToldAddress& told = *out.add_told();
      told.set_listener(std::move(guess.listener));
      told.set_network(std::move(guess.network));
      told.set_address(std::move(guess.told));
      told.set_reason(std::move(guess.reason));
    }
  };
  broker.list.add({.serve = [&] { server.open(); }, .heartbeat = report_client_addresses});
}

}  // namespace

// A part comes after the parts that it uses, because the list is destroyed in reverse. The comments
// give the reasons that the arguments of its constructor do not show.
sasl::NodeLoginOptions controller_login_options(const BrokerConfig& config,
                                                std::shared_ptr<Conditions> conditions) {
  return {.own = *config.controller_login,
          .conditions = std::move(conditions),
          .accepts_controller_without_logins =
              !config.authorizer.strict && !config.controller_tls.has_value()};
}

absl::Status make_parts(BrokerParts& broker) {
  broker.options = api_options(broker.config);
  broker.dialer.conditions = broker.seams.conditions;
  broker.dialer.greets = true;
  if (broker.config.broker_login.has_value()) {
    broker.dialer.login = std::make_shared<sasl::Login>(*broker.config.broker_login);
  }
  add_clients(broker);
  // Early: tiering holds replicas until it is destroyed, and they use their directory's flusher.
  RETURN_IF_ERROR(add_log_dirs(broker));
  // Before tiering, which reads the values of the same image.
  add_runtime_settings(broker);
  add_session(broker);
  add_logins(broker);
  add_acls(broker);
  add_tiering(broker);
  // Apart from their directories: replicas call the session and tiering until they are destroyed.
  add_replicas(broker);
  add_health(broker);
  add_groups(broker);
  add_registry(broker);
  add_quotas(broker);
  add_request_services(broker);
  add_transactions(broker);
  add_shares(broker);
  // After the coordinators: a mirror writes offsets through them.
  add_mirrors(broker);
  add_topic_defaults(broker);
  // Last: it admits clients once the other parts serve, and its handlers use them all.
  add_server(broker);
  return absl::OkStatus();
}

}  // namespace barnabas::broker
