#include "tests/fuzz/inputs.h"

#include <glog/logging.h>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "kafka/messages/streams_group_heartbeat.h"
#include "kafka/records/builder.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::fuzz {

uint8_t take_byte(std::string_view& input) {
  if (input.empty()) return 0;
  const auto byte = static_cast<uint8_t>(input.front());
  input.remove_prefix(1);
  return byte;
}

void fix_checksum(std::string& bytes, size_t at, size_t from, size_t size) {
  if (at + sizeof(uint32_t) > bytes.size() || from > bytes.size()) return;
  store_big_endian(bytes.data() + at, crc32c(std::string_view(bytes).substr(from, size)));
}

std::string with_batch_checksums(std::string_view batches) {
  constexpr size_t kChecksumAt = 17;
  std::string fixed(batches);
  kafka::BatchStream stream(batches);
  size_t position = 0;
  while (const auto batch = stream.next()) {
    store_big_endian(fixed.data() + position + kChecksumAt, batch->computed_crc());
    position += batch->size();
  }
  return fixed;
}

std::string sample_batch(int64_t base_offset, kafka::Codec codec) {
  kafka::BatchOptions options;
  options.base_offset = Offset{base_offset};
  options.leader_epoch = LeaderEpoch{0};
  options.codec = codec;
  options.producer_id = ProducerId{7};
  options.producer_epoch = ProducerEpoch{0};
  options.base_sequence = static_cast<int32_t>(base_offset);
  kafka::BatchBuilder builder(options);
  const kafka::RecordHeaderView headers[] = {{"name", "value"}, {"empty", std::nullopt}};
  builder.append(1000 + base_offset, "key", std::string(40, 'v'));
  builder.append(1001 + base_offset, "key", std::nullopt, headers);
  builder.append(1002 + base_offset, "", "value");
  return builder.finish();
}

std::string sample_streams_join() {
  kafka::StreamsGroupHeartbeatRequest request;
  request.group_id = "app";
  request.member_id = "member";
  request.rebalance_timeout_ms = 6000;
  request.standby_tasks = request.warmup_tasks = request.active_tasks.emplace();
  auto& parts =
      request.topology.emplace(kafka::StreamsGroupHeartbeatRequest::Topology()).subtopologies;
  parts.resize(2);
  parts[0].subtopology_id = "0";
  parts[0].source_topics = {"jobs"};
  parts[0].repartition_sink_topics = {"left", "right"};
  parts[1].subtopology_id = "1";
  for (const char* name : {"left", "right"}) {
    parts[1].repartition_source_topics.emplace_back().name = name;
  }
  parts[1].copartition_groups.emplace_back().repartition_source_topics = {0, 1};
  auto& changelog = parts[1].state_changelog_topics.emplace_back();
  changelog.name = "store";
  changelog.topic_configs.emplace_back().key = "cleanup.policy";
  changelog.topic_configs.back().value = "compact";
  kafka::MessageWriter out;
  CHECK(request.write(out, 0).ok());
  return flatten(out.finish());
}

void put_file(storage::MemoryDisk& disk, const std::string& path, std::string_view bytes) {
  CHECK(disk.make_directories(kFuzzDirectory).ok());
  CHECK(storage::replace_file(disk, path, bytes).ok());
}

}  // namespace barnabas::fuzz
