#include "broker/partition/trashed_copies.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <set>
#include <sstream>
#include <utility>

#include "common/status.h"
#include "storage/directory/leftovers.h"

namespace barnabas::partition {
namespace {

constexpr int kTrashVersion = 0;
// Without "trash" in its name, so that an operator's `rm -r *trash*` leaves it.
constexpr char kTrashFile[] = "deleted-checkpoint";
// Leaves room for the rest of a directory's name.
constexpr size_t kMaxTopicInTrashName = 200;

absl::StatusOr<TrashedCopies::Copies> parse_trash(const std::string& text) {
  std::istringstream in(text);
  int version = -1;
  size_t count = 0;
  if (!(in >> version >> count) || version != kTrashVersion) {
    return absl::DataLossError(absl::StrCat("no trash checkpoint of version ", kTrashVersion));
  }
  TrashedCopies::Copies copies;
  for (size_t i = 0; i < count; ++i) {
    TrashedCopy copy;
    std::string topic_id;
    int32_t index = 0, lineage = 0, last_epoch = 0;
    int64_t mark = 0, point = 0, start = 0, end = 0;
    in >> topic_id >> index >> copy.topic >> mark >> lineage >> point >> start >> end >>
        last_epoch >> copy.bytes;
    const absl::StatusOr<Uuid> id = Uuid::parse(topic_id);
    if (!in || !id.ok()) return absl::DataLossError(absl::StrCat("entry ", i + 1, " is damaged"));
    copy.known = {Offset{mark}, std::nullopt, Offset{point}, Offset{start}};
    if (lineage >= 0) copy.known.lineage = Lineage{lineage};
    copy.end = Offset{end};
    copy.last_epoch = LeaderEpoch{last_epoch};
    copies[{*id, PartitionIndex{index}}] = std::move(copy);
  }
  return copies;
}

std::string trash_text(const TrashedCopies::Copies& copies) {
  std::string text = absl::StrCat(kTrashVersion, "\n", copies.size(), "\n");
  for (const auto& [id, copy] : copies) {
    const Checkpoints::Known& known = copy.known;
    absl::StrAppend(&text, id.topic.text(), " ", id.index.value(), " ", copy.topic, " ",
                    known.high_watermark.value(), " ", known.lineage.value_or(Lineage{-1}).value(),
                    " ", known.recovery_point.value(), " ",
                    known.local_start.value_or(Offset{0}).value(), " ", copy.end.value(), " ",
                    copy.last_epoch.value(), " ", copy.bytes, "\n");
  }
  return text;
}

}  // namespace

storage::DataDirectory::PartitionDirectory trash_directory_of(const metadata::TopicPartition& id,
                                                              const std::string& topic) {
  return {absl::StrCat(topic.substr(0, kMaxTopicInTrashName), "-", id.index.value(), ".",
                       id.topic.text(), storage::kTrashSuffix),
          topic, id.index.value(), id.topic};
}

absl::Status TrashedCopies::load(Random& random) {
  Copies copies;
  const absl::StatusOr<std::string> text = directory_.read_state(kTrashFile);
  if (!absl::IsNotFound(text.status())) {
    RETURN_IF_ERROR(text.status());
    absl::StatusOr<Copies> parsed = parse_trash(*text);
    if (!parsed.ok()) {
      return annotate(parsed.status(), absl::StrCat(directory_.path(), "/", kTrashFile));
    }
    copies = *std::move(parsed);
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk_.list(directory_.path()));
  std::set<std::string> unlisted;
  for (const std::string& name : names) {
    if (name.ends_with(storage::kTrashSuffix)) unlisted.insert(name);
  }
  for (auto& [id, copy] : copies) {
    copy.is_lost = unlisted.erase(trash_directory_of(id, copy.topic).name) == 0;
  }
  for (const std::string& name : unlisted) {
    LOG(WARNING) << name << " is not in " << kTrashFile << ": it is set aside";
    RETURN_IF_ERROR(directory_.retire({name, {}, -1, {}}, /*stray=*/true, random));
  }
  publish(std::move(copies));
  return absl::OkStatus();
}

std::shared_ptr<const TrashedCopies::Copies> TrashedCopies::all() const {
  MutexLock lock(mutex_);
  return copies_;
}

void TrashedCopies::publish(Copies copies) {
  auto next = std::make_shared<const Copies>(std::move(copies));
  MutexLock lock(mutex_);
  copies_.swap(next);
}

void TrashedCopies::set(const Copies& copies) {
  if (copies.empty()) return;
  Copies next = *all();
  for (const auto& [id, copy] : copies) next[id] = copy;
  is_saved_ = false;
  publish(std::move(next));
}

void TrashedCopies::mark_lost(const std::vector<metadata::TopicPartition>& ids) {
  if (ids.empty()) return;
  Copies next = *all();
  for (const metadata::TopicPartition& id : ids) {
    if (const auto found = next.find(id); found != next.end()) found->second.is_lost = true;
  }
  publish(std::move(next));
}

void TrashedCopies::erase(const std::vector<metadata::TopicPartition>& ids) {
  if (ids.empty()) return;
  Copies next = *all();
  for (const metadata::TopicPartition& id : ids) is_saved_ &= next.erase(id) == 0;
  publish(std::move(next));
}

absl::Status TrashedCopies::save() {
  if (is_saved_) return absl::OkStatus();
  RETURN_IF_ERROR(directory_.write_state(kTrashFile, trash_text(*all())));
  is_saved_ = true;
  return absl::OkStatus();
}

}  // namespace barnabas::partition
