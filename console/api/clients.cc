// The list of clients, the busiest first, and the details of those with one client id.

#include <absl/strings/str_join.h>

#include <algorithm>

#include "client/clients/ask_brokers.h"
#include "client/clients/client_json.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

client::ClientQuery client_query_of(Params& params) {
  const auto filter = [&](const char* name) -> std::optional<std::string> {
    if (!params.has(name)) return std::nullopt;
    return params.text(name);
  };
  return {.user = filter("user"), .host = filter("host")};
}

bool client_matches(const Paging& paging, const client::ClientActivity& one) {
  const proto::ClientView& identity = one.identity();
  const auto matches = [&](const std::string& text) { return paging.matches(text); };
  return matches(identity.client_id()) || matches(identity.user()) || matches(identity.host()) ||
         matches(client::software_text(identity)) || std::ranges::any_of(one.groups, matches) ||
         std::ranges::any_of(one.topics, matches, &client::TopicActivity::name);
}

Json client_page_state(const client::ClientList& list) {
  Json state = client::client_list_state_json(list);
  state["missing"] =
      absl::StrJoin(list.gaps, "; ",
                    [](std::string* out, const client::ClientListGap& gap) { *out += gap.text; });
  return state;
}

}  // namespace

client::Result<std::string> list_clients(Call& call) {
  Paging paging(call.params);
  const client::ClientQuery query = client_query_of(call.params);
  TRY(call.params.result());
  TRY_ASSIGN(auto list, client::ask_for_clients(call.brokers.pool(), query));
  std::vector<client::ClientActivity>& clients = list.clients;
  std::erase_if(clients, [&](const auto& one) { return !client_matches(paging, one); });
  std::vector<Json> rows;
  for (const client::ClientActivity& one : paging.select(clients)) {
    rows.push_back(client::client_summary_json(one));
  }
  return paging.json(rows, client_page_state(list));
}

client::Result<std::string> describe_client(Call& call) {
  Paging paging(call.params);
  client::ClientQuery query = client_query_of(call.params);
  const std::string id = call.params.text("client_id");  // may be empty
  TRY(call.params.result());
  query.client_id = id;
  query.metric_prefixes = {""};
  TRY_ASSIGN(auto list, client::ask_for_clients(call.brokers.pool(), query));
  if (list.clients.empty()) return client::no_such_client(id, list);
  std::vector<Json> rows;
  for (const client::ClientActivity& one : paging.select(list.clients)) {
    rows.push_back(client::client_details_json(one, list));
  }
  return paging.json(rows, client_page_state(list));
}

}  // namespace barnabas::console
