// The appends that a leader sends in one turn of its loop, put together: to each follower one
// message, which costs it one step and one sync, however many proposals there were.
//
// Why that changes nothing: an append that continues, in the same term, the one before it is
// together with it the very append that the leader would have sent had it waited. Whoever sends
// something else to the same follower first takes what waits for it, so that the order stays.

#pragma once

#include <map>
#include <optional>
#include <vector>

#include "raft/core/message.h"

namespace barnabas::raft {

// Above this, entries would hold up heartbeats: they go over kRaftBulk.
inline constexpr size_t kBulkBytes = size_t{64} << 10;

class GatheredAppends {
 public:
  // Nothing larger is put together.
  explicit GatheredAppends(size_t max_bytes = kBulkBytes) : max_bytes_(max_bytes) {}

  // True: `message` continues what waits for its receiver, and has become part of it.
  bool joined(Message& message);
  // Of a receiver for whom nothing waits.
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
