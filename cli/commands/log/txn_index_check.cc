#include "cli/commands/log/txn_index_check.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <set>

#include "kafka/records/marker.h"
#include "storage/directory/state_files.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::cli {
namespace {

// The index need not list what lies below it.
Offset checkpointed_start(storage::Disk& disk, const std::string& directory) {
  const std::string text =
      storage::read_state_file(disk, directory + "/../log-start-offset-checkpoint").value_or("");
  const std::vector<std::string> path = absl::StrSplit(directory, '/', absl::SkipEmpty());
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    int64_t start = 0;
    if (words.size() == 3 && !path.empty() &&
        absl::StrCat(words[0], "-", words[1]) == path.back() &&
        absl::SimpleAtoi(words[2], &start)) {
      return Offset{start};
    }
  }
  return Offset{0};
}

}  // namespace

void TxnIndexCheck::see(const kafka::BatchView& batch) {
  end_ = batch.next_offset();
  if (batch.record_count() == 0) emptied_.emplace(batch.last_offset(), batch.base_offset());
  if (!batch.transactional()) return;
  Transaction& transaction = current_[batch.producer_id()];
  transaction.producer = batch.producer_id();
  if (!batch.control()) {
    if (transaction.first == kNoOffset) transaction.first = batch.base_offset();
    transaction.last_data = batch.last_offset();
  } else if (const auto marker = kafka::read_marker(batch)) {
    if (!marker->commit) aborted_.emplace(batch.base_offset(), transaction);
    transaction = {.previous_marker = batch.base_offset()};
  }
}

std::string TxnIndexCheck::contradiction(const storage::AbortedTransaction& entry) const {
  const auto found = aborted_.find(entry.last);
  if (found == aborted_.end()) {
    const auto empty = emptied_.lower_bound(entry.last);
    const bool compacted = empty != emptied_.end() && empty->second <= entry.last;
    // A running broker may have appended since, and a crash may have cut the log.
    return compacted || entry.last >= end_ ? "" : "the log has no ABORT marker there";
  }
  const Transaction& transaction = found->second;
  if (transaction.producer != entry.producer) return "the marker has another producer id";
  const bool covers = transaction.first == kNoOffset || entry.first <= transaction.first;
  return covers && entry.first > transaction.previous_marker
             ? ""
             : "the transaction begins at another offset";
}

std::vector<LogDamage> TxnIndexCheck::check(storage::Disk& disk, const LogFiles& log) const {
  std::vector<LogDamage> found;
  const Offset start = checkpointed_start(disk, log.directory);
  // Until a clean stop, the index files may lag behind the log.
  const bool complete = disk.exists(log.directory + "/../.kafka_cleanshutdown");
  auto aborted = aborted_.begin();
  for (size_t i = 0; i < log.segments.size(); ++i) {
    const auto base_of = [&](size_t at) {
      if (at == log.segments.size()) return end_;
      return storage::parse_offset_name(log.segments[at], storage::kLogSuffix).value_or(end_);
    };
    const std::string path =
        storage::offset_path(log.directory, base_of(i), storage::kTxnIndexSuffix);
    const auto report = [&](size_t entry, Offset first, Offset last, absl::string_view reason) {
      found.push_back({path, entry * storage::kTxnIndexEntrySize, first.value(), last.value(),
                       absl::StrCat(reason, "; the broker rebuilds this index from the log")});
    };
    absl::StatusOr<std::string> bytes = storage::read_file(disk, path);
    if (absl::IsNotFound(bytes.status())) bytes = std::string();
    absl::StatusOr<std::vector<storage::AbortedTransaction>> entries =
        storage::parse_txn_index(bytes.value_or(""));
    if (!bytes.ok()) entries = bytes.status();
    std::set<Offset> listed;
    if (!entries.ok()) {
      report(0, base_of(i), Offset{base_of(i + 1).value() - 1}, entries.status().message());
    } else {
      for (const storage::AbortedTransaction& entry : *entries) {
        const std::string wrong = entry.last < start ? "" : contradiction(entry);
        // An index that was rebuilt from the log start does not know of deleted batches.
        const bool shortened = start > Offset{0} && aborted_.contains(entry.last) &&
                               aborted_.at(entry.last).first < start;
        if (!wrong.empty() && !shortened) report(listed.size(), entry.first, entry.last, wrong);
        listed.insert(entry.last);
      }
    }
    for (; aborted != aborted_.end() && aborted->first < base_of(i + 1); ++aborted) {
      const auto& [marker, transaction] = *aborted;
      if (complete && entries.ok() && transaction.last_data >= start && !listed.contains(marker)) {
        report(0, transaction.first, marker, "this aborted transaction is not listed");
      }
    }
  }
  return found;
}

}  // namespace barnabas::cli
