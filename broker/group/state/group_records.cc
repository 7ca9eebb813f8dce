#include "broker/group/state/group_records.h"

#include <utility>

#include "broker/group/state/record_codec.h"
#include "common/bytes.h"
#include "common/status.h"
#include "kafka/messages/records_group.h"

namespace barnabas::group {
namespace {

constexpr int16_t kOffsetValueVersion = 3;
constexpr int16_t kOffsetValueWithExpiryVersion = 1;
constexpr int16_t kOffsetValueWithTopicIdVersion = 4;
constexpr uint32_t kExpiryTag = 15'000;  // Kafka's version 4 has no field for it
constexpr int16_t kGroupValueVersion = 3;
// Lengths, deltas and attributes around a record's key and value: varints of five bytes at most.
constexpr size_t kRecordOverhead = 32;

absl::StatusOr<DecodedRecord> decode_offset(ByteReader& key,
                                            std::optional<std::string_view> value) {
  kafka::OffsetCommitKey name;
  RETURN_IF_ERROR(decode_message(key, 0, "key of a committed offset", name));
  OffsetRecord record{std::string(name.group),
                      {std::string(name.topic), name.partition, std::nullopt}};
  if (value.has_value()) {
    kafka::OffsetCommitValue offset;
    RETURN_IF_ERROR(decode_value(*value, "committed offset", offset));
    for (const kafka::UnknownTag& tag : offset.unknown_tags.all()) {
      if (tag.tag == kExpiryTag && tag.bytes.size() == sizeof(int64_t)) {
        offset.expire_timestamp = ByteReader(tag.bytes).read_int64();
      }
    }
    record.change.value =
        StoredOffset{offset.offset,           offset.leader_epoch,     std::string(offset.metadata),
                     offset.commit_timestamp, offset.expire_timestamp, offset.topic_id};
  }
  return DecodedRecord(std::move(record));
}

StoredGroup stored(const kafka::GroupMetadataValue& value) {
  StoredGroup group{std::string(value.protocol_type), value.generation,
                    owned_text(value.protocol),       owned_text(value.leader),
                    value.current_state_timestamp,    {}};
  for (const auto& member : value.members) {
    group.members.push_back(
        {std::string(member.member_id), owned_text(member.group_instance_id),
         std::string(member.client_id), std::string(member.client_host),
         // Version 0 has no rebalance timeout: use the session timeout.
         member.rebalance_timeout < 0 ? member.session_timeout : member.rebalance_timeout,
         member.session_timeout, std::string(member.subscription), std::string(member.assignment)});
  }
  return group;
}

absl::StatusOr<DecodedRecord> decode_group(ByteReader& key, std::optional<std::string_view> value) {
  kafka::GroupMetadataKey name;
  RETURN_IF_ERROR(decode_message(key, 0, "key of a group", name));
  GroupRecord record{std::string(name.group), std::nullopt};
  if (value.has_value()) {
    kafka::GroupMetadataValue group;
    RETURN_IF_ERROR(decode_value(*value, "group", group));
    record.value = stored(group);
  }
  return DecodedRecord(std::move(record));
}

}  // namespace

LogRecord offset_record(std::string_view group, const OffsetChange& change) {
  kafka::OffsetCommitKey key;
  key.group = group;
  key.topic = change.topic;
  key.partition = change.partition;
  LogRecord record{encode_key(key), std::nullopt};
  if (!change.value.has_value()) return record;
  kafka::OffsetCommitValue value;
  value.offset = change.value->offset;
  value.leader_epoch = change.value->leader_epoch;
  value.metadata = change.value->metadata;
  value.commit_timestamp = change.value->commit_timestamp_ms;
  value.expire_timestamp = change.value->expire_timestamp_ms;
  value.topic_id = change.value->topic_id;
  const bool expires = value.expire_timestamp >= 0;
  int16_t version = expires ? kOffsetValueWithExpiryVersion : kOffsetValueVersion;
  ByteWriter expiry;
  if (!value.topic_id.is_none()) {
    version = kOffsetValueWithTopicIdVersion;
    if (expires) {
      expiry.write_int64(value.expire_timestamp);
      value.unknown_tags.add({kExpiryTag, expiry.view()});
    }
  }
  record.value = encode_value(value, version);
  return record;
}

LogRecord group_record(std::string_view group, const std::optional<StoredGroup>& value) {
  kafka::GroupMetadataKey key;
  key.group = group;
  LogRecord record{encode_key(key), std::nullopt};
  if (!value.has_value()) return record;
  kafka::GroupMetadataValue out;
  out.protocol_type = value->protocol_type;
  out.generation = value->generation;
  out.protocol = value->protocol;
  out.leader = value->leader;
  out.current_state_timestamp = value->state_timestamp_ms;
  out.members.reserve(value->members.size());
  for (const StoredMember& member : value->members) {
    kafka::GroupMetadataValue::MemberMetadata& to = out.members.emplace_back();
    to.member_id = member.member_id;
    to.group_instance_id = member.instance_id;
    to.client_id = member.client_id;
    to.client_host = member.client_host;
    to.rebalance_timeout = member.rebalance_timeout_ms;
    to.session_timeout = member.session_timeout_ms;
    to.subscription = member.subscription;
    to.assignment = member.assignment;
  }
  record.value = encode_value(out, kGroupValueVersion);
  return record;
}

size_t size_in_batch(const LogRecord& record) {
  return record.key.size() + (record.value.has_value() ? record.value->size() : 0) +
         kRecordOverhead;
}

absl::StatusOr<DecodedRecord> decode_record(std::string_view key,
                                            std::optional<std::string_view> value) {
  ByteReader in(key);
  const int16_t kind = in.read_int16();
  if (!in.ok()) return damaged_record("key", in.status());
  switch (kind) {
    case kafka::LegacyOffsetCommitKey::kRecordId:  // the same fields
    case kafka::OffsetCommitKey::kRecordId:
      return decode_offset(in, value);
    case kafka::GroupMetadataKey::kRecordId:
      return decode_group(in, value);
    default:
      return DecodedRecord();
  }
}

}  // namespace barnabas::group
