// The JSON of `barnabas client` and of the console's pages on clients.

#pragma once

#include "client/clients/activity.h"
#include "client/text/json.h"

namespace barnabas::client {

Json client_summary_json(const ClientActivity& client);
// The summary, and the totals, brokers, telemetry and findings. `client` is one of `list`.
Json client_details_json(const ClientActivity& client, const ClientList& list);
// The fields `complete`, `gaps` and `subscriptions`.
Json client_list_state_json(const ClientList& list);

}  // namespace barnabas::client
