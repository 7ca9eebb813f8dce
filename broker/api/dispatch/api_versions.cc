// ApiVersions (18): the APIs that this broker serves, from the table of handlers. Always responds,
// even to an unknown request version.

#include "kafka/messages/api_versions.h"

#include <utility>

#include "broker/api/kafka_features.h"
#include "broker/api/table.h"
#include "broker/clients/telemetry.h"

namespace barnabas::api {
namespace {

bool is_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// [a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?
bool is_software_name(std::string_view text) {
  if (text.empty() || !is_letter_or_digit(text.front()) || !is_letter_or_digit(text.back())) {
    return false;
  }
  for (char c : text) {
    if (!is_letter_or_digit(c) && c != '-' && c != '.') return false;
  }
  return true;
}

void add(kafka::ApiVersionsResponse& response, const Api& api) {
  auto& out = response.api_keys.emplace_back();
  out.api_key = api.key;
  out.min_version = api.advertised_min;
  out.max_version = api.max;
}

// A feature's supported range is only its finalized level.
void add_feature(kafka::ApiVersionsResponse& response, const metadata::Image& image,
                 std::string_view name) {
  const int16_t level = kafka_feature_level(image, name);
  auto& finalized = response.finalized_features.emplace_back();
  finalized.name = name;
  finalized.min_version_level = finalized.max_version_level = level;
  auto& supported = response.supported_features.emplace_back();
  supported.name = name;
  supported.min_version = supported.max_version = level;
}

}  // namespace

void answer_unknown_api_versions(Responder responder) {
  kafka::ApiVersionsResponse response;
  response.error_code = code(kafka::ErrorCode::kUnsupportedVersion);
  add(response, *find_api(kApiVersionsKey));
  responder.send_as(response, 0, response.error_code);
}

void handle_api_versions(Services& services, Request request, Responder responder) {
  kafka::ApiVersionsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::ApiVersionsResponse response;
  if (request.version >= 3 && (!is_software_name(message.client_software_name) ||
                               !is_software_name(message.client_software_version))) {
    response.error_code = code(kafka::ErrorCode::kInvalidRequest);
    return responder.send(response, response.error_code);
  }
  // A client that expects another cluster or broker has a stale address or was misrouted, so it
  // must bootstrap again (KIP-1242).
  if (message.cluster_id.has_value() && (*message.cluster_id != services.options.cluster_id ||
                                         message.node_id != services.options.self.value())) {
    response.error_code = code(kafka::ErrorCode::kRebootstrapRequired);
    return responder.send(response, response.error_code);
  }
  request.connection->software = clients::kept_text(message.client_software_name);
  request.connection->software_version = clients::kept_text(message.client_software_version);
  // Clients that see the telemetry APIs call them, and some write a log line about it.
  const bool wants_metrics = services.telemetry.subscriptions() > 0;
  for (const Api& api : all_apis()) {
    const auto key = static_cast<kafka::ApiKey>(api.key);
    const bool is_telemetry =
        key == kafka::ApiKey::kGetTelemetrySubscriptions || key == kafka::ApiKey::kPushTelemetry;
    if (api.advertised || (is_telemetry && wants_metrics)) add(response, api);
  }
  // Clients choose their transaction and group protocols by the finalized features.
  services.session.with_image([&](const metadata::Image& image) {
    if (image.features().empty()) return responder.send(response);
    response.finalized_features_epoch = image.index().value();
    for (const auto& [name, level] : image.features()) add_feature(response, image, name);
    for (const auto name : {kTransactionVersion, kGroupVersion, kShareVersion, kStreamsVersion}) {
      if (kafka_feature_level(image, name) > 0) add_feature(response, image, name);
    }
    responder.send(response);
  });
}

}  // namespace barnabas::api
