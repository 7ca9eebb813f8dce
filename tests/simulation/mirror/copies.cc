#include "tests/simulation/mirror/copies.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "kafka/records/record.h"

namespace barnabas::simulation {
namespace {

using SeenRecords = std::map<int64_t, SeenRecord>;

std::map<std::string, std::string> latest_values(const SeenRecords& records) {
  std::map<std::string, std::string> latest;
  for (const auto& [offset, record] : records) {
    if (record.value.has_value()) {
      latest[record.key] = *record.value;
    } else {
      latest.erase(record.key);
    }
  }
  return latest;
}

std::string first_difference(const SeenRecords& source, const SeenRecords& copy, bool compacted) {
  for (const auto& [offset, record] : source) {
    const auto found = copy.find(offset);
    if (found == copy.end() ? !compacted : found->second != record) {
      return absl::StrCat("the copy lacks the source's record at offset ", offset);
    }
  }
  for (const auto& [offset, record] : copy) {
    if (compacted || source.contains(offset)) continue;
    return absl::StrCat("the source lacks the copy's record at offset ", offset);
  }
  return "";
}

}  // namespace

const metadata::Image* image_of(Cluster& cluster) {
  ControllerProcess* const active = cluster.active_controller();
  return active == nullptr ? nullptr : &active->controller().committed_image();
}

const metadata::PartitionImage* state_of(Cluster& cluster, const std::string& topic,
                                         int32_t index) {
  const metadata::Image* image = image_of(cluster);
  const metadata::TopicImage* found = image == nullptr ? nullptr : image->topic_by_name(topic);
  return found == nullptr ? nullptr : image->partition({found->id, PartitionIndex{index}});
}

std::shared_ptr<partition::Partition> leader_of(Cluster& cluster, const std::string& topic,
                                                int32_t index) {
  const metadata::PartitionImage* state = state_of(cluster, topic, index);
  if (state == nullptr || state->leader == kNoBroker) return nullptr;
  broker::Broker* const broker = cluster.broker(Cluster::broker_name(state->leader.value()));
  if (broker == nullptr) return nullptr;
  auto replica = broker->partitions().find(
      {image_of(cluster)->topic_by_name(topic)->id, PartitionIndex{index}});
  if (replica == nullptr) return nullptr;
  const partition::PartitionView view = replica->view();
  return view.leading && view.leader_epoch == state->leader_epoch ? replica : nullptr;
}

absl::StatusOr<SeenRecords> read_records(partition::Partition& leader, bool committed,
                                         Offset from) {
  const partition::PartitionView view = leader.view();
  from = std::max(from, view.local_start);
  SeenRecords records;
  partition::FetchArgs args;
  args.max_bytes = size_t{1} << 20;
  args.at_least_one = true;
  args.read_committed = committed;
  for (args.offset = from;
       args.offset < (committed ? view.last_stable_offset : view.high_watermark);) {
    const partition::FetchResult answer = leader.fetch(args);
    if (answer.records.empty()) {
      return absl::DataLossError(absl::StrCat("no records at offset ", args.offset.value()));
    }
    for (kafka::BatchStream batches(answer.records.view()); const auto batch = batches.next();) {
      args.offset = batch->next_offset();
      const auto aborts = [&](const storage::AbortedTransaction& aborted) {
        return batch->transactional() && aborted.producer == batch->producer_id() &&
               aborted.first <= batch->base_offset() && batch->base_offset() < aborted.last;
      };
      if (batch->control() || std::ranges::any_of(answer.aborted, aborts)) continue;
      kafka::RecordReader reader(*batch, batch->payload());
      while (const auto record = reader.next()) {
        if (record->offset < from) continue;
        records[record->offset.value()] = {std::string(record->key.value_or("")),
                                           std::optional<std::string>(record->value),
                                           record->create_timestamp};
      }
    }
  }
  return records;
}

std::string lag_of(partition::Partition& source, partition::Partition& copy) {
  const partition::PartitionView from = source.view(), to = copy.view();
  if (from.high_watermark == from.log_end && to.high_watermark == from.high_watermark &&
      to.log_start >= from.log_start) {
    return "";
  }
  return absl::StrCat("the source has ", from.log_start.value(), " to ",
                      from.high_watermark.value(), ", and the copy ", to.log_start.value(), " to ",
                      to.high_watermark.value());
}

std::string difference_of(partition::Partition& source, partition::Partition& copy,
                          bool compacted) {
  const Offset from = std::max(source.view().local_start, copy.view().local_start);
  for (const bool committed : {false, true}) {
    const auto original = read_records(source, committed, from);
    const auto copied = read_records(copy, committed, from);
    if (!original.ok()) return "the source has " + std::string(original.status().message());
    if (!copied.ok()) return "the copy has " + std::string(copied.status().message());
    if (std::string first = first_difference(*original, *copied, compacted); !first.empty()) {
      return committed ? first + ", with read_committed" : first;
    }
    if (committed && latest_values(*original) != latest_values(*copied)) {
      return "a key's latest value differs";
    }
  }
  return "";
}

}  // namespace barnabas::simulation
