#include "storage/journal/journal.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/journal/replay.h"
#include "storage/journal/round.h"

namespace barnabas::storage {
namespace {

// Named limits: a round takes at most 1 / kRoundsAtLeast of a file, and at most kRoundBytes.
constexpr uint64_t kRoundsAtLeast = 16;
constexpr uint64_t kLeastBytes = uint64_t{256} << 10;
constexpr uint64_t kRoundBytes = uint64_t{4} << 20;
constexpr uint64_t kWrittenAtOnce = uint64_t{1} << 20;
constexpr Duration kTryAgain = std::chrono::seconds(10);

}  // namespace

absl::StatusOr<std::unique_ptr<Journal>> Journal::open(Disk& disk, Random& random,
                                                       JournalOptions options) {
  ASSIGN_OR_RETURN(const std::vector<JournalUse> found, journal_files(disk, options.directory));
  const uint64_t next = found.empty() ? 1 : found.back().number + 1;
  options.file_bytes = std::max(options.file_bytes, kLeastBytes) / kBlockBytes * kBlockBytes;
  return std::unique_ptr<Journal>(new Journal(disk, random, std::move(options), next));
}

Journal::Journal(Disk& disk, Random& random, JournalOptions options, uint64_t next_number)
    : disk_(disk),
      options_(std::move(options)),
      round_bytes_(std::min(options_.file_bytes / kRoundsAtLeast, kRoundBytes)),
      random_(random.fork("journal")),
      next_number_(next_number) {}

std::string Journal::path(const JournalUse& use) const {
  return journal_path(options_.directory, use);
}

std::optional<Journal::NewFile> Journal::wanted(Instant now) {
  if (is_disabled_ || making_) return std::nullopt;
  // Under its old name, a half-cleared file would look damaged after a crash.
  const auto to_clear = std::ranges::find_if(spares_, [&](const Spare& one) {
    return one.name == Spare::kReady && one.leftovers.end > 0 &&
           now - one.leftovers.since >= options_.age;
  });
  if (to_clear != spares_.end()) {
    reached("journal: a file is cleared");
    NewFile used{path(to_clear->use), to_clear->leftovers.end};
    spares_.erase(to_clear);
    making_ = true;
    return used;
  }
  const size_t there = spares_.size() + (current_.has_value() ? 1 : 0) + (old_.has_value() ? 1 : 0);
  if (there >= 2 || now < not_before_) return std::nullopt;
  making_ = true;
  return NewFile{path({next_number_++, 0}), options_.file_bytes};
}

absl::StatusOr<FilePtr> Journal::make(Disk& disk, const NewFile& wanted) {
  ASSIGN_OR_RETURN(FilePtr file, disk.open(wanted.path, OpenMode::kWriteThrough));
  const std::string zeros(std::min(kWrittenAtOnce, wanted.bytes), '\0');
  for (uint64_t at = 0; at < wanted.bytes; at += zeros.size()) {
    const std::array<std::string_view, 1> pieces = {
        std::string_view(zeros).substr(0, wanted.bytes - at)};
    if (absl::Status status = file->write(at, pieces); !status.ok()) {
      disk.unlink(wanted.path).IgnoreError();
      return status;
    }
  }
  return file;
}

void Journal::add(const NewFile& wanted, absl::StatusOr<FilePtr> made, Instant now) {
  making_ = false;
  if (made.ok()) {
    add_spare(wanted.path, *std::move(made), {});
  } else if (absl::IsResourceExhausted(made.status())) {
    not_before_ = now + kTryAgain;
  } else {
    disable(made.status());
  }
}

// Files are used in the order of their numbers, so a file gets its final number only now.
void Journal::add_spare(const std::string& name, FilePtr file, Leftovers leftovers) {
  if (is_disabled_) return disk_.unlink(name).IgnoreError();
  const JournalUse use{next_number_++, random_->next()};
  if (const absl::Status renamed = disk_.rename(name, path(use)); !renamed.ok()) {
    disk_.unlink(name).IgnoreError();
    return disable(renamed);
  }
  spares_.push_back({use, std::move(file), leftovers});
}

// A round with its headers and the padding.
bool Journal::has_room_for_a_round() const {
  return current_->position + 2 * round_bytes_ <= options_.file_bytes;
}

size_t Journal::room(Instant now) {
  if (is_disabled_) return 0;
  reuse();
  const auto is_full = [&] {
    return !has_room_for_a_round() || current_->logs.size() >= options_.max_logs;
  };
  if (current_.has_value() && current_->rounds == 0 && current_->leftovers.end == 0) {
    current_->begun = now;
  }
  if (current_.has_value() && !old_.has_value()) {
    if (is_full() || now - current_->begun >= options_.age) set_old(now);
  }
  if (!current_.has_value()) begin_file(now);
  return current_.has_value() && !is_full() ? round_bytes_ : 0;
}

void Journal::set_old(Instant since) {
  old_ = std::exchange(current_, std::nullopt);
  old_since_ = since;
  old_logs_ = old_->logs.size();
  if (old_->rounds > 0) end_ = {old_->use.number, old_->rounds};
  in_current_.clear();
  for (size_t i = 0; i < old_->logs.size(); ++i) in_old_[old_->logs[i].get()] = i;
  if (old_->logs.empty()) recycle();
}

void Journal::begin_file(Instant now) {
  const auto ready = std::find_if(spares_.begin(), spares_.end(),
                                  [](const Spare& one) { return one.name == Spare::kReady; });
  if (ready == spares_.end()) return;
  current_.emplace(File{ready->use, std::move(ready->file), now, end_, ready->leftovers});
  spares_.erase(ready);
}

BlockWrite Journal::write(absl::Span<const JournalEntry> entries,
                          const std::vector<std::shared_ptr<FlushClient>>& logs) {
  if (!invariants_.require(current_.has_value(), "a journal round has no file")) return {};
  std::string bytes = round_bytes({current_->use, current_->rounds}, current_->before, entries);
  const uint64_t at = current_->position;
  current_->position += bytes.size();
  ++current_->rounds;
  // The last round also overwrites what is left, so that a busy journal never has to clear a file.
  if (!has_room_for_a_round() && current_->leftovers.end > current_->position) {
    bytes.resize(std::exchange(current_->leftovers, {}).end - at);
  }
  for (const std::shared_ptr<FlushClient>& log : logs) {
    if (in_current_.insert(log.get()).second) current_->logs.push_back(log);
  }
  return {current_->file, at, std::move(bytes)};
}

const char* Journal::check_invariants() {
  const size_t files = spares_.size() + (current_ ? 1 : 0) + (old_ ? 1 : 0) + (making_ ? 1 : 0);
  invariants_.require(files <= 2, "the journal has more than two files");
  invariants_.require(!is_disabled_ || (!current_ && spares_.empty()),
                      "a disabled journal has a file to write to");
  invariants_.require(in_old_.size() == (old_ ? old_->logs.size() : 0),
                      "the journal has lost track of a log of its old file");
  if (!current_.has_value()) return invariants_.broken();
  invariants_.require(current_->position <= options_.file_bytes,
                      "a journal round passes the end of its file");
  invariants_.require(current_->position % kBlockBytes == 0,
                      "a journal round does not end with a block");
  invariants_.require((current_->rounds == 0) == (current_->position == 0),
                      "the journal's position does not match its rounds");
  invariants_.require(in_current_.size() == current_->logs.size(),
                      "the journal has lost track of a log that it must sync");
  // Replay orders the files by their numbers.
  const uint64_t number = current_->use.number;
  invariants_.require(current_->before.number < number && (!old_ || old_->use.number < number),
                      "the journal's file is numbered below an earlier one (S22)");
  for (const Spare& spare : spares_) {
    invariants_.require(spare.use.number > number,
                        "the journal's next file is numbered below the current one (S22)");
  }
  return invariants_.broken();
}

void Journal::add_names(SyncSet& set) {
  for (Spare& spare : spares_) {
    if (spare.name != Spare::kNamed) continue;
    spare.name = Spare::kInFlight;
    set.directories.push_back(options_.directory);
  }
}

void Journal::synced() {
  for (Spare& spare : spares_) {
    if (spare.name == Spare::kInFlight) spare.name = Spare::kReady;
  }
}

bool Journal::waits_for_name() const {
  return std::ranges::any_of(
      spares_, [](const Spare& one) { return one.name != Spare::kReady && one.leftovers.end > 0; });
}

std::optional<Duration> Journal::next_check() const {
  const bool is_clearing = making_ || std::ranges::any_of(spares_, [](const Spare& one) {
                             return one.leftovers.end > 0;
                           });
  if (old_.has_value() || is_clearing) return options_.age / 60;
  if (current_ && (current_->rounds > 0 || current_->leftovers.end > 0)) return options_.age;
  return std::nullopt;
}

// Spreads the syncs evenly, so that a round usually waits for at most one. All logs are due once
// the current file is half full, or a third of `age` has passed.
std::vector<std::shared_ptr<FlushClient>> Journal::due(Instant now, size_t at_most) const {
  if (!old_.has_value()) return {};
  const auto part = [](auto done, auto whole) {
    return static_cast<double>(done) / static_cast<double>(whole);
  };
  const double written =
      current_.has_value() ? part(current_->position, options_.file_bytes / 2) : 1.0;
  const double waited = part((now - old_since_).count(), (options_.age / 3).count());
  const double open = std::clamp(1.0 - std::max(written, waited), 0.0, 1.0);
  const auto may_wait = static_cast<size_t>(open * static_cast<double>(old_logs_));
  const size_t count = std::min(at_most, old_->logs.size() - std::min(may_wait, old_->logs.size()));
  return {old_->logs.end() - static_cast<std::ptrdiff_t>(count), old_->logs.end()};
}

void Journal::log_synced(const FlushClient* log) {
  const auto found = in_old_.find(log);
  if (found == in_old_.end()) return;
  std::vector<std::shared_ptr<FlushClient>>& logs = old_->logs;
  const size_t position = found->second;
  in_old_.at(logs.back().get()) = position;
  in_old_.erase(found);
  std::swap(logs[position], logs.back());
  logs.pop_back();
}

void Journal::reuse() {
  if (old_.has_value() && old_->logs.empty()) recycle();
}

void Journal::recycle() {
  if (!invariants_.require(old_->logs.empty(),
                           "a journal file is reused before its logs are synced (S22)"))
    return;
  File free = *std::exchange(old_, std::nullopt);
  reached("journal: a file is used again");
  const bool is_overwritten = free.position >= free.leftovers.end;
  add_spare(path(free.use), std::move(free.file),
            is_overwritten ? Leftovers{free.position, free.begun} : free.leftovers);
}

void Journal::disable(const absl::Status& why) {
  LOG(WARNING) << "the journal in " << options_.directory << " is disabled until the "
               << "next start: " << why.message()
               << ". Each log is synced separately instead, which "
               << "is slower with many partitions";
  is_disabled_ = true;
  for (const Spare& spare : std::exchange(spares_, {})) disk_.unlink(path(spare.use)).IgnoreError();
  // One of the two files has just failed, so there is no old one beside the current one.
  if (current_.has_value() && !old_.has_value()) set_old(Instant{});
}

}  // namespace barnabas::storage
