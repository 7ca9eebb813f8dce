#include "broker/share/state/records.h"

#include <glog/logging.h>

#include "broker/share/state/encoding.h"
#include "common/bytes.h"
#include "kafka/messages/records_share.h"
#include "kafka/wire/message_writer.h"
#include "kafka/wire/record_framing.h"

namespace barnabas::share {
namespace {

constexpr int16_t kRecordVersion = 0;

template <class Message>
std::string record_body(const Message& message) {
  kafka::MessageWriter out;
  const absl::Status status = message.write(out, kRecordVersion);
  CHECK(status.ok()) << "cannot encode a share state record: " << status;
  return flatten(out.finish());
}

template <class Message>
std::string encode_value(const RecordValue& value) {
  Message out;
  Storage storage;
  out.snapshot_epoch = value.snapshot_epoch;
  out.leader_epoch = value.leader_epoch;
  out.start_offset = value.start;
  if constexpr (requires { out.state_epoch; }) {
    out.state_epoch = value.state_epoch;
    out.create_timestamp = value.created_ms;
    out.write_timestamp = value.written_ms;
  }
  encode_batches(value.batches, out.state_batches, storage);
  if (!value.dead_letter_error.empty()) out.unknown_tags.add({kShareTag, value.dead_letter_error});
  return kafka::frame_coordinator_value(kRecordVersion, record_body(out));
}

template <class Message>
std::optional<RecordValue> decode_value(std::string_view bytes) {
  ByteReader in(bytes);
  Message message;
  RecordValue value;
  if (in.read_int16() != kRecordVersion || !message.read(in, kRecordVersion).ok() || !in.ok() ||
      message.start_offset < -1 || message.start_offset > kMaxOffset ||
      !decode_batches(message.state_batches, value.batches)) {
    return std::nullopt;
  }
  value.snapshot_epoch = message.snapshot_epoch;
  value.leader_epoch = message.leader_epoch;
  value.start = message.start_offset;
  if constexpr (requires { message.state_epoch; }) {
    value.state_epoch = message.state_epoch;
    value.created_ms = message.create_timestamp;
    value.written_ms = message.write_timestamp;
  }
  value.dead_letter_error = find_share_tag(message.unknown_tags).value_or("");
  return value;
}

}  // namespace

coordinator::LogRecord encode_record(const StateRecord& record) {
  kafka::ShareSnapshotKey key;  // both types have the same fields
  key.group_id = record.key.group;
  key.topic_id = record.key.partition.topic;
  key.partition = record.key.partition.index.value();
  coordinator::LogRecord out{
      kafka::frame_coordinator_key(static_cast<int16_t>(record.type), record_body(key)),
      std::nullopt};
  if (record.value.has_value()) {
    out.value = record.type == RecordType::kSnapshot
                    ? encode_value<kafka::ShareSnapshotValue>(*record.value)
                    : encode_value<kafka::ShareUpdateValue>(*record.value);
  }
  return out;
}

absl::StatusOr<std::optional<StateRecord>> decode_record(std::string_view key,
                                                         std::optional<std::string_view> value) {
  ByteReader in(key);
  const auto type = static_cast<RecordType>(in.read_int16());
  if (in.ok() && type != RecordType::kSnapshot && type != RecordType::kUpdate) {
    return std::optional<StateRecord>();
  }
  kafka::ShareSnapshotKey message;
  if (!in.ok() || !message.read(in, kRecordVersion).ok()) {
    return absl::DataLossError("a record of __share_group_state has a malformed key");
  }
  StateRecord record{
      type,
      {{message.topic_id, PartitionIndex{message.partition}}, std::string(message.group_id)},
      std::nullopt};
  if (value.has_value()) {
    record.value = type == RecordType::kSnapshot ? decode_value<kafka::ShareSnapshotValue>(*value)
                                                 : decode_value<kafka::ShareUpdateValue>(*value);
    if (!record.value.has_value()) {
      return absl::DataLossError("a record of __share_group_state has a malformed value");
    }
  }
  return std::optional(std::move(record));
}

}  // namespace barnabas::share
