#include "raft/node/disk_trouble.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "storage/disk/error_policy.h"

namespace barnabas::raft {
namespace {

// A node without disk space retries after this delay.
constexpr Duration kResume = std::chrono::milliseconds(1000);

}  // namespace

void DiskTrouble::storage_failed(const absl::Status& status) {
  CHECK(!status.ok());
  if (is_fatal()) return;
  if (storage::action_of(status) == storage::DiskAction::kWaitForSpace) {
    suspend(status);
  } else {
    stop_permanently(status);
  }
}

// D5: on a full disk, step down but keep term and vote. Resume automatically once there is space.
void DiskTrouble::suspend(const absl::Status& status) {
  LOG(ERROR) << "controller " << self_ << " has stopped participating in the quorum: " << status
             << ". Usual cause: a full disk. It resumes automatically when there is space";
  reason_ = absl::StrCat("no disk space: ", status.message());
  leave_();
  resume_.after(kResume, [this] { restart_(); });
}

// P13: a failed fsync is never retried. A new process must find out what the disk holds.
void DiskTrouble::stop_permanently(const absl::Status& status) {
  LOG(ERROR) << "controller " << self_ << " stops permanently: " << status;
  fatal_ = status;
  reason_ = std::string(status.message());
  leave_();
  report_.after(Duration::zero(), [this] {
    if (fatal_handler_) fatal_handler_(fatal_);
  });
}

}  // namespace barnabas::raft
