// One link of a broker to this controller. Only the files of Sessions use it.

#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "controller/sessions/sessions.h"

namespace barnabas::controller {

struct Sessions::Session final : public LinkSink {
  Session(Sessions& sessions, SessionId number, LinkPtr accepted)
      : owner(sessions), id(number), link(std::move(accepted)) {}

  void opened() override {}
  void frame(Buffer bytes) override { owner.receive(*this, bytes); }
  void drained() override {
    if (!cursor) return;
    cursor->drained();
    owner.push(*this);
  }
  void closed(Close why) override { owner.closed(id, why); }
  void close() {
    closing = true;
    link->close();
  }

  Sessions& owner;
  const SessionId id;
  LinkPtr link;
  bool waiting = false;   // for its registration
  bool is_ahead = false;  // of this controller: its messages are dropped until it is closed
  std::optional<Incarnation> who;
  Instant joined;
  std::optional<BrokerId> caller;     // the registered broker that a message has proved it to be
  std::optional<Instant> checked_at;  // its last LeaderCheck
  std::optional<FeedCursor> cursor;
  bool closing = false;
  bool stopping = false;
  uint64_t heartbeat_sequence = 0;
  uint64_t controllers_version = 0;  // of the voter list that the broker last received
};

}  // namespace barnabas::controller
