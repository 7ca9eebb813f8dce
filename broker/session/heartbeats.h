// The session's heartbeats. Their responses show that the controller is alive, whether the metadata
// stream is current or has stalled (S8), and whether this broker is fenced or may shut down.
// On the session's loop only.

#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/session/applied_waiters.h"
#include "broker/session/metadata_follower.h"
#include "broker/session/registration.h"
#include "broker/session/session_options.h"
#include "common/timer.h"

namespace barnabas::broker {

class Heartbeats {
 public:
  class Owner {
   public:
    virtual bool attached() const = 0;
    // Adds the reports of the broker's other parts, and sends the heartbeat.
    virtual void send_heartbeat(proto::Heartbeat heartbeat) = 0;
    // Gives up the active controller.
    virtual void detach(std::string_view why) = 0;

   protected:
    ~Owner() = default;
  };

  Heartbeats(const SessionOptions& options, Executor& loop, SessionEvents& events,
             const Registration& registration, const MetadataFollower& follower, Owner& owner)
      : options_(options),
        loop_(loop),
        events_(events),
        registration_(registration),
        follower_(follower),
        owner_(owner) {}

  // Starts the timeouts of a new stream.
  void attached();
  void detached() { timer_.cancel(); }
  // Sends a heartbeat and schedules the next, if the session is attached.
  void send_now();
  void send_if_urgent();
  void want_shutdown();

  // Whether `answer` responds to the newest heartbeat, and in time.
  bool is_prompt(const proto::HeartbeatAnswer& answer) const;
  void answered(const proto::HeartbeatAnswer& answer);
  // Heartbeat responses queue behind the whole snapshot, so a chunk counts as one.
  void chunk_received() { lag_since_ = answered_at_ = loop_.now(); }
  bool has_response() const { return fenced_.has_value(); }

  // As in ControllerSession. It relies on metadata_applied() after each change of the image.
  void when_current(Duration deadline, Task then);
  void metadata_applied() { image_waiters_.applied(follower_.applied()); }

 private:
  bool is_urgent() const { return options_.urgent != nullptr && options_.urgent(); }
  bool is_eager() const;
  void send_soon();

  const SessionOptions& options_;
  Executor& loop_;
  SessionEvents& events_;
  const Registration& registration_;
  const MetadataFollower& follower_;
  Owner& owner_;
  bool want_shutdown_ = false;
  std::optional<bool> fenced_;
  // The two steps of when_current(): a heartbeat's response, and then the index that it names.
  IndexWaiters<uint64_t> response_waiters_{loop_};
  AppliedWaiters image_waiters_{loop_};
  Timer timer_{loop_};
  uint64_t sequence_ = 0;
  Instant sent_at_{};
  Instant answered_at_{};
  LogIndex reported_commit_{0};
  LogIndex lag_target_{0};  // 0: the stream is not behind
  Instant lag_since_{};
};

}  // namespace barnabas::broker
