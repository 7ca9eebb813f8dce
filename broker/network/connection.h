// One client connection. Reads request frames and sends the responses in request order.
//
//   frame -> header -> handler (inline, on this loop) -> slot filled -> sent once all before it are
//
// Every request takes a slot when it arrives. A pending response holds back later responses, but
// not the handling of later requests. So side effects happen in request order, and a pipelining
// producer is never slowed by its own earlier batches. Requests and bytes in flight are bounded: at
// a limit the connection is muted, and TCP pushes back on the client. It is also muted while a
// request waits for its quota, is handled on the worker (worker_call.h), or is a Produce that waits
// for a new replica (broker/api/replica_wait.h).
//
// Metadata alone is handled only when the earlier responses of other APIs are sent, and mutes the
// connection until then. A response that was held back could name a former leader to a client that
// has learned of the new one from another broker.
//
// An unknown API or version closes the connection (old clients probe for that), except that
// ApiVersions is answered in version 0 with error 35. A request that does not decode closes it
// too. A connection never moves to another loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "broker/network/memory_gate.h"
#include "broker/network/quota_gate.h"
#include "common/timer.h"
#include "common/transport.h"

namespace barnabas::network {

class SaslGate;

struct ConnectionLimits {
  // Requests taken from one connection and not answered yet.
  size_t in_flight_requests = 64;
  // Bytes of finished responses that wait for an earlier one.
  size_t held_back_bytes = size_t{64} << 20;
  // Bytes of in-flight requests; one request is accepted whatever its size. This bounds how far a
  // producer with acks=all gets ahead of the followers. More would only delay other producers'
  // records and fall out of the tail cache.
  size_t request_bytes = size_t{16} << 20;
  // Bytes of records in open fetches and unread responses. Each fetch may exceed it by one batch.
  size_t records_bytes = size_t{64} << 20;
  // A larger request is handled on the worker.
  size_t inline_request_bytes = size_t{16} << 10;
  // Produce and Fetch stay on the network thread, so they may have fewer entries than others.
  size_t data_request_entries = 30'000;
  // Once handlers have run for this long, the loop's other connections get a turn.
  Duration turn = std::chrono::milliseconds(1);
  // See rests_instead(). New records do not end a rest, so it is short.
  Duration max_rest = std::chrono::milliseconds(500);
};

class Connection final : public LinkSink,
                         public api::ResponseSink,
                         public std::enable_shared_from_this<Connection> {
 public:
  using Gone = absl::AnyInvocable<void(Connection*)>;
  // `gone` is called once, from the last event, and may release the connection.
  Connection(LinkPtr link, Executor& loop, std::string listener, api::Services& services,
             ConnectionLimits limits, Gone gone,
             SecurityProtocol protocol = SecurityProtocol::kPlaintext);
  ~Connection() override;

  void start();
  void close() { link_->close(); }

  void opened() override {}
  void frame(Buffer bytes) override;
  void drained() override;
  void closed(Close why) override;

  void respond(uint64_t slot, BufferChain response, int16_t error) override;
  void respond_nothing(uint64_t slot) override;
  void keep(uint64_t slot, std::shared_ptr<void> parked) override;
  Task pause() override;
  void close_because(std::string_view reason) override;
  int32_t charge_response(int16_t api_key, size_t bytes) override;
  void decoded(uint64_t slot, size_t entries) override;
  void hold_records(uint64_t slot, size_t bytes) override;
  api::RecordsRoom records_room(uint64_t slot) override;
  bool rests_instead(uint64_t slot, Duration wait) override;

 private:
  struct Slot {
    bool answered = false;
    BufferChain response;  // empty: there is none to send
    size_t request_bytes = 0;
    size_t decoded_bytes = 0;  // estimated
    size_t records_bytes = 0;
    int16_t api_key = 0;
    Instant received{};
    Instant handled{};  // when the handler returned, if the response was still pending
    std::shared_ptr<void> parked;
  };

  struct Delayed {
    api::Request request;
    uint64_t slot;
    Timer timer;  // if not pending, the request waits for earlier responses
  };

  Slot* find(uint64_t slot);
  size_t max_entries(const api::Request& request) const;
  bool awaits_earlier_responses(const api::Request& request, uint64_t slot) const;
  void delay(api::Request request, uint64_t slot, Duration wait);
  void dispatch_delayed_after(Duration wait);
  void dispatch(api::Request request, uint64_t slot, Instant now);
  void mark_answered(Slot& slot);
  void evict();
  // Detects a client that cannot reach the advertised addresses.
  void notice(const api::Request& request);
  // Opens the account of the request's client, or closes it once the peer proves to be a broker.
  void identify(const api::Request& request);
  // For a connection beyond the limits (S109). Both return false if it must be refused. The first
  // comes before the login, and the second after it.
  bool may_be_broker(const api::Request& request) const;
  bool admit_from_reserve(const api::Request& request);
  void refuse();
  void send_ready_responses();
  void set_mute();
  void count_answer(const Slot& slot, size_t bytes, int16_t error);

  LinkPtr link_;
  Executor& loop_;
  api::Services& services_;
  const ConnectionLimits limits_;
  Gone gone_;
  std::shared_ptr<const api::ConnectionFacts> facts_;
  // Set for a peer node if there is an authorizer. A change in its revocation closes the link.
  std::optional<Principal> certified_;
  bool was_revoked_ = false;
  std::shared_ptr<SaslGate> sasl_;  // nullptr: the listener does not use SASL
  std::unique_ptr<QuotaGate> quotas_;
  std::unique_ptr<MemoryGate> memory_;
  std::shared_ptr<const void> while_open_ = std::make_shared<char>();
  std::optional<Delayed> delayed_;
  std::string client_id_;  // of facts_->account, cut to clients::kMaxClientTextBytes
  std::deque<Slot> slots_;
  uint64_t first_slot_ = 0;  // number of slots_.front()
  size_t held_back_bytes_ = 0;
  size_t request_bytes_ = 0;
  size_t decoded_bytes_ = 0;
  size_t records_bytes_ = 0;
  Duration turn_used_{0};
  Timer rest_timer_{loop_};    // while it is pending, the connection is muted
  bool brokers_only_ = false;  // as Link::is_brokers_only()
  bool paused_ = false;
  bool output_full_ = false;
  bool muted_ = false;
  bool closing_ = false;
  bool sent_non_metadata_request_ =
      false;  // the client has sent more than ApiVersions and Metadata
};

}  // namespace barnabas::network
