#include "controller/decide/duplicate_logs.h"

#include <absl/algorithm/container.h>

#include <optional>
#include <utility>

#include "common/probe.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {
namespace {

// The cluster counts on no record of this replica, so any log of the partition can replace it.
bool is_replaceable(const metadata::PartitionImage& state, BrokerId broker) {
  return state.has_replica(broker) && !state.is_in_sync(broker) &&
         !absl::c_linear_search(state.eligible, broker) &&
         !absl::c_linear_search(state.last_known_eligible, broker);
}

std::optional<Uuid> directory_with_newer_log(const metadata::PartitionImage& state,
                                             const proto::Register& command,
                                             const proto::DuplicateLogs& duplicates) {
  using Log = proto::Inventory::Log;
  const auto directory = [&](const Log& log) {
    if (log.directory() < 0 || log.directory() >= command.directories_size()) return Uuid();
    return Uuid::from_bytes(command.directories(log.directory())).value_or(Uuid());
  };
  const Uuid committed = state.directory_of(BrokerId{command.broker()});
  const Log* best = nullptr;
  for (const Log& log : duplicates.logs()) {
    if (directory(log).is_none()) return std::nullopt;
    if (directory(log) == committed) best = &log;
  }
  if (best == nullptr) return std::nullopt;
  const auto position = [](const Log& log) { return std::pair(log.last_epoch(), log.end()); };
  for (const Log& log : duplicates.logs()) {
    if (log.lineage() == state.lineage.value() && position(log) > position(*best)) best = &log;
  }
  return directory(*best) == committed ? std::nullopt : std::optional(directory(*best));
}

}  // namespace

std::map<metadata::TopicPartition, Uuid> directories_with_newer_logs(
    const metadata::Image& image, const proto::Register& command) {
  std::map<metadata::TopicPartition, Uuid> out;
  INJECTED_BUG("controller: prefers a rebuild to a longer old copy", return out);
  const BrokerId broker{command.broker()};
  for (const proto::DuplicateLogs& duplicates : command.duplicates()) {
    if (duplicates.logs().empty()) continue;
    const metadata::TopicPartition id{Uuid::from_bytes(duplicates.topic_id()).value_or(Uuid()),
                                      PartitionIndex{duplicates.logs(0).partition()}};
    const metadata::PartitionImage* state = image.partition(id);
    if (state == nullptr || !is_replaceable(*state, broker)) continue;
    // S32: compaction did not wait for the old copy, which may have missed tombstones and markers.
    if (metadata::topic_settings(image, image.topic(id.topic)->name, broker).compacted) continue;
    if (const auto directory = directory_with_newer_log(*state, command, duplicates)) {
      out.emplace(id, *directory);
    }
  }
  return out;
}

}  // namespace barnabas::controller
