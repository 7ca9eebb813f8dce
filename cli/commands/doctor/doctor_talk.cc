#include "cli/commands/doctor/doctor_talk.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "cli/commands/doctor/doctor_advice.h"
#include "cli/commands/doctor/doctor_tls.h"
#include "cli/output/problem_text.h"
#include "client/connection/tls_client.h"
#include "common/topic_names.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/metadata.h"

namespace barnabas::cli {
namespace {

// Why the last request got no usable response.
Answered failure_of(const Connection& broker) {
  if (broker.reach() == Reach::kOk) return {Reach::kFailed, "the request could not be written"};
  if (broker.wire().tls() != nullptr) {
    auto advice = advise_tls(client::tls_error(broker.wire(), broker.peer()));
    if (advice.has_value()) return {broker.reach(), "", std::move(advice)};
  }
  // Another protocol's greeting can look like the length of a frame that never arrives.
  if (!speaker_of(broker.wire().first_bytes()).empty()) return {Reach::kNotKafka, ""};
  return {broker.reach(), broker.decode_error()};
}

template <class Request>
absl::StatusOr<int16_t> common_version(const Connection& broker) {
  return broker.version_of(Request::kApiKey, {Request::kMinVersion, Request::kMaxVersion});
}

}  // namespace

Answered ask_api_versions(Connection& broker, Deadline deadline) {
  // Version 0 is answered by everything that ever spoke Kafka.
  const auto error = broker.learn_versions(0, deadline);
  if (!error.ok()) return failure_of(broker);
  if (*error != kafka::ErrorCode::kNone) return {Reach::kOk, code_text(*error)};
  return {};
}

Answered ask_metadata(Connection& broker, Deadline deadline, ClusterView& into) {
  const auto version = common_version<kafka::MetadataRequest>(broker);
  if (!version.ok()) return {Reach::kOk, "it does not offer Metadata (API 3)"};
  kafka::MetadataRequest request;
  if (*version > 0) request.topics = std::nullopt;  // all
  if (*version >= 4) request.allow_auto_topic_creation = false;
  const auto received = broker.call_as<kafka::MetadataResponse>(request, *version, deadline);
  if (absl::IsUnauthenticated(received.status()) && broker.reach() == Reach::kClosed) {
    return {.reach = broker.reach(), .error = "", .login = advise_tls(received.status())};
  }
  if (!received.ok()) return failure_of(broker);
  const auto& response = received->body;
  if (error_of(response) != ErrorCode::kNone) return {Reach::kOk, code_text(error_of(response))};
  into.cluster_id = std::string(response.cluster_id.value_or(""));
  for (const auto& node : response.brokers) {
    into.nodes.push_back(
        {node.node_id, {std::string(node.host), static_cast<uint16_t>(node.port)}});
  }
  const auto runs = [&](int32_t id) {
    return std::ranges::find(into.nodes, id, &AdvertisedNode::id) != into.nodes.end();
  };
  into.topics = response.topics.size();
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.leader_id >= 0) continue;
      std::string name(topic.name.value_or("?"));
      if (!partition.replica_nodes.empty() && std::ranges::all_of(partition.replica_nodes, runs)) {
        into.lost.emplace_back(std::move(name), partition.partition_index);
      } else {
        into.leaderless.push_back(absl::StrCat(name, "-", partition.partition_index));
      }
    }
  }
  return {};
}

Answered ask_quorum(Connection& broker, Deadline deadline, bool& offered, int32_t& leader,
                    std::vector<std::string>& controllers) {
  const auto version = common_version<kafka::DescribeQuorumRequest>(broker);
  offered = version.ok();
  if (!offered) return {};
  kafka::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  topic.partitions.emplace_back();
  const auto received = broker.call_as<kafka::DescribeQuorumResponse>(request, *version, deadline);
  if (!received.ok()) return failure_of(broker);
  const auto& response = received->body;
  if (error_of(response) != ErrorCode::kNone) {
    return {.error = code_text(error_of(response)),
            .message = std::string(response.error_message.value_or(""))};
  }
  if (response.topics.empty() || response.topics[0].partitions.empty()) {
    return {Reach::kOk, "the response is empty"};
  }
  const auto& partition = response.topics[0].partitions[0];
  if (error_of(partition) != ErrorCode::kNone) return {Reach::kOk, code_text(error_of(partition))};
  leader = partition.leader_id;
  for (const auto& node : response.nodes) {
    if (node.listeners.empty()) continue;
    const Endpoint at{std::string(node.listeners[0].host), node.listeners[0].port};
    controllers.insert(node.node_id == leader ? controllers.begin() : controllers.end(),
                       to_string(at));
  }
  return {};
}

}  // namespace barnabas::cli
