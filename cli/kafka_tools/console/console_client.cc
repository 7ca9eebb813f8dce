#include "cli/kafka_tools/console/console_client.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <set>

#include "client/connection/addresses.h"
#include "client/connection/security_settings.h"
#include "common/status.h"

namespace barnabas::cli::kafka_tools {
namespace {

bool is_of_java_only(const std::string& key) {
  static const std::set<std::string> keys = {
      "key.serializer",     "value.serializer",      "key.deserializer",
      "value.deserializer", "partitioner.class",     "interceptor.classes",
      "metric.reporters",   "buffer.memory",         "max.block.ms",
      "max.request.size",   "metadata.max.idle.ms",  "allow.auto.create.topics",
      "max.poll.records",   "default.api.timeout.ms"};
  return keys.count(key) != 0;
}

// What librdkafka calls by another name than Kafka's Java client.
std::string own_name(const std::string& key) {
  static const std::map<std::string, std::string> names = {
      {"fetch.max.wait.ms", "fetch.wait.max.ms"},
      {"receive.buffer.bytes", "socket.receive.buffer.bytes"},
      {"send.buffer.bytes", "socket.send.buffer.bytes"}};
  const auto found = names.find(key);
  return found == names.end() ? key : found->second;
}

// The first of Java's classes that librdkafka has, too; it takes no eager one beside a cooperative
// one. Other words are its own and stay; empty: it has none of them.
std::string assignor(const std::string& value) {
  if (!absl::StrContains(value, '.')) return value;
  for (const absl::string_view name : absl::StrSplit(value, ',')) {
    for (const auto& [suffix, own] :
         {std::pair(".RangeAssignor", "range"), std::pair(".RoundRobinAssignor", "roundrobin"),
          std::pair(".CooperativeStickyAssignor", "cooperative-sticky")}) {
      if (absl::EndsWith(absl::StripAsciiWhitespace(name), suffix)) return own;
    }
  }
  return "";
}

}  // namespace

absl::StatusOr<Settings> client_settings(const Arguments& arguments, std::ostream& err) {
  Settings given;
  if (const auto file = arguments.value("command-config")) {
    ASSIGN_OR_RETURN(given, read_settings(*file));
  }
  for (const std::string& word : arguments.values("command-property")) {
    ASSIGN_OR_RETURN(auto setting, split_setting(word));
    given.push_back(std::move(setting));
  }
  // stream_of() reads the security settings, under the names that they were given.
  Settings others = given;
  client::ConnectionSettings unused;
  RETURN_IF_ERROR(client::take_security_settings(others, unused));
  std::erase_if(given,
                [&](const auto& one) { return std::ranges::find(others, one) != others.end(); });
  Settings out = std::move(given);
  for (auto& [name, value] : others) {
    const std::string key = own_name(name);
    if (key == "bootstrap.servers" || key == "metadata.broker.list" || is_of_java_only(key))
      continue;
    if (key == "partition.assignment.strategy") value = assignor(value);
    if (absl::EndsWith(key, ".buffer.bytes") && value == "-1") value = "0";  // the system's choice
    if (key == kExcludeInternalTopics || client::is_kafka_property(key, value)) {
      if (!value.empty()) out.emplace_back(key, value);
    } else {
      err << "The setting " << name << " was left out: this client does not know it\n";
    }
  }
  return out;
}

absl::StatusOr<std::map<std::string, std::string>> properties_of(const Arguments& arguments,
                                                                 const std::string& flag,
                                                                 const std::string& file_flag) {
  std::map<std::string, std::string> out;
  if (const auto file = arguments.value(file_flag)) {
    ASSIGN_OR_RETURN(const auto settings, read_settings(*file));
    for (const auto& [key, value] : settings) out[key] = value;
  }
  for (const std::string& word : arguments.values(flag)) {
    // A value may be white space, or empty: key.separator=
    const size_t equals = word.find('=');
    if (equals == std::string::npos || equals == 0) {
      return absl::InvalidArgumentError(word + " has not the form key=value");
    }
    out[word.substr(0, equals)] = word.substr(equals + 1);
  }
  return out;
}

absl::StatusOr<StreamOptions> stream_of(const Arguments& arguments, Settings settings) {
  StreamOptions out;
  out.topic = arguments.value_or("topic", "");
  out.connection.bootstrap =
      client::normalize_addresses(arguments.value_or("bootstrap-server", ""));
  RETURN_IF_ERROR(client::take_security_settings(settings, out.connection));
  out.properties = std::move(settings);
  return out;
}

std::string setting_of(const Settings& settings, std::string_view key) {
  std::string value;
  for (const auto& [name, text] : settings) {
    if (name == key) value = text;
  }
  return value;
}

bool rules_out_idempotence(const Settings& settings) {
  const std::string acks = setting_of(settings, "acks");
  int64_t in_flight = 0;
  return (!acks.empty() && acks != "all" && acks != "-1") ||
         setting_of(settings, "retries") == "0" ||
         (absl::SimpleAtoi(setting_of(settings, "max.in.flight.requests.per.connection"),
                           &in_flight) &&
          in_flight > 5);
}

bool is_true(std::string_view value) {
  return absl::EqualsIgnoreCase(
      absl::StripAsciiWhitespace(absl::string_view(value.data(), value.size())), "true");
}

std::string unescaped(std::string_view text) {
  return absl::StrReplaceAll(std::string(text), {{"\\t", "\t"}, {"\\n", "\n"}});
}

}  // namespace barnabas::cli::kafka_tools
