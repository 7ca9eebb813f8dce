#include "cli/kafka_tools/quota_configs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "cli/kafka_tools/framework/java_number.h"
#include "common/escape.h"
#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/describe_client_quotas.h"

namespace barnabas::cli::kafka_tools {
namespace {

struct QuotaType {
  const char* plural;
  const char* flag;
  const char* on_the_wire;
  const char* shown;
};
constexpr QuotaType kQuotaTypes[] = {{"users", "user", "user", "user-principal"},
                                     {"clients", "client", "client-id", "client-id"},
                                     {"ips", "ip", "ip", "ip"}};

const QuotaType* find_quota_type(std::string_view plural) {
  const QuotaType* found = std::ranges::find(kQuotaTypes, plural, &QuotaType::plural);
  return found == std::end(kQuotaTypes) ? nullptr : found;
}

std::string quota_line(const kafka::DescribeClientQuotasResponse::EntryData& entry) {
  std::vector<std::string> names, values;
  for (const QuotaType& type : kQuotaTypes) {
    for (const auto& part : entry.entity) {
      if (part.entity_type != type.on_the_wire) continue;
      names.push_back(part.entity_name.has_value()
                          ? absl::StrCat(type.shown, " '", escape_text(*part.entity_name), "'")
                          : absl::StrCat("the default ", type.shown));
    }
  }
  for (const auto& quota : entry.values) {
    values.push_back(absl::StrCat(escape_text(quota.key), "=", java_decimal(quota.value)));
  }
  return absl::StrCat("Quota configs for ", absl::StrJoin(names, ", "), " are ",
                      absl::StrJoin(values, ", "));
}

}  // namespace

QuotaTargets quota_targets(const Arguments& arguments, const std::vector<std::string>& words) {
  QuotaTargets targets;
  for (const std::string& type : arguments.values("entity-type")) {
    if (find_quota_type(type) == nullptr) return {};
    targets.push_back({type, false, std::nullopt});
  }
  const std::vector<std::string> names = arguments.values("entity-name");
  auto name = names.begin();
  auto target = targets.begin();
  for (const std::string& word : words) {
    const bool by_name = word.starts_with("--entity-name") && name != names.end();
    if (target == targets.end() || !(by_name || word == "--entity-default")) continue;
    target->named = true;
    if (by_name) target->name = *name++;
    ++target;
  }
  // In the order of Kafka's tool, whose confirmation names the first.
  for (const char* suffix : {"", "-defaults"}) {
    for (const char* type : {"clients", "users", "ips"}) {
      const std::string flag = absl::StrCat(find_quota_type(type)->flag, suffix);
      if (arguments.has(flag)) targets.push_back({type, true, arguments.value(flag)});
    }
  }
  return targets;
}

Result<void> describe_quotas(WireCluster& cluster, const QuotaTargets& targets, Streams streams) {
  enum Match : int8_t { kThisName, kTheDefault, kEveryName };
  kafka::DescribeClientQuotasRequest request;
  request.strict = true;
  for (const QuotaTarget& target : targets) {
    auto& component = request.components.emplace_back();
    component.entity_type = find_quota_type(target.type)->on_the_wire;
    component.match_type = target.name.has_value() ? kThisName
                           : target.named          ? kTheDefault
                                                   : kEveryName;
    component.match = target.name;
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::DescribeClientQuotasResponse>(request)));
  if (error_of(answer.body) != ErrorCode::kNone || !answer.body.entries.has_value()) {
    return code_error(error_of(answer.body), answer.body.error_message);
  }
  for (const auto& entry : *answer.body.entries) streams.out << quota_line(entry) << '\n';
  return {};
}

Result<void> alter_quotas(WireCluster& cluster, const QuotaTargets& targets,
                          const std::map<std::string, std::string>& additions,
                          const std::vector<std::string>& removals, Streams streams) {
  kafka::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const QuotaTarget& target : targets) {
    auto& part = entry.entity.emplace_back();
    part.entity_type = find_quota_type(target.type)->on_the_wire;
    part.entity_name = target.name;
  }
  for (const auto& [key, text] : additions) {
    auto& op = entry.ops.emplace_back();
    op.key = key;
    // The value is not shown: it may be a password that was meant for a credential.
    if (!absl::SimpleAtod(text, &op.value)) {
      return input_error(
          absl::StrCat("The value of the quota ", escape_text(key), " is not a number"));
    }
  }
  for (const std::string& key : removals) {
    auto& op = entry.ops.emplace_back();
    op.key = key;
    op.remove = true;
  }
  TRY_ASSIGN(const auto answer,
             as_result(cluster.pool().ask<kafka::AlterClientQuotasResponse>(request)));
  for (const auto& result : answer.body.entries) {
    TRY(check_code(error_of(result), result.error_message));
  }
  const QuotaTarget& first = targets.front();
  if (first.name.has_value()) {
    streams.out << "Completed updating config for " << find_quota_type(first.type)->flag << ' '
                << escape_text(*first.name) << ".\n";
  } else {
    streams.out << "Completed updating default config for " << first.type << " in the cluster.\n";
  }
  return {};
}

}  // namespace barnabas::cli::kafka_tools
