#include "broker/api/access/guarded_call.h"

#include <glog/logging.h>

#include "common/utf8.h"
#include "proto/admin.pb.h"

namespace barnabas::api {
namespace {

constexpr size_t kQuotedPrincipalBytes = 200;

kafka::ErrorCode denial_code(acl::Resource resource) {
  switch (resource) {
    case acl::Resource::kTopic:
      return kafka::ErrorCode::kTopicAuthorizationFailed;
    case acl::Resource::kGroup:
      return kafka::ErrorCode::kGroupAuthorizationFailed;
    case acl::Resource::kTransactionalId:
      return kafka::ErrorCode::kTransactionalIdAuthorizationFailed;
    default:
      return kafka::ErrorCode::kClusterAuthorizationFailed;
  }
}

}  // namespace

std::optional<std::string> topic_name_of(const Services& services, const Uuid& id) {
  std::optional<std::string> name;
  services.session.with_image([&](const metadata::Image& image) {
    if (const metadata::TopicImage* topic = image.topic(id)) name = topic->name;
  });
  return name;
}

GuardedCall::GuardedCall(const Api& api, const ApiPermissions& row, Services& services,
                         acl::Access access, Request request, Responder responder)
    : api_(api),
      row_(row),
      services_(services),
      access_(std::move(access)),
      allowed_on_cluster_(row.or_on_cluster != acl::Operation::kUnknown &&
                          access_.allows(row.or_on_cluster, acl::Resource::kCluster)),
      kept_(std::make_shared<Kept>(Kept{std::move(request)})),
      responder_(std::move(responder)) {}

acl::Operation GuardedCall::needed(acl::Resource resource) const {
  for (const Permission& permission : row_.needs) {
    if (permission.resource == resource) return permission.operation;
  }
  return acl::Operation::kUnknown;
}

Denial GuardedCall::check(acl::Resource resource, std::string_view name) {
  const acl::Operation operation = needed(resource);
  CHECK(operation != acl::Operation::kUnknown)
      << api_.name << " has no permission for " << name_of(resource);
  if (allowed_on_cluster_ || access_.check(operation, resource, name)) return {};
  std::string& message = kept_->messages[static_cast<size_t>(resource)];
  if (message.empty()) {
    message = acl::denial_message(
        cut_utf8(kept_->request.connection->principal.name, kQuotedPrincipalBytes), operation,
        resource);
  }
  return {code(denial_code(resource)), message};
}

Denial GuardedCall::check_topic_id(const Uuid& id) {
  if (allowed_on_cluster_) return {};
  const std::optional<std::string> name = topic_name_of(services_, id);
  if (!name.has_value()) return {code(kafka::ErrorCode::kUnknownTopicId), "No topic has this id."};
  return check(acl::Resource::kTopic, *name);
}

void GuardedCall::after_catching_up(void (*then)(GuardedCall& call, bool is_current)) {
  broker::ControllerSession& session = services_.session;
  proto::AdminRequest request;
  request.mutable_describe_upgrade();  // the smallest response with an index
  auto resume = [&session, then, loop = kept_->request.connection->loop,
                 call = std::make_unique<GuardedCall>(std::move(*this))](int64_t index) mutable {
    bool is_current = false;
    session.with_image([&](const metadata::Image& image) {
      is_current = index > 0 && image.index().value() >= index;
    });
    loop->post([then, is_current, call = std::move(call)] { then(*call, is_current); });
  };
  session.admin(
      std::move(request), kCatchUpTime,
      [&session, resume = std::move(resume)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        const int64_t index = answer.ok() ? answer->describe_upgrade().index() : 0;
        session.when_applied(LogIndex{index}, kCatchUpTime,
                             [index, resume = std::move(resume)]() mutable { resume(index); });
      });
}

void GuardedCall::pass_rewritten(const absl::Status& written, kafka::MessageWriter& body) {
  if (!written.ok()) return responder_.close(written.ToString());
  Request request = kept_->request;
  const size_t client_id_size = request.client_id.size();
  request.frame = Buffer::own(std::string(request.client_id) + flatten(body.finish()));
  request.client_id = request.frame.view().substr(0, client_id_size);
  request.body = request.frame.view().substr(client_id_size);
  api_.handle(services_, std::move(request), std::move(responder_));
}

}  // namespace barnabas::api
