#include "common/config/foreign_keys.h"

#include <algorithm>
#include <iterator>

#include "common/config/unsupported_keys.h"

namespace barnabas {
namespace {

// By their whole names, so that a misspelt key that does something is not taken for one of these.
constexpr std::string_view kNotNeeded[] = {
    "auto.include.jmx.reporter",
    "background.threads",
    "delete.records.purgatory.purge.interval.requests",
    "early.start.listeners",
    "fetch.purgatory.purge.interval.requests",
    "group.coordinator.background.threads",
    "group.coordinator.cached.buffer.max.bytes",
    "group.coordinator.threads",
    "kafka.metrics.polling.interval.secs",
    "log.cleaner.io.buffer.load.factor",
    "log.cleaner.io.buffer.size",
    "metrics.jmx.exclude",
    "metrics.jmx.include",
    "metrics.num.samples",
    "metrics.recording.level",
    "metrics.sample.window.ms",
    "num.recovery.threads.per.data.dir",
    "num.replica.alter.log.dirs.threads",
    "offsets.load.buffer.size",
    "producer.purgatory.purge.interval.requests",
    "zookeeper.clientCnxnSocket",
    "zookeeper.connect",
    "zookeeper.connection.timeout.ms",
    "zookeeper.max.in.flight.requests",
    "zookeeper.metadata.migration.enable",
    "zookeeper.metadata.migration.min.batch.size",
    "zookeeper.session.timeout.ms",
    "zookeeper.set.acl",
    "zookeeper.sync.time.ms",
};
constexpr std::string_view kNotNeededPrefixes[] = {"zookeeper.ssl."};

constexpr std::string_view kSecurityPrefixes[] = {
    "authorizer.", "delegation.token.",  "listener.name.", "password.encoder.", "principal.",
    "sasl.",       "security.providers",
};

constexpr std::string_view kLimitPrefixes[] = {
    "max.connection.creation.",
    "max.connections.per.ip.overrides",
};

template <size_t N>
bool begins_with_one_of(const std::string_view (&prefixes)[N], std::string_view key) {
  return std::any_of(std::begin(prefixes), std::end(prefixes), [&](std::string_view prefix) {
    return key.substr(0, prefix.size()) == prefix;
  });
}

}  // namespace

ForeignKey foreign_key(std::string_view key) {
  if (begins_with_one_of(kSecurityPrefixes, key) || begins_with_one_of(kLimitPrefixes, key)) {
    return ForeignKey::kRefused;
  }
  if (std::binary_search(std::begin(kNotNeeded), std::end(kNotNeeded), key) ||
      begins_with_one_of(kNotNeededPrefixes, key)) {
    return ForeignKey::kNotNeeded;
  }
  return unsupported_reason(key).empty() ? ForeignKey::kNone : ForeignKey::kUnsupported;
}

std::string_view refusal_of(std::string_view key) {
  if (begins_with_one_of(kLimitPrefixes, key)) {
    return "asks for a limit on connections that this version does not have; it will not be "
           "ignored. Remove the line: a broker's file takes max.connections, "
           "max.connections.per.ip and max.connections.per.ip.overrides";
  }
  return "asks for security that this version does not have; it will not be ignored. Remove the "
         "line; "
         "docs/guide/security.md describes what is supported";
}

std::vector<std::string> foreign_key_names() {
  std::vector<std::string> out = unsupported_key_names();
  out.insert(out.end(), std::begin(kNotNeeded), std::end(kNotNeeded));
  return out;
}

}  // namespace barnabas
