// The client ids by which a broker at its connection limit tells other brokers from clients. An id
// is only a claim: the connection also needs a broker's rights.

#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "kafka/messages/api_versions.h"

namespace barnabas::peer {

// Of an ApiVersions request whose only purpose is to introduce its connection.
inline constexpr std::string_view kGreetingClientId = "barnabas-peer";

// Links with other ids need no entry here, because KafkaClient sends a greeting first.
inline bool is_broker_client_id(std::string_view id) {
  constexpr std::array<std::string_view, 7> kIds = {
      kGreetingClientId,       "barnabas-broker", "barnabas-replica", "barnabas-throttled-replica",
      "barnabas-transactions", "barnabas-repair", "barnabas-lag"};
  return std::ranges::find(kIds, id) != kIds.end();
}

// Other ApiVersions requests do not count: a mirror in another cluster begins with one too.
inline bool introduces_broker(int16_t api_key, std::string_view client_id) {
  return api_key == kafka::ApiVersionsRequest::kApiKey ? client_id == kGreetingClientId
                                                       : is_broker_client_id(client_id);
}

}  // namespace barnabas::peer
