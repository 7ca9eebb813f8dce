// A request between its guard and its handler. A guard ends with pass(), pass_allowed() or
// refuse().

#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/access/permissions.h"
#include "broker/api/access_of.h"
#include "kafka/errors.h"

namespace barnabas::api {

// Why a request or one of its entries does not reach the handler.
struct Denial {
  int16_t code = 0;  // 0: it is allowed
  std::string_view message = {};

  explicit operator bool() const { return code != 0; }
  template <class Out>
  void write_to(Out& out) const {
    out.error_code = code;
    if constexpr (requires { out.error_message; }) out.error_message = message;
  }
};

// The name of the topic with this id.
std::optional<std::string> topic_name_of(const Services& services, const Uuid& id);

class GuardedCall {
 public:
  GuardedCall(const Api& api, const ApiPermissions& row, Services& services, acl::Access access,
              Request request, Responder responder);

  const Services& services() const { return services_; }
  // The result and its copies are valid until the response is sent.
  const acl::Access& access() const { return access_; }
  int16_t version() const { return kept_->request.version; }
  // Whether the caller has the row's `or_on_cluster`.
  bool allowed_on_cluster() const { return allowed_on_cluster_; }
  // The row's operation on this type of resource; kUnknown if it has none.
  acl::Operation needed(acl::Resource resource) const;

  // Checks the row's operation on this resource. A denial goes to the audit log.
  Denial check(acl::Resource resource, std::string_view name = acl::kClusterName);
  // Denies an unknown id: the handler might resolve it a moment later, without a check.
  Denial check_topic_id(const Uuid& id);
  // Checks the resources of the whole request: the cluster, the transactional id and the group.
  template <class Message>
  Denial check_request(const Message& message) {
    Denial denial;
    if (needed(acl::Resource::kCluster) != acl::Operation::kUnknown) {
      denial = check(acl::Resource::kCluster);
    }
    if constexpr (requires { message.transactional_id; }) {
      if (!denial) denial = check(acl::Resource::kTransactionalId, message.transactional_id);
    }
    if constexpr (requires { message.group_id; }) {
      if (!denial) denial = check(acl::Resource::kGroup, message.group_id);
    }
    return denial;
  }

  template <class Message>
  bool decode(Message& message) {
    return api::decode(kept_->request, message, responder_);
  }

  // `edit(Response&)` runs on the handler's response.
  template <class Response, class Edit>
  void edit_response(Edit edit) {
    responder_.before_send<Response>([kept = kept_, edit = std::move(edit)](Response& response) {
      edit(response);
      return kept->first_error;
    });
  }

  // Calls `then` once this broker has caught up with the controller's metadata, or has waited
  // kCatchUpTime for that. This object is moved from.
  static constexpr Duration kCatchUpTime = std::chrono::seconds(2);
  void after_catching_up(void (*then)(GuardedCall& call, bool is_current));

  void pass() { api_.handle(services_, kept_->request, std::move(responder_)); }

  template <class Response>
  void refuse(const Response& response, const Denial& denial) {
    responder_.send(response, denial.code);
  }

  // Removes the `entries` that `judge(entry)` denies, and passes `message` to the handler. On the
  // response it calls `edit(response)`, then `add(entry, denial, response)` for each denied entry.
  template <class Response, class Message, class Entry, class Judge, class Add, class Edit>
  void pass_allowed(Message& message, std::vector<Entry>& entries, Judge judge, Add add,
                    Edit edit) {
    std::vector<std::pair<Entry, Denial>> denied;
    for (Entry& entry : std::exchange(entries, {})) {
      if (const Denial denial = judge(entry)) {
        denied.emplace_back(std::move(entry), denial);
      } else {
        entries.push_back(std::move(entry));
      }
    }
    const bool changed = !denied.empty();
    if (changed) kept_->first_error = denied.front().second.code;
    edit_response<Response>([denied = std::move(denied), add, edit](Response& response) {
      edit(response);
      for (const auto& [entry, denial] : denied) add(entry, denial, response);
    });
    if (!changed) return pass();
    // To some handlers an empty list means "all".
    if (entries.empty()) return responder_.send(Response());
    kafka::MessageWriter body;
    const absl::Status written = message.write(body, version());
    pass_rewritten(written, body);
  }
  template <class Response, class Message, class Entry, class Judge, class Add>
  void pass_allowed(Message& message, std::vector<Entry>& entries, Judge judge, Add add) {
    pass_allowed<Response>(message, entries, judge, add, [](Response&) {});
  }

 private:
  // Owns the data that the response borrows.
  struct Kept {
    Request request;
    std::array<std::string, static_cast<size_t>(acl::Resource::kUser) + 1> messages = {};
    int16_t first_error = 0;
  };

  void pass_rewritten(const absl::Status& written, kafka::MessageWriter& body);

  const Api& api_;
  const ApiPermissions& row_;
  Services& services_;
  const acl::Access access_;
  const bool allowed_on_cluster_;
  const std::shared_ptr<Kept> kept_;
  Responder responder_;
};

}  // namespace barnabas::api
