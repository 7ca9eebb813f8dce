#include "cli/commands/mirror/verify/reader.h"

#include <absl/strings/str_cat.h>

#include "kafka/extensions/source_relay.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/metadata.h"

namespace barnabas::cli::verify {
namespace {

client::Problem protocol_problem(int32_t broker, int16_t api_key, const std::string& what) {
  return {client::ExitCode::kPrecondition, "compare the clusters",
          absl::StrCat("broker ", broker, ", API ", api_key, ": ", what),
          "the broker runs an incompatible version", "upgrade the broker"};
}

}  // namespace

Result<void> Reader::connect() {
  constexpr int16_t kOldestOfMirrors = 4;
  std::vector<kafka::MetadataRequest> requests(1);
  requests[0].allow_auto_topic_creation = false;
  return ask_each(kAnyBroker, kOldestOfMirrors, requests,
                  [&](size_t, const kafka::MetadataResponse& response) {
                    cluster_id_ = response.cluster_id.value_or("");
                    for (const auto& broker : response.brokers) brokers_.push_back(broker.node_id);
                    std::ranges::sort(brokers_);
                  });
}

int32_t Reader::any() {
  for (const int32_t broker : brokers_) {
    if (version(broker, kafka::MetadataRequest::kApiKey, {0, INT16_MAX}).has_value()) return broker;
  }
  return brokers_.empty() ? kAnyBroker : brokers_.front();
}

Result<int16_t> Reader::version(int32_t broker, int16_t api_key, client::Versions wanted) {
  if (silent_.contains(broker)) return silent_.at(broker);
  if (!apis_.contains(broker)) {
    const auto learn = [&](size_t, const kafka::ApiVersionsResponse& response) {
      auto& apis = apis_[broker];
      for (const auto& api : response.api_keys) {
        apis[api.api_key] = {api.min_version, api.max_version};
      }
    };
    if (auto result = ask_each(broker, 0, std::vector<kafka::ApiVersionsRequest>(1), learn);
        !result) {
      return silent_.emplace(broker, std::move(result).error()).first->second;
    }
  }
  const auto served = apis_.at(broker).find(api_key);
  if (served != apis_.at(broker).end()) {
    const int16_t newest = std::min(wanted.max, served->second.max);
    if (newest >= std::max(wanted.min, served->second.min)) return newest;
  }
  return protocol_problem(broker, api_key, "it serves no suitable version");
}

Result<void> Reader::exchange(int32_t broker, int16_t api_key, int16_t version, size_t count,
                              absl::FunctionRef<absl::Status(size_t, kafka::MessageWriter&)> write,
                              absl::FunctionRef<absl::Status(size_t, ByteReader&)> read) {
  for (size_t first = 0; first < count; first += kafka::kMaxRelayedRequests) {
    if (silent_.contains(broker)) return silent_.at(broker);
    Bodies requests;
    for (size_t i = first; i < count && i < first + kafka::kMaxRelayedRequests; ++i) {
      kafka::MessageWriter out;
      if (const absl::Status status = write(i, out); !status.ok()) {
        return protocol_problem(broker, api_key, std::string(status.message()));
      }
      requests.push_back(flatten(out.finish()));
    }
    const auto responses = channel_.exchange(broker, api_key, version, requests);
    if (!responses) {
      const client::ExitCode exit = responses.error().exit;
      if (exit == client::ExitCode::kUnreachable || exit == client::ExitCode::kTimedOut) {
        silent_.emplace(broker, responses.error());
      }
      return responses.error();
    }
    if (responses.value().size() != requests.size()) {
      return protocol_problem(broker, api_key, "a response is missing");
    }
    for (size_t i = 0; i < requests.size(); ++i) {
      ByteReader in(responses.value()[i]);
      if (const absl::Status status = read(first + i, in); !status.ok()) {
        return protocol_problem(broker, api_key, std::string(status.message()));
      }
    }
  }
  return {};
}

}  // namespace barnabas::cli::verify
