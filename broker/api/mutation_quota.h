// controller_mutation_rate: limits the partitions that a client creates and deletes (KIP-599).

#pragma once

#include "broker/api/request.h"
#include "broker/api/services.h"
#include "proto/admin.pb.h"

namespace barnabas::api {

// Charges the partitions of `message`. Returns false if the client is over its quota and
// `may_refuse`. An older client's request is carried out, and its connection is muted afterwards.
bool admit_mutations(Services& services, const Request& request, const proto::AdminRequest& message,
                     bool may_refuse);
// The same for topics that a Metadata request would create. False: create none.
bool admit_auto_creation(Services& services, const ConnectionFacts& connection, size_t topics);

}  // namespace barnabas::api
