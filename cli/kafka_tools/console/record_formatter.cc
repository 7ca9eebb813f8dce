#include "cli/kafka_tools/console/record_formatter.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <cstdint>
#include <vector>

#include "cli/output/json_text.h"
#include "common/bytes.h"
#include "kafka/messages/records_group.h"
#include "kafka/messages/records_transaction.h"

namespace barnabas::cli::kafka_tools {
namespace {

void add_nullable(JsonObject& out, const char* name, const std::optional<std::string_view>& text) {
  text.has_value() ? out.add(name, *text) : out.add_null(name);
}

std::string base64(std::string_view bytes) {
  return absl::Base64Escape(absl::string_view(bytes.data(), bytes.size()));
}

JsonObject data_of(const kafka::OffsetCommitKey& key, int16_t) {
  JsonObject out;
  out.add("group", key.group).add("topic", key.topic).add("partition", key.partition);
  return out;
}

JsonObject data_of(const kafka::OffsetCommitValue& value, int16_t version) {
  JsonObject out;
  out.add("offset", value.offset);
  if (version >= 3) out.add("leaderEpoch", value.leader_epoch);
  out.add("metadata", value.metadata).add("commitTimestamp", value.commit_timestamp);
  if (version == 1) out.add("expireTimestamp", value.expire_timestamp);
  if (!value.topic_id.is_none()) out.add("topicId", value.topic_id.text());
  return out;
}

JsonObject data_of(const kafka::GroupMetadataKey& key, int16_t) {
  JsonObject out;
  out.add("group", key.group);
  return out;
}

JsonObject data_of(const kafka::GroupMetadataValue& value, int16_t version) {
  std::vector<std::string> members;
  for (const auto& member : value.members) {
    JsonObject one;
    one.add("memberId", member.member_id);
    if (version >= 3) add_nullable(one, "groupInstanceId", member.group_instance_id);
    one.add("clientId", member.client_id).add("clientHost", member.client_host);
    if (version >= 1) one.add("rebalanceTimeout", member.rebalance_timeout);
    one.add("sessionTimeout", member.session_timeout);
    one.add("subscription", base64(member.subscription));
    one.add("assignment", base64(member.assignment));
    members.push_back(one.text());
  }
  JsonObject out;
  out.add("protocolType", value.protocol_type).add("generation", value.generation);
  add_nullable(out, "protocol", value.protocol);
  add_nullable(out, "leader", value.leader);
  if (version >= 2) out.add("currentStateTimestamp", value.current_state_timestamp);
  out.add_json("members", json_list(members));
  return out;
}

JsonObject data_of(const kafka::TransactionLogKey& key, int16_t) {
  JsonObject out;
  out.add("transactionalId", key.transactional_id);
  return out;
}

JsonObject data_of(const kafka::TransactionLogValue& value, int16_t) {
  JsonObject out;
  out.add("producerId", value.producer_id);
  // Tagged fields are printed only if they are set.
  if (value.previous_producer_id != -1) out.add("previousProducerId", value.previous_producer_id);
  if (value.next_producer_id != -1) out.add("nextProducerId", value.next_producer_id);
  out.add("producerEpoch", value.producer_epoch);
  if (value.next_producer_epoch != -1) out.add("nextProducerEpoch", value.next_producer_epoch);
  out.add("transactionTimeoutMs", value.transaction_timeout_ms);
  out.add("transactionStatus", value.transaction_status);
  if (value.transaction_partitions.has_value()) {
    std::vector<std::string> topics;
    for (const auto& topic : *value.transaction_partitions) {
      const std::string ids = absl::StrCat("[", absl::StrJoin(topic.partition_ids, ","), "]");
      topics.push_back(JsonObject().add("topic", topic.topic).add_json("partitionIds", ids).text());
    }
    out.add_json("transactionPartitions", json_list(topics));
  } else {
    out.add_null("transactionPartitions");
  }
  out.add("transactionLastUpdateTimestampMs", value.transaction_last_update_timestamp_ms);
  out.add("transactionStartTimestampMs", value.transaction_start_timestamp_ms);
  if (value.client_transaction_version != 0) {
    out.add("clientTransactionVersion", value.client_transaction_version);
  }
  return out;
}

// Both parts of a record begin with a number: of its kind in the key, of its version in the value.
template <class Message>
absl::StatusOr<std::string> part(const char* number, ByteReader& in, int16_t leading,
                                 int16_t version) {
  Message message;
  if (absl::Status status = message.read(in, version); !status.ok()) return status;
  return JsonObject()
      .add(number, leading)
      .add_json("data", data_of(message, version).text())
      .text();
}

template <class Key, class Value>
absl::StatusOr<std::string> formatted(std::optional<std::string_view> key,
                                      std::optional<std::string_view> value) {
  if (!key.has_value()) return "";
  ByteReader of_key(*key);
  const int16_t kind = of_key.read_int16();
  // Kind 0 is what offsets were before they had kind 1, with the same fields.
  if (kind != Key::kRecordId && !(kind == 0 && Key::kRecordId == 1)) return "";
  const auto name = part<Key>("type", of_key, kind, 0);
  if (!name.ok()) return name.status();
  JsonObject out;
  out.add_json("key", *name);
  if (!value.has_value()) return out.add_null("value").text();
  ByteReader of_value(*value);
  const int16_t version = of_value.read_int16();
  const auto data = part<Value>("version", of_value, version, version);
  if (!data.ok()) return data.status();
  return out.add_json("value", *data).text();
}

}  // namespace

absl::StatusOr<RecordFormatter> find_record_formatter(std::string_view name) {
  // Before Kafka 3.9 these were nested classes, as in GroupMetadataManager$OffsetsMessageFormatter.
  const std::string_view last = name.substr(name.find_last_of(".$") + 1);
  if (last == kDefaultFormatter) return nullptr;
  if (last == "OffsetsMessageFormatter") {
    return formatted<kafka::OffsetCommitKey, kafka::OffsetCommitValue>;
  }
  if (last == "GroupMetadataMessageFormatter") {
    return formatted<kafka::GroupMetadataKey, kafka::GroupMetadataValue>;
  }
  if (last == "TransactionLogMessageFormatter") {
    return formatted<kafka::TransactionLogKey, kafka::TransactionLogValue>;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      std::string(name),
      " is a Java class; only these are there: DefaultMessageFormatter, "
      "OffsetsMessageFormatter, GroupMetadataMessageFormatter, TransactionLogMessageFormatter"));
}

}  // namespace barnabas::cli::kafka_tools
