#include "metadata/settings/deletion_settings.h"

#include <string_view>

#include "metadata/settings/topic_settings.h"

namespace barnabas::metadata {
namespace {

std::vector<std::string> list_deletion_keys(bool of_brokers) {
  using Rows = TopicSettings;
  std::vector<std::string> out;
  for (const ConfigKey& row :
       {Rows::retention_ms_row, Rows::retention_bytes_row, Rows::local_retention_ms_row,
        Rows::local_retention_bytes_row, Rows::kCleanupPolicy, Rows::min_compaction_lag_ms_row,
        Rows::max_compaction_lag_ms_row, Rows::delete_retention_ms_row,
        Rows::file_delete_delay_ms_row, Rows::deletion_protection_row}) {
    const std::string_view name = of_brokers ? row.broker_key : row.name;
    if (!name.empty()) out.emplace_back(name);
  }
  return out;
}

}  // namespace

const std::vector<std::string>& deletion_keys(ResourceType type) {
  static const std::vector<std::string> kOfTopics = list_deletion_keys(/*of_brokers=*/false);
  static const std::vector<std::string> kOfBrokers = list_deletion_keys(/*of_brokers=*/true);
  static const std::vector<std::string> kNoKeys;
  if (type == ResourceType::kTopic) return kOfTopics;
  return type == ResourceType::kBroker ? kOfBrokers : kNoKeys;
}

ConfigMap deletion_settings(ResourceType type, const ConfigMap& values) {
  ConfigMap out;
  for (const std::string& key : deletion_keys(type)) {
    if (const auto found = values.find(key); found != values.end()) out.insert(*found);
  }
  return out;
}

}  // namespace barnabas::metadata
