#include "raft/store/newer_files.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "common/bytes.h"
#include "common/crc32c.h"
#include "common/status.h"
#include "kafka/records/record.h"
#include "storage/format/newer_formats.h"

namespace barnabas::raft {
namespace {

// The newest values that docs/reference/formats.md describes.
constexpr int kNewestVoteFile = 1;
constexpr int kNewestVoteRecord = 3;
constexpr int kNewestSnapshot = 2;
constexpr int kNewestEntry = 1;
constexpr int kLastEntryKind = 2;
constexpr size_t kVoteSlotBytes = 4096;

absl::Status check_version(const std::string& path, const char* what, int found, int newest) {
  return found > newest ? storage::newer_format(path, what, found, newest) : absl::OkStatus();
}

// The last byte of a magic is outside every checksum. Only the next version counts as newer, so
// that other values are still repaired as damage.
absl::Status check_magic(const std::string& path, ByteReader& in, std::string_view name,
                         int newest) {
  if (in.read_bytes(name.size()) != name || in.read_int8() != newest + 1) return absl::OkStatus();
  return storage::newer_format(path, "format", newest + 1, newest);
}

absl::Status check_vote_slot(const std::string& path, std::string_view slot) {
  ByteReader in(slot);
  RETURN_IF_ERROR(check_magic(path, in, "BNBVOTE", kNewestVoteFile));
  in.read_uint64();
  const uint32_t length = in.read_uint32();
  const uint32_t crc = in.read_uint32();
  const std::string_view content = in.read_bytes(length);
  if (!in.ok() || crc32c_extend(crc32c(slot.substr(8, 12)), content) != crc) {
    return absl::OkStatus();
  }
  return check_version(path, "version", ByteReader(content).read_int8(), kNewestVoteRecord);
}

absl::Status check_entries(const std::string& path, std::string_view bytes,
                           absl::FunctionRef<absl::Status(std::string_view)> check_payload) {
  kafka::BatchStream batches(bytes);
  while (const auto batch = batches.next()) {
    if (!batch->crc_matches() || batch->compressed()) break;
    const auto record = kafka::RecordReader(*batch, batch->payload()).next();
    if (!record.has_value()) break;
    ByteReader key(record->key.value_or(""));
    RETURN_IF_ERROR(check_version(path, "an entry of version", key.read_int8(), kNewestEntry));
    const int8_t kind = key.read_int8();
    RETURN_IF_ERROR(check_version(path, "an entry of kind", kind, kLastEntryKind));
    if (kind != 0) continue;
    const absl::Status status = check_payload(record->value.value_or(""));
    if (!status.ok()) return annotate(status, path);
  }
  return absl::OkStatus();
}

std::vector<std::string> paths_in(storage::Disk& disk, const std::string& directory,
                                  std::string_view ending) {
  std::vector<std::string> paths;
  for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
    if (name.ends_with(ending)) paths.push_back(absl::StrCat(directory, "/", name));
  }
  return paths;
}

}  // namespace

absl::Status check_files(storage::Disk& disk, const std::string& directory,
                         absl::FunctionRef<absl::Status(std::string_view)> check_payload) {
  const std::string vote = directory + "/vote";
  for (const size_t at : {size_t{0}, kVoteSlotBytes}) {
    RETURN_IF_ERROR(check_vote_slot(vote, storage::peek_file(disk, vote, at, kVoteSlotBytes)));
  }
  for (const std::string& path : paths_in(disk, directory + "/snapshots", ".snapshot")) {
    const std::string head = storage::peek_file(disk, path, 0, 8);
    ByteReader in(head);
    RETURN_IF_ERROR(check_magic(path, in, "BNBSNAP", kNewestSnapshot));
  }
  for (const std::string& path : paths_in(disk, directory + "/log", ".log")) {
    RETURN_IF_ERROR(
        check_entries(path, storage::read_file(disk, path).value_or(""), check_payload));
  }
  return absl::OkStatus();
}

}  // namespace barnabas::raft
