// Authorizes admin operations and writes the changes among them to the audit log. Calls over gRPC
// and requests that brokers forward both pass it.
//
// The request's `principal` and `client_host` name the caller. A broker's session is trusted to
// fill them in; for a gRPC call the controller overwrites them.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include <functional>
#include <string_view>

#include "common/audit_log.h"
#include "metadata/image.h"
#include "proto/admin.pb.h"
#include "security/acl/authorizer.h"

namespace barnabas::controller {

class AdminGuard {
 public:
  using Answered = absl::AnyInvocable<void(proto::AdminAnswer)>;
  using Execute = absl::FunctionRef<void(const proto::AdminRequest&, Answered)>;

  // `authorizer` is null if everything is allowed.
  AdminGuard(acl::Authorizer* authorizer, AuditLog& audit)
      : authorizer_(authorizer), audit_(audit) {}

  // Whether this controller can decide on the request. If not, the active controller must.
  bool can_decide(const proto::AdminRequest& request, bool active) const;

  // Tells which topics a listing may show to the caller; empty: all.
  std::function<bool(std::string_view)> visible_topics(const proto::AdminRequest& request) const;

  // Refuses the request, or executes its allowed entries and adds errors for the others. `image`
  // resolves topic ids.
  void call(const proto::AdminRequest& request, const metadata::Image& image, Answered answered,
            Execute execute) const;

 private:
  Answered audited(const proto::AdminRequest& request, Answered answered) const;
  Answered with_settings(Answered answered) const;

  acl::Authorizer* const authorizer_;
  AuditLog& audit_;
};

}  // namespace barnabas::controller
