// Commands and results as *ShareGroupState messages. The records of __share_group_state have the
// same state batches. docs/reference/formats.md describes the tagged fields.
//
// `storage` keeps the bytes that a message borrows.

#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/share/state/commands.h"
#include "kafka/wire/unknown_tags.h"

namespace barnabas::share {

inline constexpr uint32_t kShareTag = 15'000;

using Storage = std::deque<std::string>;

std::optional<std::string_view> find_share_tag(const kafka::UnknownTags& tags);
// Returns Kafka's delivery state.
int8_t encode_progress(const Progress& progress, kafka::UnknownTags& tags, Storage& storage);
// nullopt: a value is out of range.
std::optional<StateBatch> decode_batch(int64_t first, int64_t last, int8_t state, int16_t count,
                                       const kafka::UnknownTags& tags);

std::string encode_boundaries(const std::vector<EpochBoundary>& boundaries);
// False: they are malformed, too many, or do not descend.
bool decode_boundaries(std::string_view bytes, std::vector<EpochBoundary>& into);

template <class Batch>
void encode_batches(const std::vector<StateBatch>& batches, std::vector<Batch>& into,
                    Storage& storage) {
  into.reserve(batches.size());
  for (const StateBatch& batch : batches) {
    Batch& out = into.emplace_back();
    out.first_offset = batch.first;
    out.last_offset = batch.end - 1;
    out.delivery_count = batch.progress.delivery_count;
    out.delivery_state = encode_progress(batch.progress, out.unknown_tags, storage);
  }
}

// False: a batch is invalid, or they do not ascend.
template <class Batch>
bool decode_batches(const std::vector<Batch>& batches, std::vector<StateBatch>& into) {
  for (const Batch& in : batches) {
    const std::optional<StateBatch> batch = decode_batch(
        in.first_offset, in.last_offset, in.delivery_state, in.delivery_count, in.unknown_tags);
    if (!batch.has_value() || (!into.empty() && batch->first < into.back().end)) return false;
    into.push_back(*batch);
  }
  return true;
}

// Adds a topic entry with one partition. Kafka's requests name one group; here a tagged field lets
// the commands of several groups share a request.
template <class Request>
void add_command(const Command& command, Request& request, Storage& storage) {
  if (request.topics.empty()) request.group_id = command.key.group;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = command.key.partition.topic;
  if (command.key.group != request.group_id) topic.unknown_tags.add({kShareTag, command.key.group});
  auto& out = topic.partitions.emplace_back();
  out.partition = command.key.partition.index.value();
  if constexpr (requires { out.state_epoch; }) out.state_epoch = command.state_epoch;
  if constexpr (requires { out.leader_epoch; }) out.leader_epoch = command.leader_epoch;
  if constexpr (requires { out.start_offset; }) out.start_offset = command.start;
  if (!command.boundaries.empty()) {
    out.unknown_tags.add({kShareTag, storage.emplace_back(encode_boundaries(command.boundaries))});
  }
  if constexpr (requires { out.state_batches; }) {
    encode_batches(command.batches, out.state_batches, storage);
    if (!command.dead_letter_error.empty()) {
      out.unknown_tags.add({kShareTag, command.dead_letter_error});
    }
    kafka::add_held_key(out.unknown_tags, command.held, storage);
  }
}

// The command for the partition entry `in` of `topic`; nullopt: it is invalid.
template <class Topic, class Partition>
std::optional<Command> read_command(Command::Kind kind, std::string_view request_group,
                                    const Topic& topic, const Partition& in) {
  const std::string_view group = find_share_tag(topic.unknown_tags).value_or(request_group);
  if (group.size() > kMaxGroupIdBytes) return std::nullopt;
  Command command(kind, {{topic.topic_id, PartitionIndex{in.partition}}, std::string(group)});
  if constexpr (requires { in.state_epoch; }) command.state_epoch = in.state_epoch;
  if constexpr (requires { in.leader_epoch; }) command.leader_epoch = in.leader_epoch;
  if constexpr (requires { in.start_offset; }) command.start = in.start_offset;
  if constexpr (requires { in.state_batches; }) {
    if (!decode_batches(in.state_batches, command.batches)) return std::nullopt;
    command.dead_letter_error =
        find_share_tag(in.unknown_tags).value_or("").substr(0, kafka::kMaxDeadLetterErrorBytes);
    command.held = kafka::read_held_key(in.unknown_tags);
  }
  if (kind == Command::Kind::kRead &&
      !decode_boundaries(find_share_tag(in.unknown_tags).value_or(""), command.boundaries)) {
    return std::nullopt;
  }
  return command;
}

// `out` is a partition entry of a response.
template <class Partition>
void write_result(const Result& result, Partition& out, Storage& storage) {
  out.error_code = static_cast<int16_t>(result.error);
  if constexpr (requires { out.state_epoch; }) out.state_epoch = result.state_epoch;
  if constexpr (requires { out.start_offset; }) out.start_offset = result.start;
  if constexpr (requires { out.state_batches; }) {
    encode_batches(result.batches, out.state_batches, storage);
  }
  if constexpr (requires { out.delivery_complete_count; }) {
    out.leader_epoch = result.leader_epoch;
    out.delivery_complete_count =
        static_cast<int32_t>(std::min<int64_t>(result.complete, INT32_MAX));
    kafka::add_share_status(out.unknown_tags, result.status, storage);
  }
}

template <class Partition>
Result read_result(const Partition& in) {
  Result result{.error = static_cast<kafka::ErrorCode>(in.error_code)};
  if constexpr (requires { in.state_epoch; }) result.state_epoch = in.state_epoch;
  if constexpr (requires { in.start_offset; }) result.start = in.start_offset;
  if constexpr (requires { in.state_batches; }) {
    if (!decode_batches(in.state_batches, result.batches) || result.start > kMaxOffset) {
      return {.error = kafka::ErrorCode::kCorruptMessage};
    }
  }
  if constexpr (requires { in.delivery_complete_count; }) {
    result.leader_epoch = in.leader_epoch;
    result.complete = in.delivery_complete_count;
    result.status = kafka::read_share_status(in.unknown_tags);
  }
  return result;
}

}  // namespace barnabas::share
