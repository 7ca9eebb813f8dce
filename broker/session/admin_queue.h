// Queues admin requests for the controller until they get a response or time out.
//
// The controller remembers only the latest outcome per client id (S3), so each id may have one
// request in flight. The queue has a few lanes, each with its own id, sequence counter and FIFO.
// The requests of one user and host share a lane, and so keep their order. When the stream breaks,
// a request in flight is resent with the same sequence number to the next active controller, and
// gets its original outcome. It is not resent if its client has disconnected, because the request
// may have broken the stream. On the session's loop only.

#pragma once

#include <absl/functional/any_invocable.h>

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/random.h"
#include "common/timer.h"
#include "common/uuid.h"
#include "proto/admin.pb.h"

namespace barnabas::broker {

class AdminQueue {
 public:
  static constexpr size_t kLanes = 16;
  // Further requests are rejected at once, as when clients keep retrying without a controller.
  static constexpr size_t kMaxWaiting = 10'000;
  // Per request: the message limit of a controller link, minus room for the envelope.
  static constexpr size_t kMostBytes = size_t{15} << 20;
  // Totals per user. At a limit, the requests of disconnected clients are dropped first.
  static constexpr size_t kMaxUserBytes = size_t{32} << 20;
  static constexpr size_t kMaxUserWaiting = kMaxWaiting / 2;

  using Client = std::optional<std::weak_ptr<const void>>;  // nullopt: the broker itself
  using Send = absl::AnyInvocable<void(uint64_t correlation, const proto::AdminRequest&)>;
  // `send` is called only while attached.
  AdminQueue(Executor& loop, Random& random, Send send);

  void add(proto::AdminRequest request, Instant deadline, ControllerSession::AdminDone done,
           Client client = std::nullopt);
  // If not empty, it is the error of requests that time out without a controller. DescribeQuorum
  // gets it at once, because tools send that request to learn what is wrong.
  void set_why_detached(std::string why);
  void attached();
  void detached() { attached_ = false; }
  // After NOT_CONTROLLER the request stays queued for the next controller.
  void answered(uint64_t correlation, proto::AdminAnswer answer);
  size_t size() const { return entries_.size(); }

 private:
  struct Lane {
    Uuid client;
    uint64_t sequence = 0;
    std::deque<uint64_t> queue;  // the first is in flight
  };
  struct Entry {
    size_t lane = 0;
    proto::AdminRequest request;
    ControllerSession::AdminDone done;
    Timer timer;
    Client client;
    size_t bytes = 0;

    bool is_abandoned() const { return client.has_value() && client->expired(); }
  };
  struct Share {
    size_t requests = 0;
    size_t bytes = 0;
  };

  bool has_room(const std::string& user, size_t bytes) const;
  void drop_abandoned(bool sent);
  void start_first(Lane& lane);
  void finish(uint64_t correlation, absl::StatusOr<proto::AdminAnswer> answer);

  Executor& loop_;
  Send send_;
  bool attached_ = false;
  std::string why_detached_;
  std::array<Lane, kLanes> lanes_;
  std::map<uint64_t, Entry> entries_;    // by correlation: in order of arrival
  std::map<std::string, Share> shares_;  // by user
  uint64_t last_correlation_ = 0;
};

}  // namespace barnabas::broker
