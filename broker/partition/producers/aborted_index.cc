#include "broker/partition/producers/aborted_index.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>

#include "common/crc32c.h"
#include "common/status.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::partition {

using storage::AbortedTransaction;

void AbortedIndex::add(Offset base, const AbortedTransaction& aborted) {
  if (parts_.empty() || parts_.back().summary.base != base) {
    parts_.push_back({.summary = {.base = base, .last = kNoOffset}, .first = aborted.first});
  }
  Part& part = parts_.back();
  if (!invariants_.require(aborted.last > part.summary.last,
                           "aborted transactions are out of order") ||
      !invariants_.require(part.entries.size() == part.summary.count,
                           "the newest transaction index is not in memory")) {
    return;
  }
  part.entries.push_back(aborted);
  part.first = std::min(part.first, aborted.first);
  part.stored = false;
  part.summary.last = aborted.last;
  ++part.summary.count;
  part.summary.crc = crc32c_extend(part.summary.crc, storage::txn_index_entry(aborted));
}

absl::StatusOr<std::vector<AbortedTransaction>> AbortedIndex::overlapping(
    const storage::Log& log, Offset from, Offset to, storage::ColdBytes* cold) {
  std::vector<AbortedTransaction> found;
  auto part =
      std::ranges::lower_bound(parts_, from, {}, [](const Part& one) { return one.summary.last; });
  for (; part != parts_.end(); ++part) {
    if (part->first >= to) continue;
    if (part->entries.empty()) RETURN_IF_ERROR(load(log, *part, cold));
    auto entry = std::ranges::lower_bound(part->entries, from, {}, &AbortedTransaction::last);
    for (; entry != part->entries.end(); ++entry) {
      if (entry->first < to) found.push_back(*entry);
      if (entry->last_stable >= to) return found;
    }
  }
  return found;
}

size_t AbortedIndex::newest_count(Offset base) const {
  return !parts_.empty() && parts_.back().summary.base == base ? parts_.back().summary.count : 0;
}

bool AbortedIndex::has_segment(Offset base) const {
  return std::ranges::binary_search(parts_, base, {},
                                    [](const Part& part) { return part.summary.base; });
}

void AbortedIndex::drop_below(Offset local_start) {
  std::erase_if(parts_, [&](const Part& part) { return part.summary.last < local_start; });
}

bool AbortedIndex::drop_segment(Offset base) {
  return std::erase_if(parts_, [&](const Part& part) { return part.summary.base == base; }) > 0;
}

std::vector<AbortedIndex::Summary> AbortedIndex::summaries() const {
  std::vector<Summary> out;
  out.reserve(parts_.size());
  for (const Part& part : parts_) out.push_back(part.summary);
  return out;
}

absl::Status AbortedIndex::restore(const storage::Log& log, const std::vector<Summary>& summaries) {
  parts_.clear();
  for (const Summary& summary : summaries) {
    if (summary.last < log.local_start()) continue;
    parts_.push_back({.summary = summary, .first = summary.last});
    RETURN_IF_ERROR(load(log, parts_.back()));
  }
  return absl::OkStatus();
}

absl::Status AbortedIndex::load(const storage::Log& log, Part& part, storage::ColdBytes* cold) {
  const absl::StatusOr<std::string> file = log.txn_indexes().read(part.summary.base, cold);
  if (!file.ok() && !absl::IsNotFound(file.status())) return file.status();
  const size_t size = part.summary.count * storage::kTxnIndexEntrySize;
  const std::string_view listed = file.ok() ? std::string_view(*file).substr(0, size) : "";
  if (listed.empty() || listed.size() != size || crc32c(listed) != part.summary.crc) {
    return absl::DataLossError(absl::StrCat(
        storage::offset_path(log.directory(), part.summary.base, storage::kTxnIndexSuffix),
        file.ok() ? " does not match its checksum" : " is missing"));
  }
  ASSIGN_OR_RETURN(part.entries, storage::parse_txn_index(listed));
  part.first = std::ranges::min(part.entries, {}, &AbortedTransaction::first).first;
  part.stored = file->size() == size;
  evict(&part);
  return absl::OkStatus();
}

AbortedIndex::FileState AbortedIndex::check_file(const storage::Log& log, Offset base) {
  const auto part =
      std::ranges::find(parts_, base, [](const Part& one) { return one.summary.base; });
  if (part == parts_.end() || !part->stored) return FileState::kSound;
  const absl::StatusOr<std::string> file = log.txn_indexes().read(base);
  // Another error says nothing about the file.
  if (file.ok() ? crc32c(*file) == part->summary.crc : !absl::IsNotFound(file.status())) {
    return FileState::kSound;
  }
  if (part->entries.empty()) return FileState::kLost;
  part->stored = false;
  return FileState::kRestorable;
}

// Evicts the oldest parts first: most consumers read near the end of the log.
void AbortedIndex::evict(const Part* in_use) {
  size_t cached = 0;
  for (auto part = parts_.rbegin(); part != parts_.rend(); ++part) {
    if (part == parts_.rbegin() || &*part == in_use || !part->stored) continue;
    cached += part->entries.size();
    if (cached > max_cached_) part->entries = std::vector<AbortedTransaction>();
  }
}

absl::Status AbortedIndex::store(storage::Log& log) {
  if (invariants_.broken() != nullptr) return absl::FailedPreconditionError(invariants_.broken());
  for (const Offset base : log.txn_indexes().bases()) {
    if (!has_segment(base)) RETURN_IF_ERROR(log.txn_indexes().write(base, ""));
  }
  for (Part& part : parts_) {
    if (part.stored) continue;
    std::string bytes;
    bytes.reserve(part.entries.size() * storage::kTxnIndexEntrySize);
    for (const AbortedTransaction& entry : part.entries) bytes += storage::txn_index_entry(entry);
    RETURN_IF_ERROR(log.txn_indexes().write(part.summary.base, bytes));
    part.stored = true;
  }
  evict(nullptr);
  return absl::OkStatus();
}

}  // namespace barnabas::partition
