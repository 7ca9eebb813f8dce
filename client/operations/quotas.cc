#include "client/operations/quotas.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "metadata/rules/client_quotas.h"

namespace barnabas::client {

Problem quota_misuse(std::string what) {
  return {ExitCode::kUsage, "change a quota", std::move(what),
          "a quota is a key and a number for a user, a client id or an IP address",
          "barnabas quota set --user alice producer_byte_rate=1048576"};
}

Result<void> check_quota_entity(const proto::EntityQuotas& change) {
  if (!change.entity().empty()) return {};
  return quota_misuse("give --user, --client, --ip or one of their --default forms");
}

Result<void> add_quota_limits(const KeyValues& limits, proto::EntityQuotas& change) {
  if (limits.empty()) return quota_misuse("give at least one KEY=NUMBER");
  for (const auto& [key, text] : limits) {
    double value = 0;
    if (!absl::SimpleAtod(without_unit(key, text), &value)) {
      return quota_misuse(absl::StrCat(key, ": '", text, "' is not a number"));
    }
    proto::QuotaValue& quota = *change.add_values();
    quota.set_key(key);
    quota.set_value(value);
  }
  return {};
}

void add_quota_removals(const std::vector<std::string>& keys, proto::EntityQuotas& change) {
  for (const std::string& key : keys) change.add_values()->set_key(key);
  const bool by_address = change.entity(0).type() == metadata::kQuotaIp;
  for (size_t kind = 0; keys.empty() && kind < metadata::kQuotaKeys.size(); ++kind) {
    if ((kind == metadata::kConnectionQuota) != by_address) continue;
    change.add_values()->set_key(std::string(metadata::kQuotaKeys[kind]));
  }
}

Result<void> change_quotas(AdminClient& client, const proto::EntityQuotas& change) {
  proto::AdminRequest request;
  *request.mutable_alter_quotas()->add_entities() = change;
  TRY_ASSIGN(const auto answer, client.call(std::move(request), "change a quota"));
  for (const proto::AlteredQuotas& altered : answer.alter_quotas().entities()) {
    if (error_of(altered) != ErrorCode::kNone) {
      return quota_misuse(altered.error().message());
    }
  }
  return {};
}

Result<proto::DescribeQuotasAnswer> describe_quotas(AdminClient& client) {
  proto::AdminRequest request;
  request.mutable_describe_quotas();
  TRY_ASSIGN(const auto answer, client.call(std::move(request), "list quotas"));
  return answer.describe_quotas();
}

}  // namespace barnabas::client
