#include "cli/commands/doctor/doctor_quotas.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <string>

#include "kafka/messages/describe_client_quotas.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::cli {
namespace {

using QuotaEntry = kafka::DescribeClientQuotasResponse::EntryData;

std::string quota_owner(const QuotaEntry& entry) {
  return absl::StrJoin(entry.entity, ", ", [](std::string* out, const auto& part) {
    absl::StrAppend(out, std::string(part.entity_type), " ",
                    std::string(part.entity_name.value_or("(default)")));
  });
}

bool needs_login(const QuotaEntry& entry) {
  return std::ranges::any_of(entry.entity, [](const auto& part) {
    return part.entity_type == metadata::kQuotaUser &&
           part.entity_name.value_or("ANONYMOUS") != "ANONYMOUS";
  });
}

}  // namespace

std::vector<Advice> advise_quotas(client::Connection& broker, bool anonymous,
                                  client::Deadline deadline) {
  std::vector<Advice> advice;
  const auto received = broker.call<kafka::DescribeClientQuotasResponse>(
      kafka::DescribeClientQuotasRequest(), deadline);
  if (!received.ok() || !received->body.entries.has_value()) return advice;
  const auto& entries = *received->body.entries;
  if (const auto named = std::ranges::find_if(entries, needs_login);
      anonymous && named != entries.end()) {
    advice.push_back(
        {absl::StrCat("the quota of ", quota_owner(*named), " does not apply on this listener"),
         "clients do not log in here, so every user is ANONYMOUS",
         "require SASL or client certificates, or set the quota with --client"});
  }
  for (const QuotaEntry& entry : entries) {
    for (const auto& quota : entry.values) {
      if (!quota.key.ends_with("_byte_rate") || quota.value >= kSuspectByteRate) continue;
      if (advice.size() == kMaxQuotaAdvice) return advice;
      advice.push_back({absl::StrCat(quota_owner(entry), " has ", std::string(quota.key), "=",
                                     quota.value, ", so its requests will time out"),
                        "the unit is bytes per second", "raise it with barnabas quota set"});
    }
  }
  return advice;
}

}  // namespace barnabas::cli
