#include "broker/api/cluster/admin_relay.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "broker/api/access_of.h"
#include "broker/api/forwarding.h"
#include "controller/access/admin_guard.h"
#include "controller/access/permissions.h"
#include "controller/rpc/methods.h"
#include "kafka/extensions/admin_relay.h"
#include "kafka/messages/describe_cluster.h"

namespace barnabas::api {
namespace {

using controller::AdminGuard;

proto::AdminAnswer relay_error(kafka::ErrorCode error, const std::string& message) {
  proto::AdminAnswer answer;
  answer.mutable_error()->set_code(code(error));
  answer.mutable_error()->set_message(message);
  return answer;
}

AdminGuard::Answered respond_with_tag(Responder responder) {
  return [responder = std::move(responder)](const proto::AdminAnswer& answer) mutable {
    const std::string bytes = answer.SerializeAsString();
    kafka::DescribeClusterResponse response;
    response.unknown_tags.add({kafka::kAdminRelayTag, bytes});
    responder.send(response, static_cast<int16_t>(answer.error().code()), bytes.size() + 64);
  };
}

std::optional<proto::AdminAnswer> check_relayable(const Options& options,
                                                  const proto::AdminRequest& operation) {
  using enum kafka::ErrorCode;
  if (controller::find_permission(operation.kind_case()) == nullptr) {
    return relay_error(kInvalidRequest, "This broker does not know such a request.");
  }
  // A backup has the SCRAM keys, which no Kafka API reveals even without ACLs.
  if (operation.has_backup_metadata() || operation.has_resume_cluster()) {
    return relay_error(kPolicyViolation,
                       "Brokers do not relay backup and recovery. Use --controllers.");
  }
  // The broker would repeat it at each new leader.
  if (operation.has_transfer_leadership() && !operation.transfer_leadership().has_to()) {
    return relay_error(kInvalidRequest, "A relayed transfer must name the new leader.");
  }
  if (operation.has_delete_topics() && !options.settings->delete_topics) {
    return relay_error(kTopicDeletionDisabled, "delete.topic.enable is false on this broker.");
  }
  return std::nullopt;
}

void send_to_controller(Services& services, const Request& request, proto::AdminRequest operation,
                        AdminGuard::Answered answered) {
  forward(services, request, std::move(operation), kForwardTimeoutMs,
          [answered = std::move(answered)](Forwarded forwarded) mutable {
            answered(forwarded.error == kafka::ErrorCode::kNone
                         ? std::move(forwarded.answer)
                         : relay_error(forwarded.error, forwarded.message));
          });
}

// The guard lets an unknown id pass, which is safe only with the controller's own image.
bool deletes_unknown_id(const metadata::Image& image, const proto::AdminRequest& operation) {
  return std::ranges::any_of(operation.delete_topics().topics(), [&](const auto& topic) {
    return !topic.id().empty() &&
           image.topic(Uuid::from_bytes(topic.id()).value_or(Uuid())) == nullptr;
  });
}

// The listing gets a single page, because a page token could name a hidden topic.
AdminGuard::Answered without_hidden_topics(const AdminGuard& guard, proto::AdminRequest& listing,
                                           AdminGuard::Answered answered) {
  listing.mutable_describe_topics()->clear_page_size();
  listing.mutable_describe_topics()->clear_page_token();
  return [visible = guard.visible_topics(listing),
          answered = std::move(answered)](proto::AdminAnswer answer) mutable {
    auto& topics = *answer.mutable_describe_topics()->mutable_topics();
    const auto is_hidden = [&](const proto::TopicView& topic) { return !visible(topic.name()); };
    topics.erase(std::remove_if(topics.begin(), topics.end(), is_hidden), topics.end());
    answered(std::move(answer));
  };
}

// Applies the controller's rules with this broker's authorizer, since the controller may have none.
void relay_allowed_part(Services& services, const Request& request, proto::AdminRequest operation,
                        const Responder& responder) {
  const AdminGuard guard(services.authorizer, no_audit_log());  // the controller audits changes
  operation.set_principal(acl::forwarded_name(request.connection->principal));
  operation.set_client_host(request.connection->peer.host);
  AdminGuard::Answered respond = respond_with_tag(responder);
  if (operation.has_describe_topics() && operation.describe_topics().names().empty()) {
    respond = without_hidden_topics(guard, operation, std::move(respond));
  }
  std::optional<proto::AdminRequest> allowed;
  AdminGuard::Answered answered;
  services.session.with_image([&](const metadata::Image& image) {
    if (deletes_unknown_id(image, operation)) {
      return respond(relay_error(kafka::ErrorCode::kUnknownTopicId, "No topic has this id."));
    }
    guard.call(operation, image, std::move(respond),
               [&](const proto::AdminRequest& part, AdminGuard::Answered merge) {
                 allowed = part;
                 answered = std::move(merge);
               });
  });
  if (!allowed.has_value()) return;
  // The guard would report this broker's authorizer settings as the controller's.
  if (operation.has_describe_acls()) answered = respond_with_tag(responder);
  send_to_controller(services, request, *std::move(allowed), std::move(answered));
}

}  // namespace

void relay_admin_request(Services& services, const Request& request, std::string_view bytes,
                         Responder responder) {
  auto operation = controller::request_of_rpc("Call", bytes, request.max_entries);
  if (!operation.ok()) {
    return respond_with_tag(responder)(
        relay_error(kafka::ErrorCode::kInvalidRequest, std::string(operation.status().message())));
  }
  // An entry takes at least two bytes.
  responder.decoded(std::min(bytes.size() / 2, request.max_entries));
  // A newer controller must not act on a field that this broker could not authorize.
  const size_t size = operation->ByteSizeLong();
  operation->DiscardUnknownFields();
  if (operation->ByteSizeLong() != size) operation->clear_kind();
  if (auto refusal = check_relayable(services.options, *operation)) {
    return respond_with_tag(responder)(*std::move(refusal));
  }
  // A wait would delay the other users of its lane in the admin queue.
  if (operation->has_list_events()) operation->mutable_list_events()->set_wait_ms(0);
  if (!access_of(services, *request.connection, "DescribeCluster").unrestricted()) {
    return relay_allowed_part(services, request, *std::move(operation), responder);
  }
  send_to_controller(services, request, *std::move(operation),
                     respond_with_tag(std::move(responder)));
}

}  // namespace barnabas::api
