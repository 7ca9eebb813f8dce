#include "cli/kafka_tools/consumer/fetch_buffer.h"

#include <absl/strings/str_cat.h>

#include "client/kafka_admin/record_scan.h"
#include "kafka/records/compression.h"

namespace barnabas::cli::kafka_tools {
namespace {

Problem damaged_batch(const TopicPartition& partition, int64_t offset, const Problem& why) {
  return tool_error(absl::StrCat("The batch at offset ", offset, " of ", partition.topic, "-",
                                 partition.partition, " is damaged: ", message_of(why)));
}

}  // namespace

Result<void> FetchBuffer::add(int32_t broker, const TopicPartition& partition, int64_t offset,
                              client::FetchedBatches fetched) {
  const absl::Status first = kafka::BatchView::parse(fetched.batches).status();
  if (absl::IsDataLoss(first)) return damaged_batch(partition, offset, as_problem(first));
  Chunk& chunk = *chunks_.emplace_back(std::make_shared<Chunk>());
  ++brokers_[broker];
  chunk.broker = broker;
  chunk.partition = partition;
  chunk.next = offset;
  chunk.fetched = std::move(fetched);
  client::HiddenOffsets hidden;
  chunk.end = client::visit_batches(chunk.fetched, hidden, [&](const kafka::BatchView& batch) {
    chunk.batches.push_back(batch);
  });
  kafka::BatchStream stream(chunk.fetched.batches);
  while (const auto batch = stream.next()) chunk.end_epoch = batch->leader_epoch().value();
  return {};
}

Result<void> FetchBuffer::decode_next_batch(Chunk& chunk) const {
  const kafka::BatchView& batch = chunk.batches.front();
  if (check_crcs_ && !batch.crc_matches()) return tool_error("checksum mismatch");
  if (!batch.codec_is_known()) return tool_error("unknown compression codec");
  chunk.plain = std::make_shared<std::string>();
  if (batch.compressed()) {
    TRY_ASSIGN(*chunk.plain, as_result(kafka::decompress(batch.codec(), batch.payload())));
  }
  const bool append_time = batch.timestamp_type() == kafka::TimestampType::kLogAppendTime;
  std::deque<ConsumerRecord> records;
  kafka::RecordReader reader(batch, batch.compressed() ? *chunk.plain : batch.payload());
  while (const auto record = reader.next()) {
    if (record->offset.value() >= chunk.next)
      records.push_back({*record, &chunk.partition, append_time});
  }
  TRY(as_result(reader.status()));
  chunk.records = std::move(records);
  chunk.epoch = batch.leader_epoch().value();
  chunk.batches.pop_front();
  return {};
}

void FetchBuffer::drop_front() {
  const int32_t broker = chunks_.front()->broker;
  if (--brokers_[broker] == 0) brokers_.erase(broker);
  lent_.push_back(std::move(chunks_.front()));
  chunks_.pop_front();
}

Result<std::vector<ConsumerRecord>> FetchBuffer::take(size_t max_records,
                                                      FetchPositions& positions) {
  lent_.clear();
  std::vector<ConsumerRecord> out;
  for (size_t bytes = 0; !chunks_.empty();) {
    Chunk& chunk = *chunks_.front();
    const auto found = positions.find(chunk.partition);
    if (found == positions.end() || !found->second.known() || found->second.offset != chunk.next) {
      drop_front();
      continue;
    }
    FetchPosition& position = found->second;
    if (chunk.records.empty() && chunk.batches.empty()) {
      if (chunk.end > position.offset) {  // skipped batches, which may be of a later epoch
        position.offset = chunk.end;
        position.epoch = chunk.end_epoch;
      }
      drop_front();
    } else if (out.size() >= max_records || bytes >= kMaxPollBytes) {
      break;
    } else if (!chunk.records.empty()) {
      lent_.push_back(chunk.plain);
      bytes += chunk.plain->size();
      for (; !chunk.records.empty() && out.size() < max_records; chunk.records.pop_front()) {
        out.push_back(chunk.records.front());
      }
      position.offset = chunk.next = out.back().offset.value() + 1;
      position.epoch = chunk.epoch;
    } else if (const Result<void> outcome = decode_next_batch(chunk); !outcome) {
      if (out.empty()) return damaged_batch(chunk.partition, chunk.next, outcome.error());
      break;  // the next call reports it
    }
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
