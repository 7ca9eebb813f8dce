// Requests for blocks of producer ids. Each is resent to the next active controller until it gets a
// response or times out. On the session's loop only.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <map>
#include <utility>

#include "broker/session/controller_session.h"
#include "common/timer.h"
#include "proto/session.pb.h"

namespace barnabas::broker {

class ProducerIdRequests {
 public:
  using Send = absl::AnyInvocable<void(uint64_t correlation)>;
  ProducerIdRequests(Executor& loop, Duration timeout, Send send)
      : loop_(loop), timeout_(timeout), send_(std::move(send)) {}

  void add(ControllerSession::BlockDone done);
  void attached();
  // False: the response is NOT_CONTROLLER, and the request waits for the next controller.
  bool answered(const proto::AllocateProducerIdsAnswer& answer);

 private:
  struct Pending {
    ControllerSession::BlockDone done;
    Timer timer;
  };

  void finish(uint64_t correlation, absl::StatusOr<ProducerIdBlock> block);

  Executor& loop_;
  const Duration timeout_;
  Send send_;
  std::map<uint64_t, Pending> pending_;  // by correlation
  uint64_t last_correlation_ = 0;
};

}  // namespace barnabas::broker
