// A blocking connection to one Kafka port, for commands that ask a few questions and leave. It
// speaks the codec of this project directly: a client library would start threads, fetch metadata
// and take a hundred times as long as the question.
//
//   open() -> ApiVersions -> login -> cluster id -> call()* -> destroyed
//
// Every wait ends at a deadline. Each call is sent in the newest version that both sides know.
// Errors: kUnavailable with Kafka's "connection refused"-like reason when the other side cannot be
// reached or hangs up, kDeadlineExceeded, kDataLoss for an answer that does not decode (the port
// speaks something else), kUnimplemented for an API that the broker does not have.
// Not thread-safe.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/connection/connection_settings.h"
#include "client/connection/wire.h"
#include "common/bytes.h"
#include "common/status.h"
#include "common/transport.h"
#include "kafka/errors.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::client {

using Deadline = std::chrono::steady_clock::time_point;

// An answer and the bytes that it borrows from.
template <class Response>
struct Received {
  std::unique_ptr<std::string> frame;
  Response body;
};

struct Versions {
  int16_t min = 0;
  int16_t max = 0;
};

class Connection {
 public:
  // Resolves, connects, asks for the versions, logs in, and checks the cluster (cluster_pin.h).
  static absl::StatusOr<std::unique_ptr<Connection>> open(const ConnectionSettings& settings,
                                                          const Endpoint& to, Deadline deadline);

  // The steps of open(), for callers that report on each. A response above `max_response` bytes is
  // taken for another protocol.
  Connection(ConnectionSettings settings, Endpoint peer, size_t max_response = 512 << 20)
      : settings_(std::move(settings)), peer_(std::move(peer)), max_response_(max_response) {}
  // Includes the TLS handshake, if the protocol has one.
  absl::Status connect(const SocketAddress& address, Deadline deadline);
  // Fills apis(), with version 0 if the broker lacks `version`. Returns the response's error code.
  absl::StatusOr<kafka::ErrorCode> learn_versions(int16_t version, Deadline deadline);
  // Does nothing without SASL. call() repeats it before the session expires.
  absl::Status log_in(Deadline deadline);

  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  const Endpoint& peer() const { return peer_; }
  // The cluster's brokers, as of open().
  const std::vector<Endpoint>& advertised() const { return advertised_; }
  const Wire& wire() const { return wire_; }
  // How the last step ended.
  Reach reach() const { return reach_; }
  // Why the body of the last response did not decode; empty if that was not the failure.
  const std::string& decode_error() const { return decode_error_; }
  // The versions that the broker supports, by API key.
  const std::map<int16_t, Versions>& apis() const { return apis_; }
  // The newest version that both sides know, up to `at_most`.
  absl::StatusOr<int16_t> version_of(int16_t api_key, Versions ours) const;

  // Uses the newest version that both sides know, but none above `newest`.
  template <class Response, class Request>
  absl::StatusOr<Received<Response>> call(const Request& request, Deadline deadline,
                                          int16_t newest = INT16_MAX) {
    if (std::chrono::steady_clock::now() >= renew_at_) RETURN_IF_ERROR(log_in(deadline));
    ASSIGN_OR_RETURN(const auto version,
                     version_of(Request::kApiKey,
                                {Request::kMinVersion, std::min(newest, Request::kMaxVersion)}));
    return call_as<Response>(request, version, deadline);
  }

  template <class Response, class Request>
  absl::StatusOr<Received<Response>> call_as(const Request& request, int16_t version,
                                             Deadline deadline) {
    kafka::MessageWriter out;
    begin(out, Request::kApiKey, version);
    RETURN_IF_ERROR(request.write(out, version));
    ASSIGN_OR_RETURN(auto frame, exchange(out, deadline));
    Received<Response> answer{std::make_unique<std::string>(std::move(frame)), {}};
    ByteReader in(*answer.frame);
    absl::Status status = skip_header(in, Request::kApiKey, version);
    if (!status.ok()) return malformed(status);
    status = answer.body.read(in, version);
    decode_error_ = std::string(status.message());
    if (!status.ok()) return malformed(status);
    return answer;
  }

  // For a caller that encodes the request and decodes the response. Both are without a header.
  absl::StatusOr<std::string> call_encoded(int16_t api_key, int16_t version, std::string_view body,
                                           Deadline deadline);

 private:
  static absl::StatusOr<std::unique_ptr<Connection>> open_unchecked(
      const ConnectionSettings& settings, const Endpoint& to, Deadline deadline);
  absl::Status check_cluster(Deadline deadline);
  void begin(kafka::MessageWriter& out, int16_t api_key, int16_t version);
  absl::StatusOr<std::string> exchange(kafka::MessageWriter& out, Deadline deadline);
  // The response to `request`, without its header.
  absl::StatusOr<std::string> body_of(kafka::MessageWriter& request, int16_t api_key,
                                      int16_t version, Deadline deadline);
  absl::Status skip_header(ByteReader& in, int16_t api_key, int16_t version);
  // After the broker closed the connection: an error if the reason is a missing login.
  absl::Status check_login_required() const;
  absl::Status malformed(const absl::Status& why);
  // Describes reach_ after a failed send or receive. `step` completes "did not ... in time".
  absl::Status transfer_error(const char* step) const;

  const ConnectionSettings settings_;
  const Endpoint peer_;
  const size_t max_response_;
  Wire wire_;
  Reach reach_ = Reach::kFailed;
  std::string decode_error_;
  int32_t correlation_ = 0;
  int32_t versions_correlation_ = 1;  // of the last ApiVersions request in learn_versions()
  Deadline renew_at_ = Deadline::max();
  bool is_probe_ = false;  // opened by check_login_required()
  std::map<int16_t, Versions> apis_;
  std::vector<Endpoint> advertised_;
};

}  // namespace barnabas::client
