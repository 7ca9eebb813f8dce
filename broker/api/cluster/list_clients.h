// The list of this broker's clients (kafka/extensions/client_list.h). It needs Describe on the
// cluster, and shows only the topics and groups that the caller may describe.

#pragma once

#include <string>
#include <string_view>

#include "broker/api/request.h"
#include "broker/api/services.h"

namespace barnabas::api {

inline constexpr int32_t kMaxListedClients = 2000;
inline constexpr size_t kMaxClientListBytes = size_t{4} << 20;
inline constexpr size_t kMaxClientQueryBytes = 4096;

// Takes a ListClientsRequest and returns a ListClientsAnswer, both encoded.
std::string list_clients(const Services& services, const Request& request, std::string_view query);

}  // namespace barnabas::api
