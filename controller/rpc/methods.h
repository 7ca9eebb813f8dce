// Converts between the RPCs of proto/admin_service.proto and the AdminRequest and AdminAnswer that
// handlers use. The descriptors are the table: the RPC FooBar is the operation `foo_bar`.

#pragma once

#include <absl/status/statusor.h>
#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>

#include "common/limits/request_entries.h"
#include "proto/admin.pb.h"

namespace barnabas::controller {

// Trailing metadata of a failed RPC.
inline constexpr char kErrorCodeTrailer[] = "barnabas-error-code";
inline constexpr char kLeaderTrailer[] = "barnabas-leader";

const google::protobuf::ServiceDescriptor& admin_service();
// The field of AdminRequest.kind that a unary RPC fills; nullptr if there is none.
const google::protobuf::FieldDescriptor* operation_of(const std::string& method);

// kUnimplemented: no such RPC. kInvalidArgument: `bytes` are not its request message.
absl::StatusOr<proto::AdminRequest> request_of_rpc(const std::string& method,
                                                   std::string_view bytes,
                                                   size_t max_entries = kMaxRequestEntries);
// The RPC's response message. An error of the whole request, or of every item of a batch, becomes
// a status with the trailers as its payloads. `Call` returns the AdminAnswer as it is.
absl::StatusOr<std::string> response_of_rpc(const std::string& method,
                                            const proto::AdminAnswer& answer);

absl::StatusCode status_code_of(int32_t kafka_error);

}  // namespace barnabas::controller
