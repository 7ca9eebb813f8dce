#include "security/acl/authorizer.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "common/metrics/metrics.h"
#include "security/acl/acl_set.h"

namespace barnabas::acl {
namespace {

constexpr std::string_view kNodePrefix = "Node:";

Verdict verdict_of(const AuthorizerConfig& config, const Match& match) {
  if (match.deny != nullptr) return {false, Reason::kAcl, match.deny};
  if (match.allow != nullptr) return {true, Reason::kAcl, match.allow};
  if (match.covered) return {false, Reason::kNoMatchingAcl};
  return {config.allow_everyone_if_no_acl_found, Reason::kNoAclOnResource};
}

}  // namespace

Verdict decide(const AuthorizerConfig& config, const AclSet* acls, const Action& action) {
  if (config.super_users.contains(action.principal)) return {true, Reason::kSuperUser};
  if (acls == nullptr) return {false, Reason::kNotLoaded};
  return verdict_of(config, acls->match(action));
}

std::string to_string(const Verdict& verdict) {
  switch (verdict.reason) {
    case Reason::kSuperUser:
      return "the principal is in super.users";
    case Reason::kNotLoaded:
      return "the ACLs have not loaded yet";
    case Reason::kAcl:
      return to_string(*verdict.acl);
    case Reason::kNoMatchingAcl:
      return "the resource has ACLs, and none of them allows this";
    case Reason::kNoAclOnResource:
      break;
  }
  return std::string("the resource has no ACL, and allow.everyone.if.no.acl.found is ") +
         (verdict.allowed ? "true" : "false");
}

std::string denial_message(std::string_view principal, Operation operation, Resource resource) {
  return absl::StrCat("Authorization failed: ", std::string(principal), " is not allowed ",
                      std::string(name_of(operation)), " on this ", std::string(name_of(resource)),
                      ".");
}

std::string forwarded_name(const Principal& principal) {
  if (!principal.node.has_value()) return principal.name;
  return absl::StrCat(std::string(kNodePrefix), *principal.node);
}

Principal forwarded_principal(const std::string& name) {
  int32_t node = 0;
  if (name.starts_with(kNodePrefix) && absl::SimpleAtoi(name.substr(kNodePrefix.size()), &node)) {
    return {name, node};
  }
  return {name, std::nullopt};
}

std::unique_ptr<Authorizer> Authorizer::make(const AuthorizerConfig& config, AuditLog& audit) {
  return config.enabled ? std::make_unique<Authorizer>(config, audit) : nullptr;
}

void Authorizer::publish(std::shared_ptr<const AclSet> acls) {
  const MutexLock lock(mutex_);
  acls_.swap(acls);  // the old set is freed after unlocking
  has_named_denials_ = acls_ != nullptr && acls_->has_named_denials();
  loaded_.store(true, std::memory_order_release);
}

bool Authorizer::is_revoked_node(const Principal& principal, std::string_view host) const {
  return principal.node.has_value() && has_named_denials_ &&
         !config_.super_users.contains(principal.name) &&
         acls()->denies_by_name(principal.name, host);
}

std::shared_ptr<const AclSet> Authorizer::acls() const {
  const MutexLock lock(mutex_);
  return acls_;
}

void Authorizer::collect(const Authorizer* authorizer, Exposition& into) {
  const bool enabled = authorizer != nullptr;
  const std::shared_ptr<const AclSet> acls = enabled ? authorizer->acls() : nullptr;
  into.gauge("barnabas_authorizer_enabled", "1 if this node enforces ACLs", enabled ? 1 : 0);
  into.gauge("barnabas_acls", "ACLs that this node enforces",
             acls == nullptr ? 0 : static_cast<double>(acls->size()));
  for (const Resource resource :
       {Resource::kTopic, Resource::kGroup, Resource::kCluster, Resource::kTransactionalId}) {
    const uint64_t count = enabled ? authorizer->denials_[static_cast<size_t>(resource)].load() : 0;
    into.counter("barnabas_authorization_denials_total", "Operations that the authorizer denied",
                 count, {{"resource_type", std::string(name_of(resource))}});
  }
  into.counter("barnabas_cluster_action_denials_total",
               "Requests between brokers, such as replica fetches, that the authorizer denied",
               enabled ? static_cast<double>(authorizer->cluster_action_denials_.load()) : 0);
}

void Access::bind(Authorizer& authorizer, const Principal& principal, std::string_view host,
                  std::string_view listener, std::string_view api) {
  if (principal.node.has_value() || authorizer.config_.super_users.contains(principal.name)) return;
  authorizer_ = &authorizer;
  acls_ = authorizer.acls();
  source_ = {principal.name, host, listener, api};
}

bool Access::evaluate(Operation operation, Resource resource, std::string_view name,
                      bool audited) const {
  Verdict verdict;
  if (acls_ != nullptr) {
    verdict =
        verdict_of(authorizer_->config_,
                   acls_->match({source_.principal, source_.host, operation, resource, name}));
  }
  if (verdict.allowed || !audited) return verdict.allowed;
  ++authorizer_->denials_[static_cast<size_t>(resource)];
  if (operation == Operation::kClusterAction) ++authorizer_->cluster_action_denials_;
  authorizer_->audit_.record(AuditKind::kDenied, source_,
                             {{"operation", name_of(operation)},
                              {"resource_type", name_of(resource)},
                              {"resource", name},
                              {"rule", to_string(verdict)}});
  return false;
}

bool Access::allows_any(Operation operation, Resource resource) const {
  if (unrestricted()) return true;
  if (acls_ == nullptr) return false;
  const Match match = acls_->match_any_name({source_.principal, source_.host, operation, resource});
  return verdict_of(authorizer_->config_, match).allowed;
}

int32_t Access::operations(Resource resource, std::string_view name) const {
  int32_t bits = 0;
  for (const Operation operation : operations_of(resource)) {
    if (allows(operation, resource, name)) bits |= int32_t{1} << static_cast<int>(operation);
  }
  return bits;
}

}  // namespace barnabas::acl
