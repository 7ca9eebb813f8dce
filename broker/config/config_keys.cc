#include "broker/config/config_keys.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/config/foreign_keys.h"
#include "metadata/config_keys.h"

namespace barnabas::broker {
namespace {

constexpr std::string_view kEffective[] = {
    "advertised.listeners",
    "advertised.map",
    "allow.everyone.if.no.acl.found",
    "allow.insecure.listener",
    "audit.log.enable",
    "audit.log.file",
    "authorizer.class.name",
    "auto.create.topics.enable",
    "broker.id",
    "broker.rack",
    "client.memory.max.bytes",
    "client.memory.per.user.max.bytes",
    "connections.max.idle.ms",
    "controlled.shutdown.enable",
    "controller.listener.names",
    "controller.quorum.bootstrap.servers",
    "controller.quorum.voters",
    "coordinator.skip.bad.records",
    "cordoned.log.dirs",
    "delete.topic.enable",
    "fetch.max.bytes",
    "flush.journal.bytes",
    "flush.lag.max.ms",
    "group.initial.rebalance.delay.ms",
    "group.max.session.timeout.ms",
    "group.max.size",
    "group.min.session.timeout.ms",
    "inter.broker.listener.name",
    "listener.security.protocol.map",
    "listeners",
    "log.cleaner.backoff.ms",
    "log.cleaner.dedupe.buffer.size",
    "log.cleaner.enable",
    "log.cleaner.io.max.bytes.per.second",
    "log.dir",
    "log.dirs",
    "log.dirs.free.min.bytes",
    "log.dirs.isolate.hangs",
    "log.dirs.stray.retention.ms",
    "log.retention.check.interval.ms",
    "log.scrub.bytes.per.second",
    "log.scrub.interval.ms",
    "max.connections",
    "max.connections.per.ip",
    "max.connections.per.ip.overrides",
    "max.incremental.fetch.session.cache.slots",
    "max.unauthenticated.connections",
    "metrics.address",
    "node.id",
    "num.network.threads",
    "offset.metadata.max.bytes",
    "offsets.commit.timeout.ms",
    "offsets.retention.check.interval.ms",
    "offsets.retention.minutes",
    "offsets.topic.num.partitions",
    "offsets.topic.replication.factor",
    "offsets.topic.segment.bytes",
    "process.roles",
    "producer.id.expiration.ms",
    "queued.max.request.bytes",
    "queued.max.request.bytes.per.ip",
    "quota.window.num",
    "quota.window.size.seconds",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.copy.max.bytes.per.second",
    "remote.log.reader.threads",
    "remote.log.storage.system.enable",
    "remote.storage.read.cache.bytes",
    "remote.storage.s3.access.key.id",
    "remote.storage.s3.encryption",
    "remote.storage.s3.endpoint",
    "remote.storage.s3.kms.key.id",
    "remote.storage.s3.path.style",
    "remote.storage.s3.region",
    "remote.storage.s3.secret.access.key",
    "remote.storage.s3.truststore.location",
    "remote.storage.url",
    "replica.fetch.max.bytes",
    "replica.fetch.response.max.bytes",
    "replica.fetch.wait.max.ms",
    "replica.lag.time.max.ms",
    "replica.selector.class",
    "schema.registry.listener",
    "schema.registry.security.protocol",
    "schema.registry.topic.replication.factor",
    "security.inter.broker.protocol",
    "security.strict",
    "share.coordinator.max.states.per.partition",
    "share.coordinator.state.topic.min.isr",
    "share.coordinator.state.topic.num.partitions",
    "share.coordinator.state.topic.replication.factor",
    "share.coordinator.state.topic.segment.bytes",
    "share.coordinator.write.timeout.ms",
    "share.fetch.max.share.partitions",
    "socket.receive.buffer.bytes",
    "socket.request.max.bytes",
    "socket.send.buffer.bytes",
    "socket.request.receive.timeout.ms",
    "socket.response.send.timeout.ms",
    "super.users",
    "telemetry.max.bytes",
    "transaction.max.partitions",
    "transaction.max.timeout.ms",
    "transaction.remove.expired.transaction.cleanup.interval.ms",
    "transaction.state.log.min.isr",
    "transaction.state.log.num.partitions",
    "transaction.state.log.replication.factor",
    "transaction.state.log.segment.bytes",
    "transaction.state.max.ids.per.partition",
    "transactional.id.expiration.ms",
    "unflushed.bytes.max",
};

}  // namespace

KeyKind kind_of(std::string_view key) {
  if (std::find(std::begin(kEffective), std::end(kEffective), key) != std::end(kEffective)) {
    return KeyKind::kEffective;
  }
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.key == key) return KeyKind::kTopicDefault;
  }
  if (const metadata::ConfigKey* known = metadata::find_broker_key(key)) {
    return known->has_effect ? KeyKind::kTopicDefault : KeyKind::kWarned;
  }
  if (metadata::find_controller_key(key) != nullptr) return KeyKind::kWarned;
  switch (foreign_key(key)) {
    case ForeignKey::kNotNeeded:
      return KeyKind::kNotNeeded;
    case ForeignKey::kUnsupported:
      return KeyKind::kWarned;
    case ForeignKey::kRefused:
      return KeyKind::kNotHere;
    case ForeignKey::kNone:
      break;
  }
  return KeyKind::kUnknown;
}

std::vector<std::string> all_key_names() {
  std::vector<std::string> out;
  for (std::string_view name : kEffective) out.emplace_back(name);
  for (const OtherUnit& unit : kOtherUnits) out.emplace_back(unit.key);
  for (std::string& name : foreign_key_names()) out.push_back(std::move(name));
  for (const metadata::ConfigKey& key : metadata::broker_keys()) out.emplace_back(key.name);
  for (const metadata::ConfigKey& key : metadata::controller_keys()) out.emplace_back(key.name);
  return out;
}

}  // namespace barnabas::broker
