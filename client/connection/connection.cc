#include "client/connection/connection.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/str_cat.h>
#include <netdb.h>

#include <cstring>

#include "client/connection/name_lookup.h"
#include "client/connection/tls_client.h"
#include "common/status.h"
#include "common/version.h"
#include "kafka/api_table.h"
#include "kafka/errors.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/headers.h"
#include "kafka/messages/metadata.h"

namespace barnabas::client {
namespace {

Wire::Time time_left(Deadline deadline) {
  return std::chrono::duration_cast<Wire::Time>(deadline - std::chrono::steady_clock::now());
}

absl::Status late(const Endpoint& peer, const char* what) {
  return absl::DeadlineExceededError(absl::StrCat(to_string(peer), " did not ", what, " in time"));
}

// Unlike look_up_addresses(), this gives localhost both of its addresses.
FoundAddresses all_addresses_of(const Endpoint& to) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(to.host.c_str(), std::to_string(to.port).c_str(), &hints, &found);
  if (error != 0) {
    return absl::NotFoundError(
        absl::StrCat("this machine cannot resolve ", to.host, ": ", gai_strerror(error)));
  }
  const absl::Cleanup free_addresses = [found] { ::freeaddrinfo(found); };
  std::vector<SocketAddress> addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    SocketAddress& address = addresses.emplace_back();
    std::memcpy(&address.storage, entry->ai_addr, entry->ai_addrlen);
    address.size = entry->ai_addrlen;
  }
  return addresses;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Connection>> Connection::open(const ConnectionSettings& settings,
                                                             const Endpoint& to,
                                                             Deadline deadline) {
  ASSIGN_OR_RETURN(auto connection, open_unchecked(settings, to, deadline));
  RETURN_IF_ERROR(connection->check_cluster(deadline));
  return connection;
}

absl::StatusOr<std::unique_ptr<Connection>> Connection::open_unchecked(
    const ConnectionSettings& settings, const Endpoint& to, Deadline deadline) {
  ASSIGN_OR_RETURN(const auto addresses, resolve_within(to, time_left(deadline), all_addresses_of));
  absl::Status why = absl::UnavailableError(absl::StrCat("no address for ", to.host));
  auto connection = std::make_unique<Connection>(settings, to);
  for (const SocketAddress& address : addresses) {
    why = connection->connect(address, deadline);
    if (!rule_out_tls_error(why, "").has_value()) return why;
    if (!why.ok()) continue;
    // Version 3 is the first that names this software.
    RETURN_IF_ERROR(connection->learn_versions(3, deadline).status());
    RETURN_IF_ERROR(connection->log_in(deadline));
    return connection;
  }
  return why;
}

// Metadata of no topic needs no ACL, and has had the cluster id since Kafka 0.10.1.
absl::Status Connection::check_cluster(Deadline deadline) {
  constexpr Versions kWithClusterId{2, kafka::MetadataRequest::kMaxVersion};
  if (!version_of(kafka::MetadataRequest::kApiKey, kWithClusterId).ok()) return absl::OkStatus();
  kafka::MetadataRequest request;
  // Older versions cannot say no, and no topic is named.
  request.allow_auto_topic_creation =
      !version_of(kafka::MetadataRequest::kApiKey, {4, kWithClusterId.max}).ok();
  ASSIGN_OR_RETURN(const auto response, call<kafka::MetadataResponse>(request, deadline));
  for (const auto& broker : response.body.brokers) {
    advertised_.push_back({std::string(broker.host), static_cast<uint16_t>(broker.port)});
  }
  return settings_.cluster->admit(response.body.cluster_id.value_or(""), to_string(peer_));
}

absl::Status Connection::connect(const SocketAddress& address, Deadline deadline) {
  reach_ = wire_.connect(address, time_left(deadline));
  if (reach_ == Reach::kOk && uses_tls(settings_.protocol)) {
    reach_ = Reach::kFailed;
    ASSIGN_OR_RETURN(auto context, tls_context(settings_.tls));
    reach_ = wire_.start_tls(std::move(context), peer_.host, time_left(deadline));
    if (reach_ != Reach::kOk) return transfer_error("finish the TLS handshake");
  }
  if (reach_ == Reach::kOk) return absl::OkStatus();
  if (wire_.error().empty()) return late(peer_, "accept the connection");
  return absl::UnavailableError(
      absl::StrCat("cannot connect to ", to_string(peer_), ": ", wire_.error()));
}

absl::StatusOr<ErrorCode> Connection::learn_versions(int16_t version, Deadline deadline) {
  kafka::ApiVersionsRequest request;
  if (version >= 3) {
    request.client_software_name = "barnabas";
    request.client_software_version = kVersion;
  }
  kafka::MessageWriter out;
  begin(out, kafka::ApiVersionsRequest::kApiKey, version);
  RETURN_IF_ERROR(request.write(out, version));
  ASSIGN_OR_RETURN(const std::string body,
                   body_of(out, kafka::ApiVersionsRequest::kApiKey, version, deadline));
  versions_correlation_ = correlation_;
  // A broker rejects a newer version in the format of version 0, which every broker serves.
  if (version > 0 && ErrorCode{ByteReader(body).read_int16()} == ErrorCode::kUnsupportedVersion) {
    return learn_versions(0, deadline);
  }
  kafka::ApiVersionsResponse response;
  ByteReader in(body);
  const absl::Status status = response.read(in, version);
  decode_error_ = std::string(status.message());
  if (!status.ok()) return malformed(status);
  for (const auto& api : response.api_keys) apis_[api.api_key] = {api.min_version, api.max_version};
  return error_of(response);
}

absl::StatusOr<std::string> Connection::call_encoded(int16_t api_key, int16_t version,
                                                     std::string_view body, Deadline deadline) {
  if (std::chrono::steady_clock::now() >= renew_at_) RETURN_IF_ERROR(log_in(deadline));
  kafka::MessageWriter out(body.size() + 256);
  begin(out, api_key, version);
  out.write_encoded(body);
  return body_of(out, api_key, version, deadline);
}

absl::StatusOr<std::string> Connection::body_of(kafka::MessageWriter& request, int16_t api_key,
                                                int16_t version, Deadline deadline) {
  ASSIGN_OR_RETURN(std::string frame, exchange(request, deadline));
  ByteReader in(frame);
  if (const absl::Status status = skip_header(in, api_key, version); !status.ok()) {
    return malformed(status);
  }
  frame.erase(0, in.position());
  return frame;
}

absl::StatusOr<int16_t> Connection::version_of(int16_t api_key, Versions ours) const {
  const auto found = apis_.find(api_key);
  const kafka::ApiInfo* const info = kafka::find_api(api_key);
  const std::string name =
      info == nullptr ? absl::StrCat("API ", api_key) : std::string(info->name);
  if (found == apis_.end()) {
    return absl::UnimplementedError(absl::StrCat(to_string(peer_), " does not have ", name));
  }
  const int16_t version = std::min(ours.max, found->second.max);
  if (version < std::max(ours.min, found->second.min)) {
    return absl::UnimplementedError(absl::StrCat(
        to_string(peer_), " has ", name, " in versions that this command does not support"));
  }
  return version;
}

void Connection::begin(kafka::MessageWriter& out, int16_t api_key, int16_t version) {
  kafka::RequestHeader header;
  header.request_api_key = api_key;
  header.request_api_version = version;
  header.correlation_id = ++correlation_;
  header.client_id = settings_.client_id;
  // A header cannot fail to be written: all its fields exist in both of its versions.
  header.write(out, kafka::request_header_version(api_key, version)).IgnoreError();
}

absl::StatusOr<std::string> Connection::exchange(kafka::MessageWriter& out, Deadline deadline) {
  decode_error_.clear();
  reach_ = wire_.send(flatten(out.finish_frame()), time_left(deadline));
  if (reach_ != Reach::kOk) return transfer_error("take the request");
  std::string frame;
  reach_ = wire_.receive_frame(frame, max_response_, time_left(deadline));
  if (reach_ == Reach::kNotKafka || (reach_ == Reach::kOk && frame.size() < 4)) {
    const auto size = load_big_endian<int32_t>(wire_.first_bytes().data());
    return malformed(absl::DataLossError(absl::StrCat("a frame of ", size, " bytes")));
  }
  const bool first_after_versions = correlation_ == versions_correlation_ + 1 && !is_probe_;
  if (reach_ == Reach::kClosed && first_after_versions) RETURN_IF_ERROR(check_login_required());
  if (reach_ != Reach::kOk) return transfer_error("answer");
  return frame;
}

absl::Status Connection::skip_header(ByteReader& in, int16_t api_key, int16_t version) {
  kafka::ResponseHeader header;
  absl::Status status = header.read(in, kafka::response_header_version(api_key, version));
  if (status.ok() && header.correlation_id != correlation_) {
    status = absl::DataLossError("the response to another request");
  }
  return status;
}

absl::Status Connection::malformed(const absl::Status& why) {
  reach_ = Reach::kNotKafka;
  RETURN_IF_ERROR(tls_error(wire_, peer_));
  return absl::DataLossError(absl::StrCat("what ", to_string(peer_),
                                          " sent is not a Kafka response (",
                                          std::string(why.message()), ")"));
}

absl::Status Connection::transfer_error(const char* step) const {
  RETURN_IF_ERROR(tls_error(wire_, peer_));
  if (!wire_.error().empty()) {
    return absl::UnavailableError(
        absl::StrCat("the connection to ", to_string(peer_), " broke: ", wire_.error()));
  }
  if (reach_ == Reach::kTimedOut) return late(peer_, step);
  return absl::UnavailableError(
      absl::StrCat(to_string(peer_), " closed the connection without a response"));
}

}  // namespace barnabas::client
