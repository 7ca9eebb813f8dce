// Sends a client's read-only requests to a mirror's source (kafka/extensions/source_relay.h).

#pragma once

#include <absl/functional/any_invocable.h>

#include <string>
#include <type_traits>

#include "common/utf8.h"
#include "kafka/errors.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_fetch.h"
#include "metadata/values/mirror_link.h"
#include "proto/admin.pb.h"

namespace barnabas::api {

class SourceRelay {
 public:
  using Done = absl::AnyInvocable<void(proto::SourceRelayAnswer)>;

  virtual ~SourceRelay() = default;
  // Thread-safe. `request` is authorized and valid. `done` runs at most once, on any thread.
  virtual void send(metadata::MirrorLink link, proto::SourceRelayRequest request, Done done) = 0;
};

inline proto::SourceRelayAnswer source_relay_error(kafka::ErrorCode error,
                                                   const std::string& message) {
  proto::SourceRelayAnswer answer;
  answer.mutable_error()->set_code(static_cast<int32_t>(error));
  answer.mutable_error()->set_message(readable_utf8(message));
  return answer;
}

// Calls `visit(std::type_identity<Request>())` for the API. Returns false if it is not relayed.
template <class Visit>
bool visit_relayed_api(int32_t api_key, Visit visit) {
  const auto among = [&]<class... Requests>() {
    return ((Requests::kApiKey == api_key && (visit(std::type_identity<Requests>()), true)) || ...);
  };
  return among.template
  operator()<kafka::ApiVersionsRequest, kafka::MetadataRequest, kafka::ListOffsetsRequest,
             kafka::FetchRequest, kafka::ListGroupsRequest, kafka::FindCoordinatorRequest,
             kafka::OffsetFetchRequest, kafka::DescribeShareGroupOffsetsRequest,
             kafka::DescribeConfigsRequest, kafka::DescribeAclsRequest>();
}

}  // namespace barnabas::api
