#include "client/share/share_findings.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <string_view>

#include "client/kafka_admin/fetch_partition.h"
#include "client/share/stored_record.h"
#include "common/escape.h"

namespace barnabas::client {
namespace {

std::string setting_text(const std::vector<ConfigValue>& settings, std::string_view key) {
  const auto found = std::ranges::find(settings, key, &ConfigValue::key);
  return found == settings.end() ? "" : found->value.value_or("");
}

// -1 if the setting is missing.
int64_t setting_number(const std::vector<ConfigValue>& settings, std::string_view key) {
  int64_t number = 0;
  return absl::SimpleAtoi(setting_text(settings, key), &number) ? number : -1;
}

}  // namespace

void read_held_keys(WireCluster& cluster, ShareOffsets& offsets) {
  size_t reads = 0;
  for (auto& [id, partition] : offsets) {
    if (partition.held_records == 0) continue;
    if (++reads > kMaxHeldKeysRead) return;
    const auto fetched = fetch_from_leader(cluster.pool(), id, partition.held_offset,
                                           kSmallFetchBytes, "read the key of a record");
    if (!fetched && fetched.error().error_code == ErrorCode::kNone)
      return;  // each read would time out
    if (!fetched) continue;
    const auto decoded = decode_batches(fetched.value().batches);
    if (!decoded.ok()) continue;
    const auto record =
        std::ranges::find(decoded->records, partition.held_offset, &StoredRecord::offset);
    if (record == decoded->records.end() || !record->key.has_value()) continue;
    partition.held_key = escape_reversibly(record->key->substr(0, kMaxHeldKeyBytes)) +
                         (record->key->size() > kMaxHeldKeyBytes ? "..." : "");
  }
}

std::string held_text(const TopicPartition& id, const SharePartitionView& partition) {
  const std::string key =
      partition.held_key.has_value() ? absl::StrCat("key '", *partition.held_key, "'") : "one key";
  return absl::StrCat(key, " holds back ", escape_text(id.topic), ":", id.partition, " with ",
                      partition.held_records, " unfinished records, the first at offset ",
                      partition.held_offset);
}

std::vector<std::string> retention_warnings(WireCluster& cluster,
                                            const std::vector<ConfigValue>& group_settings,
                                            const ShareOffsets& offsets) {
  constexpr int8_t kTopicResourceType = 2;
  const int64_t delay_ms = setting_number(group_settings, "share.delivery.delay.ms");
  if (delay_ms <= 0) return {};
  std::set<std::string> topics;
  for (const auto& [id, partition] : offsets) {
    if (topics.size() < kMaxRetentionsChecked) topics.insert(id.topic);
  }
  std::vector<std::string> out;
  for (const std::string& topic : topics) {
    const std::string tried = absl::StrCat("read the settings of topic ", topic);
    const auto settings =
        cluster.configs(cluster.pool().any(tried), kTopicResourceType, topic, tried, topic);
    if (!settings && settings.error().error_code == ErrorCode::kNone) break;
    if (!settings) continue;
    const int64_t retention_ms = setting_number(settings.value(), "retention.ms");
    const bool deletes =
        setting_text(settings.value(), "cleanup.policy").find("delete") != std::string::npos;
    if (!deletes || retention_ms < 0 || retention_ms > delay_ms) continue;
    out.push_back(absl::StrCat("topic ", escape_text(topic), " has retention.ms=", retention_ms,
                               " and the group has share.delivery.delay.ms=", delay_ms,
                               ", so records can be deleted before their delivery"));
  }
  return out;
}

}  // namespace barnabas::client
