// Decides whether a principal may do something, like Kafka's StandardAuthorizer:
//
//   1. A super user is allowed. So is a node that has proved its identity with a certificate,
//      until a Deny revokes it (AclSet::denies_by_name).
//   2. Until the ACLs have loaded, every other principal is refused.
//   3. A matching Deny denies. Otherwise a matching Allow allows.
//   4. Otherwise the request is denied, unless allow.everyone.if.no.acl.found is set and no ACL at
//      all applies to the resource.

#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/audit_log.h"
#include "common/config/access_config.h"
#include "common/mutex.h"
#include "common/principal.h"
#include "security/acl/acl.h"

namespace barnabas::acl {

class AclSet;
struct Action;

enum class Reason { kSuperUser, kNotLoaded, kAcl, kNoMatchingAcl, kNoAclOnResource };

struct Verdict {
  bool allowed = false;
  Reason reason = Reason::kNotLoaded;
  const Acl* acl = nullptr;  // with kAcl: the one that decided
};

// `acls` is null until they have loaded.
Verdict decide(const AuthorizerConfig& config, const AclSet* acls, const Action& action);
// The deciding rule, as a phrase. The ACL's texts are not escaped.
std::string to_string(const Verdict& verdict);

// For a response. It does not name the resource, so it is the same for all entries of a request.
std::string denial_message(std::string_view principal, Operation operation, Resource resource);

// A principal as the text in a request to a controller, and back. A node is "Node:ID", which no
// login or certificate maps to: their principals all have the type User.
std::string forwarded_name(const Principal& principal);
Principal forwarded_principal(const std::string& name);

// One per daemon that has authorizer.class.name. Thread-safe.
class Authorizer {
 public:
  Authorizer(AuthorizerConfig config, AuditLog& audit)
      : config_(std::move(config)), audit_(audit) {}
  // nullptr if the config has no authorizer.
  static std::unique_ptr<Authorizer> make(const AuthorizerConfig& config, AuditLog& audit);

  // The first call marks the ACLs as loaded. The set must not change afterwards.
  void publish(std::shared_ptr<const AclSet> acls);
  std::shared_ptr<const AclSet> acls() const;  // null until loaded
  bool loaded() const { return loaded_.load(std::memory_order_acquire); }
  const AuthorizerConfig& config() const { return config_; }
  // Whether this is a node that a Deny revokes. It is then to be treated as any other client.
  bool is_revoked_node(const Principal& principal, std::string_view host) const;

  // `authorizer` may be null: a daemon has the same metrics with and without one.
  static void collect(const Authorizer* authorizer, Exposition& into);

 private:
  friend class Access;

  const AuthorizerConfig config_;
  AuditLog& audit_;
  mutable Mutex mutex_;
  std::shared_ptr<const AclSet> acls_ GUARDED_BY(mutex_);
  std::atomic<bool> loaded_{false};
  std::atomic<bool> has_named_denials_{false};  // spares the requests of nodes the lock
  std::array<std::atomic<uint64_t>, static_cast<size_t>(Resource::kUser) + 1> denials_{};
  std::atomic<uint64_t> cluster_action_denials_{0};
};

// The permissions of one request's caller, by the ACLs at the time of construction. It borrows the
// principal and the other texts.
class Access {
 public:
  // Allows everything if `authorizer` is null.
  Access(Authorizer* authorizer, const Principal& principal, std::string_view host,
         std::string_view listener, std::string_view api) {
    if (authorizer != nullptr) bind(*authorizer, principal, host, listener, api);
  }

  bool unrestricted() const { return authorizer_ == nullptr; }
  // If false, everything is denied, and the caller should get a retriable error.
  bool ready() const { return unrestricted() || acls_ != nullptr; }

  // For a resource that the request names: a denial is counted and goes to the audit log.
  bool check(Operation operation, Resource resource, std::string_view name = kClusterName) const {
    return unrestricted() || evaluate(operation, resource, name, /*audited=*/true);
  }
  // For filtering a list, and for the first of two sufficient permissions: a denial leaves no
  // trace.
  bool allows(Operation operation, Resource resource, std::string_view name = kClusterName) const {
    return unrestricted() || evaluate(operation, resource, name, /*audited=*/false);
  }
  // Whether the operation is allowed on at least one resource of this type.
  bool allows_any(Operation operation, Resource resource) const;
  // The "authorized operations" of Kafka's responses: bit N is set if operation N is allowed.
  int32_t operations(Resource resource, std::string_view name = kClusterName) const;

 private:
  void bind(Authorizer& authorizer, const Principal& principal, std::string_view host,
            std::string_view listener, std::string_view api);
  bool evaluate(Operation operation, Resource resource, std::string_view name, bool audited) const;

  Authorizer* authorizer_ = nullptr;
  std::shared_ptr<const AclSet> acls_;
  AuditSource source_;
};

}  // namespace barnabas::acl
