// ListConfigResources (74): the resources that DescribeConfigs can describe. Version 0 lists only
// subscriptions to client metrics.

#include "kafka/messages/list_config_resources.h"

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <utility>

#include "broker/api/addresses.h"
#include "broker/api/config_resources.h"
#include "broker/api/table.h"
#include "metadata/default_layers.h"

namespace barnabas::api {
namespace {

using kafka::ListConfigResourcesResponse;

constexpr int8_t kKnown[] = {kTopicResource, kBrokerResource, kBrokerLoggerResource,
                             kClientMetricsResource, kGroupResource};

std::set<int8_t> asked_types(const kafka::ListConfigResourcesRequest& message, int16_t version) {
  if (version == 0) return {kClientMetricsResource};
  if (message.resource_types.empty()) return {std::begin(kKnown), std::end(kKnown)};
  return {message.resource_types.begin(), message.resource_types.end()};
}

}  // namespace

void handle_list_config_resources(Services& services, Request request, Responder responder) {
  kafka::ListConfigResourcesRequest message;
  if (!decode(request, message, responder)) return;
  ListConfigResourcesResponse response;
  const std::set<int8_t> types = asked_types(message, request.version);
  for (int8_t type : types) {
    if (std::find(std::begin(kKnown), std::end(kKnown), type) == std::end(kKnown)) {
      response.error_code = code(kafka::ErrorCode::kUnsupportedVersion);
      return responder.send(response, response.error_code);
    }
  }
  const auto add = [&](std::string_view name, int8_t type) {
    auto& out = response.config_resources.emplace_back();
    out.resource_name = name;
    out.resource_type = type;
  };
  std::deque<std::string> texts;
  services.session.with_image([&](const metadata::Image& image) {
    if (types.contains(kTopicResource)) {
      for (const auto& [name, id] : image.topics_by_name()) add(name, kTopicResource);
    }
    for (const int8_t type : {kBrokerResource, kBrokerLoggerResource}) {
      for (const auto& [id, broker] : image.brokers()) {
        if (broker.fenced || !types.contains(type)) continue;
        add(texts.emplace_back(std::to_string(id.value())), type);
      }
    }
    for (const int8_t type : {kClientMetricsResource, kGroupResource}) {
      if (!types.contains(type)) continue;
      for (const auto& [resource, values] :
           metadata::resources_of(image.all_configs(), static_cast<metadata::ResourceType>(type))) {
        add(resource.second, type);
      }
    }
    responder.send(response, 0, 64 + 32 * response.config_resources.size());
  });
}

}  // namespace barnabas::api
