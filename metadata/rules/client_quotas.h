// Client quotas in the image. An entity is a kClientQuota config resource, and its quotas are the
// resource's keys.

#pragma once

#include <absl/status/statusor.h>

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "metadata/image.h"

namespace barnabas::metadata {

enum QuotaKind { kProduceQuota, kFetchQuota, kRequestQuota, kMutationQuota, kConnectionQuota };
inline constexpr std::array<std::string_view, 5> kQuotaKeys = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
    "connection_creation_rate"};

inline constexpr char kQuotaUser[] = "user";
inline constexpr char kQuotaClientId[] = "client-id";
inline constexpr char kQuotaIp[] = "ip";

inline constexpr size_t kMaxQuotaEntities = 100'000;
inline constexpr size_t kMaxQuotaNameBytes = 1024;

// Maps entity types to names. A nullopt name means the type's default entity.
using QuotaEntity = std::map<std::string, std::optional<std::string>, std::less<>>;
using QuotaLimits = std::array<std::optional<double>, kQuotaKeys.size()>;  // by QuotaKind

// The entity as it is stored, with an IP address in its standard form.
absl::StatusOr<QuotaEntity> checked_quota_entity(QuotaEntity entity);
// A nullopt `value` removes the quota.
absl::Status check_quota(const QuotaEntity& entity, std::string_view key,
                         std::optional<double> value);

// "client-id/user=alice" is the default client id of alice. '%' and '/' in names are escaped.
std::string quota_resource_name(const QuotaEntity& entity);
QuotaEntity quota_entity_named(const std::string& resource);

// The quotas of one resource; nullopt if it has none.
std::optional<QuotaLimits> client_quota(const Image& image, const std::string& resource);
std::map<QuotaEntity, QuotaLimits> client_quotas(const Image& image);

}  // namespace barnabas::metadata
