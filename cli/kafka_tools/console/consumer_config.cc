#include "cli/kafka_tools/console/consumer_config.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "cli/framework/interrupts.h"
#include "cli/kafka_tools/framework/java_pattern.h"
#include "client/connection/tls_client.h"
#include "common/config/java_text.h"
#include "common/tls/context.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kAssignorsKey[] = "partition.assignment.strategy";

bool is_switched_off(const ClientConfig& config, const char* key) {
  bool on = true;
  return absl::SimpleAtob(config.text(key), &on) && !on;
}

Result<void> read_offset_reset(const ClientConfig& config, ConsumerOptions& options) {
  using enum OffsetReset;
  static const std::map<std::string, OffsetReset> names = {
      {"earliest", kEarliest}, {"smallest", kEarliest}, {"beginning", kEarliest},
      {"latest", kLatest},     {"largest", kLatest},    {"end", kLatest},
      {"none", kNone},         {"error", kNone}};
  const std::string value = config.text("auto.offset.reset", "latest");
  if (const auto found = names.find(absl::AsciiStrToLower(value)); found != names.end()) {
    options.reset = found->second;
    return {};
  }
  const auto duration = parse_iso_duration(value.substr(value.find(':') + 1));
  if (!value.starts_with("by_duration:") || !duration.ok() || duration->count() < 0) {
    return invalid_property("auto.offset.reset", value,
                            "it must be earliest, latest, none, or like by_duration:PT1H");
  }
  options.reset = kByDuration;
  options.reset_duration = *duration;
  return {};
}

Result<void> read_assignors(const ClientConfig& config, ConsumerOptions& options,
                            std::ostream& err) {
  static const Settings names = {{".RangeAssignor", "range"},
                                 {".RoundRobinAssignor", "roundrobin"},
                                 {".StickyAssignor", "sticky"},
                                 {".CooperativeStickyAssignor", "cooperative-sticky"}};
  const std::vector<std::string> given =
      absl::StrSplit(config.text(kAssignorsKey), absl::ByAnyChar(", \t"), absl::SkipEmpty());
  std::vector<std::string> chosen;
  for (const std::string& name : given) {
    const auto found = std::ranges::find_if(
        names, [&](const auto& one) { return name.ends_with(one.first) || name == one.second; });
    if (found != names.end()) {
      if (std::ranges::count(chosen, found->second) == 0) chosen.push_back(found->second);
    } else if (name.find('.') != std::string::npos) {
      warn_about_class(err, kAssignorsKey, name);
    } else {
      return invalid_property(kAssignorsKey, name, "there is no such assignor");
    }
  }
  if (!chosen.empty()) options.assignors = std::move(chosen);
  return {};
}

// Java's consumer refuses these combinations. librdkafka accepts them.
void choose_group_protocol(const ClientConfig& config, ConsumerOptions& options) {
  if (options.consumer_protocol) {
    for (const std::string key : {kAssignorsKey, "session.timeout.ms", "heartbeat.interval.ms"}) {
      if (config.java.contains(key))
        options.warn(key + " has no effect with group.protocol=consumer");
    }
    return;
  }
  if (options.remote_assignor.has_value())
    options.warn("group.remote.assignor has no effect with group.protocol=classic");
  if (options.heartbeat_interval >= options.session_timeout) {
    options.heartbeat_interval = options.session_timeout / 3;
    options.warn("heartbeat.interval.ms was lowered to a third of session.timeout.ms");
  }
}

Result<void> read_subscription(const Arguments& arguments, const ClientConfig& config,
                               ConsumerOptions& options) {
  options.topic = arguments.value_or("topic", "");
  options.exclude_internal_topics = !is_switched_off(config, "exclude.internal.topics");
  std::optional<std::string> pattern = arguments.value("include");
  if (pattern.value_or(options.topic).empty()) {
    return input_error("The topic or pattern must not be empty.");
  }
  if (options.topic.starts_with('^') && !arguments.has("partition")) {  // as in librdkafka
    pattern = ".*(?:" + options.topic + ").*";
    options.exclude_internal_topics = config.text("exclude.internal.topics") == "true";
  }
  if (!pattern.has_value()) return {};
  TRY_ASSIGN(const JavaPattern wanted, JavaPattern::compile(*pattern));
  const std::string list =
      absl::StrReplaceAll(config.text("topic.blacklist", "(?!)"), {{",", "|"}});
  TRY_ASSIGN(const JavaPattern unwanted, JavaPattern::compile(".*(?:" + list + ").*"));
  options.includes = [=](std::string_view name) {
    return wanted.matches(name) && !unwanted.matches(name);
  };
  return {};
}

void read_consumer_numbers(const ClientConfig& config, ConsumerOptions& options) {
  const std::pair<const char*, ConsumerOptions::Time*> times[] = {
      {"auto.commit.interval.ms", &options.auto_commit_interval},
      {"fetch.max.wait.ms", &options.fetch_max_wait},
      {"heartbeat.interval.ms", &options.heartbeat_interval},
      {"max.poll.interval.ms", &options.max_poll_interval},
      {"metadata.max.age.ms", &options.metadata_max_age},
      {"request.timeout.ms", &options.request_timeout},
      {"session.timeout.ms", &options.session_timeout},
      {"socket.timeout.ms", &options.request_timeout},
      {"topic.metadata.refresh.interval.ms", &options.metadata_max_age}};
  for (const auto& [key, time] : times) {
    const int64_t ms = std::min<int64_t>(config.number(key, -1), INT32_MAX);
    if (ms >= 0) *time = ConsumerOptions::Time(ms);
  }
  const std::pair<const char*, int32_t*> sizes[] = {
      {"fetch.max.bytes", &options.fetch_max_bytes},
      {"fetch.min.bytes", &options.fetch_min_bytes},
      {"max.partition.fetch.bytes", &options.partition_max_bytes},
      {"max.poll.records", &options.max_poll_records}};
  for (const auto& [key, size] : sizes) *size = static_cast<int32_t>(config.number(key, *size));
}

}  // namespace

Result<ConsumerOptions> consumer_options(const Arguments& arguments,
                                         const JavaProperties& properties, std::ostream& err) {
  TRY_ASSIGN(const ClientConfig config, client_config(ClientRole::kConsumer, properties, err));
  ConsumerOptions out;
  out.connection = config.connection;
  out.warn = [&err](const std::string& text) { err << "Warning: " << text << std::endl; };
  for (const auto& [key, value] : config.rdkafka) {
    if (key.starts_with("ssl.") || key == "broker.address.family" || key == "plugin.library.paths")
      out.warn(key + " has no effect on a consumer");
  }
  TRY(read_subscription(arguments, config, out));
  out.group = config.text("group.id");
  for (const auto& [key, text] : {std::pair("group.instance.id", &out.instance_id),
                                  std::pair("group.remote.assignor", &out.remote_assignor),
                                  std::pair("client.rack", &out.rack)}) {
    if (config.java.contains(key)) *text = config.text(key);
  }
  out.consumer_protocol = config.text("group.protocol") == "consumer";
  out.read_committed = config.text("isolation.level") == "read_committed";
  out.auto_create_topics = !is_switched_off(config, "allow.auto.create.topics");
  out.check_crcs = !is_switched_off(config, "check.crcs");
  out.auto_commit = !is_switched_off(config, "enable.auto.commit") &&
                    !is_switched_off(config, "enable.auto.offset.store");
  read_consumer_numbers(config, out);
  TRY(read_offset_reset(config, out));
  TRY(read_assignors(config, out, err));
  choose_group_protocol(config, out);
  if (uses_tls(out.connection.protocol) &&
      is_switched_off(config, "enable.ssl.certificate.verification")) {
    TRY(as_result(client::skip_certificate_checks(out.connection.tls)));
    err << "Warning: the brokers' certificates are not verified\n";
  }
  out.interrupted = interrupted;
  return out;
}

}  // namespace barnabas::cli::kafka_tools
