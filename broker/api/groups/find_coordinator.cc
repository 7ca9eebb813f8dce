// FindCoordinator (10): the leader of the partition that stores a group in __consumer_offsets, or a
// transactional id in __transaction_state. The first request creates the topic and waits for it.

#include "kafka/messages/find_coordinator.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/addresses.h"
#include "broker/api/table.h"
#include "broker/group/coordinator.h"
#include "broker/transaction/service/service.h"
#include "common/topic_names.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using kafka::FindCoordinatorRequest;
using kafka::FindCoordinatorResponse;

constexpr int8_t kGroup = 0;
constexpr int8_t kTransaction = 1;

struct Found {
  ErrorCode error = ErrorCode::kNone;
  std::string message = {};
  int32_t node = -1;
  std::string host = {};
  int32_t port = -1;
};

class FindCall : public AsyncCall<FindCall> {
 public:
  using AsyncCall::AsyncCall;

  void run();

 private:
  bool many() const { return request_.version >= 4; }
  std::string_view topic() const {
    return message_.key_type == kGroup ? kOffsetsTopic : kTransactionStateTopic;
  }
  // Why there is no coordinator for this key type; empty if there is one.
  // The key's coordinator, or an error, as while the internal topic is being created.
  bool has_known_key_type() const {
    return message_.key_type == kGroup || message_.key_type == kTransaction;
  }
  Found find(const metadata::Image& image, std::string_view key) const;
  void answer();

  FindCoordinatorRequest message_;
  std::vector<std::string_view> keys_;
};

Found FindCall::find(const metadata::Image& image, std::string_view key) const {
  if (!has_known_key_type()) {
    return {ErrorCode::kInvalidRequest,
            absl::StrCat("the key type is ", static_cast<int>(message_.key_type),
                         "; it can be 0 (a group) or 1 (a transactional id)")};
  }
  const coordinator::Place place = coordinator::place_of(image, topic(), key);
  if (place.error != ErrorCode::kNone) {
    const std::string name(topic());
    const std::string why = place.topic_exists
                                ? "the key's partition of " + name + " has no leader now"
                                : name + " is being created";
    return {place.error, why + "; retry in a moment"};
  }
  const metadata::BrokerImage* leader = image.broker(place.leader);
  const auto address = leader == nullptr
                           ? std::nullopt
                           : address_for(image, *leader, *request_.connection, services_.options);
  if (!address.has_value()) {
    return {ErrorCode::kCoordinatorNotAvailable,
            absl::StrCat("broker ", place.leader.value(), " is the coordinator, and has ",
                         "no listener ", request_.connection->listener)};
  }
  return {.node = place.leader.value(), .host = address->host, .port = address->port};
}

void FindCall::run() {
  if (!decode(request_, message_, responder_)) return;
  if (many()) {
    keys_ = message_.coordinator_keys;
  } else {
    keys_ = {message_.key};
  }
  bool missing = false;
  if (!keys_.empty()) {
    services_.session.with_image([&](const metadata::Image& image) {
      missing = has_known_key_type() && image.topic_by_name(topic()) == nullptr;
    });
  }
  if (!missing || (message_.key_type == kTransaction && services_.transactions == nullptr))
    return answer();
  coordinator::InternalTopic& internal =
      message_.key_type == kGroup ? services_.groups.offsets_topic()
                                  : services_.transactions->coordinator().internal_topic();
  internal.create(*request_.connection->loop, [self = shared_from_this()] { self->answer(); });
}

void FindCall::answer() {
  std::vector<Found> found;
  services_.session.with_image([&](const metadata::Image& image) {
    for (std::string_view key : keys_) found.push_back(find(image, key));
  });
  FindCoordinatorResponse response;
  ErrorCode first = ErrorCode::kNone;
  for (size_t i = 0; i < found.size(); ++i) {
    const Found& one = found[i];
    if (first == ErrorCode::kNone) first = one.error;
    const auto write = [&](auto& out) {
      out.node_id = one.node;
      out.host = one.host;
      out.port = one.port;
      out.error_code = code(one.error);
      out.error_message = one.message;
    };
    if (many()) {
      write(response.coordinators.emplace_back());
      response.coordinators.back().key = keys_[i];
    } else {
      write(response);
    }
  }
  responder_.send(response, code(first));
}

}  // namespace

void handle_find_coordinator(Services& services, Request request, Responder responder) {
  std::make_shared<FindCall>(services, std::move(request), std::move(responder))->run();
}

}  // namespace barnabas::api
