// Every key that a broker's file may contain changes the parsed configuration, has no meaning
// without a JVM or ZooKeeper, or gets a warning with its line.

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "broker/config/config.h"
#include "broker/config/config_keys.h"

namespace barnabas::broker {
namespace {

struct Audited {
  BrokerConfig config;
  bool refused = false;
  std::string warnings;
};

Audited audit(const std::string& lines) {
  std::vector<ConfigFinding> findings;
  const Properties properties = Properties::parse_all(
      "node.id=1\nlog.dirs=/data\ncontroller.quorum.voters=1@127.0.0.1:9640\n" + lines, "f",
      findings);
  Audited out{.config = check_config(properties, 2, findings), .warnings = ""};
  for (const ConfigFinding& finding : findings) {
    out.refused |= finding.is_error;
    if (finding.is_warning) absl::StrAppend(&out.warnings, finding.text, "\n");
  }
  // These only repeat the file.
  out.config.file.clear();
  out.config.remarks.clear();
  out.config.warnings.clear();
  out.config.topic_default_lines.clear();
  return out;
}

bool has_no_meaning_here(const std::string& key) {
  const auto parts = {"threads",    "fetchers",    "purgatory",   "jmx",           "metrics.",
                      "zookeeper.", ".io.buffer.", "load.buffer", "cached.buffer", "early.start."};
  return std::any_of(parts.begin(), parts.end(),
                     [&](const char* part) { return key.find(part) != std::string::npos; });
}

// Whether one of some valid values of the key changes the result.
bool changes_something(const std::string& key, const std::string& beside = "") {
  const BrokerConfig plain = audit(beside).config;
  const auto values = {"1",
                       "7",
                       "2000",
                       "2000000",
                       "200000000",
                       "0.25",
                       "true",
                       "false",
                       "compact",
                       "gzip",
                       "LogAppendTime",
                       "relaxed",
                       "replicated",
                       "range",
                       "disabled",
                       "RackAwareReplicaSelector",
                       "StandardAuthorizer",
                       "127.0.0.1:1",
                       "1@127.0.0.1:1",
                       "127.0.0.1:2,127.0.0.2:3",
                       "PLAINTEXT://127.0.0.1:1",
                       "* -> k:1",
                       "s3://other",
                       "AES256",
                       "http://127.0.0.1:1"};
  return std::any_of(values.begin(), values.end(), [&](const char* value) {
    const Audited with_key = audit(absl::StrCat(beside, key, "=", value, "\n"));
    return !with_key.refused && !(with_key.config == plain);
  });
}

// The lines that tiered storage needs besides `key`.
std::string tiering_without(const std::string& key) {
  std::map<std::string, std::string> lines = {{"remote.log.storage.system.enable", "true"},
                                              {"remote.storage.url", "s3://bucket"},
                                              {"remote.storage.s3.access.key.id", "id"},
                                              {"remote.storage.s3.secret.access.key", "secret"}};
  if (key == "remote.storage.s3.kms.key.id") lines["remote.storage.s3.encryption"] = "aws:kms";
  lines.erase(key);
  std::string out;
  for (const auto& [name, value] : lines) absl::StrAppend(&out, name, "=", value, "\n");
  return out;
}

TEST(KeyAudit, EveryAcceptedKeyWorksHasNoMeaningOrWarns) {
  // These constrain other keys: the line is a value that the three basic lines rule out.
  const std::map<std::string, std::string> constraints = {
      {"broker.id", "2"},
      {"controller.listener.names", "PLAINTEXT"},
      {"inter.broker.listener.name", "OTHER"},
      {"listener.security.protocol.map", "PLAINTEXT:SSL"},
      {"process.roles", "nothing"},
      {"security.inter.broker.protocol", "SSL"}};
  for (const std::string& key : all_key_names()) {
    if (constraints.contains(key)) {
      EXPECT_TRUE(audit(absl::StrCat(key, "=", constraints.at(key), "\n")).refused) << key;
    } else if (kind_of(key) == KeyKind::kNotNeeded) {
      EXPECT_TRUE(has_no_meaning_here(key)) << key;
    } else if (kind_of(key) == KeyKind::kWarned || key == "log.dir") {
      const Audited with_key = audit(key + "=1\n");
      EXPECT_FALSE(with_key.refused) << key;
      EXPECT_THAT(with_key.warnings, testing::StartsWith("f:4: " + key + ": "));
    } else if (key == "remote.log.storage.system.enable") {
      EXPECT_TRUE(changes_something(key, tiering_without(key)));
    } else if (key.starts_with("remote.")) {
      EXPECT_THAT(audit(key + "=true\n").warnings, testing::StartsWith("f:4: " + key + ": "));
      EXPECT_TRUE(changes_something(key, tiering_without(key))) << key;
    } else if (key == kRegistryProtocolKey) {
      const std::string line = key + "=SASL_PLAINTEXT\n";
      EXPECT_THAT(audit(line).warnings, testing::StartsWith("f:4: " + key + ": "));
      EXPECT_EQ(audit(line + "schema.registry.listener=127.0.0.1:1\n").config.registry.protocol,
                SecurityProtocol::kSaslPlaintext);
    } else {
      EXPECT_TRUE(changes_something(key)) << key;
    }
  }
}

TEST(KeyAudit, WarningsSayWhatIsNotEnforcedAndWhereAKeyBelongs) {
  for (const auto& [line, warning] : std::map<std::string, std::string>{
           {"create.topic.policy.class.name=a.B", "NOT ENFORCED"},
           {"client.quota.callback.class=a.B", "NOT ENFORCED"},
           {"auto.leader.rebalance.enable=false", "every controller's file"},
           {"broker.session.timeout.ms=9000", "every controller's file"},
           {"producer.id.expiration.check.interval.ms=1000", "has no effect"},
           {"transaction.partition.verification.enable=false", "always verified"}}) {
    const Audited result = audit(line + "\n");
    EXPECT_FALSE(result.refused) << line;
    EXPECT_THAT(result.warnings, testing::HasSubstr(warning)) << line;
  }
}

TEST(KeyAudit, AFeatureThatIsTurnedOnWithoutItsKeysIsRefused) {
  for (const char* lines :
       {"remote.log.storage.system.enable=true\n", "remote.log.storage.system.enable=yes\n",
        "controller.listener.names=C\nlistener.security.protocol.map=C:SSL\n",
        "controller.listener.names=C\nlistener.security.protocol.map=C:SASL_PLAINTEXT\n"}) {
    EXPECT_TRUE(audit(lines).refused) << lines;
  }
}

TEST(KeyAudit, TheFinestUnitWinsInAnyOrder) {
  const auto retention = [](const std::string& lines) {
    return audit(lines).config.topic_defaults.at("log.retention.ms");
  };
  EXPECT_EQ(retention("log.retention.ms=5\nlog.retention.hours=1\n"), "5");
  EXPECT_EQ(retention("log.retention.hours=1\nlog.retention.ms=-1\n"), "-1");
  EXPECT_EQ(retention("log.retention.hours=1\nlog.retention.minutes=2\n"), "120000");
  EXPECT_EQ(retention("log.retention.hours=-1\n"), "-1");
  EXPECT_EQ(
      audit("log.retention.hours=1\nlog.retention.ms=5\n").warnings,
      "f:4: log.retention.hours: has no effect: it is overridden by f:5: log.retention.ms=5\n");
}

TEST(KeyAudit, AnAdvertisedListenerWithoutAHostGetsTheBoundAddressOrTheHostName) {
  const std::string advertised = "advertised.listeners=PLAINTEXT://:9092\n";
  EXPECT_EQ(audit(advertised).config.advertised.at(0).host, "127.0.0.1");
  const Audited open =
      audit(advertised + "listeners=PLAINTEXT://:9092\nallow.insecure.listener=true\n");
  EXPECT_FALSE(open.refused);
  EXPECT_EQ(open.config.advertised.at(0).host, read_host_facts().name);
}

}  // namespace
}  // namespace barnabas::broker
