#include "cli/kafka_tools/console/client_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>

#include "client/connection/addresses.h"
#include "client/connection/security_settings.h"
#include "client/kafka_client.h"
#include "common/config/providers.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr int kOfProducer = static_cast<int>(ClientRole::kProducer);
constexpr int kOfConsumer = static_cast<int>(ClientRole::kConsumer);
constexpr int kOfBoth = kOfProducer | kOfConsumer;
constexpr char kBooleanChoices[] = "true, false";

struct PropertyRule {
  int roles;
  const char* names;
  const char* choices = nullptr;
  int64_t min = 0;
  int64_t max = 0;  // 0: not a number
};

// ProducerConfig, ConsumerConfig and AdminClientConfig, without the TLS and SASL settings.
constexpr PropertyRule kPropertyRules[] = {
    {0,
     "bootstrap.controllers key.serializer value.serializer key.deserializer value.deserializer "
     "metric.reporters security.providers ssl.keymanager.algorithm "
     "ssl.provider ssl.secure.random.implementation"},
    {kOfBoth, "bootstrap.servers client.id interceptor.classes"},
    {kOfBoth, "enable.metrics.push metadata.cluster.check.enable", kBooleanChoices},
    {kOfBoth, "client.dns.lookup", "use_all_dns_ips, resolve_canonical_bootstrap_servers_only"},
    {kOfBoth, "metadata.recovery.strategy", "rebootstrap, none"},
    {kOfBoth, "metrics.recording.level", "info, debug, trace"},
    {kOfBoth,
     "connections.max.idle.ms socket.connection.setup.timeout.ms "
     "socket.connection.setup.timeout.max.ms",
     nullptr, INT64_MIN, INT64_MAX},
    {kOfBoth,
     "bootstrap.resolve.timeout.ms "
     "metadata.max.age.ms metadata.recovery.rebootstrap.trigger.ms metrics.sample.window.ms "
     "reconnect.backoff.ms reconnect.backoff.max.ms retry.backoff.ms retry.backoff.max.ms",
     nullptr, 0, INT64_MAX},
    {kOfBoth, "receive.buffer.bytes send.buffer.bytes", nullptr, -1, INT32_MAX},
    {kOfBoth, "request.timeout.ms", nullptr, 0, INT32_MAX},
    {kOfBoth, "metrics.num.samples", nullptr, 1, INT32_MAX},

    {kOfProducer, "partitioner.class transactional.id"},
    {kOfProducer, "buffer.memory.allocation.strategy", "full, incremental"},
    {kOfProducer, "acks", "all, -1, 0, 1"},
    {kOfProducer, "compression.type", "none, gzip, snappy, lz4, zstd"},
    {kOfProducer,
     "enable.idempotence partitioner.adaptive.partitioning.enable partitioner.ignore.keys "
     "partitioner.rack.aware transaction.two.phase.commit.enable",
     kBooleanChoices},
    {kOfProducer, "batch.size delivery.timeout.ms max.request.size retries transaction.timeout.ms",
     nullptr, 0, INT32_MAX},
    {kOfProducer,
     "buffer.memory linger.ms max.block.ms metadata.max.idle.ms "
     "partitioner.availability.timeout.ms",
     nullptr, 0, INT64_MAX},
    {kOfProducer, "max.in.flight.requests.per.connection", nullptr, 1, INT32_MAX},
    {kOfProducer, "compression.gzip.level", nullptr, -1, 9},
    {kOfProducer, "compression.lz4.level", nullptr, 1, 17},
    {kOfProducer, "compression.zstd.level", nullptr, -131072, 22},

    {kOfConsumer,
     "auto.offset.reset client.rack group.id group.instance.id group.remote.assignor "
     "partition.assignment.strategy"},
    {kOfConsumer,
     "allow.auto.create.topics check.crcs enable.auto.commit exclude.internal.topics "
     "internal.throw.on.fetch.stable.offset.unsupported",
     kBooleanChoices},
    {kOfConsumer, "group.protocol", "classic, consumer"},
    {kOfConsumer, "isolation.level", "read_committed, read_uncommitted"},
    {kOfConsumer, "share.acknowledgement.mode", "implicit, explicit"},
    {kOfConsumer, "share.acquire.mode", "batch_optimized, record_limit"},
    {kOfConsumer,
     "auto.commit.interval.ms default.api.timeout.ms fetch.max.bytes fetch.max.wait.ms "
     "fetch.min.bytes heartbeat.interval.ms max.partition.fetch.bytes session.timeout.ms",
     nullptr, 0, INT32_MAX},
    {kOfConsumer, "max.poll.interval.ms max.poll.records", nullptr, 1, INT32_MAX},
};

bool lists_word(const char* list, const std::string& word) {
  const std::vector<std::string> words =
      absl::StrSplit(list, absl::ByAnyChar(", "), absl::SkipEmpty());
  return std::ranges::find(words, word) != words.end();
}

Result<std::string> checked_property(const PropertyRule& rule, const std::string& key,
                                     const std::string& value) {
  if (rule.choices != nullptr) {
    std::string lower = absl::AsciiStrToLower(value);
    if (lists_word(rule.choices, lower)) return lower;
    if (lists_word(rule.choices, "true") && lists_word("t 1 f 0", lower)) {  // librdkafka's
      return lists_word("t 1", lower) ? "true" : "false";
    }
    return invalid_property(key, value, absl::StrCat("it must be one of ", rule.choices));
  }
  int64_t number = 0;
  if (rule.max == 0) return value;
  const bool hex = absl::StartsWithIgnoreCase(value, "0x");  // librdkafka's
  const bool parsed = hex ? absl::SimpleHexAtoi(value, &number) : absl::SimpleAtoi(value, &number);
  if (parsed && number >= rule.min && number <= rule.max) return absl::StrCat(number);
  return invalid_property(
      key, value, absl::StrCat("it must be a whole number from ", rule.min, " to ", rule.max));
}

// A file's placeholders are already resolved. This is for providers on the command line.
Result<client::Properties> with_provided_values(const JavaProperties& properties) {
  barnabas::Properties all("--command-property");
  for (const auto& [key, value] : properties) all.set(key, value);
  std::vector<ConfigFinding> errors;
  if (properties.contains("config.providers")) resolve_providers(all, errors);
  if (!errors.empty()) return as_problem(first_errors(errors));
  client::Properties out;
  for (const auto& [key, entry] : all.entries()) out.emplace_back(key, entry.value);
  return out;
}

}  // namespace

std::string ClientConfig::text(const std::string& key, const std::string& otherwise) const {
  return java.contains(key) ? java.at(key) : rdkafka.contains(key) ? rdkafka.at(key) : otherwise;
}

int64_t ClientConfig::number(const std::string& key, int64_t otherwise) const {
  int64_t value = 0;
  return absl::SimpleAtoi(text(key), &value) ? value : otherwise;
}

std::string java_property_name(const std::string& key) {
  static const JavaProperties names = {{"compression.codec", "compression.type"},
                                       {"fetch.message.max.bytes", "max.partition.fetch.bytes"},
                                       {"fetch.wait.max.ms", "fetch.max.wait.ms"},
                                       {"max.in.flight", "max.in.flight.requests.per.connection"},
                                       {"message.send.max.retries", "retries"},
                                       {"message.timeout.ms", "delivery.timeout.ms"},
                                       {"metadata.broker.list", "bootstrap.servers"},
                                       {"queue.buffering.max.ms", "linger.ms"},
                                       {"request.required.acks", "acks"},
                                       {"topic.auto.offset.reset", "auto.offset.reset"}};
  return names.contains(key) ? names.at(key) : key;
}

Problem invalid_property(const std::string& key, const std::string& value,
                         const std::string& reason) {
  return input_error(absl::StrCat("org.apache.kafka.common.config.ConfigException: Invalid value ",
                                  value, " for configuration ", key, ": ", reason));
}

void warn_about_class(std::ostream& err, const std::string& key, const std::string& name) {
  err << "Warning: " << name << " in " << key << " has no effect: Java classes cannot be loaded\n";
}

Result<ClientConfig> client_config(ClientRole role, const JavaProperties& properties,
                                   std::ostream& err) {
  ClientConfig out;
  TRY_ASSIGN(client::Properties others, with_provided_values(properties));
  TRY(as_result(client::take_security_settings(others, out.connection)));
  for (auto& property : others) {
    const std::string& key = property.first;
    const std::string value(absl::StripAsciiWhitespace(property.second));
    if (value.empty()) continue;
    const auto* rule = std::ranges::find_if(
        kPropertyRules, [&](const PropertyRule& one) { return lists_word(one.names, key); });
    const bool fraction = key == "linger.ms" && absl::StrContains(value, '.');  // librdkafka's
    if (rule != std::end(kPropertyRules) && !fraction) {
      if ((rule->roles & static_cast<int>(role)) == 0) continue;
      TRY_ASSIGN(out.java[key], checked_property(*rule, key, value));
    } else if (client::is_kafka_property(key, value)) {
      out.rdkafka[key] = value;
    } else {
      err << "The setting " << key << " was left out: this client does not know it\n";
    }
  }
  if (const auto plugins = out.java.extract("interceptor.classes"))
    warn_about_class(err, plugins.key(), plugins.mapped());
  out.connection.client_id = out.text("client.id");
  out.connection.bootstrap = client::normalize_addresses(out.text("bootstrap.servers"));
  if (client::split_addresses(out.connection.bootstrap).empty()) {
    return input_error(
        "No brokers are specified: use --bootstrap-server, or set bootstrap.servers.");
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
