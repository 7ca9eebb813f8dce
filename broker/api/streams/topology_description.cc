// StreamsGroupTopologyDescriptionUpdate (93). Kafka stores descriptions only through a Java plugin.
// Like a Kafka broker without one, this broker never asks a member for a description.

#include <utility>

#include "broker/api/table.h"
#include "kafka/messages/streams_group_topology_description_update.h"

namespace barnabas::api {

void handle_topology_description(Services& /*services*/, Request request, Responder responder) {
  kafka::StreamsGroupTopologyDescriptionUpdateRequest message;
  if (!decode(request, message, responder)) return;
  responder.send_error<kafka::StreamsGroupTopologyDescriptionUpdateResponse>(
      kafka::ErrorCode::kUnsupportedVersion, "This broker stores no topology descriptions.");
}

}  // namespace barnabas::api
