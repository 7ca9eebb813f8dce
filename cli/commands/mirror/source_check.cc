#include "cli/commands/mirror/source_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <filesystem>

#include "cli/output/problem_text.h"
#include "client/connection/addresses.h"
#include "client/connection/security_settings.h"
#include "client/kafka_admin/wire_cluster.h"
#include "common/config/providers.h"

namespace barnabas::cli {
namespace {

// Empty if brokers accept the file. Keep in step with broker/server/mirror_access.cc.
std::string why_brokers_refuse(const Properties& file, const std::string& bootstrap) {
  for (const char* key : {"node.id", "broker.id", "process.roles", "log.dirs", "log.dir"}) {
    if (file.find(key) != nullptr) return absl::StrCat("it is a node's own file: it sets ", key);
  }
  const Properties::Entry* pinned = file.find("bootstrap.servers");
  if (pinned == nullptr) return "";
  const auto allowed = metadata::parse_bootstrap(client::normalize_addresses(pinned->value))
                           .value_or(std::vector<Endpoint>());
  const auto wanted = metadata::parse_bootstrap(bootstrap).value_or(std::vector<Endpoint>());
  for (const Endpoint& address : wanted) {
    if (std::ranges::count(allowed, address) > 0) continue;
    return "its bootstrap.servers does not list " + to_string(address);
  }
  return "";
}

// DescribeLogDirs needs Describe on the cluster. Without it, the response is empty.
int64_t source_bytes(client::WireCluster& source, const std::vector<std::string>& topics) {
  if (topics.empty()) return 0;
  const auto directories = source.log_dirs({topics.begin(), topics.end()});
  if (!directories || directories.value().replicas.empty()) return -1;
  std::map<TopicPartition, int64_t> largest;
  for (const ReplicaOnDisk& replica : directories.value().replicas) {
    largest[replica.partition] = std::max(largest[replica.partition], replica.bytes);
  }
  int64_t sum = 0;
  for (const auto& [partition, bytes] : largest) sum += std::min(bytes, INT64_MAX - sum);
  return sum;
}

SourceFacts summarize_source(MirrorCheck check) {
  const verify::Facts& facts = check.facts;
  SourceFacts out;
  out.cluster_id = facts.source.cluster_id;
  out.topics = std::ssize(facts.topics);
  for (const std::string& topic : facts.topics) {
    for (const verify::PartitionFacts& one : facts.source.topics.at(topic).partitions) {
      ++out.partitions;
      if (!one.is_known()) continue;
      out.records += std::clamp<int64_t>(one.end - one.start, 0, INT64_MAX - out.records);
    }
  }
  const metadata::MirrorSelection selection(facts.mirror.link);
  out.groups = std::ranges::count_if(facts.source.listing.groups, [&](const auto& group) {
    return selection.has_group(group.first);
  });
  std::vector<const char*> needed = {"source_denies_read", "source_denies_settings"};
  if (facts.mirror.link.acls) needed.push_back("source_denies_acls");
  for (const char* kind : needed) {
    if (const verify::Finding* finding = check.report.find(kind))
      out.denied.push_back(finding->text());
  }
  out.report = std::move(check.report);
  return out;
}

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

Result<SourceFacts> check_source(const Context& context, const verify::MirrorFacts& mirror) {
  const metadata::MirrorLink& link = mirror.link;
  const Milliseconds timeout = context.common.timeout;
  TRY_ASSIGN(auto settings,
             source_connection(link.bootstrap, link.source_config, "check the source"));
  client::WireCluster source(std::move(settings), {.timeout = timeout, .per_request = true});
  verify::DirectChannel channel(source.pool());
  MirrorCheck check = run_mirror_check(context, mirror, &channel, timeout);
  if (!check.facts.source.result) {
    // The usual advice is about this cluster's flags.
    Problem problem = check.facts.source.result.error();
    problem.tried = "check the source at " + link.bootstrap;
    problem.next = "check --from, and the TLS and SASL settings in --source-config";
    return problem;
  }
  const int64_t bytes = source_bytes(source, check.facts.topics);
  SourceFacts facts = summarize_source(std::move(check));
  facts.bytes = bytes;
  return facts;
}

}  // namespace barnabas::cli
