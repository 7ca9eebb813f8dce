// Sends Kafka requests to one cluster over a Channel. It never retries, and does not ask a broker
// again that has failed to respond, so a sick broker costs one timeout.

#pragma once

#include <absl/functional/function_ref.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/mirror/verify/channel.h"

namespace barnabas::cli::verify {

class Reader {
 public:
  explicit Reader(Channel& channel) : channel_(channel) {}

  // Finds the brokers. The other methods need it.
  Result<void> connect();
  const std::string& cluster_id() const { return cluster_id_; }
  const std::vector<int32_t>& brokers() const { return brokers_; }
  // One that responds, if any does.
  int32_t any();

  // The newest one in `wanted` that the broker serves.
  Result<int16_t> version(int32_t broker, int16_t api_key, client::Versions wanted);

  // Calls `visit(index, response)` for each request. The response is valid during that call.
  template <class Request, class Visit>
  Result<void> ask_each(int32_t broker, int16_t version, const std::vector<Request>& requests,
                        Visit visit) {
    return exchange(
        broker, Request::kApiKey, version, requests.size(),
        [&](size_t i, kafka::MessageWriter& out) { return requests[i].write(out, version); },
        [&](size_t i, ByteReader& in) {
          typename Request::ResponseType response;
          absl::Status status = response.read(in, version);
          if (status.ok()) visit(i, response);
          return status;
        });
  }

  // Calls `visit(response)`.
  template <class Request, class Visit>
  Result<void> ask(int32_t broker, client::Versions wanted, const Request& request, Visit visit) {
    TRY_ASSIGN(const auto chosen, version(broker, Request::kApiKey, wanted));
    return ask_each(broker, chosen, std::vector<Request>{request},
                    [&](size_t, const auto& response) { visit(response); });
  }

  // The same, for a fact that stays unknown after a failure.
  template <class Request, class Visit>
  void try_ask(int32_t broker, client::Versions wanted, const Request& request, Visit visit) {
    static_cast<void>(ask(broker, wanted, request, visit));
  }

 private:
  Result<void> exchange(int32_t broker, int16_t api_key, int16_t version, size_t count,
                        absl::FunctionRef<absl::Status(size_t, kafka::MessageWriter&)> write,
                        absl::FunctionRef<absl::Status(size_t, ByteReader&)> read);

  Channel& channel_;
  std::string cluster_id_;
  std::vector<int32_t> brokers_;
  std::map<int32_t, std::map<int16_t, client::Versions>> apis_;
  std::map<int32_t, client::Problem> silent_;
};

}  // namespace barnabas::cli::verify
