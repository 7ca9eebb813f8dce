// Holds a request for a partition that this broker is about to lead. A client can hear of a topic,
// a partition or a leader from another broker first, and a refusal would lose its acks=0 records or
// reorder the others. A request waits at most once for each of two things:
//
//   the image lacks the partition, or its leader may be old --> until the image is current
//   the image names this broker, but the replica is not open --> until the image's replicas are
//   open
//
// The first wait is one round trip to the controller, so a topic that does not exist still fails
// promptly. Use it on the connection's loop.

#pragma once

#include <chrono>
#include <span>
#include <string_view>

#include "broker/api/replicas.h"
#include "broker/api/table.h"

namespace barnabas::api {

// How long a request waits for a controller that does not respond.
inline constexpr Duration kMaxMetadataWait = std::chrono::milliseconds(500);
// How long it waits for a replica to open, unless its own timeout is shorter.
inline constexpr Duration kMaxReplicaWait = std::chrono::seconds(10);

// Runs `then` on `loop`, once the image is current or `limit` has passed.
void await_current_image(Services& services, Executor& loop, Duration limit, Task then);

struct NamedTopic {
  std::string_view name;
  Uuid id = {};  // if set, the name is ignored
  int32_t highest_partition = 0;
};

// For requests that need no replica. If the image lacks one of `topics`, this takes the request,
// gives it to `handler` again once the image is current, and returns true.
bool holds_for_topics(Services& services, Request& request, Responder& responder,
                      std::span<const NamedTopic> topics, Handler handler);

class ReplicaWait {
 public:
  // Call for each partition that the client may use, after find_replica(). `is_ahead`: the client
  // may know of a newer leader than the image.
  void note(const Services& services, const ReplicaLookup& at, bool is_ahead);
  // The same for a request that has a leader epoch, which may be -1.
  void note(const Services& services, const ReplicaLookup& at, LeaderEpoch asked) {
    note(services, at, !at.id.topic.is_none() && asked > at.leader.epoch);
  }

  bool is_needed() const { return needs_image_ || needs_replica_; }
  // Starts the wait that is needed. `then` gets the object for the request's next look-up.
  void start(Services& services, const ConnectionFacts& connection, Instant deadline,
             absl::AnyInvocable<void(ReplicaWait)> then) const;

 private:
  bool needs_image_ = false;
  bool needs_replica_ = false;
  bool has_awaited_image_ = false;
  bool has_awaited_replica_ = false;
};

}  // namespace barnabas::api
