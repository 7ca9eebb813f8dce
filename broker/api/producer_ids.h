// Allocates producer ids from blocks that the controller assigns, so no id is ever used twice in a
// cluster. Keeps a whole block in reserve, so that producers can start while there is no quorum.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/statusor.h>

#include <deque>
#include <utility>

#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/mutex.h"

namespace barnabas::api {

class ProducerIds {
 public:
  explicit ProducerIds(broker::ControllerSession& session) : session_(session) {}

  // The most requests that may wait for a block. Further ones get a retriable error.
  static constexpr size_t kMaxWaiting = 10'000;

  using Done = absl::AnyInvocable<void(absl::StatusOr<ProducerId>)>;
  // Thread-safe. `done` runs on `loop`, never inside this call.
  void next(Executor& loop, Done done);
  // Requests blocks until one is in reserve, or a request fails. Thread-safe.
  void refill();

 private:
  struct Waiting {
    Executor* loop;
    Done done;
  };
  ProducerId take_id() REQUIRES(mutex_);
  void arrived(absl::StatusOr<broker::ProducerIdBlock> block);
  static void answer(Waiting waiting, absl::StatusOr<ProducerId> id);

  broker::ControllerSession& session_;
  Mutex mutex_;
  broker::ProducerIdBlock present_ GUARDED_BY(mutex_);
  broker::ProducerIdBlock following_ GUARDED_BY(mutex_);  // empty if `present_` is
  bool asked_ GUARDED_BY(mutex_) = false;
  std::deque<Waiting> waiting_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::api
