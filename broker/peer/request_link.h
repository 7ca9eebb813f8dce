// A connection to another broker with one request in flight at a time. It reconnects after a
// failure, with a backoff that grows until a response arrives.
//
//   [down] --delay--> [connecting] --> [open, idle] --call()--> [open, waiting]
//     ^                    |               ^----- response --------/     |
//     +-------- closed ----+------------ closed, no response ------------+
//
// A response timeout also counts as a failure: after long packet loss, the peer may have dropped
// the connection without this side being notified.
//
// Lives on one loop; all calls and all events there.

#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "broker/peer/kafka_client.h"
#include "common/backoff.h"
#include "common/executor.h"
#include "common/random.h"
#include "common/timer.h"

namespace barnabas::peer {

class RequestLinkEvents {
 public:
  // A request may be sent now.
  virtual void link_ready() = 0;
  // The outstanding request, if any, will get no response. The link reconnects by itself.
  virtual void link_lost() = 0;
  // Before link_lost(): the other side has closed a connection that was open, as a dying process
  // does.
  virtual void link_closed_by_peer() {}

 protected:
  ~RequestLinkEvents() = default;
};

class RequestLink final : private KafkaClient::Events {
 public:
  // Delays before dialling again: short at first, because a leader that restarts is back soon.
  static constexpr Duration kFirstDelay = std::chrono::milliseconds(10);
  static constexpr Duration kLastDelay = std::chrono::milliseconds(500);
  // The response timeout, on top of the time for which the peer may park the request.
  static constexpr Duration kPatience = std::chrono::seconds(30);

  RequestLink(const Dialer& dialer, Executor& loop, Channel channel, Random& random,
              RequestLinkEvents& events);

  // Connects or reconnects to `to` at once. An outstanding request is lost.
  void connect(const Endpoint& to);
  // Replaces the current connection with a new one.
  void reconnect() { connect(Endpoint(*to_)); }
  bool ready() const { return open_ && !outstanding_; }
  bool waiting() const { return outstanding_; }
  // Only when ready(). As KafkaClient::call(), for a request that may be parked for `parked`.
  template <class Response, class Request, class Done>
  void call(const Request& request, const CallOptions& options, Duration parked, Done done) {
    expect_answer(parked);
    client_.call<Response>(request, options,
                           [this, done = std::move(done)](const absl::Status& status,
                                                          const Response& response) mutable {
                             outstanding_ = false;
                             // Only a response proves that the peer serves requests.
                             backoff_.reset();
                             done(status, response);
                           });
  }
  void report_refusal(const std::string& why) { client_.report_refusal(why); }
  void clear_refusal() { client_.clear_refusal(); }

 private:
  void connected() override;
  void ended(Close why) override;
  void expect_answer(Duration parked);
  void dial_later();
  void watch();

  Executor& loop_;
  Random& random_;
  RequestLinkEvents& events_;
  std::optional<Endpoint> to_;
  KafkaClient client_;
  bool open_ = false;
  bool outstanding_ = false;
  Backoff backoff_{kFirstDelay, kLastDelay};
  Timer timer_{loop_};
  Instant answer_due_;
  Timer watch_{loop_};  // checks answer_due_; left running after a response
};

}  // namespace barnabas::peer
