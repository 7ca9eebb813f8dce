#include "common/config/unsupported_keys.h"

namespace barnabas {
namespace {

constexpr std::string_view kNoPolicy =
    "NOT ENFORCED: Barnabas cannot load Java plugins, so this policy rejects no request";
constexpr std::string_view kNoQuotas =
    "NOT ENFORCED: set limits with barnabas quota set, and tune them with quota.window.*";
constexpr std::string_view kTieringIsBuiltIn =
    "has no effect: tiered storage is built in and needs no plugin. See "
    "docs/guide/tiered-storage.md for its settings";
constexpr std::string_view kAllGroupProtocols =
    "has no effect: the classic, consumer, share and streams protocols are always enabled";
constexpr std::string_view kNoReporters =
    "has no effect: Barnabas cannot load Java plugins. Set metrics.address and scrape it with "
    "Prometheus";
constexpr std::string_view kNotTunable = "has no effect: Barnabas does not let you tune this";
constexpr std::string_view kSnapshotsBySize =
    "has no effect: set metadata.log.max.record.bytes.between.snapshots on the controllers to "
    "limit the metadata log";

struct UnsupportedKey {
  std::string_view name;  // a final * matches any rest
  std::string_view reason;
};

constexpr UnsupportedKey kUnsupportedKeys[] = {
    {"add.partitions.to.txn.*",
     "has no effect: a request waits for the previous transaction's markers without polling"},
    {"alter.config.policy.class.name", kNoPolicy},
    {"alter.log.dirs.replication.quota.window.*", kNoQuotas},
    {"broker.heartbeat.interval.ms",
     "has no effect: the interval is fixed. broker.session.timeout.ms in the controllers' files "
     "sets how soon a silent broker is fenced"},
    {"broker.id.generation.enable", "has no effect: set node.id on every node"},
    {"client.quota.callback.class", kNoQuotas},
    {"confluent.*",
     "NOT ENFORCED: Confluent's broker settings have no effect; set schema validation on each "
     "topic"},
    {"control.plane.listener.name", "has no effect: brokers connect to the controllers"},
    {"controlled.shutdown.max.retries", kNotTunable},
    {"controlled.shutdown.retry.backoff.ms", kNotTunable},
    {"controller.performance.*", kNotTunable},
    {"controller.quorum.append.linger.ms", kNotTunable},
    {"controller.quorum.auto.join.enable", "has no effect: run `barnabas quorum add`"},
    {"controller.quorum.election.backoff.max.ms", kNotTunable},
    {"controller.quorum.fetch.max.bytes", kNotTunable},
    {"controller.quorum.fetch.snapshot.max.bytes", kNotTunable},
    {"controller.quorum.fetch.timeout.ms",
     "has no effect: set controller.quorum.election.timeout.ms on the controllers instead"},
    {"controller.quorum.request.timeout.ms", kNotTunable},
    {"controller.quorum.retry.backoff.ms", kNotTunable},
    {"controller.quota.window.*", kNoQuotas},
    {"controller.socket.timeout.ms", kNotTunable},
    {"create.topic.policy.class.name", kNoPolicy},
    {"eligible.leader.replicas.enable", "has no effect: eligible leader replicas are always on"},
    {"errors.deadletterqueue.auto.create.topics.enable",
     "has no effect: create dead letter topics with `barnabas topic create`"},
    {"follower.fetch.last.tiered.offset.enable", kTieringIsBuiltIn},
    {"group.consumer.*", kNotTunable},
    {"group.coordinator.append.*", kNotTunable},
    {"group.coordinator.new.enable", kAllGroupProtocols},
    {"group.coordinator.rebalance.protocols", kAllGroupProtocols},
    {"group.share.enable", kAllGroupProtocols},
    {"group.share.*", kNotTunable},
    {"group.streams.*", kNotTunable},
    {"initial.broker.registration.timeout.ms",
     "has no effect: a broker waits until the controllers respond"},
    {"inter.broker.protocol.version", "has no effect: see `barnabas upgrade status`"},
    {"internal.metadata.*", kNotTunable},
    {"kafka.metrics.reporters", kNoReporters},
    {"leader.imbalance.check.interval.seconds",
     "has no effect: set leader.rebalance.delay.ms on the controllers instead"},
    {"leader.imbalance.per.broker.percentage",
     "has no effect: leadership moves back whenever the preferred replica is in sync"},
    {"log.dir.failure.timeout.ms", kNotTunable},
    {"log.flush.offset.checkpoint.interval.ms", kNotTunable},
    {"log.flush.start.offset.checkpoint.interval.ms", kNotTunable},
    {"log.index.size.max.bytes", "has no effect: indexes grow as needed"},
    {"log.initial.task.delay.ms", kNotTunable},
    {"log.message.downconversion.enable", "has no effect: only message format 2 is supported"},
    {"log.message.format.version", "has no effect: only message format 2 is supported"},
    {"log.message.timestamp.difference.max.ms",
     "NOT ENFORCED: set log.message.timestamp.before.max.ms and "
     "log.message.timestamp.after.max.ms instead"},
    {"log.preallocate", "has no effect: segment files are not preallocated"},
    {"max.request.partition.size.limit", kNotTunable},
    {"metadata.log.max.snapshot.interval.ms", kSnapshotsBySize},
    {"metadata.log.segment.*", kSnapshotsBySize},
    {"metadata.max.idle.interval.ms", kNotTunable},
    {"metadata.max.retention.*", kSnapshotsBySize},
    {"metric.reporters", kNoReporters},
    {"offsets.commit.required.acks", "has no effect: offset commits always use acks=all"},
    {"offsets.topic.compression.codec", "has no effect: offset commits are not compressed"},
    {"producer.id.expiration.check.interval.ms",
     "has no effect: Barnabas applies producer.id.expiration.ms on its own schedule"},
    {"queued.max.requests", "NOT ENFORCED: set queued.max.request.bytes to limit memory instead"},
    {"quota.*", kNoQuotas},
    {"remote.fetch.*", kTieringIsBuiltIn},
    {"remote.list.*", kTieringIsBuiltIn},
    {"remote.log.manager.fetch.max.bytes.per.second",
     "NOT ENFORCED: limit consumers with barnabas quota set"},
    {"remote.log*", kTieringIsBuiltIn},
    {"replica.fetch.backoff.ms", kNotTunable},
    {"replica.fetch.min.bytes", kNotTunable},
    {"replica.high.watermark.checkpoint.interval.ms", kNotTunable},
    {"replica.socket.receive.buffer.bytes",
     "has no effect: the kernel sizes this buffer. Set the sysctl net.ipv4.tcp_rmem instead"},
    {"replica.socket.timeout.ms", kNotTunable},
    {"replication.quota.window.*", kNoQuotas},
    {"request.timeout.ms", kNotTunable},
    {"reserved.broker.max.id", "has no effect: set node.id on every node"},
    {"rlmm.config.*", kTieringIsBuiltIn},
    {"rsm.config.*", kTieringIsBuiltIn},
    {"server.max.startup.time.ms", kNotTunable},
    {"share.coordinator*", kNotTunable},
    {"share.fetch.*", kNotTunable},
    {"socket.connection.setup.timeout.max.ms", kNotTunable},
    {"socket.connection.setup.timeout.ms", kNotTunable},
    {"socket.listen.backlog.size", kNotTunable},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms",
     "has no effect: each transaction is aborted as soon as its timeout ends"},
    {"transaction.partition.verification.enable", "has no effect: partitions are always verified"},
    {"transaction.state.log.load.buffer.size", kNotTunable},
    {"transaction.two.phase.commit.enable", "has no effect: two-phase commit is not supported"},
    {"unclean.leader.election.interval.ms", kNotTunable},
    {"unstable.api.versions.enable", "has no effect: there are no unstable APIs"},
    {"unstable.feature.versions.enable", "has no effect: there are no unstable features"},
};

}  // namespace

std::string_view unsupported_reason(std::string_view key) {
  for (const auto& [name, reason] : kUnsupportedKeys) {
    if (name.ends_with('*') ? key.starts_with(name.substr(0, name.size() - 1)) : key == name) {
      return reason;
    }
  }
  return {};
}

std::vector<std::string> unsupported_key_names() {
  std::vector<std::string> out;
  for (const UnsupportedKey& key : kUnsupportedKeys) {
    if (!key.name.ends_with('*')) out.emplace_back(key.name);
  }
  return out;
}

}  // namespace barnabas
