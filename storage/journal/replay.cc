#include "storage/journal/replay.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/probe.h"
#include "common/status.h"
#include "storage/journal/round.h"

namespace barnabas::storage {
namespace {

// No partition directory can have this suffix.
constexpr char kSuffix[] = ".journal";

// Each round is written only after the previous one is on disk. So an invalid round is a torn write
// if it is the last one, and damage if a later round follows.
std::optional<size_t> find_later_round(const Buffer& bytes, size_t position,
                                       const RoundNumber& expected) {
  for (size_t at = position + kBlockBytes; at < bytes.size(); at += kBlockBytes) {
    const ParsedRound round = parse_round(bytes.slice(at));
    if (round.size > 0 && round.number.use == expected.use && round.number.round > expected.round) {
      return at;
    }
  }
  return std::nullopt;
}

struct ReadFile {
  std::string path;
  JournalEnd before;
  uint32_t rounds = 0;
  size_t end = 0;
  size_t size = 0;
};

absl::Status damaged(const ReadFile& file) {
  return absl::DataLossError(
      absl::StrCat(file.path, " is damaged at byte ", file.end,
                   ": later records were acknowledged, and it is unknown which are missing; usual "
                   "cause: a failing device. Empty this broker's directory to have its replicas "
                   "copied again from others; or, if there are no others, remove this file and "
                   "lose the records that only it holds"));
}

absl::StatusOr<ReadFile> read_rounds(Disk& disk, const std::string& path, const JournalUse& use,
                                     JournaledTails& tails,
                                     std::set<std::string>* damaged_files = nullptr) {
  ASSIGN_OR_RETURN(std::string text, read_file(disk, path));
  const Buffer bytes = Buffer::own(std::move(text));
  ReadFile file{.path = path, .before = {}, .size = bytes.size()};
  while (file.end < bytes.size()) {
    const ParsedRound round = parse_round(bytes.slice(file.end));
    if (round.size == 0 || round.number != RoundNumber{use, file.rounds}) {
      const std::optional<size_t> later = find_later_round(bytes, file.end, {use, file.rounds});
      if (!later.has_value()) break;
      if (damaged_files == nullptr) return damaged(file);
      damaged_files->insert(path);
      file.end = *later;
      file.rounds = parse_round(bytes.slice(file.end)).number.round;
      continue;
    }
    for (const JournalEntry& entry : round.entries) tails[entry.log].add(entry);
    file.before = round.before;
    file.end += round.size;
    ++file.rounds;
  }
  return file;
}

}  // namespace

void JournaledTail::add(const JournalEntry& entry) {
  while (!pieces_.empty() && pieces_.back().first >= entry.first) pieces_.pop_back();
  if (!pieces_.empty()) {
    Buffer& last = pieces_.back().batches;
    kafka::BatchStream batches(last.view());
    size_t kept = 0;
    while (const auto batch = batches.next()) {
      if (batch->next_offset() > entry.first) break;
      kept += batch->size();
    }
    last = last.slice(0, kept);
  }
  if (!entry.batches.empty()) pieces_.push_back({entry.first, entry.before, entry.batches});
}

void JournaledTail::add(const JournaledTail& later) {
  for (const Piece& piece : later.pieces_) add({{}, piece.first, piece.before, piece.batches});
}

std::string journal_path(const std::string& directory, const JournalUse& use) {
  return absl::StrFormat("%s/%020d-%016x%s", directory, use.number, use.key, kSuffix);
}

namespace {

absl::StatusOr<std::vector<std::string>> journal_names(Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, disk.list(directory));
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(kSuffix); });
  return names;
}

std::optional<JournalUse> use_of(absl::string_view name) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(absl::StripSuffix(name, kSuffix), '-');
  JournalUse use;
  const bool fits = parts.size() == 2 && absl::SimpleAtoi(parts[0], &use.number) &&
                    absl::SimpleHexAtoi(parts[1], &use.key);
  return fits ? std::optional(use) : std::nullopt;
}

}  // namespace

absl::StatusOr<std::vector<JournalUse>> journal_files(Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names, journal_names(disk, directory));
  std::vector<JournalUse> files;
  for (const std::string& name : names) {
    const std::optional<JournalUse> use = use_of(name);
    if (!use.has_value()) {
      return absl::FailedPreconditionError(
          absl::StrCat(directory, "/", name,
                       " is a journal that another version of this program has written. Start and "
                       "stop that version once, so that it replays the journal; or remove the file "
                       "and lose the records that only it holds"));
    }
    files.push_back(*use);
  }
  std::sort(files.begin(), files.end());
  return files;
}

absl::StatusOr<JournaledTails> read_journals(Disk& disk, const std::string& directory,
                                             std::set<std::string>* damaged_files) {
  ASSIGN_OR_RETURN(const std::vector<JournalUse> uses, journal_files(disk, directory));
  JournaledTails tails;
  std::map<uint64_t, ReadFile> files;
  for (const JournalUse& use : uses) {
    ASSIGN_OR_RETURN(ReadFile file,
                     read_rounds(disk, journal_path(directory, use), use, tails, damaged_files));
    // A later file proves how far an earlier one went.
    const auto before = files.find(file.before.number);
    if (before != files.end() && before->second.rounds < file.before.rounds) {
      if (damaged_files == nullptr) return damaged(before->second);
      damaged_files->insert(before->second.path);
    }
    files.emplace(use.number, std::move(file));
  }
  if (!tails.empty()) reached("journal: a start found rounds");
  return tails;
}

absl::Status remove_journals(Disk& disk, const std::string& directory) {
  ASSIGN_OR_RETURN(std::vector<std::string> names, journal_names(disk, directory));
  if (names.empty()) return absl::OkStatus();
  // At a stop, the flush scheduler's last round may still rename a file.
  while (!names.empty()) {
    for (const std::string& name : names) {
      RETURN_IF_ERROR(unlink_if_exists(disk, absl::StrCat(directory, "/", name)));
    }
    ASSIGN_OR_RETURN(names, journal_names(disk, directory));
  }
  return sync_directory(disk, directory);
}

// ---- The saved tail of one log ----

absl::Status keep_tail(Disk& disk, const std::string& path, const LogName& log,
                       const JournaledTail& tail) {
  std::string bytes;
  uint32_t round = 0;
  for (const JournaledTail::Piece& piece : tail.pieces()) {
    const JournalEntry entry{log, piece.first, piece.before, piece.batches};
    bytes += round_bytes({{}, round++}, {}, {&entry, 1});
  }
  return replace_file(disk, path, bytes);
}

absl::StatusOr<JournaledTail> read_kept_tail(Disk& disk, const std::string& path) {
  JournaledTails tails;
  ASSIGN_OR_RETURN(const ReadFile file, read_rounds(disk, path, {}, tails));
  if (file.end != file.size) return damaged(file);  // written atomically, so it cannot be torn
  return tails.empty() ? JournaledTail() : std::move(tails.begin()->second);
}

}  // namespace barnabas::storage
