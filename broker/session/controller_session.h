// The broker's session with the active controller, as the rest of the broker uses it. It finds the
// active controller, attaches again when the stream breaks, and keeps the image.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>
#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <memory>

#include "broker/partition/replica/partition.h"
#include "metadata/image.h"

namespace barnabas::proto {
class AdminRequest;
class AdminAnswer;
}  // namespace barnabas::proto

namespace barnabas {
class Conditions;
}

namespace barnabas::broker {

struct ProducerIdBlock {
  ProducerId first;
  int32_t count = 0;
};

class ControllerSession : public partition::Proposer {
 public:
  // Callbacks always run, on the session's loop: kDeadlineExceeded means that the outcome is
  // unknown. Admin requests carry a request id and are retried across controllers until the
  // deadline (S3). All thread-safe.
  using AdminDone = absl::AnyInvocable<void(absl::StatusOr<proto::AdminAnswer>)>;
  virtual void admin(proto::AdminRequest request, Duration deadline, AdminDone done) = 0;
  // admin() for a client's request. The request is not resent once `client` has expired.
  virtual void forward(proto::AdminRequest&& request, Duration deadline,
                       std::weak_ptr<const void> client, AdminDone done);
  using BlockDone = absl::AnyInvocable<void(absl::StatusOr<ProducerIdBlock>)>;
  virtual void allocate_producer_ids(BlockDone done) = 0;

  // Runs `read` with the newest image, which does not change meanwhile and may be freed afterwards.
  // Any thread. A slow reader delays no other thread.
  virtual void with_image(absl::FunctionRef<void(const metadata::Image&)> read) const = 0;
  // Runs `then` on the session's loop once the image has reached `index` and its replicas are open,
  // or after `deadline`.
  virtual void when_applied(LogIndex index, Duration deadline, Task then) = 0;
  // Runs `then` once the image has all that the active controller had committed before this call,
  // or after `deadline`. Without a controller it runs at once. Any thread; `then` runs on any.
  virtual void when_current(Duration /*deadline*/, Task then) { then(); }
  // Whether the image may hold changes that the open replicas have not been given yet. Any thread.
  virtual bool is_applying() const { return false; }

  // The broker's clock, checked against the other nodes'. Null: the loops' clocks are trusted.
  virtual const Clock* checked_clock() const { return nullptr; }
  // The conditions that this broker reports to the controller. May be null.
  virtual std::shared_ptr<Conditions> conditions() const { return nullptr; }
};

}  // namespace barnabas::broker
