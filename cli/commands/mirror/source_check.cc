#include "cli/commands/mirror/source_check.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <filesystem>

#include "cli/output/problem_text.h"
#include "client/connection/security_settings.h"
#include "client/kafka_admin/fetch_partition.h"
#include "client/kafka_admin/wire_cluster.h"
#include "common/config/providers.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_configs.h"
#include "metadata/schema_settings.h"

namespace barnabas::cli {
namespace {

using SourceNames = std::vector<std::string>;

// "a, b, c and 7 more"
std::string first_names(const SourceNames& names) {
  const auto shown = std::min<std::ptrdiff_t>(std::ssize(names), 10);
  std::string text = absl::StrJoin(names.begin(), names.begin() + shown, ", ");
  if (shown < std::ssize(names))
    absl::StrAppend(&text, " and ", std::ssize(names) - shown, " more");
  return text;
}

void add_finding(SourceNames& findings, const std::string& what, const SourceNames& names) {
  if (!names.empty()) findings.push_back(absl::StrCat(what, ": ", first_names(names)));
}

// Empty if brokers accept the file. Keep in step with broker/server/mirror_access.cc.
std::string why_brokers_refuse(const Properties& file, const std::string& bootstrap) {
  for (const char* key : {"node.id", "broker.id", "process.roles", "log.dirs", "log.dir"}) {
    if (file.find(key) != nullptr) return absl::StrCat("it is a node's own file: it sets ", key);
  }
  const Properties::Entry* pinned = file.find("bootstrap.servers");
  if (pinned == nullptr) return "";
  const auto allowed = metadata::parse_bootstrap(pinned->value).value_or(std::vector<Endpoint>());
  const auto wanted = metadata::parse_bootstrap(bootstrap).value_or(std::vector<Endpoint>());
  for (const Endpoint& address : wanted) {
    if (std::ranges::count(allowed, address) > 0) continue;
    return "its bootstrap.servers does not list " + to_string(address);
  }
  return "";
}

class SourceCheck {
 public:
  SourceCheck(const metadata::MirrorLink& link, ConnectionSettings settings, Milliseconds timeout)
      : link_(link),
        selection_(link),
        source_(std::move(settings),
                {.timeout = timeout, .failover = Milliseconds(2000), .per_request = true}) {}

  Result<SourceFacts> run(const std::set<std::string>& local_topics) {
    for (const auto step :
         {&SourceCheck::find_topics, &SourceCheck::count_records, &SourceCheck::check_reading,
          &SourceCheck::check_settings, &SourceCheck::count_groups, &SourceCheck::check_acls}) {
      if (auto problem = (this->*step)()) return *std::move(problem);
    }
    count_bytes();
    SourceNames taken;
    for (const std::string& topic : topics_) {
      if (local_topics.contains(link_.prefix + topic)) taken.push_back(link_.prefix + topic);
    }
    add_finding(facts_.warnings, "these topics exist here already, and are not mirrored", taken);
    return facts_;
  }

 private:
  using Code = kafka::ErrorCode;

  template <class Response, class Request>
  Result<client::Received<Response>> ask(const Request& request) {
    return source_.pool().call<Response>(source_.pool().any(tried_), request, tried_);
  }

  std::optional<Problem> find_topics() {
    constexpr int32_t kMayRead = 1 << 3;  // in a set of authorized operations
    constexpr int16_t kFirstWithOperations = 8;
    const auto link = source_.pool().any(tried_);
    if (!link.ok()) return link.problem();
    kafka::MetadataRequest request;
    request.topics.reset();  // all
    request.include_topic_authorized_operations =
        client::has_version(*link.value(), kafka::MetadataRequest::kApiKey, kFirstWithOperations);
    const auto response = ask<kafka::MetadataResponse>(request);
    if (!response.ok()) return response.problem();
    facts_.cluster_id = response.value().body.cluster_id.value_or("");
    for (const auto& topic : response.value().body.topics) {
      const std::string name(topic.name.value_or(""));
      if (!selection_.has_topic(name)) {
        if (name != metadata::kSchemasTopic) continue;
        facts_.warnings.emplace_back(
            "the source has a schema registry's topic, _schemas, which is not selected");
        continue;
      }
      if (name == metadata::kSchemasTopic && !link_.prefix.empty()) {
        facts_.warnings.emplace_back(
            "the registry here does not serve _schemas under a prefix; import the source's schemas "
            "before any is registered here, or the copied records' ids name other schemas");
      }
      topics_.insert(name);
      if ((topic.topic_authorized_operations & kMayRead) == 0) unproven_.push_back(name);
      for (const auto& one : topic.partitions) partitions_.insert({name, one.partition_index});
    }
    facts_.topics = std::ssize(topics_);
    facts_.partitions = std::ssize(partitions_);
    if (topics_.empty()) {
      facts_.warnings.emplace_back("no topic of the source is selected and visible to this user");
    }
    return std::nullopt;
  }

  std::optional<Problem> count_records() {
    const auto starts = source_.offsets_at(partitions_, kAtStart);
    if (!starts.ok()) return starts.problem();
    auto ends = source_.offsets_at(partitions_, kAtEnd);
    if (!ends.ok()) return ends.problem();
    ends_ = std::move(ends.value());
    SourceNames unknown;
    facts_.records = 0;
    for (const auto& [partition, start] : starts.value()) {
      const OffsetAnswer& end = ends_[partition];
      if (start.code != 0 || end.code != 0 || start.offset < 0 || end.offset < 0) {
        unknown.push_back(absl::StrCat(partition.topic, "-", partition.partition));
      } else {
        facts_.records +=
            std::clamp<int64_t>(end.offset - start.offset, 0, INT64_MAX - facts_.records);
      }
    }
    add_finding(facts_.warnings, "these partitions report no offsets, and are not counted",
                unknown);
    return std::nullopt;
  }

  // Some sources report no authorized operations, so a fetch decides.
  std::optional<Problem> check_reading() {
    SourceNames unreadable;
    for (const std::string& topic : unproven_) {
      const TopicPartition first{topic, 0};
      if (client::is_transient_error(ends_[first].code)) continue;
      const auto fetched = client::fetch_from_leader(
          source_.pool(), first, std::max<int64_t>(ends_[first].offset, 0), 1, tried_);
      if (!fetched.ok()) return fetched.problem();
      if (exit_of(fetched.value().code) == ExitCode::kUnauthorised) unreadable.push_back(topic);
    }
    add_finding(facts_.denied, "the source denies Read on these topics", unreadable);
    return std::nullopt;
  }

  std::optional<Problem> check_settings() {
    constexpr int8_t kTopicResource = 2;
    constexpr size_t kTopicsPerRequest = 500;
    SourceNames hidden, unknown;
    for (auto next = topics_.begin(); next != topics_.end();) {
      kafka::DescribeConfigsRequest request;
      for (; next != topics_.end() && request.resources.size() < kTopicsPerRequest; ++next) {
        auto& resource = request.resources.emplace_back();
        resource.resource_type = kTopicResource;
        resource.resource_name = *next;
        resource.configuration_keys.reset();  // all
      }
      const auto response = ask<kafka::DescribeConfigsResponse>(request);
      if (!response.ok()) return response.problem();
      for (const auto& result : response.value().body.results) {
        const std::string topic(result.resource_name);
        if (result.error_code == 0) {
          note_settings(topic, result.configs);
        } else {
          (exit_of(result.error_code) == ExitCode::kUnauthorised ? hidden : unknown)
              .push_back(topic);
        }
      }
    }
    add_finding(facts_.denied, "the source denies DescribeConfigs on these topics", hidden);
    add_finding(facts_.warnings, "the source did not describe these topics' settings", unknown);
    for (const auto& [key, topics] : not_copied_) {
      add_finding(facts_.warnings, key + " is not copied, but these topics set it", topics);
    }
    add_finding(facts_.warnings,
                "these compacted topics have a delete.retention.ms under an hour, and stop if "
                "their copy lags by more",
                short_lived_tombstones_);
    return std::nullopt;
  }

  template <class Configs>
  void note_settings(const std::string& topic, const Configs& configs) {
    constexpr int8_t kSetForTopic = 1;
    constexpr int64_t kHourMs = 3'600'000;
    bool is_compacted = false;
    bool is_short = false;
    for (const auto& config : configs) {
      const std::string key(config.name);
      const std::string value(config.value.value_or(""));
      if (key == "cleanup.policy") is_compacted = absl::StrContains(value, "compact");
      if (int64_t ms = 0; key == "delete.retention.ms" && absl::SimpleAtoi(value, &ms)) {
        is_short = ms < kHourMs;
      }
      if (config.config_source == kSetForTopic && !metadata::is_mirrored_key(key)) {
        not_copied_[key].push_back(topic);
      }
    }
    if (is_compacted && is_short) short_lived_tombstones_.push_back(topic);
  }

  std::optional<Problem> count_groups() {
    const auto groups = source_.list_groups();
    if (!groups.ok()) return groups.problem();
    facts_.groups = std::ranges::count_if(
        groups.value(), [&](const GroupListing& group) { return selection_.has_group(group.id); });
    return std::nullopt;
  }

  std::optional<Problem> check_acls() {
    constexpr int8_t kAny = 1;
    if (!link_.acls) return std::nullopt;
    kafka::DescribeAclsRequest request;
    request.resource_type_filter = request.pattern_type_filter = kAny;
    request.operation = request.permission_type = kAny;
    request.resource_name_filter.reset();
    request.principal_filter.reset();
    request.host_filter.reset();
    const auto response = ask<kafka::DescribeAclsResponse>(request);
    if (!response.ok()) return response.problem();
    const int code = response.value().body.error_code;
    if (code == static_cast<int>(Code::kClusterAuthorizationFailed)) {
      facts_.denied.emplace_back("the source denies Describe on the cluster, which --acls needs");
    } else if (code != 0) {
      facts_.warnings.push_back("the source lists no ACLs: " + code_text(code));
    }
    return std::nullopt;
  }

  // DescribeLogDirs needs Describe on the cluster. Without it, the response is empty.
  void count_bytes() {
    if (topics_.empty()) {
      facts_.bytes = 0;
      return;
    }
    const auto directories = source_.log_dirs(topics_);
    if (!directories.ok() || directories.value().replicas.empty()) return;
    std::map<TopicPartition, int64_t> largest;
    for (const ReplicaOnDisk& replica : directories.value().replicas) {
      largest[replica.partition] = std::max(largest[replica.partition], replica.bytes);
    }
    facts_.bytes = 0;
    for (const auto& [partition, bytes] : largest) {
      facts_.bytes += std::min(bytes, INT64_MAX - facts_.bytes);
    }
  }

  const std::string tried_ = "check the source";
  const metadata::MirrorLink& link_;
  const metadata::MirrorSelection selection_;
  client::WireCluster source_;
  SourceFacts facts_;
  std::set<std::string> topics_;
  std::set<TopicPartition> partitions_;
  std::map<TopicPartition, OffsetAnswer> ends_;
  SourceNames unproven_;                           // topics that are not known to be readable
  std::map<std::string, SourceNames> not_copied_;  // topics by setting
  SourceNames short_lived_tombstones_;
};

}  // namespace

Result<ConnectionSettings> source_connection(const std::string& bootstrap,
                                             const std::string& source_config,
                                             const std::string& tried) {
  ConnectionSettings settings;
  settings.bootstrap = bootstrap;
  if (source_config.empty()) return settings;
  const auto refuse = [&](const std::string& why) {
    return Problem{ExitCode::kFailed, tried, absl::StrCat(source_config, ": ", why),
                   "--source-config names a client's properties for the source, at the same path "
                   "here and on every broker",
                   "correct the file"};
  };
  std::error_code error;
  if (!std::filesystem::is_regular_file(source_config, error)) {
    return refuse("this machine has no such file");
  }
  // The parser's message quotes the bad line, which may be part of a secret.
  const absl::StatusOr<Properties> file = load_client_settings(source_config);
  if (!file.ok()) return refuse("it cannot be read, or is not a valid properties file");
  if (const std::string why = why_brokers_refuse(*file, bootstrap); !why.empty()) {
    return refuse(why);
  }
  std::vector<std::pair<std::string, std::string>> properties;
  for (const auto& [key, entry] : file->entries()) properties.emplace_back(key, entry.value);
  const absl::Status status = client::take_security_settings(properties, settings);
  if (!status.ok()) return refuse(std::string(status.message()));
  if (settings.sasl.mechanism == sasl::Mechanism::kGssapi || settings.sasl.is_delegation_token) {
    return refuse("a mirror cannot log in with Kerberos or a delegation token");
  }
  return settings;
}

Result<SourceFacts> check_source(const metadata::MirrorLink& link,
                                 const std::set<std::string>& local_topics, Milliseconds timeout) {
  auto settings = source_connection(link.bootstrap, link.source_config, "check the source");
  if (!settings.ok()) return settings.problem();
  auto facts = SourceCheck(link, std::move(settings.value()), timeout).run(local_topics);
  if (facts.ok()) return facts;
  // The usual advice is about this cluster's flags.
  Problem problem = facts.problem();
  problem.tried = "check the source at " + link.bootstrap;
  problem.next = "check --from, and the TLS and SASL settings in --source-config";
  problem.missing_topic.clear();
  return problem;
}

}  // namespace barnabas::cli
