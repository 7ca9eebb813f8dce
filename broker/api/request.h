// A request as its handler receives it, and the Responder through which the handler responds.
//
// Handlers run on the loop that owns the connection, in request order, and must not block. State
// that outlives the handler, such as a parked fetch, goes to the connection by Responder::keep().
// It is destroyed when the response is sent or the connection closes, so nothing keeps waiting for
// a client that has disconnected.

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/api/early_refusals.h"
#include "common/buffer.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/limits/memory_budget.h"
#include "common/principal.h"
#include "common/security_protocol.h"
#include "common/transport.h"
#include "kafka/api_table.h"
#include "kafka/errors.h"
#include "kafka/messages/headers.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::clients {
class Account;
}

namespace barnabas::quota {
class ClientThrottle;
}

namespace barnabas::api {

inline int16_t code(kafka::ErrorCode error) { return static_cast<int16_t>(error); }

// The first error code in a response's entries, or in their partitions if they have none; 0: none.
template <class Entries>
int16_t first_error_of(const Entries& entries) {
  for (const auto& entry : entries) {
    if constexpr (requires { entry.error_code; }) {
      if (entry.error_code != 0) return entry.error_code;
    } else if (const int16_t error = first_error_of(entry.partitions); error != 0) {
      return error;
    }
  }
  return 0;
}

struct ConnectionFacts {
  std::string listener;  // the name in `listeners`; responses give this listener's endpoints
  Endpoint local;        // the address by which the client reached us
  Endpoint peer;
  Executor* loop = nullptr;
  Instant opened{};
  mutable EarlyRefusals early_refusals;
  // The newest Produce request that waits for a transaction coordinator. Later ones queue behind
  // it.
  mutable std::weak_ptr<void> waiting_produce;
  // Set by the TLS handshake or SASL before the first request that needs it. It never changes.
  Principal principal;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;  // of the listener
  bool accepts_piped = false;                                // as Link::accepts_piped()
  // Null until a request arrives while the cluster has a client quota. On `loop` only.
  mutable std::shared_ptr<quota::ClientThrottle> throttle;
  // Closes the share sessions that the connection has opened. Runs on `loop`, when it closes.
  mutable std::function<void()> on_close;
  // Set once the peer is known to be a broker. Quotas and per-user memory limits then do not apply.
  mutable bool is_broker = false;
  // Expires when the connection closes. Any thread.
  std::weak_ptr<const void> while_open;
  // A login of this connection has used a delegation token.
  bool has_delegation_token = false;
  // From ApiVersions; empty if the client did not say.
  mutable std::string software;
  mutable std::string software_version;
  // Null for a broker, and until the first request after ApiVersions and the login. On `loop` only.
  mutable std::shared_ptr<clients::Account> account;

  std::string user() const { return user_of(principal.name, peer.host); }
};

struct Request {
  int16_t api_key = 0;
  int16_t version = 0;
  int32_t correlation = 0;
  std::string_view client_id;  // borrowed from `frame`, like all fields decoded from `body`
  Buffer frame;
  std::string_view body;
  std::shared_ptr<const ConnectionFacts> connection;
  Instant received{};
  size_t max_entries = SIZE_MAX;   // for decode()
  bool has_awaited_image = false;  // replica_wait.h
};

// How many bytes of records a response may hold now.
struct RecordsRoom {
  size_t bytes = SIZE_MAX;    // if 0, the request should wait
  bool has_one_batch = true;  // if `bytes` is 0: a request that cannot wait may get one batch
};

// The connection's interface for Responder. Use it on the connection's loop only. It ignores slots
// that already have a response or were abandoned.
class ResponseSink {
 public:
  virtual ~ResponseSink() = default;
  virtual void respond(uint64_t slot, BufferChain response, int16_t error) = 0;
  // acks=0: there is no response.
  virtual void respond_nothing(uint64_t slot) = 0;
  virtual void keep(uint64_t slot, std::shared_ptr<void> parked) = 0;
  // No later request is read until the returned task runs.
  virtual Task pause() {
    return [] {};
  }
  // Closes the connection; the reason goes to a rate-limited log line.
  virtual void close_because(std::string_view reason) = 0;
  // Charges a response to the client's quotas, and returns its throttle time in milliseconds.
  virtual int32_t charge_response(int16_t /*api_key*/, size_t /*bytes*/) { return 0; }
  // For the memory budget: report the memory that a pending request holds, and query its limit.
  virtual void decoded(uint64_t /*slot*/, size_t /*entries*/) {}
  virtual void hold_records(uint64_t /*slot*/, size_t /*bytes*/) {}
  virtual RecordsRoom records_room(uint64_t /*slot*/) { return {}; }
  // True: the user has no memory for this request to wait. It must respond now, and the connection
  // rests instead, so that the client does not ask again at once.
  virtual bool rests_instead(uint64_t /*slot*/, Duration /*wait*/) { return false; }
};

class Responder {
 public:
  Responder(std::weak_ptr<ResponseSink> sink, uint64_t slot, const Request& request)
      : sink_(std::move(sink)),
        slot_(slot),
        correlation_(request.correlation),
        api_key_(request.api_key),
        version_(request.version) {}

  // `error`: the first error code in the response, for the metrics; 0: none.
  template <class Response>
  void send(const Response& response, int16_t error = 0, size_t expected_size = 256) {
    send_as(response, version_, error, expected_size);
  }

  // Sends a response that has only a top-level error, which may be kNone.
  template <class Response>
  void send_error(kafka::ErrorCode error,
                  [[maybe_unused]] std::optional<std::string_view> message = {}) {
    Response response;
    response.error_code = code(error);
    if constexpr (requires { response.error_message; }) {
      if (response.error_code != 0 && message.has_value()) response.error_message = *message;
    }
    send(response, response.error_code);
  }

  // Responds in a version other than the request's. Only ApiVersions does that (KIP-511).
  template <class Response>
  void send_as(const Response& response, int16_t version, int16_t error,
               size_t expected_size = 256) {
    if (amend_ != nullptr) [[unlikely]] {
      const std::shared_ptr<const Amend> amend = std::move(amend_);
      Response amended = response;
      const int16_t added = (*amend)(&amended);
      return send_as(amended, version, error != 0 ? error : added, expected_size);
    }
    const std::shared_ptr<ResponseSink> sink = sink_.lock();
    if (sink == nullptr) return;
    BufferChain bytes;
    absl::Status status = encode(response, version, expected_size, bytes);
    if constexpr (requires { response.throttle_time_ms; }) {
      const int32_t throttle_ms = sink->charge_response(api_key_, total_size(bytes));
      if (throttle_ms > 0 && status.ok()) [[unlikely]] {
        Response throttled = response;
        throttled.throttle_time_ms = throttle_ms;
        // An old version may lack the field. The connection is muted all the same.
        encode(throttled, version, expected_size, bytes).IgnoreError();
      }
    }
    if (!status.ok()) {
      sink->close_because(status.ToString());
      return;
    }
    sink->respond(slot_, std::move(bytes), error);
  }

  // Lets `amend` change the handler's response before it is sent. It returns the error code that it
  // added, or 0. It may run inside with_image(), and the response may borrow from the image.
  template <class Response, class Function>
  void before_send(Function amend) {
    amend_ = std::make_shared<const Amend>([amend = std::move(amend)](void* response) -> int16_t {
      return amend(*static_cast<Response*>(response));
    });
  }

  void nothing() {
    if (const auto sink = sink_.lock()) sink->respond_nothing(slot_);
  }
  void keep(std::shared_ptr<void> parked) {
    if (const auto sink = sink_.lock()) sink->keep(slot_, std::move(parked));
  }
  Task pause() {
    const auto sink = sink_.lock();
    return sink == nullptr ? Task([] {}) : sink->pause();
  }
  void close(std::string_view reason) {
    if (const auto sink = sink_.lock()) sink->close_because(reason);
  }
  void decoded(size_t entries) {
    if (const auto sink = sink_.lock()) sink->decoded(slot_, entries);
  }
  // `bytes`: all records that this request has read or is reading.
  void hold_records(size_t bytes) {
    if (const auto sink = sink_.lock()) sink->hold_records(slot_, bytes);
  }
  RecordsRoom records_room() const {
    const auto sink = sink_.lock();
    return sink == nullptr ? RecordsRoom{0, false} : sink->records_room(slot_);
  }
  bool rests_instead(Duration wait) {
    const auto sink = sink_.lock();
    return sink != nullptr && sink->rests_instead(slot_, wait);
  }
  bool abandoned() const { return sink_.expired(); }

 private:
  using Amend = std::function<int16_t(void* response)>;

  // Leaves `into` unchanged on failure.
  template <class Response>
  absl::Status encode(const Response& response, int16_t version, size_t expected_size,
                      BufferChain& into) const {
    kafka::MessageWriter out(expected_size);
    kafka::ResponseHeader header;
    header.correlation_id = correlation_;
    absl::Status status = header.write(out, kafka::response_header_version(api_key_, version));
    if (status.ok()) status = response.write(out, version);
    if (status.ok()) into = out.finish();
    return status;
  }

  std::weak_ptr<ResponseSink> sink_;
  uint64_t slot_;
  int32_t correlation_;
  int16_t api_key_;
  int16_t version_;
  std::shared_ptr<const Amend> amend_;
};

// As in Kafka, an API without an error for the whole request has its connection closed.
template <class Response>
void refuse_too_many_entries(const Request& request, Responder& responder) {
  if constexpr (requires { Response::kFirstWithErrorCode; }) {
    if (request.version >= Response::kFirstWithErrorCode &&
        request.version <= Response::kLastWithErrorCode) {
      return responder.send_error<Response>(kafka::ErrorCode::kInvalidRequest);
    }
  }
  responder.close("a request has more than " + std::to_string(request.max_entries) +
                  " entries. Name fewer topics, partitions or groups at a time");
}

// Decodes the body, or ends the request and returns false. A malformed message closes the
// connection, because no meaningful response exists.
template <class Message>
bool decode(const Request& request, Message& into, Responder& responder) {
  EntryCount entries{.limit = request.max_entries};
  ByteReader in(request.body, &entries);
  const absl::Status status = into.read(in, request.version);
  if (status.ok()) {
    responder.decoded(entries.taken);
    return true;
  }
  if (entries.is_exceeded()) {
    refuse_too_many_entries<typename Message::ResponseType>(request, responder);
    return false;
  }
  responder.close(status.message().data() == nullptr
                      ? std::string_view("malformed request")
                      : std::string_view(status.message().data(), status.message().size()));
  return false;
}

}  // namespace barnabas::api
