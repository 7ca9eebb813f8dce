#include "cli/commands/mirror/verify/channel.h"

#include <absl/strings/str_cat.h>

#include "kafka/errors.h"
#include "kafka/extensions/source_relay.h"
#include "kafka/messages/describe_cluster.h"
#include "proto/admin.pb.h"

namespace barnabas::cli::verify {

using client::ExitCode;
using client::Problem;

Result<Bodies> DirectChannel::exchange(int32_t broker, int16_t api_key, int16_t version,
                                       const Bodies& requests) {
  const std::string tried = "compare the clusters";
  if (broker == kAnyBroker) TRY(pool_.refresh({}, tried));
  TRY_ASSIGN(const auto link, broker == kAnyBroker ? pool_.any(tried) : pool_.node(broker, tried));
  Bodies responses;
  for (const std::string& request : requests) {
    auto response = link->call_encoded(api_key, version, request, pool_.deadline());
    if (!response.ok()) return pool_.broken(response.status(), tried);
    responses.push_back(*std::move(response));
  }
  return responses;
}

Result<Bodies> RelayChannel::exchange(int32_t broker, int16_t api_key, int16_t version,
                                      const Bodies& requests) {
  constexpr size_t kBrokersTried = 2;  // one may lack the file
  proto::SourceRelayRequest call;
  call.set_mirror(mirror_);
  call.set_broker(broker);
  call.set_api_key(api_key);
  call.set_version(version);
  for (const std::string& request : requests) call.add_bodies(request);
  const std::string bytes = call.SerializeAsString();
  if (broker != kAnyBroker) return relay(bytes);

  Result<Bodies> responses = Problem{ExitCode::kUnreachable, "read the source",
                                     "no broker of this cluster was reached", "", ""};
  const std::vector<client::Node> nodes = pool_.nodes();
  for (size_t i = 0; i < nodes.size() && i < kBrokersTried; ++i) {
    through_ = nodes[i].id;
    responses = relay(bytes);
    if (responses || responses.error().exit == ExitCode::kUnauthorised) break;
  }
  return responses;
}

Result<Bodies> RelayChannel::relay(const std::string& call) {
  const std::string tried = "read the source of mirror " + mirror_;
  const std::string who = absl::StrCat("broker ", through_);
  kafka::DescribeClusterRequest request;
  request.unknown_tags.add({kafka::kSourceRelayTag, call});
  TRY_ASSIGN(const auto response, pool_.call<kafka::DescribeClusterResponse>(
                                      pool_.node(through_, tried), request, tried));
  const auto bytes = kafka::source_relay_bytes(response.body.unknown_tags);
  proto::SourceRelayAnswer answer;
  if (!bytes.has_value() ||
      !answer.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) {
    return Problem{ExitCode::kPrecondition, tried, who + " does not relay requests to a source",
                   "it is another implementation of Kafka",
                   "--bootstrap with a broker of the mirror's cluster"};
  }
  const ErrorCode code = error_of(answer);
  if (code == ErrorCode::kNetworkException) {
    return Problem{ExitCode::kUnreachable, tried, absl::StrCat(who, ": ", answer.error().message()),
                   "the broker cannot reach the source, or cannot log in there",
                   "barnabas mirror status " + mirror_};
  }
  if (code != ErrorCode::kNone)
    return client::problem_of(code, answer.error().message(), tried, "");
  return Bodies(std::make_move_iterator(answer.mutable_bodies()->begin()),
                std::make_move_iterator(answer.mutable_bodies()->end()));
}

}  // namespace barnabas::cli::verify
