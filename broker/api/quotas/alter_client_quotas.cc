// AlterClientQuotas (49). Forwarded to the controller.

#include "kafka/messages/alter_client_quotas.h"

#include <utility>

#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "common/utf8.h"

namespace barnabas::api {
namespace {

proto::AdminRequest quota_changes(const kafka::AlterClientQuotasRequest& message) {
  proto::AdminRequest admin;
  admin.mutable_alter_quotas()->set_validate_only(message.validate_only);
  for (const auto& entry : message.entries) {
    proto::EntityQuotas& change = *admin.mutable_alter_quotas()->add_entities();
    for (const auto& entity : entry.entity) {
      proto::QuotaEntityPart& part = *change.add_entity();
      part.set_type(readable_utf8(entity.entity_type));
      if (!entity.entity_name.has_value()) continue;
      // The controller refuses an empty name, and protobuf cannot carry one that is not UTF-8.
      const std::string name = readable_utf8(*entity.entity_name);
      part.set_name(name == *entity.entity_name ? name : "");
    }
    for (const auto& op : entry.ops) {
      proto::QuotaValue& value = *change.add_values();
      value.set_key(readable_utf8(op.key));
      if (!op.remove) value.set_value(op.value);
    }
  }
  return admin;
}

}  // namespace

void handle_alter_client_quotas(Services& services, Request request, Responder responder) {
  kafka::AlterClientQuotasRequest message;
  if (!decode(request, message, responder)) return;
  proto::AdminRequest admin = quota_changes(message);
  forward(services, request, std::move(admin), kForwardTimeoutMs,
          [frame = request.frame, message = std::move(message),
           responder = std::move(responder)](const Forwarded& forwarded) mutable {
            kafka::AlterClientQuotasResponse response;
            const auto& altered = forwarded.answer.alter_quotas().entities();
            for (const auto& entry : message.entries) {
              const auto index = static_cast<int>(response.entries.size());
              auto& out = response.entries.emplace_back();
              for (const auto& entity : entry.entity) {
                out.entity.push_back({entity.entity_type, entity.entity_name, {}});
              }
              out.error_code = code(forwarded.error);
              out.error_message = forwarded.message;
              if (index < altered.size()) {
                out.error_code = static_cast<int16_t>(altered[index].error().code());
                out.error_message = altered[index].error().message();
              }
              if (out.error_code == 0) out.error_message.reset();
            }
            responder.send(response, first_error_of(response.entries));
          });
}

}  // namespace barnabas::api
