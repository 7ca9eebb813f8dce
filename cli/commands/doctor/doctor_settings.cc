#include "cli/commands/doctor/doctor_settings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "common/config/foreign_keys.h"
#include "kafka/messages/describe_configs.h"
#include "metadata/default_layers.h"

namespace barnabas::cli {
namespace {

using Synonym = kafka::DescribeConfigsResponse::DescribeConfigsSynonym;

// As DescribeConfigs numbers them.
constexpr int8_t kDynamicBrokerSource = 2;
constexpr int8_t kDynamicDefaultSource = 3;
constexpr int8_t kStaticSource = 4;

std::string assignment_in(const Synonym& synonym) {
  return absl::StrCat(std::string(synonym.name), "=", std::string(synonym.value.value_or("")));
}

// The line as the file has it. Synonyms in another unit, such as log.retention.hours, follow the
// converted value.
const Synonym* file_line(const std::vector<Synonym>& synonyms, std::string_view key) {
  const Synonym* line = nullptr;
  for (const Synonym& synonym : synonyms) {
    if (synonym.source != kStaticSource) continue;
    if (synonym.name == key) {
      line = &synonym;
      continue;
    }
    for (const OtherUnit& unit : kOtherUnits) {
      int64_t value = 0;
      int64_t converted = 0;
      if (line != nullptr && unit.key == synonym.name &&
          absl::SimpleAtoi(std::string(synonym.value.value_or("")), &value) &&
          absl::SimpleAtoi(std::string(line->value.value_or("")), &converted) &&
          value == (converted > 0 ? converted / unit.factor : converted)) {
        return &synonym;
      }
    }
  }
  return line;
}

}  // namespace

void ShadowedLines::ask(client::Connection& broker, int32_t node, client::Deadline deadline) {
  const std::string name = std::to_string(node);
  kafka::DescribeConfigsRequest request;
  request.include_synonyms = true;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(metadata::ResourceType::kBroker);
  resource.resource_name = name;
  resource.configuration_keys.reset();
  const auto received = broker.call<kafka::DescribeConfigsResponse>(request, deadline);
  if (!received.ok() || received->body.results.empty()) return;
  for (const auto& config : received->body.results[0].configs) {
    const Synonym* line = file_line(config.synonyms, config.name);
    if (line == nullptr) continue;
    const auto add = [&](const std::string& cause, const std::string& fix) {
      brokers_[{assignment_in(*line), cause, fix}].push_back(node);
    };
    for (const Synonym& synonym : config.synonyms) {
      if (synonym.source == kDynamicBrokerSource) {
        add(absl::StrCat("the broker's dynamic setting ", assignment_in(synonym), " overrides it"),
            metadata::unset_command(name, config.name));
      } else if (synonym.source == kDynamicDefaultSource) {
        add(absl::StrCat("the cluster-wide default ", assignment_in(synonym),
                         " overrides it; without it, each broker follows its own file"),
            metadata::unset_command("", config.name));
      } else if (synonym.source == kStaticSource && synonym.name == line->name &&
                 &synonym != line) {
        add(absl::StrCat("another broker's file sets ", assignment_in(synonym),
                         ", and all brokers use the safest value of this key"),
            "give it the same value in every broker's file, and restart those brokers");
      }
    }
  }
}

std::vector<Advice> ShadowedLines::advice() const {
  std::vector<Advice> out;
  for (const auto& [finding, brokers] : brokers_) {
    const auto& [line, cause, fix] = finding;
    out.push_back(
        {absl::StrCat("the properties file line ", line, " is shadowed on ",
                      brokers.size() == 1 ? "broker " : "brokers ", absl::StrJoin(brokers, ", ")),
         cause, fix});
  }
  return out;
}

}  // namespace barnabas::cli
