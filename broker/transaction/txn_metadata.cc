#include "broker/transaction/txn_metadata.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <array>
#include <utility>

#include "common/bytes.h"
#include "common/status.h"
#include "kafka/extensions/transaction_order.h"
#include "kafka/messages/records_transaction.h"
#include "kafka/wire/message_writer.h"
#include "kafka/wire/record_framing.h"

namespace barnabas::transaction {
namespace {

using kafka::TransactionLogKey;
using kafka::TransactionLogValue;

constexpr int16_t kValueVersion = 1;
// A tagged field of our own, which Kafka's tools skip: the previous epoch (int16) and an unused
// byte. With it, a retry that reaches a new coordinator is not fenced.
constexpr uint32_t kRetryTag = 15'000;
constexpr size_t kRetryTagBytes = 3;
// A key type of our own, which Kafka's tools skip: the transactional id, then a topic id.
constexpr int16_t kKeptRecordId = 15'000;

template <class Message>
std::string body_of(const Message& message, int16_t version) {
  kafka::MessageWriter out;
  const absl::Status status = message.write(out, version);
  CHECK(status.ok()) << "cannot encode a transaction record: " << status;
  return flatten(out.finish());
}

absl::Status damaged_record(absl::string_view why) {
  return absl::DataLossError(absl::StrCat("cannot read a record of __transaction_state: ", why));
}

absl::StatusOr<Metadata> decode_value(std::string_view bytes) {
  ByteReader in(bytes);
  const int16_t version = in.read_int16();
  if (!in.ok() || version < 0 || version > TransactionLogValue::kMaxVersion) {
    return damaged_record(absl::StrCat("unknown version ", version));
  }
  TransactionLogValue value;
  if (const absl::Status status = value.read(in, version); !status.ok()) {
    return damaged_record(status.message());
  }
  if (value.transaction_status < 0 || value.transaction_status >= int{kStateCount}) {
    return damaged_record(absl::StrCat("unknown state ", int{value.transaction_status}));
  }
  Metadata out;
  out.producer = {value.producer_id, value.producer_epoch};
  out.next_producer_id = value.next_producer_id;
  out.timeout_ms = value.transaction_timeout_ms;
  out.state = static_cast<State>(value.transaction_status);
  out.version = static_cast<int8_t>(value.client_transaction_version >= 2 ? 2 : 0);
  out.updated_ms = value.transaction_last_update_timestamp_ms;
  out.started_ms = value.transaction_start_timestamp_ms;
  if (out.producer.id < 0 || out.producer.epoch < 0 || out.timeout_ms <= 0 ||
      (out.state == State::kOngoing && out.producer.epoch == kFinalEpoch)) {
    return damaged_record("the producer id, epoch or timeout is out of range");
  }
  if (value.transaction_partitions.has_value()) {
    for (const auto& topic : *value.transaction_partitions) {
      const Uuid topic_id = kafka::read_topic_id(topic.unknown_tags);
      for (const int32_t index : topic.partition_ids) {
        out.partitions.insert({std::string(topic.topic), index, topic_id});
      }
    }
  }
  for (const kafka::UnknownTag& field : value.unknown_tags.all()) {
    if (field.tag != kRetryTag || field.bytes.size() < kRetryTagBytes) continue;
    const auto epoch = load_big_endian<int16_t>(field.bytes.data());
    if (epoch >= 0) {
      out.previous = {
          value.previous_producer_id >= 0 ? value.previous_producer_id : value.producer_id, epoch};
    }
  }
  return out;
}

}  // namespace

const char* name_of(State state) {
  constexpr std::array<const char*, kStateCount> kNames = {
      "Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"};
  return kNames.at(static_cast<size_t>(state));
}

coordinator::LogRecord encode_record(std::string_view id, const Metadata* metadata) {
  TransactionLogKey key;
  key.transactional_id = id;
  coordinator::LogRecord record{
      kafka::frame_coordinator_key(TransactionLogKey::kRecordId, body_of(key, 0)), std::nullopt};
  if (metadata == nullptr) return record;

  TransactionLogValue value;
  value.producer_id = metadata->producer.id;
  value.producer_epoch = metadata->producer.epoch;
  if (metadata->previous.id != value.producer_id) {
    value.previous_producer_id = metadata->previous.id;
  }
  value.next_producer_id = metadata->next_producer_id;
  value.transaction_timeout_ms = metadata->timeout_ms;
  value.transaction_status = static_cast<int8_t>(metadata->state);
  value.transaction_last_update_timestamp_ms = metadata->updated_ms;
  value.transaction_start_timestamp_ms = metadata->started_ms;
  value.client_transaction_version = int16_t{metadata->version};
  auto& topics = value.transaction_partitions.emplace();
  Uuid topic_id;
  for (const NamedPartition& partition : metadata->partitions) {
    if (topics.empty() || topics.back().topic != partition.topic ||
        topic_id != partition.topic_id) {
      topics.emplace_back().topic = partition.topic;
      kafka::add_topic_id(topics.back().unknown_tags, partition.topic_id);
      topic_id = partition.topic_id;
    }
    topics.back().partition_ids.push_back(partition.index);
  }
  if (metadata->state == State::kEmpty) value.transaction_partitions.reset();
  std::array<char, kRetryTagBytes> retry{};
  if (metadata->previous.exists()) {
    store_big_endian(retry.data(), metadata->previous.epoch);
    value.unknown_tags.add({kRetryTag, std::string_view(retry.data(), retry.size())});
  }
  record.value = kafka::frame_coordinator_value(kValueVersion, body_of(value, kValueVersion));
  return record;
}

coordinator::LogRecord encode_kept_record(std::string_view id, const Uuid& topic,
                                          const Metadata* outcome) {
  TransactionLogKey key;
  key.transactional_id = id;
  return {kafka::frame_coordinator_key(kKeptRecordId, body_of(key, 0) + topic.bytes()),
          encode_record(id, outcome).value};
}

absl::StatusOr<std::optional<Record>> decode_record(std::string_view key,
                                                    std::optional<std::string_view> value) {
  Uuid kept_for;
  if (key.size() > sizeof(Uuid) && ByteReader(key).read_int16() == kKeptRecordId) {
    kept_for = Uuid::from_bytes(key.substr(key.size() - sizeof(Uuid))).value_or(Uuid());
    key.remove_suffix(sizeof(Uuid));
  }
  ByteReader in(key);
  const int16_t type = in.read_int16();
  if (!in.ok()) return damaged_record("the key is too short");
  if (type != TransactionLogKey::kRecordId && kept_for.is_none()) return std::optional<Record>();
  TransactionLogKey name;
  if (const absl::Status status = name.read(in, 0); !status.ok()) {
    return damaged_record(status.message());
  }
  Record record{std::string(name.transactional_id), std::nullopt, kept_for};
  if (value.has_value()) {
    ASSIGN_OR_RETURN(record.metadata, decode_value(*value));
  }
  return std::optional<Record>(std::move(record));
}

}  // namespace barnabas::transaction
