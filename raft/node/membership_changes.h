// Validates and tracks the operator's requests: one change of the voters and one leadership
// transfer at a time. node.h lists their results.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <optional>

#include "common/timer.h"
#include "raft/node/core_driver.h"
#include "raft/node/leadership.h"
#include "raft/node/node.h"
#include "raft/node/peer_directory.h"

namespace barnabas::raft {

class MembershipChanges {
 public:
  using Changed = Node::Changed;
  MembershipChanges(const Options& options, Executor& loop, CoreDriver& driver,
                    const Leadership& leadership, const PeerDirectory& directory)
      : options_(options),
        driver_(driver),
        leadership_(leadership),
        directory_(directory),
        transfer_timer_(loop) {}

  void add_voter(ControllerId id, Changed done);
  void remove_voter(ControllerId id, std::optional<Uuid> directory, Changed done);
  void transfer_leadership(std::optional<ControllerId> to, Changed done);

  // The core has appended the pending change at this index, or rejected it.
  void changed(const absl::StatusOr<LogIndex>& result);
  void applied(LogIndex last);
  // Fails the pending change. A pending transfer keeps waiting for the next leader.
  void leadership_ended();
  // Completes the pending transfer, if there is one.
  void answer_transfer(const absl::Status& status);

 private:
  // True if no change is possible now. In that case `done` has been called with the reason.
  bool refuses_change(Changed& done);
  void answer(Changed done, const absl::Status& status);
  void answer_change(const absl::Status& status);

  const Options& options_;
  CoreDriver& driver_;
  const Leadership& leadership_;
  const PeerDirectory& directory_;
  struct Change {
    Changed done;
    std::optional<LogIndex> index;  // none: not in the log yet
  };
  std::optional<Change> change_;
  std::optional<Changed> transfer_;
  Timer transfer_timer_;
};

}  // namespace barnabas::raft
