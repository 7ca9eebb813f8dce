#include "cli/kafka_tools/console/record_formatter.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <cstdint>
#include <vector>

#include "cli/output/json_text.h"
#include "common/bytes.h"
#include "common/topic_names.h"
#include "console/records/internal_records.h"
#include "kafka/messages/records_group.h"
#include "kafka/messages/records_share.h"
#include "kafka/messages/records_transaction.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::string base64(std::string_view bytes) {
  return absl::Base64Escape(absl::string_view(bytes.data(), bytes.size()));
}

Json data_of(const kafka::OffsetCommitKey& key, int16_t) {
  return {{"group", key.group}, {"topic", key.topic}, {"partition", key.partition}};
}

Json data_of(const kafka::OffsetCommitValue& value, int16_t version) {
  Json out{{"offset", value.offset}};
  if (version >= 3) out["leaderEpoch"] = value.leader_epoch;
  out["metadata"] = value.metadata;
  out["commitTimestamp"] = value.commit_timestamp;
  if (version == 1) out["expireTimestamp"] = value.expire_timestamp;
  if (!value.topic_id.is_none()) out["topicId"] = value.topic_id.text();
  return out;
}

Json data_of(const kafka::GroupMetadataKey& key, int16_t) { return {{"group", key.group}}; }

Json data_of(const kafka::GroupMetadataValue& value, int16_t version) {
  std::vector<Json> members;
  for (const auto& member : value.members) {
    Json one{{"memberId", member.member_id}};
    if (version >= 3) one["groupInstanceId"] = client::value_or_null(member.group_instance_id);
    one["clientId"] = member.client_id;
    one["clientHost"] = member.client_host;
    if (version >= 1) one["rebalanceTimeout"] = member.rebalance_timeout;
    one["sessionTimeout"] = member.session_timeout;
    one["subscription"] = base64(member.subscription);
    one["assignment"] = base64(member.assignment);
    members.push_back(one);
  }
  Json out{{"protocolType", value.protocol_type}, {"generation", value.generation}};
  out["protocol"] = client::value_or_null(value.protocol);
  out["leader"] = client::value_or_null(value.leader);
  if (version >= 2) out["currentStateTimestamp"] = value.current_state_timestamp;
  out["members"] = members;
  return out;
}

Json data_of(const kafka::TransactionLogKey& key, int16_t) {
  return {{"transactionalId", key.transactional_id}};
}

Json data_of(const kafka::TransactionLogValue& value, int16_t) {
  Json out{{"producerId", value.producer_id}};
  // Tagged fields are printed only if they are set.
  if (value.previous_producer_id != -1) out["previousProducerId"] = value.previous_producer_id;
  if (value.next_producer_id != -1) out["nextProducerId"] = value.next_producer_id;
  out["producerEpoch"] = value.producer_epoch;
  if (value.next_producer_epoch != -1) out["nextProducerEpoch"] = value.next_producer_epoch;
  out["transactionTimeoutMs"] = value.transaction_timeout_ms;
  out["transactionStatus"] = value.transaction_status;
  if (value.transaction_partitions.has_value()) {
    std::vector<Json> topics;
    for (const auto& topic : *value.transaction_partitions) {
      topics.push_back(Json{{"topic", topic.topic}, {"partitionIds", topic.partition_ids}});
    }
    out["transactionPartitions"] = topics;
  } else {
    out["transactionPartitions"] = nullptr;
  }
  out["transactionLastUpdateTimestampMs"] = value.transaction_last_update_timestamp_ms;
  out["transactionStartTimestampMs"] = value.transaction_start_timestamp_ms;
  if (value.client_transaction_version != 0) {
    out["clientTransactionVersion"] = value.client_transaction_version;
  }
  return out;
}

// Both parts of a record begin with a number: of its kind in the key, of its version in the value.
template <class Message>
Result<Json> part(const char* number, ByteReader& in, int16_t leading, int16_t version) {
  Message message;
  TRY(as_result(message.read(in, version)));
  return Json{{number, leading}, {"data", data_of(message, version)}};
}

template <class Key, class Value>
Result<std::string> formatted(std::optional<std::string_view> key,
                              std::optional<std::string_view> value) {
  if (!key.has_value()) return "";
  ByteReader of_key(*key);
  const int16_t kind = of_key.read_int16();
  // Kind 0 is what offsets were before they had kind 1, with the same fields.
  if (kind != Key::kRecordId && !(kind == 0 && Key::kRecordId == 1)) return "";
  TRY_ASSIGN(const auto name, part<Key>("type", of_key, kind, 0));
  Json out{{"key", name}, {"value", nullptr}};
  if (!value.has_value()) return json_text(out);
  ByteReader of_value(*value);
  const int16_t version = of_value.read_int16();
  TRY_ASSIGN(const auto data, part<Value>("version", of_value, version, version));
  out["value"] = data;
  return json_text(out);
}

// The records of the types kFirst to kLast, in __share_group_state or else in __consumer_offsets.
template <bool kState, int16_t kFirst, int16_t kLast>
Result<std::string> share_record(std::optional<std::string_view> key,
                                 std::optional<std::string_view> value) {
  const int16_t type = ByteReader(key.value_or("")).read_int16();
  if (!key.has_value() || type < kFirst || type > kLast) return "";
  kafka::RecordView record;
  record.key = key;
  record.value = value;
  const console::DecodedRecord decoded =
      console::decode_internal_record(kState ? kShareStateTopic : kOffsetsTopic, record);
  const auto& name = decoded.key;
  const auto& content = decoded.value;
  if (!name.has_value() || content.has_value() != value.has_value())
    return tool_error("the record is malformed, or too large to decode");
  const auto nested = [](const char* field, int16_t number, const std::string& flat) {
    Json data = Json::parse(flat);
    data.erase(field);
    return Json{{field, number}, {"data", data}};
  };
  return json_text(
      {{"key", nested("type", type, *name)},
       {"value", value.has_value() ? nested("version", ByteReader(*value).read_int16(), *content)
                                   : Json()}});
}

Result<std::string> nothing(std::optional<std::string_view>, std::optional<std::string_view>) {
  return "";
}

constexpr std::pair<std::string_view, RecordFormatter> kFormatters[] = {
    {kDefaultFormatter, nullptr},
    {"LoggingMessageFormatter", nullptr},
    {"NoOpMessageFormatter", nothing},
    {"OffsetsMessageFormatter", formatted<kafka::OffsetCommitKey, kafka::OffsetCommitValue>},
    {"GroupMetadataMessageFormatter",
     formatted<kafka::GroupMetadataKey, kafka::GroupMetadataValue>},
    {"TransactionLogMessageFormatter",
     formatted<kafka::TransactionLogKey, kafka::TransactionLogValue>},
    {"ShareGroupMessageFormatter",
     share_record<false, kafka::ShareGroupMemberMetadataKey::kRecordId,
                  kafka::ShareGroupStatePartitionMetadataKey::kRecordId>},
    {"ShareGroupStateMessageFormatter",
     share_record<true, kafka::ShareSnapshotKey::kRecordId, kafka::ShareUpdateKey::kRecordId>},
};

}  // namespace

Result<RecordFormatter> find_record_formatter(std::string_view name) {
  // Before Kafka 3.9 these were nested classes, as in GroupMetadataManager$OffsetsMessageFormatter.
  const std::string_view last = name.substr(name.find_last_of(".$") + 1);
  std::string known;
  for (const auto& [one, formatter] : kFormatters) {
    if (one == last) return formatter;
    absl::StrAppend(&known, known.empty() ? "" : ", ", std::string(one));
  }
  return input_error(
      absl::StrCat(std::string(name), " is a Java class; only these are built in: ", known));
}

}  // namespace barnabas::cli::kafka_tools
