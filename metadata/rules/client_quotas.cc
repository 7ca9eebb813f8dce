#include "metadata/rules/client_quotas.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <arpa/inet.h>
#include <glog/logging.h>

#include <algorithm>
#include <cmath>

#include "common/utf8.h"
#include "metadata/default_layers.h"

namespace barnabas::metadata {
namespace {

template <class... Parts>
absl::Status invalid_quota(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

std::optional<std::string> standard_address(const std::string& text) {
  in6_addr address{};
  char standard[INET6_ADDRSTRLEN];
  for (const int family : {AF_INET, AF_INET6}) {
    if (inet_pton(family, text.c_str(), &address) == 1) {
      return inet_ntop(family, &address, standard, sizeof standard);
    }
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<QuotaEntity> checked_quota_entity(QuotaEntity entity) {
  if (entity.empty()) return invalid_quota("the quota entity is empty");
  for (auto& [type, name] : entity) {
    if (type != kQuotaUser && type != kQuotaClientId && type != kQuotaIp) {
      return invalid_quota("unknown entity type '", type, "'; use user, client-id or ip");
    }
    if (type == kQuotaIp && entity.size() > 1) {
      return invalid_quota("an ip entity cannot be combined with a user or a client id");
    }
    if (!name.has_value()) continue;
    if (name->empty() || name->size() > kMaxQuotaNameBytes || !is_utf8(*name)) {
      return invalid_quota("the ", type, " must be 1 to ", kMaxQuotaNameBytes, " bytes of UTF-8");
    }
    if (type != kQuotaIp) continue;
    const std::optional<std::string> address = standard_address(*name);
    if (!address.has_value()) return invalid_quota("'", *name, "' is not an IP address");
    name = address;
  }
  return entity;
}

absl::Status check_quota(const QuotaEntity& entity, std::string_view key,
                         std::optional<double> value) {
  const std::string name(key);
  const auto kind = std::ranges::find(kQuotaKeys, key) - kQuotaKeys.begin();
  if (kind == std::ssize(kQuotaKeys)) {
    const std::vector<std::string> known(kQuotaKeys.begin(), kQuotaKeys.end());
    return invalid_quota("unknown quota '", name, "'; use ", absl::StrJoin(known, ", "));
  }
  if ((kind == kConnectionQuota) != entity.contains(kQuotaIp)) {
    return invalid_quota(name, " applies only to ",
                         kind == kConnectionQuota ? "an ip entity" : "users and client ids");
  }
  if (!value.has_value()) return absl::OkStatus();
  if (!std::isfinite(*value) || *value <= 0) return invalid_quota(name, " must be above 0");
  if (kind != kRequestQuota && kind != kMutationQuota && *value != std::floor(*value)) {
    return invalid_quota(name, " must be a whole number");
  }
  return absl::OkStatus();
}

std::string quota_resource_name(const QuotaEntity& entity) {
  return absl::StrJoin(entity, "/", [](std::string* out, const auto& part) {
    *out += part.first;
    if (!part.second.has_value()) return;
    absl::StrAppend(out, "=", absl::StrReplaceAll(*part.second, {{"%", "%25"}, {"/", "%2F"}}));
  });
}

QuotaEntity quota_entity_named(const std::string& resource) {
  QuotaEntity entity;
  for (const absl::string_view part : absl::StrSplit(resource, '/')) {
    const size_t equals = part.find('=');
    std::optional<std::string>& name = entity[std::string(part.substr(0, equals))];
    if (equals == absl::string_view::npos) continue;
    name = absl::StrReplaceAll(part.substr(equals + 1), {{"%25", "%"}, {"%2F", "/"}});
  }
  return entity;
}

std::optional<QuotaLimits> client_quota(const Image& image, const std::string& resource) {
  const ConfigMap* values = image.configs(ResourceType::kClientQuota, resource);
  if (values == nullptr) return std::nullopt;
  QuotaLimits limits;
  for (size_t kind = 0; kind < kQuotaKeys.size(); ++kind) {
    const auto value = values->find(std::string(kQuotaKeys[kind]));
    if (value == values->end()) continue;
    CHECK(absl::SimpleAtod(value->second, &limits[kind].emplace())) << value->second;
  }
  return limits;
}

std::map<QuotaEntity, QuotaLimits> client_quotas(const Image& image) {
  std::map<QuotaEntity, QuotaLimits> quotas;
  for (const auto& [resource, values] :
       resources_of(image.all_configs(), ResourceType::kClientQuota)) {
    quotas[quota_entity_named(resource.second)] = *client_quota(image, resource.second);
  }
  return quotas;
}

}  // namespace barnabas::metadata
