#include "raft/store/salvage.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "common/status.h"
#include "raft/store/entry_codec.h"
#include "raft/store/snapshot_store.h"

namespace barnabas::raft {
namespace {

// Sorted by name, which is by index.
absl::StatusOr<std::vector<std::string>> files_ending_in(storage::Disk& disk,
                                                         const std::string& directory,
                                                         std::string_view suffix) {
  std::vector<std::string> paths;
  if (!disk.exists(directory)) return paths;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.list(directory));
  for (const std::string& name : names) {
    if (name.ends_with(suffix)) paths.push_back(absl::StrCat(directory, "/", name));
  }
  return paths;
}

// Adds the entries of one segment that continue `out`. False: part of the segment is unusable.
bool salvage_segment(const Buffer& bytes, Salvage& out) {
  for (size_t at = 0; at < bytes.size();) {
    const auto batch = kafka::BatchView::parse(bytes.view().substr(at));
    if (!batch.ok()) return false;
    absl::StatusOr<StoredEntry> stored = decode_entry(*batch, bytes);
    if (!stored.ok()) return false;
    at += batch->size();
    const EntryId id = stored->entry.id();
    if (id.index <= out.base.index) continue;
    const EntryId last = out.entries.empty() ? out.base : out.entries.back().id();
    if (id.index != last.index.next() || stored->previous_term != last.term) return false;
    out.entries.push_back(std::move(stored->entry));
  }
  return true;
}

}  // namespace

absl::StatusOr<Salvage> salvage(storage::Disk& disk, const std::string& directory) {
  Salvage out;
  out.base = {LogIndex{0}, Term{0}};
  ASSIGN_OR_RETURN(const std::vector<std::string> snapshots,
                   files_ending_in(disk, directory + "/snapshots", ".snapshot"));
  for (auto path = snapshots.rbegin(); path != snapshots.rend(); ++path) {
    auto snapshot = read_snapshot_file(disk, *path);
    if (absl::IsPermissionDenied(snapshot.status())) return snapshot.status();
    if (!snapshot.ok()) continue;
    out.base = snapshot->first;
    out.snapshot = std::move(snapshot->second);
    break;
  }
  ASSIGN_OR_RETURN(const std::vector<std::string> segments,
                   files_ending_in(disk, directory + "/log", ".log"));
  for (const std::string& path : segments) {
    absl::StatusOr<std::string> bytes = storage::read_file(disk, path);
    if (absl::IsPermissionDenied(bytes.status())) return bytes.status();
    if (!bytes.ok() || !salvage_segment(Buffer::own(*std::move(bytes)), out)) out.complete = false;
  }
  return out;
}

}  // namespace barnabas::raft
