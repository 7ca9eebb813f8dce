// Maps a failed file system call to a node's reaction: operation x errno -> status code -> action.
// Both daemons follow this table, and callers of Disk never see an errno.
//
// Callers act on the status code, which must keep two similar cases apart. On a full disk,
// nothing has changed, so the node waits for space. After an I/O error the disk's content is
// unknown, so the node gives up and never retries: a failed fsync marks the pages clean, and the
// next fsync succeeds although the data is lost.

#pragma once

#include <absl/status/status.h>

#include <array>
#include <string>

namespace barnabas::storage {

enum class DiskCall {
  kOpen,   // of a file or directory; making directories
  kName,   // rename, unlink, remove: the file's bytes are untouched
  kRead,   // also list, stat, statvfs
  kWrite,  // also truncate
  kSync,   // of bytes or names
  kLock,
};
inline constexpr std::array kAllDiskCalls = {DiskCall::kOpen,  DiskCall::kName, DiskCall::kRead,
                                             DiskCall::kWrite, DiskCall::kSync, DiskCall::kLock};
const char* to_string(DiskCall call);

enum class DiskAction {
  // An ordinary result that the caller handles: not found, already exists, locked by another.
  kCallerHandles,
  // The failed call had no effect. Reject writes, keep serving requests that need no space, and
  // resume without a restart. A controller steps down and keeps its term and vote.
  kWaitForSpace,
  // The disk can no longer be trusted. A controller leaves the quorum and exits; a broker's data
  // directory goes offline. Never retried in this process.
  kGiveUp,
  // The data is corrupt. Never treat it as absent: its owner refuses it, sets it aside, or rebuilds
  // it from another source.
  kRefuse,
};
const char* to_string(DiskAction action);

absl::StatusCode code_of(DiskCall call, int error);
DiskAction action_of(const absl::Status& status);

// Ends the message of a disk-full error. Other limits, such as open files, have the same code.
inline constexpr char kMakeRoom[] = "; free some space there";
bool lacks_room(const absl::Status& status);

// errno as a Status; `tried` says what was attempted, with the path: "open /data/x".
absl::Status disk_error(DiskCall call, int error, const std::string& tried);

}  // namespace barnabas::storage
