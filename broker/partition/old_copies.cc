#include "broker/partition/old_copies.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <glog/logging.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/metrics/conditions.h"
#include "common/probe.h"
#include "metadata/recovery.h"
#include "metadata/rules/trash.h"
#include "storage/directory/leftovers.h"

namespace barnabas::partition {
namespace {

constexpr char kOldCopySuffix[] = "-old";

}  // namespace

bool OldCopies::is_replaced(const metadata::PartitionImage& state) const {
  INJECTED_BUG("partition: an old copy expires before its replacement is in sync", return true);
  const BrokerId self = options_.environment.self;
  return !state.has_replica(self) || (state.is_in_sync(self) && !state.is_unconfirmed(self));
}

void OldCopies::set_aside(Retirement retirement, const metadata::PartitionImage& state) {
  retirement.stray = true;
  if (image_ != nullptr && !is_replaced(state)) {
    const ReplicaDirectory& replica = retirement.directory;
    retirement.suffix = absl::StrCat(".", replica.topic_id.text(), ".", replica.partition, ".",
                                     state.lineage.value(), kOldCopySuffix);
  }
  lifecycle_.retire(std::move(retirement));
  lifecycle_.when_replicas_applied([this] { is_stale_ = true; });
}

std::optional<OldCopies::Copy> OldCopies::parse(const std::string& name) {
  if (!name.ends_with(kOldCopySuffix)) return std::nullopt;
  const std::string fields = name.substr(0, name.size() - std::string_view(kOldCopySuffix).size());
  const std::vector<std::string> parts = absl::StrSplit(fields, '.');
  if (parts.size() < 4) return std::nullopt;
  const auto tail = parts.end() - 3;
  const absl::StatusOr<Uuid> topic = Uuid::parse(tail[0]);
  int32_t index = 0;
  int32_t lineage = 0;
  if (!topic.ok() || !absl::SimpleAtoi(tail[1], &index) || !absl::SimpleAtoi(tail[2], &lineage)) {
    return std::nullopt;
  }
  return Copy{name, absl::StrJoin(parts.begin(), tail, "."),
              TopicPartition{*topic, PartitionIndex{index}}, Lineage{lineage}};
}

const char* OldCopies::next_suffix(const Copy& copy) const {
  const metadata::PartitionImage* state = metadata::live_or_trashed(*image_, copy.id);
  if (state == nullptr) {
    // Recovered metadata may lack a topic that was never deleted.
    return metadata::was_recovered(*image_) ? storage::kKeptSuffix : storage::kStraySuffix;
  }
  if (state->lineage != copy.lineage) return storage::kKeptSuffix;
  return is_replaced(*state) ? storage::kStraySuffix : nullptr;
}

void OldCopies::tick() {
  if (is_busy_ || image_ == nullptr) return;
  std::vector<std::pair<std::string, std::string>> renames;
  for (const Copy& copy : copies_) {
    if (const char* suffix = next_suffix(copy)) renames.emplace_back(copy.name, copy.stem + suffix);
  }
  // Also without a rename: an operator may have removed a copy.
  if (std::exchange(is_stale_, false) || !copies_.empty()) rename_and_list(std::move(renames));
}

// A rename that fails, or that a crash undoes, is decided again.
void OldCopies::rename_and_list(std::vector<std::pair<std::string, std::string>> renames) {
  is_busy_ = true;
  worker_.run([this, renames = std::move(renames)]() -> Task {
    storage::Disk& disk = directory_.disk();
    const std::string folder = directory_.path() + "/";
    absl::Status status;
    for (const auto& [from, to] : renames) {
      const absl::Status renamed = disk.rename(folder + from, folder + to);
      LOG_IF(INFO, renamed.ok()) << "the old copy " << folder << from << " is now " << to;
      if (!absl::IsNotFound(renamed)) status.Update(renamed);
    }
    return [this, status, renamed = !renames.empty(), names = disk.list(directory_.path())] {
      is_busy_ = false;
      if (is_disk_failure(status)) directory_.fail(status);
      if (renamed) directory_.count_kept_replicas(worker_);
      is_stale_ |= !names.ok();
      if (!names.ok()) return;
      copies_.clear();
      for (const std::string& name : *names) {
        if (std::optional<Copy> copy = parse(name)) copies_.push_back(*std::move(copy));
      }
      report();
    };
  });
}

void OldCopies::abandon() {
  copies_.clear();
  report();
}

void OldCopies::report() {
  if (options_.conditions == nullptr) return;
  const std::string detail = copies_.empty()
                                 ? ""
                                 : absl::StrCat(copies_.size(), " in ", directory_.path(),
                                                ", such as ", copies_.front().name);
  options_.conditions->set(Condition::kOldCopyKept, options_.conditions_subject, detail);
}

}  // namespace barnabas::partition
