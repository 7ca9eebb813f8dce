// Decides what follows a storage failure. On a full disk the node leaves the quorum and retries.
// After any other failure it stops permanently.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <string>
#include <utility>

#include "common/executor.h"
#include "common/ids.h"
#include "common/timer.h"

namespace barnabas::raft {

class DiskTrouble {
 public:
  // `leave` takes the node out of the quorum. `restart` recovers from disk and rejoins.
  DiskTrouble(ControllerId self, Executor& loop, Task leave, Task restart)
      : self_(self), loop_(loop), leave_(std::move(leave)), restart_(std::move(restart)) {}

  // The core and the links are gone when this returns.
  void storage_failed(const absl::Status& status);
  bool is_fatal() const { return !fatal_.ok(); }
  void on_fatal(absl::AnyInvocable<void(absl::Status)> handler) {
    fatal_handler_ = std::move(handler);
  }

  // Why storage keeps the node out of the quorum; empty if it does not.
  const std::string& reason() const { return reason_; }
  void set_reason(std::string reason) { reason_ = std::move(reason); }

 private:
  void suspend(const absl::Status& status);
  void stop_permanently(const absl::Status& status);

  const ControllerId self_;
  Executor& loop_;
  Task leave_;
  Task restart_;
  std::string reason_;
  absl::Status fatal_;
  absl::AnyInvocable<void(absl::Status)> fatal_handler_;
  Timer resume_{loop_};
  Timer report_{loop_};
};

}  // namespace barnabas::raft
