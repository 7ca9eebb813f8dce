#include "broker/config/kafka_keys.h"

#include <algorithm>
#include <vector>

#include "common/config/listener_keys.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::broker {
namespace {

using enum KafkaType;

constexpr KafkaKey kKafkaKeys[] = {
    {"add.partitions.to.txn.retry.backoff.max.ms", kInt, "100"},
    {"add.partitions.to.txn.retry.backoff.ms", kInt, "20"},
    {"alter.config.policy.class.name", kClass},
    {"alter.log.dirs.replication.quota.window.num", kInt, "11"},
    {"alter.log.dirs.replication.quota.window.size.seconds", kInt, "1"},
    {"background.threads", kInt, "10"},
    {"broker.heartbeat.interval.ms", kInt, "2000"},
    {"client.quota.callback.class", kClass},
    {"config.providers", kList, ""},
    {"controller.quorum.append.linger.ms", kInt, "25"},
    {"controller.quorum.auto.join.enable", kBoolean, "false"},
    {"controller.quorum.election.backoff.max.ms", kInt, "1000"},
    {"controller.quorum.fetch.max.bytes", kInt, "1048576"},
    {"controller.quorum.fetch.snapshot.max.bytes", kInt, "1048576"},
    {"controller.quorum.fetch.timeout.ms", kInt, "2000"},
    {"controller.quorum.request.timeout.ms", kInt, "2000"},
    {"controller.quorum.retry.backoff.ms", kInt, "20"},
    {"controller.quota.window.num", kInt, "11"},
    {"controller.quota.window.size.seconds", kInt, "1"},
    {"controller.socket.timeout.ms", kInt, "30000"},
    {"create.topic.policy.class.name", kClass},
    {"delegation.token.expiry.check.interval.ms", kLong, "3600000"},
    {"delete.records.purgatory.purge.interval.requests", kInt, "1"},
    {"early.start.listeners", kList},
    {"fetch.purgatory.purge.interval.requests", kInt, "1000"},
    {"follower.fetch.last.tiered.offset.enable", kBoolean, "false"},
    {"group.coordinator.append.linger.ms", kInt, "-1"},
    {"group.coordinator.background.threads", kInt, "2"},
    {"group.coordinator.cached.buffer.max.bytes", kInt, "1048588"},
    {"group.coordinator.rebalance.protocols", kList, "classic,consumer,streams"},
    {"group.coordinator.threads", kInt, "4"},
    {"group.share.assignors", kList, "simple"},
    {"group.share.max.assignment.interval.ms", kInt, "15000"},
    {"group.share.min.assignment.interval.ms", kInt, "0"},
    {"group.streams.topology.description.plugin.class", kClass},
    {"initial.broker.registration.timeout.ms", kInt, "60000"},
    {"kafka.metrics.polling.interval.secs", kInt, "10"},
    {"kafka.metrics.reporters", kList, ""},
    {"leader.imbalance.check.interval.seconds", kLong, "300"},
    {"log.cleaner.io.buffer.load.factor", kDouble, "0.9"},
    {"log.cleaner.io.buffer.size", kInt, "524288"},
    {"log.dir.failure.timeout.ms", kLong, "30000"},
    {"log.flush.offset.checkpoint.interval.ms", kInt, "60000"},
    {"log.flush.scheduler.interval.ms", kLong, "9223372036854775807"},
    {"log.flush.start.offset.checkpoint.interval.ms", kInt, "60000"},
    {"log.retention.hours", kInt, "168"},
    {"log.retention.minutes", kInt},
    {"log.roll.hours", kInt, "168"},
    {"log.roll.jitter.hours", kInt, "0"},
    {"max.connection.creation.rate", kInt, "2147483647"},
    {"max.request.partition.size.limit", kInt, "2000"},
    {"metadata.log.max.snapshot.interval.ms", kLong, "3600000"},
    {"metadata.log.segment.bytes", kInt, "1073741824"},
    {"metadata.log.segment.ms", kLong, "604800000"},
    {"metadata.max.idle.interval.ms", kInt, "500"},
    {"metadata.max.retention.bytes", kLong, "104857600"},
    {"metadata.max.retention.ms", kLong, "604800000"},
    {"metric.reporters", kList, "org.apache.kafka.common.metrics.JmxReporter"},
    {"metrics.num.samples", kInt, "2"},
    {"metrics.recording.level", kString, "INFO"},
    {"metrics.sample.window.ms", kLong, "30000"},
    {"num.recovery.threads.per.data.dir", kInt, "2"},
    {"num.replica.alter.log.dirs.threads", kInt},
    {"offsets.load.buffer.size", kInt, "5242880"},
    {"offsets.topic.compression.codec", kInt, "0"},
    {"principal.builder.class", kClass,
     "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
    {"producer.purgatory.purge.interval.requests", kInt, "1000"},
    {"queued.max.requests", kInt, "500"},
    {"remote.fetch.max.wait.ms", kInt, "500"},
    {"remote.list.offsets.request.timeout.ms", kLong, "30000"},
    {"remote.log.index.file.cache.total.size.bytes", kLong, "1073741824"},
    {"remote.log.manager.copy.quota.window.num", kInt, "11"},
    {"remote.log.manager.copy.quota.window.size.seconds", kInt, "1"},
    {"remote.log.manager.expiration.thread.pool.size", kInt, "10"},
    {"remote.log.manager.fetch.max.bytes.per.second", kLong, "9223372036854775807"},
    {"remote.log.manager.fetch.quota.window.num", kInt, "11"},
    {"remote.log.manager.fetch.quota.window.size.seconds", kInt, "1"},
    {"remote.log.manager.follower.thread.pool.size", kInt, "2"},
    {"remote.log.manager.task.interval.ms", kLong, "30000"},
    {"remote.log.manager.thread.pool.size", kInt, "2"},
    {"remote.log.metadata.custom.metadata.max.bytes", kInt, "128"},
    {"remote.log.metadata.manager.class.name", kString,
     "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager"},
    {"remote.log.metadata.manager.class.path", kString},
    {"remote.log.metadata.manager.impl.prefix", kString, "rlmm.config."},
    {"remote.log.metadata.manager.listener.name", kString},
    {"remote.log.reader.max.pending.tasks", kInt, "100"},
    {"remote.log.storage.manager.class.name", kString},
    {"remote.log.storage.manager.class.path", kString},
    {"remote.log.storage.manager.impl.prefix", kString, "rsm.config."},
    {"replica.fetch.backoff.ms", kInt, "1000"},
    {"replica.fetch.min.bytes", kInt, "1"},
    {"replica.high.watermark.checkpoint.interval.ms", kLong, "5000"},
    {"replica.socket.receive.buffer.bytes", kInt, "65536"},
    {"replica.socket.timeout.ms", kInt, "30000"},
    {"replication.quota.window.num", kInt, "11"},
    {"replication.quota.window.size.seconds", kInt, "1"},
    {"request.timeout.ms", kInt, "30000"},
    {"sasl.client.callback.handler.class", kClass},
    {"sasl.kerberos.kinit.cmd", kString, "/usr/bin/kinit"},
    {"sasl.kerberos.min.time.before.relogin", kLong, "60000"},
    {"sasl.kerberos.ticket.renew.jitter", kDouble, "0.05"},
    {"sasl.kerberos.ticket.renew.window.factor", kDouble, "0.8"},
    {"sasl.login.callback.handler.class", kClass},
    {"sasl.login.class", kClass},
    {"sasl.login.connect.timeout.ms", kInt},
    {"sasl.login.read.timeout.ms", kInt},
    {"sasl.login.refresh.buffer.seconds", kShort, "300"},
    {"sasl.login.refresh.min.period.seconds", kShort, "60"},
    {"sasl.login.refresh.window.factor", kDouble, "0.8"},
    {"sasl.login.refresh.window.jitter", kDouble, "0.05"},
    {"sasl.login.retry.backoff.max.ms", kLong, "10000"},
    {"sasl.login.retry.backoff.ms", kLong, "100"},
    {"sasl.oauthbearer.allow.unverified.audience", kBoolean, "false"},
    {"sasl.oauthbearer.allow.unverified.issuer", kBoolean, "false"},
    {"sasl.oauthbearer.assertion.algorithm", kString, "RS256"},
    {"sasl.oauthbearer.assertion.claim.aud", kString},
    {"sasl.oauthbearer.assertion.claim.exp.seconds", kInt, "300"},
    {"sasl.oauthbearer.assertion.claim.iss", kString},
    {"sasl.oauthbearer.assertion.claim.jti.include", kBoolean, "false"},
    {"sasl.oauthbearer.assertion.claim.nbf.seconds", kInt, "60"},
    {"sasl.oauthbearer.assertion.claim.sub", kString},
    {"sasl.oauthbearer.assertion.file", kString},
    {"sasl.oauthbearer.assertion.private.key.file", kString},
    {"sasl.oauthbearer.assertion.private.key.passphrase", kPassword},
    {"sasl.oauthbearer.assertion.template.file", kString},
    {"sasl.oauthbearer.client.credentials.client.id", kString},
    {"sasl.oauthbearer.client.credentials.client.secret", kPassword},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", kLong, "10000"},
    {"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", kLong, "100"},
    {"sasl.oauthbearer.jwt.retriever.class", kClass,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtRetriever"},
    {"sasl.oauthbearer.jwt.validator.class", kClass,
     "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator"},
    {"sasl.oauthbearer.scope", kString},
    {"sasl.oauthbearer.scope.claim.name", kString, "scope"},
    {"sasl.oauthbearer.token.endpoint.url", kString},
    {"sasl.server.callback.handler.class", kClass},
    {"security.providers", kString},
    {"share.coordinator.append.linger.ms", kInt, "-1"},
    {"share.coordinator.cached.buffer.max.bytes", kInt, "1048588"},
    {"share.coordinator.load.buffer.size", kInt, "5242880"},
    {"share.coordinator.snapshot.update.records.per.snapshot", kInt, "500"},
    {"share.coordinator.state.topic.compression.codec", kInt, "0"},
    {"share.coordinator.threads", kInt, "1"},
    {"share.fetch.purgatory.purge.interval.requests", kInt, "1000"},
    {"socket.connection.setup.timeout.max.ms", kLong, "30000"},
    {"socket.connection.setup.timeout.ms", kLong, "10000"},
    {"socket.listen.backlog.size", kInt, "50"},
    {"ssl.allow.dn.changes", kBoolean, "false"},
    {"ssl.allow.san.changes", kBoolean, "false"},
    {"ssl.endpoint.identification.algorithm", kString, "https"},
    {"ssl.engine.factory.class", kClass},
    {"ssl.keymanager.algorithm", kString, "SunX509"},
    {"ssl.protocol", kString, "TLSv1.3"},
    {"ssl.provider", kString},
    {"ssl.secure.random.implementation", kString},
    {"ssl.trustmanager.algorithm", kString, "PKIX"},
    {"transaction.abort.timed.out.transaction.cleanup.interval.ms", kInt, "10000"},
    {"transaction.partition.verification.enable", kBoolean, "true"},
    {"transaction.state.log.load.buffer.size", kInt, "5242880"},
    {"transaction.two.phase.commit.enable", kBoolean, "false"},
};

KafkaKey as_kafka_describes(const ConfigKey& key) {
  switch (key.described) {
    case Described::kAsShort:
      return {key.name, kShort};
    case Described::kAsString:
      return {key.name, kString};
    case Described::kAsList:
      return {key.name, kList};
    case Described::kAsInt:
      return {key.name, kInt};
    case Described::kAsDeclared:
    case Described::kWithEmptyDefault:
      break;
  }
  return {key.name, static_cast<KafkaType>(metadata::kafka_type(key.type)), key.default_value};
}

std::vector<KafkaKey> make_kafka_keys() {
  std::vector<KafkaKey> keys(std::begin(kKafkaKeys), std::end(kKafkaKeys));
  for (const auto& table : {metadata::static_broker_keys(), metadata::controller_keys()}) {
    for (const ConfigKey& key : table) {
      if (key.described != Described::kAsDeclared) keys.push_back(as_kafka_describes(key));
    }
  }
  std::ranges::sort(keys, {}, &KafkaKey::name);
  return keys;
}

}  // namespace

absl::Span<const KafkaKey> kafka_keys() {
  static const auto& keys = *new std::vector<KafkaKey>(make_kafka_keys());
  return keys;
}

const KafkaKey* find_kafka_key(std::string_view name) {
  const absl::Span<const KafkaKey> keys = kafka_keys();
  const auto found = std::ranges::lower_bound(keys, name, {}, &KafkaKey::name);
  return found != keys.end() && found->name == name ? found : nullptr;
}

std::string_view unprefixed_key(std::string_view key) {
  const std::string_view rest = without_listener_prefix(key);
  if (rest == key) return key;
  for (const std::string_view mechanism :
       {"gssapi.", "oauthbearer.", "plain.", "scram-sha-256.", "scram-sha-512."}) {
    if (rest.starts_with(mechanism)) return rest.substr(mechanism.size());
  }
  return rest;
}

}  // namespace barnabas::broker
