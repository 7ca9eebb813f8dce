// DescribeClientQuotas (48). Answered from this broker's image.

#include "kafka/messages/describe_client_quotas.h"

#include <algorithm>
#include <set>

#include "broker/api/table.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::api {
namespace {

using QuotaFilter = kafka::DescribeClientQuotasRequest;
enum QuotaMatch : int8_t { kExactName, kDefaultName, kAnyName };

std::pair<kafka::ErrorCode, const char*> check_quota_filter(const QuotaFilter& filter) {
  using kafka::ErrorCode;
  std::set<std::string_view> types;
  for (const auto& component : filter.components) {
    const std::string_view type = component.entity_type;
    if (type != metadata::kQuotaUser && type != metadata::kQuotaClientId &&
        type != metadata::kQuotaIp) {
      return {ErrorCode::kUnsupportedVersion, "the entity type must be user, client-id or ip"};
    }
    if (!types.insert(type).second) {
      return {ErrorCode::kInvalidRequest, "an entity type is given twice"};
    }
    if (component.match_type < kExactName || component.match_type > kAnyName ||
        (component.match_type == kExactName) != component.match.has_value()) {
      return {ErrorCode::kInvalidRequest, "an exact match needs a name, and others take none"};
    }
  }
  if (types.contains(metadata::kQuotaIp) && types.size() > 1) {
    return {ErrorCode::kInvalidRequest, "ip cannot be combined with user or client-id"};
  }
  return {ErrorCode::kNone, nullptr};
}

bool matches_quota_filter(const QuotaFilter& filter, const metadata::QuotaEntity& entity) {
  if (filter.strict && filter.components.size() != entity.size()) return false;
  return std::ranges::all_of(filter.components, [&](const auto& component) {
    const auto part = entity.find(component.entity_type);
    if (part == entity.end()) return false;
    return component.match_type == kAnyName || part->second == component.match;
  });
}

// A strict filter without wildcards names one entity, which needs no search.
std::map<metadata::QuotaEntity, metadata::QuotaLimits> candidate_quotas(
    const metadata::Image& image, const QuotaFilter& filter) {
  if (!filter.strict) return metadata::client_quotas(image);
  metadata::QuotaEntity entity;
  for (const auto& component : filter.components) {
    if (component.match_type == kAnyName) return metadata::client_quotas(image);
    entity.emplace(component.entity_type, component.match);
  }
  const auto limits = metadata::client_quota(image, metadata::quota_resource_name(entity));
  if (!limits.has_value()) return {};
  return {{entity, *limits}};
}

}  // namespace

void handle_describe_client_quotas(Services& services, Request request, Responder responder) {
  QuotaFilter filter;
  if (!decode(request, filter, responder)) return;
  kafka::DescribeClientQuotasResponse response;
  if (const auto [error, why] = check_quota_filter(filter); why != nullptr) {
    response.error_code = code(error);
    response.error_message = why;
    response.entries.reset();
    return responder.send(response, response.error_code);
  }
  std::map<metadata::QuotaEntity, metadata::QuotaLimits> quotas;
  services.session.with_image(
      [&](const metadata::Image& image) { quotas = candidate_quotas(image, filter); });
  response.error_message.reset();
  for (const auto& [entity, limits] : quotas) {
    if (!matches_quota_filter(filter, entity)) continue;
    auto& entry = response.entries->emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name, {}});
    for (size_t kind = 0; kind < limits.size(); ++kind) {
      if (!limits[kind].has_value()) continue;
      entry.values.push_back({metadata::kQuotaKeys[kind], *limits[kind], {}});
    }
  }
  responder.send(response);
}

}  // namespace barnabas::api
