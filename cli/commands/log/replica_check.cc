#include "cli/commands/log/replica_check.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "cli/commands/log/directory_check.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/state_files.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::cli {

ReplicaCheck::ReplicaCheck(storage::Disk& disk, const LogFiles& log)
    : disk_(disk),
      log_(log),
      parent_(log.directory + "/.."),
      names_(disk.list(log.directory).value_or(std::vector<std::string>())) {
  const std::vector<std::string> path = absl::StrSplit(log.directory, '/', absl::SkipEmpty());
  const size_t dash = path.empty() ? std::string::npos : path.back().rfind('-');
  if (dash != std::string::npos && absl::SimpleAtoi(path.back().substr(dash + 1), &partition_) &&
      is_broker_directory(disk, parent_)) {
    topic_ = path.back().substr(0, dash);
  }
  recovery_point_ = checkpointed("recovery-point-offset-checkpoint");
  load_epochs();
}

Offset ReplicaCheck::base_of(size_t segment) const {
  return storage::parse_offset_name(log_.segments[segment], storage::kLogSuffix)
      .value_or(Offset{0});
}

Offset ReplicaCheck::checkpointed(const char* name) const {
  const std::string text = storage::read_state_file(disk_, parent_ + "/" + name).value_or("");
  const std::string key = absl::StrCat("\n", topic_, " ", partition_, " ");
  const size_t at = text.find(key);
  int64_t offset = 0;
  if (at == std::string::npos) return Offset{0};
  const size_t from = at + key.size();
  const bool valid = absl::SimpleAtoi(text.substr(from, text.find('\n', from) - from), &offset);
  return Offset{valid ? offset : 0};
}

void ReplicaCheck::load_epochs() {
  const std::string path = absl::StrCat(log_.directory, "/", storage::kEpochCheckpointName.data());
  const absl::StatusOr<std::string> text = storage::read_file(disk_, path);
  const bool has_checksum = std::ranges::any_of(names_, storage::is_epoch_checksum_name);
  if (absl::IsNotFound(text.status()) && !has_checksum) return;
  absl::StatusOr<storage::EpochCache> epochs = storage::EpochCache::parse(text.value_or(""));
  std::string wrong;
  if (!text.ok()) {
    wrong = read_problem(text.status());
  } else if (!epochs.ok()) {
    wrong = "it cannot be parsed";
  } else if (const std::string checksum = storage::epoch_checksum_name(*text);
             has_checksum && !std::ranges::binary_search(names_, checksum) &&
             !disk_.exists(absl::StrCat(log_.directory, "/", checksum))) {
    wrong = "checksum mismatch";
  }
  if (wrong.empty()) {
    epochs_ = *std::move(epochs);
    if (log_.may_be_torn) epochs_.truncate_end(recovery_point_);
  } else if (log_.whole) {
    found_.push_back(file_damage(path, wrong + "; the broker rebuilds it from the log"));
  }
}

std::string ReplicaCheck::see(const kafka::BatchView& batch, uint64_t position) {
  while (next_segment_ < log_.segments.size() && batch.base_offset() >= base_of(next_segment_)) {
    end_segment();
    indexes_.emplace(disk_, log_.directory, base_of(next_segment_++));
  }
  if (indexes_.has_value()) indexes_->see(batch, position);
  end_ = batch.next_offset();
  // Until a clean stop, the checkpoint may lack the newest epochs.
  const LeaderEpoch expected = epochs_.epoch_at(batch.last_offset());
  const bool may_be_newer = log_.may_be_torn && batch.last_offset() >= epochs_.last_start();
  if (expected == kNoLeaderEpoch || batch.leader_epoch() == expected ||
      (may_be_newer && batch.leader_epoch() > expected)) {
    return "";
  }
  return absl::StrCat("leader epoch ", batch.leader_epoch().value(),
                      ", where the epoch checkpoint says ", expected.value());
}

void ReplicaCheck::end_segment() {
  if (!indexes_.has_value()) return;
  for (const storage::IndexCheck::Problem& problem : indexes_->finish()) {
    index_damage_.push_back(
        file_damage(problem.path, problem.reason + "; the broker rebuilds it from the log"));
  }
}

void ReplicaCheck::check_identity() {
  const std::string path = storage::identity_path(log_.directory);
  const absl::StatusOr<std::string> text = storage::read_file(disk_, path);
  if (!text.ok()) {
    if (!topic_.empty()) found_.push_back(file_damage(path, read_problem(text.status())));
    return;
  }
  const absl::StatusOr<Uuid> id = storage::parse_partition_metadata(*text);
  if (!id.ok()) return found_.push_back(file_damage(path, "it holds no topic id"));
  const std::string topics = absl::StrCat(parent_, "/", storage::kTopicCheckpointName);
  const auto stored =
      storage::parse_topic_checkpoint(storage::read_state_file(disk_, topics).value_or(""));
  if (!stored.ok() || !stored->contains(topic_)) return;
  if (const Uuid& right = stored->at(topic_).id; storage::is_damaged_id(*id, right)) {
    found_.push_back(file_damage(
        path, absl::StrCat("the topic id should be ", right.text(), "; the broker restores it")));
  }
}

void ReplicaCheck::check_snapshots() {
  for (const std::string& name : names_) {
    if (!storage::parse_offset_name(name, storage::kSnapshotSuffix).has_value()) continue;
    const std::string path = absl::StrCat(log_.directory, "/", name);
    const absl::StatusOr<std::string> bytes = storage::read_file(disk_, path);
    if (absl::IsNotFound(bytes.status()) || storage::is_sound_snapshot(bytes.value_or("")))
      continue;
    found_.push_back(file_damage(path, "checksum mismatch; the broker reads the log instead"));
  }
}

void ReplicaCheck::check_bounds(bool tail_is_damaged) {
  const Offset start = checkpointed("log-start-offset-checkpoint");
  // A running broker may have rolled or deleted segments meanwhile.
  if (recovery_point_ <= start || log_in(disk_, log_.directory).segments != log_.segments) return;
  const auto missing = [&](Offset first, Offset end, const char* reason) {
    found_.push_back({log_.directory, 0, first.value(), end.value() - 1, reason});
  };
  if (log_.segments.empty()) return missing(start, recovery_point_, "the log has no segment");
  if (base_of(0) > start) missing(start, base_of(0), "the first segment is missing");
  const Offset end = std::max(end_, base_of(log_.segments.size() - 1));
  if (end < recovery_point_ && !tail_is_damaged) {
    missing(end, recovery_point_, "the log ends below its recovery point");
  }
}

std::vector<LogDamage> ReplicaCheck::finish(const std::vector<LogDamage>& batches) {
  // The indexes of the active segment are complete only after a clean stop.
  if (!log_.may_be_torn || next_segment_ < log_.segments.size()) end_segment();
  const auto stem = [](const std::string& path) { return path.substr(0, path.rfind('.')); };
  for (LogDamage& index : index_damage_) {
    // An index cannot be compared with damaged batches.
    const bool explained = std::ranges::any_of(
        batches, [&](const LogDamage& damage) { return stem(damage.file) == stem(index.file); });
    if (!explained) found_.push_back(std::move(index));
  }
  if (!log_.whole) return std::move(found_);
  check_identity();
  check_snapshots();
  check_bounds(!batches.empty() && !batches.back().last_offset.has_value() && !batches.back().torn);
  return std::move(found_);
}

}  // namespace barnabas::cli
