#include "cli/commands/doctor/doctor_acls.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "kafka/messages/describe_configs.h"
#include "metadata/image.h"
#include "security/acl/host.h"

namespace barnabas::cli {
namespace {

std::string broker_list(const std::vector<int32_t>& ids) {
  return absl::StrCat(ids.size() == 1 ? "broker " : "brokers ", absl::StrJoin(ids, ", "));
}

bool decide_alike(const AuthorizerConfig& a, const AuthorizerConfig& b) {
  return a.super_users == b.super_users &&
         a.allow_everyone_if_no_acl_found == b.allow_everyone_if_no_acl_found;
}

void advise_stored_acls(const client::StoredAcls& stored, bool enforced, std::vector<Advice>& out) {
  if (enforced && !stored.controller.enabled) {
    out.push_back({"the controllers do not enforce ACLs",
                   "anyone who can use a controller's admin API can change topics and ACLs",
                   "set authorizer.class.name and super.users on the controllers too, or keep "
                   "their port private"});
  }
  const auto named = std::ranges::find_if(
      stored.acls, [](const acl::Acl& one) { return !acl::can_match_an_address(one.host); });
  if (named != stored.acls.end()) {
    out.push_back({absl::StrCat("this ACL never matches: ", to_string(*named)),
                   "its host is not an IP address or network, and names are not resolved",
                   "replace it; barnabas acl list shows all hosts"});
  }
}

}  // namespace

std::optional<client::BrokerAccess> ask_broker_access(client::Connection& broker, int32_t node,
                                                      client::Deadline deadline) {
  const std::string name = std::to_string(node);
  kafka::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(metadata::ResourceType::kBroker);
  resource.resource_name = name;
  resource.configuration_keys.reset();
  const auto received = broker.call<kafka::DescribeConfigsResponse>(request, deadline);
  if (!received.ok() || received->body.results.empty() ||
      client::error_of(received->body.results[0]) != kafka::ErrorCode::kNone) {
    return std::nullopt;
  }
  std::map<std::string, std::string> settings;
  for (const auto& config : received->body.results[0].configs) {
    settings.emplace(config.name, config.value.value_or(""));
  }
  return client::broker_access(settings);
}

AclFindings advise_acls(const std::map<int32_t, client::BrokerAccess>& brokers,
                        const client::StoredAcls* stored) {
  AclFindings out;
  const acl::AclSet acls = stored == nullptr ? acl::AclSet() : stored->as_set();
  std::vector<int32_t> open;
  std::vector<int32_t> refusing;
  std::vector<int32_t> lax;
  const AuthorizerConfig* enforcing = nullptr;
  bool differ = false;
  for (const auto& [id, broker] : brokers) {
    if (!broker.authorizer.enabled) {
      open.push_back(id);
      continue;
    }
    differ |= enforcing != nullptr && !decide_alike(*enforcing, broker.authorizer);
    if (!broker.authorizer.strict) lax.push_back(id);
    enforcing = &broker.authorizer;
    if (stored != nullptr && broker.denies_replication(acls)) refusing.push_back(id);
  }
  if (!open.empty() && (enforcing != nullptr || acls.size() > 0)) {
    out.warnings.push_back({absl::StrCat("ACLs are not enforced on ", broker_list(open)),
                            "authorizer.class.name is not set there, so every request is allowed",
                            absl::StrCat("set authorizer.class.name=", kStandardAuthorizer,
                                         " and super.users, and restart")});
  }
  if (stored != nullptr && stored->controller.enabled && enforcing != nullptr) {
    differ |= !decide_alike(*enforcing, stored->controller);
  }
  if (differ) {
    out.warnings.push_back({"the nodes authorize differently",
                            "super.users or allow.everyone.if.no.acl.found differs between them",
                            "give both the same value on every broker and controller"});
  }
  if (!lax.empty()) {
    out.warnings.push_back(
        {absl::StrCat("security.strict is off on ", broker_list(lax)),
         "Write on topic * lets a client damage the internal topics, and any client of a plaintext "
         "listener can act as a broker",
         "read \"Strict mode\" in docs/guide/acls.md, then set security.strict=true on every "
         "node"});
  }
  if (stored != nullptr) advise_stored_acls(*stored, enforcing != nullptr, out.warnings);
  if (!refusing.empty() && brokers.size() > 1) {
    out.failure = Advice{absl::StrCat("replica fetches are denied on ", broker_list(refusing)),
                         "on a plaintext listener the brokers are User:ANONYMOUS, which lacks "
                         "ClusterAction on the cluster",
                         "barnabas acl add ANONYMOUS --cluster --op cluster-action"};
  }
  return out;
}

}  // namespace barnabas::cli
