// Describes and changes client quotas.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <set>

#include "common/status.h"
#include "controller/admin/operations.h"
#include "metadata/default_layers.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::controller {
namespace {

using metadata::QuotaEntity;

absl::StatusOr<QuotaEntity> checked_quota_change(const proto::EntityQuotas& change) {
  QuotaEntity named;
  for (const proto::QuotaEntityPart& part : change.entity()) {
    const auto name = part.has_name() ? std::optional(part.name()) : std::nullopt;
    if (!named.emplace(part.type(), name).second) {
      return absl::InvalidArgumentError("an entity type is given twice");
    }
  }
  ASSIGN_OR_RETURN(QuotaEntity entity, metadata::checked_quota_entity(std::move(named)));
  std::set<std::string> keys;
  for (const proto::QuotaValue& quota : change.values()) {
    RETURN_IF_ERROR(metadata::check_quota(
        entity, quota.key(), quota.has_value() ? std::optional(quota.value()) : std::nullopt));
    if (!keys.insert(quota.key()).second) {
      return absl::InvalidArgumentError(absl::StrCat(quota.key(), " is given twice"));
    }
  }
  return entity;
}

class QuotaChanges {
 public:
  QuotaChanges(const metadata::Image& image, proto::Decision& decision)
      : configs_(image.all_configs()),
        decision_(decision),
        entities_(metadata::resources_of(configs_, metadata::ResourceType::kClientQuota).size()) {}

  Failure add(const proto::EntityQuotas& change) {
    const absl::StatusOr<QuotaEntity> entity = checked_quota_change(change);
    if (!entity.ok()) return {ErrorCode::kInvalidRequest, std::string(entity.status().message())};
    const std::string name = metadata::quota_resource_name(*entity);
    if (!seen_.insert(name).second) {
      return {ErrorCode::kInvalidRequest, "the entity is given twice in one request"};
    }
    const metadata::ConfigMap& stored =
        metadata::configs_of(configs_, metadata::ResourceType::kClientQuota, name);
    const bool sets = std::ranges::any_of(change.values(), &proto::QuotaValue::has_value);
    if (stored.empty() && sets && ++entities_ > metadata::kMaxQuotaEntities) {
      return {ErrorCode::kPolicyViolation,
              absl::StrCat("at most ", metadata::kMaxQuotaEntities, " entities can have quotas")};
    }
    for (const proto::QuotaValue& quota : change.values()) {
      if (!quota.has_value() && !stored.contains(quota.key())) continue;
      proto::Config& record =
          add_config(decision_, proto::RESOURCE_CLIENT_QUOTA, name, quota.key());
      if (quota.has_value()) record.set_value(absl::StrFormat("%.17g", quota.value()));
    }
    return {};
  }

 private:
  const metadata::ConfigResources& configs_;
  proto::Decision& decision_;
  size_t entities_;
  std::set<std::string> seen_;
};

// Keeps a decision, at five records for each entity, within the size of a log entry.
constexpr int kMaxQuotaChanges = 200;

}  // namespace

proto::Decision handle_alter_quotas(const ChangeContext& context,
                                    const proto::AdminRequest& request,
                                    proto::AdminAnswer& answer) {
  const proto::AlterQuotasRequest& wanted = request.alter_quotas();
  DecidedOrRefused<proto::AlterQuotasAnswer> decided;
  if (wanted.entities_size() > kMaxQuotaChanges) {
    decided.failure = {ErrorCode::kPolicyViolation, absl::StrCat("a request can change at most ",
                                                                 kMaxQuotaChanges, " entities")};
  } else {
    QuotaChanges changes(context.image, decided.decision);
    for (const proto::EntityQuotas& change : wanted.entities()) {
      proto::AlteredQuotas& altered = *decided.answer.add_entities();
      if (const Failure failure = changes.add(change); failure.failed()) {
        set_error(altered.mutable_error(), failure);
      }
    }
    if (wanted.validate_only()) decided.decision.Clear();
  }
  return context.finish(std::move(decided), answer.mutable_alter_quotas(), answer);
}

void handle_describe_quotas(const QueryContext& context, const proto::AdminRequest& /*request*/,
                            proto::AdminAnswer& answer) {
  proto::DescribeQuotasAnswer& described = *answer.mutable_describe_quotas();
  for (const auto& [entity, limits] : metadata::client_quotas(context.image)) {
    proto::EntityQuotas& out = *described.add_entities();
    for (const auto& [type, name] : entity) {
      proto::QuotaEntityPart& part = *out.add_entity();
      part.set_type(type);
      if (name.has_value()) part.set_name(*name);
    }
    for (size_t kind = 0; kind < limits.size(); ++kind) {
      if (!limits[kind].has_value()) continue;
      proto::QuotaValue& value = *out.add_values();
      value.set_key(std::string(metadata::kQuotaKeys[kind]));
      value.set_value(*limits[kind]);
    }
  }
}

}  // namespace barnabas::controller
