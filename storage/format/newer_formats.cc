#include "storage/format/newer_formats.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/batch.h"
#include "storage/directory/checkpoint_text.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/state_files.h"
#include "storage/journal/replay.h"
#include "storage/log/segment/file_names.h"

namespace barnabas::storage {
namespace {

constexpr int kJournalVersion = 2;
constexpr int kProducerSnapshotVersion = 1;
// A binary version further ahead than this is taken for damage, which a replica can repair.
constexpr int kPlausibleVersionsAhead = 3;

// A text file that starts with `prefix`, then its version, which is 0 today.
absl::Status check_text(Disk& disk, const std::string& path, std::string_view prefix) {
  const std::string head = peek_file(disk, path, 0, prefix.size() + 8);
  if (!head.starts_with(prefix)) return absl::OkStatus();
  const size_t end = head.find_first_of("\n,", prefix.size());
  int version = 0;
  if (end == std::string::npos ||
      !absl::SimpleAtoi(head.substr(prefix.size(), end - prefix.size()), &version) ||
      version <= 0) {
    return absl::OkStatus();
  }
  return newer_format(path, "version", version, 0);
}

absl::Status check_binary(const std::string& path, const char* what, int found, int newest) {
  if (found <= newest || found > newest + kPlausibleVersionsAhead) return absl::OkStatus();
  return newer_format(path, what, found, newest);
}

absl::Status check_identity(Disk& disk, const std::string& path, int32_t newest_level) {
  const absl::StatusOr<Properties> properties =
      parse_properties(read_state_file(disk, path).value_or(""));
  if (!properties.ok()) return absl::OkStatus();
  for (const auto& [key, newest] :
       {std::pair("metadata.version", newest_level), std::pair("version", kIdentityWithLevel)}) {
    const auto found = properties->find(key);
    int value = 0;
    if (found != properties->end() && absl::SimpleAtoi(found->second, &value) && value > newest) {
      return newer_format(path, key, value, newest);
    }
  }
  return absl::OkStatus();
}

// Follows the rounds by their lengths. Old records follow the last round, and a client may have
// made them look like one; the file's random key tells them apart.
absl::Status check_journal(Disk& disk, const std::string& path, const JournalUse& use) {
  const absl::StatusOr<FilePtr> file = disk.open(path, OpenMode::kRead);
  if (!file.ok()) return absl::OkStatus();
  std::string header(kRoundHeaderBytes, '\0');
  for (uint64_t at = 0; (*file)->read(at, absl::MakeSpan(header)).value_or(0) == header.size();) {
    ByteReader in(header);
    const std::string magic(in.read_bytes(4));
    in.read_uint32();
    const uint64_t length = in.read_uint32();
    const uint64_t end = at + in.position() + length;
    in.read_uint64();
    const bool of_this_use = in.read_uint64() == use.key;
    int version = 0;
    if ((at > 0 && !of_this_use) || !magic.starts_with("BJ") ||
        !absl::SimpleAtoi(magic.substr(2), &version)) {
      break;
    }
    if (version > kJournalVersion) {
      return newer_format(path, "journal format", version, kJournalVersion);
    }
    at = (end + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
  }
  return absl::OkStatus();
}

// Checks only the last segment and producer snapshot, which a newer release would have written.
absl::Status check_partition(Disk& disk, const std::string& directory) {
  const absl::StatusOr<std::vector<std::string>> names = disk.list(directory);
  if (!names.ok()) return absl::OkStatus();
  std::string segment;
  std::string snapshot;
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (name == "partition.metadata") RETURN_IF_ERROR(check_text(disk, path, "version: "));
    if (name == kEpochCheckpointName) RETURN_IF_ERROR(check_text(disk, path, ""));
    if (name == "journaled") RETURN_IF_ERROR(check_journal(disk, path, {}));
    if (parse_offset_name(name, kLogSuffix).has_value()) segment = path;
    if (parse_offset_name(name, kSnapshotSuffix).has_value()) snapshot = path;
  }
  if (!segment.empty()) {
    const std::string magic = peek_file(disk, segment, kafka::kBatchStampSize, 1);
    RETURN_IF_ERROR(check_binary(segment, "record batch magic", ByteReader(magic).read_int8(),
                                 kafka::kBatchMagic));
  }
  if (snapshot.empty()) return absl::OkStatus();
  const std::string version = peek_file(disk, snapshot, 0, 2);
  return check_binary(snapshot, "version", ByteReader(version).read_int16(),
                      kProducerSnapshotVersion);
}

bool has_state_file_copies(Disk& disk, const std::string& path) {
  INJECTED_BUG("storage: a bad version digit counts as a newer format", return false);
  return disk.exists(path + "/meta.properties" + kCopySuffix) ||
         disk.exists(path + "/broker-epoch" + kCopySuffix);
}

}  // namespace

std::string peek_file(Disk& disk, const std::string& path, uint64_t at, size_t size) {
  const absl::StatusOr<FilePtr> file = disk.open(path, OpenMode::kRead);
  if (!file.ok()) return "";
  std::string bytes(size, '\0');
  bytes.resize((*file)->read(at, absl::MakeSpan(bytes)).value_or(0));
  return bytes;
}

absl::Status newer_format(const std::string& file, const char* what, int found, int newest) {
  return absl::FailedPreconditionError(absl::StrCat(
      file, " has ", what, " ", found, ", and this release supports up to ", newest,
      ". A newer release of Barnabas wrote it: start that release. No data was changed"));
}

absl::Status check_formats(Disk& disk, const std::string& path, int32_t newest_level) {
  const absl::StatusOr<std::vector<std::string>> names = disk.list(path);
  if (!names.ok()) return absl::OkStatus();
  RETURN_IF_ERROR(check_identity(disk, path + "/meta.properties", newest_level));
  if (has_state_file_copies(disk, path)) return absl::OkStatus();
  for (const std::string& name : *names) {
    const std::string file = absl::StrCat(path, "/", name);
    if (name.ends_with("-checkpoint") || name == "broker-epoch" || name == "controllers") {
      RETURN_IF_ERROR(check_text(disk, file, ""));
    } else if (name == ".kafka_cleanshutdown") {
      RETURN_IF_ERROR(check_text(disk, file, "{\"version\":"));
    } else if (absl::ascii_isdigit(static_cast<unsigned char>(name.back()))) {
      RETURN_IF_ERROR(check_partition(disk, file));
    }
  }
  const absl::StatusOr<std::vector<JournalUse>> journals = journal_files(disk, path);
  if (absl::IsFailedPrecondition(journals.status())) return journals.status();
  for (const JournalUse& use : journals.value_or(std::vector<JournalUse>())) {
    RETURN_IF_ERROR(check_journal(disk, journal_path(path, use), use));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::storage
