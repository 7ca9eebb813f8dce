#include "storage/log/state/compaction_mark.h"

#include <absl/strings/str_format.h>

#include <algorithm>
#include <charconv>

#include "common/crc32c.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::storage {
namespace {

std::string compaction_mark_name(Offset to) {
  const std::string digits = std::to_string(to.value());
  return absl::StrFormat("%s%s.%08x", std::string(kCompactionMarkPrefix), digits, crc32c(digits));
}

// 0: the name is damaged.
Offset parse_compaction_mark(std::string_view name) {
  const std::string_view rest = name.substr(kCompactionMarkPrefix.size());
  int64_t to = 0;
  std::from_chars(rest.data(), rest.data() + rest.size(), to);
  return name == compaction_mark_name(Offset{to}) ? Offset{to} : Offset{0};
}

}  // namespace

std::string CompactionMark::path_of(Offset to) const {
  return files_.directory() + "/" + compaction_mark_name(to);
}

absl::StatusOr<Offset> CompactionMark::recover(const std::vector<std::string>& names,
                                               Offset limit) {
  for (const std::string& name : names) {
    if (const Offset to = parse_compaction_mark(name); to <= limit) stored_ = std::max(stored_, to);
  }
  bool removed = false;
  for (const std::string& name : names) {
    if (stored_ > Offset{0} && name == compaction_mark_name(stored_)) continue;
    RETURN_IF_ERROR(files_.remove(files_.directory() + "/" + name));
    removed = true;
  }
  if (removed) RETURN_IF_ERROR(files_.sync_directory());
  return stored_;
}

absl::Status CompactionMark::store(Offset to) {
  if (to <= stored_) return absl::OkStatus();
  absl::Status written = absl::NotFoundError("no mark");
  if (stored_ > Offset{0}) written = files_.disk().rename(path_of(stored_), path_of(to));
  if (absl::IsNotFound(written))
    written = files_.disk().open(path_of(to), OpenMode::kCreate).status();
  if (absl::IsResourceExhausted(written)) return absl::OkStatus();
  RETURN_IF_ERROR(files_.failed_with(written));
  stored_ = to;
  files_.mark_directory_dirty();
  return absl::OkStatus();
}

absl::Status CompactionMark::revoke_above(Offset offset) {
  if (stored_ <= offset) return absl::OkStatus();
  INJECTED_BUG("storage: compaction trusts outdated progress", return absl::OkStatus());
  RETURN_IF_ERROR(files_.failed_with(files_.remove(path_of(stored_))));
  RETURN_IF_ERROR(files_.failed_with(files_.sync_directory()));
  stored_ = Offset{0};
  return absl::OkStatus();
}

}  // namespace barnabas::storage
