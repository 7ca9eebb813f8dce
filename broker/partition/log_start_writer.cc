#include "broker/partition/log_start_writer.h"

#include <map>
#include <optional>

namespace barnabas::partition {

// Requests that arrive together share one checkpoint write.
void LogStartWriter::wanted(const TopicPartition& id) {
  {
    MutexLock lock(mutex_);
    const bool first = wanted_.empty();
    wanted_.insert(id);
    if (!first) return;
  }
  tasks_.post([this] {
    files_.run([this]() -> Task {
      return [this, status = write()] {
        if (is_disk_failure(status)) directory_.fail(status);
      };
    });
  });
}

// One job writes and moves: a checkpoint in between would write the old start again.
absl::Status LogStartWriter::write() {
  std::set<TopicPartition> ids;
  {
    MutexLock lock(mutex_);
    ids.swap(wanted_);
  }
  std::map<Checkpoints::Name, Offset> starts;
  std::vector<std::pair<Shell, Offset>> moves;
  for (const TopicPartition& id : ids) {
    const Shell here = table_.find(id);
    if (here == nullptr) continue;
    const std::optional<Offset> due = here->start_due();
    if (!due.has_value()) continue;
    starts[{here->topic(), id.index.value()}] = *due;
    moves.emplace_back(here, *due);
  }
  if (moves.empty()) return absl::OkStatus();
  absl::Status status = directory_.checkpoints().write_starts(starts);
  report_upkeep(options_, "writing checkpoints", status);
  if (!status.ok()) return status;
  for (const auto& [here, to] : moves) here->move_log_start(to);
  return absl::OkStatus();
}

}  // namespace barnabas::partition
