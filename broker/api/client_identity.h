// Connects a request with the broker's table of clients.

#pragma once

#include <string_view>

#include "broker/api/request.h"
#include "broker/clients/account.h"

namespace barnabas::api {

inline clients::Identity identity_of(const Request& request) {
  const ConnectionFacts& from = *request.connection;
  const std::string_view principal = from.principal.name;
  return {.user = clients::kept_text(principal.substr(principal.find(':') + 1)),
          .host = from.peer.host,
          .client_id = clients::kept_text(request.client_id),
          .software = from.software,
          .software_version = from.software_version};
}

// `joins`: the client asks to become a member.
inline void count_group_use(const Request& request, std::string_view group, bool joins) {
  const auto& account = request.connection->account;
  if (account != nullptr) account->used_group(group, joins, request.received);
}

}  // namespace barnabas::api
