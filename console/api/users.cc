// The lists of users, ACLs and quotas.

#include <algorithm>

#include "client/acls/cluster_acls.h"
#include "client/acls/selection.h"
#include "client/operations/quotas.h"
#include "client/text/message_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {

client::Result<std::string> list_users(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  proto::AdminRequest request;
  request.mutable_describe_users();
  TRY_ASSIGN(const auto answer, call.controllers.call(std::move(request), "list users"));
  std::vector<const proto::UserView*> users;
  for (const proto::UserView& user : answer.describe_users().users()) {
    if (paging.matches(user.name())) users.push_back(&user);
  }
  std::ranges::sort(users, [](const auto* a, const auto* b) { return a->name() < b->name(); });
  std::vector<Json> rows;
  for (const proto::UserView* user : paging.select(users))
    rows.push_back(client::message_json(*user));
  return paging.json(rows);
}

client::Result<std::string> list_acls(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(auto stored, client::read_acls(call.controllers, {}));
  std::vector<acl::Acl>& acls = stored.acls;
  std::erase_if(acls, [&](const acl::Acl& one) {
    return !paging.matches(one.principal) && !paging.matches(one.name);
  });
  std::vector<Json> rows;
  for (const acl::Acl& one : paging.select(acls)) rows.push_back(client::acl_json(one));
  const AuthorizerConfig& config = stored.controller;
  return paging.json(rows,
                     {{"enforced", config.enabled},
                      {"allow_everyone_if_no_acl_found", config.allow_everyone_if_no_acl_found},
                      {"super_users", config.super_users}});
}

client::Result<std::string> list_quotas(Call& call) {
  Paging paging(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(const auto quotas, client::describe_quotas(call.controllers));
  const auto matches = [&](const proto::QuotaEntityPart& part) {
    return paging.matches(part.name());
  };
  std::vector<const proto::EntityQuotas*> entities;
  for (const proto::EntityQuotas& one : quotas.entities()) {
    if (std::any_of(one.entity().begin(), one.entity().end(), matches)) entities.push_back(&one);
  }
  std::vector<Json> rows;
  for (const auto* one : paging.select(entities)) rows.push_back(client::message_json(*one));
  return paging.json(rows);
}

}  // namespace barnabas::console
