#include "client/operations/node_values.h"

#include <absl/strings/numbers.h>

#include <algorithm>

#include "common/config/foreign_keys.h"
#include "metadata/rules/throttle_rates.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::client {
namespace {

constexpr int8_t kBuiltInSource = 5;  // as DescribeConfigs numbers it

void fill_in_value(const ConfigKey& key, const std::vector<ConfigValue>& described,
                   ConfigValue& out) {
  out.key = key.name;
  out.value = key.default_value;
  out.source = kBuiltInSource;
  for (const OtherUnit& unit : kOtherUnits) {
    if (unit.into != key.name) continue;
    const auto line = std::ranges::find(described, unit.key, &ConfigValue::key);
    int64_t number = 0;
    if (line != described.end() && absl::SimpleAtoi(line->value.value_or(""), &number) &&
        number >= key.min && number <= INT64_MAX / unit.factor) {
      out.value = std::to_string(number > 0 ? number * unit.factor : number);
      out.source = line->source;
      return;
    }
  }
}

}  // namespace

std::vector<ConfigValue> effective_node_values(const std::vector<ConfigValue>& described) {
  std::vector<ConfigValue> out;
  for (const ConfigValue& value : described) {
    const ConfigKey* key = metadata::find_broker_key(value.key);
    if (key == nullptr) key = metadata::find_static_broker_key(value.key);
    if (key == nullptr && value.source == kBuiltInSource) continue;
    out.push_back(value);
    if (key != nullptr && !value.sensitive && !value.value.has_value()) {
      fill_in_value(*key, described, out.back());
    }
  }
  for (const std::string_view rate : metadata::kThrottleRates) {
    if (std::ranges::count(out, rate, &ConfigValue::key) != 0) continue;
    fill_in_value(*metadata::find_broker_key(rate), described, out.emplace_back());
  }
  return out;
}

}  // namespace barnabas::client
