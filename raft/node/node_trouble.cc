// The node's ways out: wait for space, start over with what the disk holds, or stop for good.

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "raft/node/node_impl.h"
#include "storage/disk/error_policy.h"

namespace barnabas::raft {
namespace {

// A node without disk space looks again after this.
constexpr Duration kResume = std::chrono::milliseconds(1000);

}  // namespace

void NodeImpl::storage_failed(const absl::Status& status) {
  if (!fatal_.ok()) return;
  if (storage::action_of(status) == storage::DiskAction::kWaitForSpace) {
    suspend(status);
  } else {
    stop_for_good(status);
  }
}

void NodeImpl::drop_core() {
  core_.reset();
  ++life_;
  held_.clear();
  gathered_.clear();
  saving_snapshot_ = false;  // nobody is told of its end any more
  end_fetch();
  end_leading();
  for (auto& [id, done] : std::exchange(reads_, {})) done(absl::AbortedError("storage trouble"));
  for (Proposed& done : std::exchange(undecided_, {})) {
    done(absl::AbortedError("storage trouble; whether the entry is committed is not known"));
  }
  answer_transfer(absl::AbortedError("storage trouble"));
  machine_.following(storage_.record.hard.term, std::nullopt);
  told_following_.reset();
  stop_links();
}

// The others should know at once; but this may run inside one of the links' own calls.
void NodeImpl::stop_links() {
  if (links_ == nullptr) return;
  links_->detach();
  loop_.post([links = std::shared_ptr<PeerLinks>(std::move(links_))] { links->stop(); });
}

// D5: without space, step down and keep vote and term; go on by itself when there is space.
void NodeImpl::suspend(const absl::Status& status) {
  LOG(ERROR) << "controller " << options_.self << " takes no part in the quorum: " << status
             << ". Usual cause: a full disk. It goes on by itself when there is space";
  trouble_ = absl::StrCat("no disk space: ", status.message());
  drop_core();
  resume_timer_ = loop_.after(kResume, [this] {
    resume_timer_ = 0;
    recover_again();
  });
}

void NodeImpl::recover_again() {
  VoteRecord record = std::move(storage_.record);
  storage_ = NodeStorage();
  storage_.record = std::move(record);
  const absl::Status recovered = recover();
  if (recovered.ok()) {
    begin();
  } else {
    storage_failed(recovered);
  }
}

// P13: an fsync is never tried again; what the disk holds is found out by a new process.
void NodeImpl::stop_for_good(const absl::Status& status) {
  LOG(ERROR) << "controller " << options_.self << " stops for good: " << status;
  fatal_ = status;
  trouble_ = std::string(status.message());
  drop_core();
  loop_.post([this] {
    if (fatal_handler_) fatal_handler_(fatal_);
  });
}

void NodeImpl::on_fatal(absl::AnyInvocable<void(absl::Status)> handler) {
  fatal_handler_ = std::move(handler);
}

}  // namespace barnabas::raft
