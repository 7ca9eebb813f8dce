// An asynchronous Kafka client with one connection. Lives on one loop, and never retries.
//
//   down --connect()--> connecting --> versions --> login --> ready --call()*
//                            |                        ^         | a call in the second half
//                            '-- no negotiation --.   '- drain <' of the SASL session
//                                                 '-> ready
//
// Calls may overlap, and complete in order. When the connection ends, the open calls are dropped
// and Events::ended() is the only notice.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>
#include <glog/logging.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/peer/dialer.h"
#include "common/bytes.h"
#include "common/timer.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::peer {

struct CallOptions {
  int16_t version = 0;
  std::string_view client_id = "barnabas-broker";
  size_t expected_bytes = 256;  // of the request
};

class KafkaClient final : private LinkSink {
 public:
  // Named limit: the time for version negotiation and login together.
  static constexpr Duration kSetUpTimeout = std::chrono::seconds(10);
  // A broker at its connection limit closes a connection that stays silent much longer.
  static constexpr Duration kGreetAfter = std::chrono::milliseconds(500);

  // The client may be disconnected or destroyed from inside an event or a call's `done`.
  class Events {
   public:
    virtual void connected() = 0;
    virtual void ended(Close why) = 0;

   protected:
    ~Events() = default;
  };

  KafkaClient(Dialer dialer, Executor& loop, Channel channel, Events& events);
  ~KafkaClient();

  // Both end the present connection without an event.
  void connect(const Endpoint& to);
  void disconnect();
  bool is_connected() const { return connected_; }

  // The newest version from `oldest` to `newest` that the broker serves. Needs negotiation.
  std::optional<int16_t> common_version(int16_t api_key, int16_t oldest, int16_t newest) const;

  // Only while connected. `done(status, response)` gets an error if the response does not decode.
  // The response is valid until `done` returns.
  template <class Response, class Request, class Done>
  void call(const Request& request, const CallOptions& options, Done done) {
    CHECK(connected_) << "a call without a connection";
    if (must_greet_) greet_before(Request::kApiKey, options.client_id);
    submit(prepare<Response>(request, options, std::move(done)));
  }

  // Raises replication_impossible for a while: the peer does not accept this node as a broker.
  void report_refusal(const std::string& why);
  void clear_refusal();
  // Why the peer last refused this node; empty: it never has.
  const std::string& refusal() const { return refusal_; }

 private:
  enum class Phase { kDown, kConnecting, kSettingUp, kReady, kDraining };
  struct Call {
    BufferChain frame;
    int32_t correlation;
    int16_t header_version;  // of the response
    absl::AnyInvocable<void(absl::Status, ByteReader&)> complete;
  };
  struct SetUp;

  template <class Response, class Request, class Done>
  Call prepare(const Request& request, const CallOptions& options, Done done) {
    kafka::MessageWriter out(options.expected_bytes);
    Call call = begin_call(Request::kApiKey, options, out);
    const absl::Status written = request.write(out, options.version);
    CHECK(written.ok()) << written;
    call.frame = out.finish();
    call.complete = [version = options.version, done = std::move(done)](absl::Status status,
                                                                        ByteReader& in) mutable {
      Response response;
      if (status.ok()) status = response.read(in, version);
      done(status, response);
    };
    return call;
  }
  Call begin_call(int16_t api_key, const CallOptions& options, kafka::MessageWriter& out);
  void submit(Call call);
  void send(Call call);
  void greet_before(int16_t api_key, std::string_view client_id);
  void greet();

  void opened() override;
  void frame(Buffer bytes) override;
  void closed(Close why) override;

  void begin_set_up();
  void ask_versions();
  void shake_hands();
  void authenticate(const std::string& message);
  void finish_set_up();
  void fail_set_up(absl::string_view why);
  void end(Close why);

  const Dialer dialer_;
  Executor& loop_;
  const Channel channel_;
  Events& events_;
  Endpoint to_;
  LinkPtr link_;
  Phase phase_ = Phase::kDown;
  bool connected_ = false;
  bool must_greet_ = false;  // the connection has sent no call yet
  bool refused_ = false;
  std::string refusal_;
  int32_t correlation_ = 0;
  std::deque<Call> sent_;
  std::deque<Call> held_;          // during a re-authentication
  std::unique_ptr<SetUp> set_up_;  // null without negotiation
  Instant renew_at_ = Instant::max();
  Timer timer_{loop_};
  Timer greeting_timer_{loop_};
};

}  // namespace barnabas::peer
