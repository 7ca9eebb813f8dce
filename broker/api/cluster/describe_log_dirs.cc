// DescribeLogDirs (35): the replicas in each of this broker's log directories, and those moving
// there.

#include "kafka/messages/describe_log_dirs.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/table.h"
#include "kafka/extensions/disk_health.h"

namespace barnabas::api {
namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;
using AskedReplicas = std::optional<std::map<std::string_view, std::set<int32_t>>>;  // nullopt: all

// `out` refers to the strings of `view`.
template <class Result>
void add_replicas(const Services& services, const partition::LogDirView& view,
                  const AskedReplicas& asked, Result& out) {
  struct Size {
    uint64_t bytes;
    int64_t lag;
    bool future;
  };
  std::map<std::string_view, std::map<int32_t, Size>> sizes;
  const auto is_asked = [&](std::string_view topic, const metadata::TopicPartition& id) {
    return !asked.has_value() ||
           (asked->contains(topic) && asked->at(topic).contains(id.index.value()));
  };
  for (const auto& replica : view.replicas) {
    if (!is_asked(replica->topic(), replica->id())) continue;
    const partition::PartitionView log = replica->view();
    // How far the log end is behind the high watermark.
    sizes[replica->topic()][replica->id().index.value()] = {
        log.size_bytes, distance(log.log_end, log.high_watermark), false};
  }
  if (view.closed.has_value() && is_asked(view.closed->topic, view.closed->id)) {
    sizes[view.closed->topic][view.closed->id.index.value()] = {view.closed->bytes, 0, false};
  }
  for (const partition::LogDirView::Future& future : view.futures) {
    if (!is_asked(future.topic, future.id)) continue;
    const auto replica = services.partitions.find(future.id);
    sizes[future.topic][future.id.index.value()] = {
        future.bytes, replica == nullptr ? 0 : distance(future.end, replica->view().log_end), true};
  }
  for (const auto& [name, partitions] : sizes) {
    auto& topic = out.topics.emplace_back();
    topic.name = name;
    for (const auto& [index, size] : partitions) {
      auto& line = topic.partitions.emplace_back();
      line.partition_index = index;
      line.partition_size = static_cast<int64_t>(size.bytes);
      line.offset_lag = std::max<int64_t>(size.lag, 0);
      line.is_future_key = size.future;
    }
  }
}

}  // namespace

void handle_describe_log_dirs(Services& services, Request request, Responder responder) {
  DescribeLogDirsRequest message;
  if (!decode(request, message, responder)) return;
  AskedReplicas asked;
  if (message.topics.has_value()) {
    asked.emplace();
    for (const auto& topic : *message.topics) {
      (*asked)[topic.topic].insert(topic.partitions.begin(), topic.partitions.end());
    }
  }
  const std::vector<partition::LogDirView> views = services.log_dirs.describe();
  DescribeLogDirsResponse response;
  size_t topics = 0;
  for (const partition::LogDirView& view : views) {
    auto& directory = response.results.emplace_back();
    directory.log_dir = view.path;
    directory.is_cordoned = view.cordoned;
    if (view.disk == nullptr) {
      directory.error_code = code(kafka::ErrorCode::kKafkaStorageError);
      continue;
    }
    directory.total_bytes = static_cast<int64_t>(view.disk->total_bytes.load());
    directory.usable_bytes = static_cast<int64_t>(view.disk->free_bytes.load());
    add_replicas(services, view, asked, directory);
    topics += directory.topics.size();
  }
  using Field = std::array<char, sizeof(int64_t)>;
  const auto add_if_asked = [&](uint32_t tag, int64_t value, Field& bytes) {
    if (!kafka::disk_field(message.unknown_tags, tag).has_value()) return;
    store_big_endian<int64_t>(bytes.data(), value);
    response.unknown_tags.add({tag, {bytes.data(), bytes.size()}});
  };
  Field wait_ms{};
  Field damaged_files{};
  add_if_asked(kafka::kSlowDiskTag, services.disk.wait_ms.load(), wait_ms);
  add_if_asked(kafka::kDamagedFilesTag, static_cast<int64_t>(services.disk.damaged_files.load()),
               damaged_files);
  responder.send(response, 0, 256 + 64 * topics);
}

}  // namespace barnabas::api
