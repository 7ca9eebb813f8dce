// Merges the appends that a leader sends in one loop turn into one message per follower. The
// follower then needs one step and one sync, however many proposals there were.
//
// This is safe: two consecutive appends of one term equal the single append that the leader would
// have sent had it waited. To keep the order, the caller must take() and send the pending append
// before any other message to the same follower.

#pragma once

#include <map>
#include <optional>
#include <vector>

#include "raft/core/message.h"

namespace barnabas::raft {

// Appends larger than this would delay heartbeats, so they use kRaftBulk.
inline constexpr size_t kBulkBytes = size_t{64} << 10;

class GatheredAppends {
 public:
  // A merged append never exceeds `max_bytes`.
  explicit GatheredAppends(size_t max_bytes = kBulkBytes) : max_bytes_(max_bytes) {}

  // True: `message` continues the pending append for its receiver, and was merged into it.
  bool joined(Message& message);
  // The receiver must have no pending append.
  void hold(Message append);
  static bool is_append(const Message& message);

  std::optional<Message> take(const VoterId& to);
  std::vector<Message> take_all();
  bool empty() const { return waiting_.empty(); }
  void clear() { waiting_.clear(); }

 private:
  struct Waiting {
    Message message;
    size_t bytes;
  };
  const size_t max_bytes_;
  std::map<VoterId, Waiting> waiting_;
};

}  // namespace barnabas::raft
