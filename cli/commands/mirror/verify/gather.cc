// The topics, their offsets and settings, and the ACLs.

#include "cli/commands/mirror/verify/gather.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include "cli/commands/mirror/verify/patterns.h"
#include "client/acls/cluster_acls.h"
#include "client/kafka_admin/read_requests.h"
#include "common/topic_names.h"
#include "kafka/errors.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_configs.h"
#include "metadata/settings/schema_settings.h"
#include "metadata/settings/source_settings.h"
#include "security/acl/acl_set.h"

namespace barnabas::cli::verify {
namespace {

using TopicNames = std::vector<std::string>;

constexpr client::Versions kMetadataVersions{4, 12};
constexpr client::Versions kConfigsVersions{1, 4};
constexpr int8_t kBrokerResource = 4;

void take_topics(const kafka::MetadataResponse& response, ClusterFacts& cluster) {
  for (const auto& topic : response.topics) {
    const std::string name(topic.name.value_or(""));
    const auto error = error_of(topic);
    if (error == ErrorCode::kTopicAuthorizationFailed) cluster.denied_topics.insert(name);
    if (error != ErrorCode::kNone && !client::is_transient_error(error_of(topic))) continue;
    if (topic.is_internal && name != kOffsetsTopic && name != metadata::kSchemasTopic) continue;
    TopicFacts& facts = cluster.topics[name];
    facts.id = topic.topic_id;
    facts.partitions.assign(topic.partitions.size(), {});
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<size_t>(partition.partition_index);
      if (index < facts.partitions.size()) facts.partitions[index].leader = partition.leader_id;
    }
  }
}

// A listing leaves out the topics that the user may not describe. Asking by name tells those from
// absent ones.
Result<void> find_topics(Reader& reader, std::set<std::string> expected, ClusterFacts& cluster) {
  TRY(reader.connect());
  cluster.cluster_id = reader.cluster_id();
  cluster.running_brokers = static_cast<int32_t>(reader.brokers().size());
  const auto take = [&](const kafka::MetadataResponse& response) {
    take_topics(response, cluster);
  };
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  TRY(reader.ask(reader.any(), kMetadataVersions, request, take));
  expected.insert({std::string(kOffsetsTopic), metadata::kSchemasTopic});
  request.topics.emplace();
  for (const std::string& name : expected) {
    if (!cluster.topics.contains(name)) request.topics->emplace_back().name = name;
  }
  if (request.topics->empty()) return {};
  return reader.ask(reader.any(), kMetadataVersions, request, take);
}

void find_source_topics(Reader& reader, Facts& facts) {
  const metadata::MirrorLink& link = facts.mirror.link;
  const std::string probe = probe_name(link.topics);
  std::set<std::string> expected;
  if (!listed_names(link.topics).has_value()) expected.insert(probe);
  for (const std::string* pattern : {&link.topics, &link.exclude}) {
    const auto names = listed_names(*pattern).value_or(std::set<std::string>());
    std::copy_n(names.begin(), std::min(names.size(), kMaxNamesProbed),
                std::inserter(expected, expected.end()));
  }
  for (const auto& [name, copy] : facts.mirror.copies) expected.insert(name);
  facts.source.result = find_topics(reader, std::move(expected), facts.source);
  facts.source.denies_unlisted_topics = facts.source.denied_topics.contains(probe);
}

void list_offsets(Reader& reader, int32_t leader, const TopicNames& names, int64_t when,
                  ClusterFacts& cluster) {
  client::OffsetQueries queries;
  for (const std::string& name : names) {
    const std::vector<PartitionFacts>& partitions = cluster.topics.at(name).partitions;
    for (size_t i = 0; i < partitions.size(); ++i) {
      if (partitions[i].leader == leader) queries[{name, static_cast<int32_t>(i)}] = {when};
    }
  }
  if (queries.empty()) return;
  const auto take = [&](const kafka::ListOffsetsResponse& response) {
    for (const auto& [id, one] : client::offsets_in(response)) {
      if (one.code != ErrorCode::kNone || !queries.contains(id)) continue;
      PartitionFacts& partition =
          cluster.topics.at(id.topic).partitions[static_cast<size_t>(id.partition)];
      (when == client::kAtStart ? partition.start : partition.end) = one.offset;
    }
  };
  reader.try_ask(leader, {1, 7}, client::list_offsets_request(queries), take);
}

// Calls `step` with a part of the names at a time, which bounds each request and response.
void in_batches(const TopicNames& names, const ClusterFacts& cluster,
                absl::FunctionRef<void(const TopicNames&)> step) {
  constexpr size_t kTopicsPerRequest = 200;
  constexpr size_t kPartitionsPerRequest = 5000;
  TopicNames batch;
  size_t partitions = 0;
  for (const std::string& name : names) {
    const auto topic = cluster.topics.find(name);
    if (topic == cluster.topics.end()) continue;
    batch.push_back(name);
    partitions += topic->second.partitions.size();
    if (batch.size() < kTopicsPerRequest && partitions < kPartitionsPerRequest) continue;
    step(std::exchange(batch, {}));
    partitions = 0;
  }
  if (!batch.empty()) step(batch);
}

void read_ranges(Reader& reader, TopicNames names, ClusterFacts& cluster) {
  if (std::ranges::count(names, metadata::kSchemasTopic) == 0) {
    names.emplace_back(metadata::kSchemasTopic);
  }
  in_batches(names, cluster, [&](const TopicNames& batch) {
    for (const int32_t leader : reader.brokers()) {
      for (const int64_t when : {client::kAtStart, client::kAtEnd}) {
        list_offsets(reader, leader, batch, when, cluster);
      }
    }
  });
}

// Keeps the settings that a topic sets itself, and those in `keys`.
void read_settings(Reader& reader, const TopicNames& names,
                   const std::set<std::string, std::less<>>& keys, ClusterFacts& cluster) {
  constexpr int8_t kTopicResource = 2;
  constexpr int8_t kSetOnTopic = 1;
  const auto take = [&](const kafka::DescribeConfigsResponse& response) {
    for (const auto& result : response.results) {
      const auto known = cluster.topics.find(std::string(result.resource_name));
      if (known == cluster.topics.end()) continue;
      TopicFacts& topic = known->second;
      if (error_of(result) == ErrorCode::kTopicAuthorizationFailed) {
        topic.settings_sight = Sight::kDenied;
      }
      if (error_of(result) != ErrorCode::kNone) continue;
      topic.settings_sight = Sight::kSeen;
      for (const auto& config : result.configs) {
        const bool is_own = config.config_source == kSetOnTopic;
        if (!config.value.has_value() || (!is_own && !keys.contains(config.name))) continue;
        topic.settings.emplace(config.name, *config.value);
        if (is_own) topic.own_keys.emplace(config.name);
      }
    }
  };
  in_batches(names, cluster, [&](const TopicNames& batch) {
    kafka::DescribeConfigsRequest request;
    for (const std::string& name : batch) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = kTopicResource;
      resource.resource_name = name;
      resource.configuration_keys.reset();  // all
    }
    reader.try_ask(reader.any(), kConfigsVersions, request, take);
  });
}

Sight describe_acls(Reader& reader, int32_t broker, acl::Resource resource, AclFacts& out) {
  constexpr int8_t kAny = 1;
  kafka::DescribeAclsRequest request;
  request.resource_type_filter = static_cast<int8_t>(resource);
  request.pattern_type_filter = request.operation = request.permission_type = kAny;
  request.resource_name_filter = request.principal_filter = request.host_filter = std::nullopt;
  Sight sight = Sight::kFailed;
  reader.try_ask(broker, {1, 3}, request, [&](const kafka::DescribeAclsResponse& response) {
    const auto error = error_of(response);
    if (error == ErrorCode::kClusterAuthorizationFailed) sight = Sight::kDenied;
    if (error == ErrorCode::kSecurityDisabled) out.is_enforced = false;
    if (error == ErrorCode::kSecurityDisabled || error == ErrorCode::kNone) sight = Sight::kSeen;
    if (resource != acl::Resource::kAny) return;
    for (const auto& named : response.resources) {
      for (const auto& entry : named.acls) {
        out.acls.push_back(
            {acl::from_number<acl::Resource>(named.resource_type), std::string(named.resource_name),
             acl::from_number<acl::Pattern>(named.pattern_type), std::string(entry.principal),
             std::string(entry.host), acl::from_number<acl::Operation>(entry.operation),
             acl::from_number<acl::Effect>(entry.permission_type)});
      }
    }
  });
  return sight;
}

// Whether this user may describe a topic that no ACL covers. nullopt if that is not known.
std::optional<bool> probe_uncovered(Reader& reader, const AclFacts& facts) {
  const std::string name = probe_name("");
  acl::AclSet acls;
  for (const acl::Acl& one : facts.acls) {
    if (acl::problem_of(one).empty()) acls.insert(one);
  }
  if (acls.match({"", "", acl::Operation::kDescribe, acl::Resource::kTopic, name}).covered)
    return std::nullopt;
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace();
  request.topics->emplace_back().name = name;
  std::optional<bool> is_allowed;
  reader.try_ask(reader.any(), kMetadataVersions, request,
                 [&](const kafka::MetadataResponse& response) {
                   if (response.topics.empty()) return;
                   const auto error = error_of(response.topics[0]);
                   if (error == ErrorCode::kTopicAuthorizationFailed) is_allowed = false;
                   if (error == ErrorCode::kUnknownTopicOrPartition) is_allowed = true;
                 });
  return is_allowed;
}

// Apache Kafka does not show the setting's value, and a probe that is allowed proves nothing: the
// mirror's user may be a super user.
void read_source_default(Reader& reader, AclFacts& out) {
  if (out.sight != Sight::kSeen || !out.is_enforced) return;
  const int32_t broker = reader.any();
  const std::string name = absl::StrCat(broker);
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kBrokerResource;
  resource.resource_name = name;
  resource.configuration_keys.emplace();
  resource.configuration_keys->emplace_back(kafka::kRelayedBrokerConfig);
  reader.try_ask(
      broker, kConfigsVersions, request, [&](const kafka::DescribeConfigsResponse& response) {
        if (response.results.empty() || error_of(response.results[0]) != ErrorCode::kNone) return;
        for (const auto& one : response.results[0].configs) {
          if (one.name != kafka::kRelayedBrokerConfig || !one.value.has_value()) continue;
          out.allows_uncovered = absl::EqualsIgnoreCase(std::string(*one.value), "true");
        }
      });
  if (!out.allows_uncovered.has_value() && !probe_uncovered(reader, out).value_or(true)) {
    out.allows_uncovered = false;
  }
}

// One broker without an authorizer is enough to expose a topic.
void read_enforcement(Reader& reader, AclFacts& out) {
  if (out.sight != Sight::kSeen || !out.is_enforced) return;
  for (const int32_t broker : reader.brokers()) {
    describe_acls(reader, broker, acl::Resource::kCluster, out);
  }
  const int32_t broker = reader.any();
  const std::string name = absl::StrCat(broker);
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kBrokerResource;
  resource.resource_name = name;
  resource.configuration_keys.reset();
  bool is_denied = false;
  reader.try_ask(broker, kConfigsVersions, request,
                 [&](const kafka::DescribeConfigsResponse& response) {
                   if (response.results.empty()) return;
                   const auto error = error_of(response.results[0]);
                   is_denied = error == ErrorCode::kClusterAuthorizationFailed;
                   if (error != ErrorCode::kNone) return;
                   std::map<std::string, std::string> settings;
                   for (const auto& one : response.results[0].configs) {
                     settings.emplace(one.name, one.value.value_or(""));
                   }
                   out.config = client::broker_access(settings).authorizer;
                   out.allows_uncovered = out.config->allow_everyone_if_no_acl_found;
                 });
  // This user is no super user, so the probe gets the default.
  if (is_denied) out.allows_uncovered = probe_uncovered(reader, out);
}

void gather_topics(Readers readers, Facts& facts) {
  TopicNames copies;
  for (const std::string& topic : facts.topics) {
    if (facts.copy(topic) != nullptr) copies.push_back(facts.name_here(topic));
  }
  read_ranges(readers.here, copies, facts.here);
  read_ranges(readers.source, facts.topics, facts.source);

  std::set<std::string, std::less<>> keys = {"remote.storage.enable"};
  for (const std::string_view key : metadata::source_keys()) keys.emplace(key);
  read_settings(readers.source, facts.topics, keys, facts.source);
  for (const auto& [name, topic] : facts.source.topics) {
    keys.insert(topic.own_keys.begin(), topic.own_keys.end());
  }
  read_settings(readers.here, copies, keys, facts.here);
}

}  // namespace

Facts gather(MirrorFacts mirror, Channel& source, Channel& here) {
  Facts facts;
  facts.mirror = std::move(mirror);
  Reader source_reader(source), here_reader(here);
  const Readers readers{source_reader, here_reader};

  std::set<std::string> copies;
  for (const auto& [name, copy] : facts.mirror.copies) copies.insert(facts.name_here(name));
  facts.here.result = find_topics(readers.here, std::move(copies), facts.here);
  if (facts.here.result) list_groups(readers.here, facts.here);
  find_source_topics(readers.source, facts);
  if (!facts.source.result) return facts;
  facts.topics = compared_topics(facts);

  facts.source.acls.sight =
      describe_acls(readers.source, readers.source.any(), acl::Resource::kAny, facts.source.acls);
  read_source_default(readers.source, facts.source.acls);
  if (facts.here.result) {
    facts.here.acls.sight =
        describe_acls(readers.here, readers.here.any(), acl::Resource::kAny, facts.here.acls);
    read_enforcement(readers.here, facts.here.acls);
  }
  gather_topics(readers, facts);
  gather_groups(readers, facts);
  gather_samples(readers, facts);
  gather_schemas(readers, facts);
  return facts;
}

}  // namespace barnabas::cli::verify
