#include "controller/rpc/methods.h"

#include <absl/strings/ascii.h>
#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "common/utf8.h"
#include "controller/rpc/entries.h"
#include "kafka/errors.h"
#include "proto/admin_service.pb.h"

namespace barnabas::controller {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

constexpr char kCallMethod[] = "Call";

// The file has a service and no message, so only this reference makes the linker include it.
const void* volatile service_descriptor = &descriptor_table_proto_2fadmin_5fservice_2eproto;

const FieldDescriptor* error_field_of(const google::protobuf::Descriptor& type) {
  const FieldDescriptor* field = type.FindFieldByName("error");
  return field != nullptr && field->message_type() == proto::Error::descriptor() ? field : nullptr;
}

// The first item's error, if the response lists items and all of them failed. Items are the
// elements of the first field. A list named `refused` omits the items that succeeded.
const proto::Error* error_of_all_items(const Message& response) {
  const google::protobuf::Descriptor& type = *response.GetDescriptor();
  if (type.field_count() == 0) return nullptr;
  const FieldDescriptor& items = *type.field(0);
  if (!items.is_repeated() || items.message_type() == nullptr || items.name() == "refused") {
    return nullptr;
  }
  const FieldDescriptor* error_field = error_field_of(*items.message_type());
  if (error_field == nullptr) return nullptr;
  const proto::Error* first = nullptr;
  for (int i = 0; i < response.GetReflection()->FieldSize(response, &items); ++i) {
    const Message& item = response.GetReflection()->GetRepeatedMessage(response, &items, i);
    const auto* error = google::protobuf::DynamicCastToGenerated<proto::Error>(
        &item.GetReflection()->GetMessage(item, error_field));
    if (status_code_of(error->code()) == absl::StatusCode::kOk) return nullptr;
    if (first == nullptr) first = error;
  }
  return first;
}

absl::Status status_of(const proto::Error& error, const proto::LeaderHint& leader) {
  const auto code = static_cast<kafka::ErrorCode>(error.code());
  const bool redirects = code == kafka::ErrorCode::kNotController && !leader.endpoint().empty();
  // gRPC clients reject trailers above 8 KiB, and percent-encoding can triple the message.
  constexpr size_t kMaxMessageBytes = 2000;
  const absl::StatusCode mapped = status_code_of(error.code());
  absl::Status status(
      mapped == absl::StatusCode::kOk ? absl::StatusCode::kFailedPrecondition : mapped,
      absl::StrCat(std::string(kafka::error_name(code)), ": ",
                   std::string(cut_utf8(error.message(), kMaxMessageBytes)),
                   redirects ? " The active controller is " + leader.endpoint() + "." : ""));
  status.SetPayload(kErrorCodeTrailer, absl::Cord(absl::StrCat(error.code())));
  if (redirects) status.SetPayload(kLeaderTrailer, absl::Cord(leader.endpoint()));
  return status;
}

}  // namespace

const google::protobuf::ServiceDescriptor& admin_service() {
  static_cast<void>(service_descriptor);
  static const auto* const kService =
      CHECK_NOTNULL(google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(
          "barnabas.AdminService"));
  return *kService;
}

const FieldDescriptor* operation_of(const std::string& method) {
  const google::protobuf::MethodDescriptor* rpc = admin_service().FindMethodByName(method);
  if (rpc == nullptr || rpc->server_streaming()) return nullptr;
  std::string name = method;
  name[0] = absl::ascii_tolower(static_cast<unsigned char>(name[0]));
  const FieldDescriptor* field = proto::AdminRequest::descriptor()->FindFieldByCamelcaseName(name);
  return field != nullptr && field->message_type() == rpc->input_type() ? field : nullptr;
}

absl::StatusOr<proto::AdminRequest> request_of_rpc(const std::string& method,
                                                   std::string_view bytes, size_t max_entries) {
  proto::AdminRequest request;
  Message* target = &request;
  if (method != kCallMethod) {
    const FieldDescriptor* operation = operation_of(method);
    if (operation == nullptr) return absl::UnimplementedError("the admin service has no such RPC");
    target = proto::AdminRequest::GetReflection()->MutableMessage(&request, operation);
  }
  if (has_more_entries_than(max_entries, *target->GetDescriptor(), bytes)) {
    return absl::InvalidArgumentError(absl::StrCat("the request has more than ", max_entries,
                                                   " entries, or is not a valid ",
                                                   target->GetDescriptor()->name()));
  }
  if (!target->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::InvalidArgumentError(
        absl::StrCat("the request is not a valid ", target->GetDescriptor()->name()));
  }
  if (method != kCallMethod && request.has_create_topics()) {
    // An absent field reads as 0. `Call` still refuses that, since the CLI passes on a typed 0.
    for (proto::NewTopic& topic : *request.mutable_create_topics()->mutable_topics()) {
      if (topic.partitions() == 0) topic.set_partitions(-1);
      if (topic.replication_factor() == 0) topic.set_replication_factor(-1);
    }
  }
  return request;
}

absl::StatusOr<std::string> response_of_rpc(const std::string& method,
                                            const proto::AdminAnswer& answer) {
  if (method == kCallMethod) return answer.SerializeAsString();
  if (answer.error().code() != 0) return status_of(answer.error(), answer.leader());
  const FieldDescriptor* field =
      proto::AdminAnswer::descriptor()->FindFieldByNumber(answer.kind_case());
  if (field == nullptr ||
      field->message_type() != admin_service().FindMethodByName(method)->output_type()) {
    return absl::InternalError(
        absl::StrCat("the handler of ", method, " returned the wrong type of response"));
  }
  const Message& response = proto::AdminAnswer::GetReflection()->GetMessage(answer, field);
  if (const proto::Error* error = error_of_all_items(response)) return status_of(*error, {});
  return response.SerializeAsString();
}

absl::StatusCode status_code_of(int32_t kafka_error) {
  using absl::StatusCode;
  using enum kafka::ErrorCode;
  switch (static_cast<kafka::ErrorCode>(kafka_error)) {
    case kNone:
    case kElectionNotNeeded:
      return StatusCode::kOk;
    case kInvalidTopicException:
    case kInvalidPartitions:
    case kInvalidReplicationFactor:
    case kInvalidReplicaAssignment:
    case kInvalidConfig:
    case kInvalidRequest:
    case kInvalidUpdateVersion:
    case kInvalidVoterKey:
    case kUnsupportedSaslMechanism:
    case kUnacceptableCredential:
      return StatusCode::kInvalidArgument;
    case kUnknownTopicOrPartition:
    case kUnknownTopicId:
    case kBrokerIdNotRegistered:
    case kUnknownControllerId:
    case kVoterNotFound:
    case kResourceNotFound:
    case kNoReassignmentInProgress:
      return StatusCode::kNotFound;
    case kTopicAlreadyExists:
    case kDuplicateVoter:
    case kDuplicateResource:
      return StatusCode::kAlreadyExists;
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
    case kTransactionalIdAuthorizationFailed:
      return StatusCode::kPermissionDenied;
    case kSaslAuthenticationFailed:
      return StatusCode::kUnauthenticated;
    case kNotController:
      return StatusCode::kUnavailable;
    case kRequestTimedOut:
      return StatusCode::kDeadlineExceeded;
    case kThrottlingQuotaExceeded:
      return StatusCode::kResourceExhausted;
    case kUnknownServerError:
      return StatusCode::kInternal;
    default:
      return StatusCode::kFailedPrecondition;
  }
}

}  // namespace barnabas::controller
