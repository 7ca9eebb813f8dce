#include "broker/api/forwarding.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/api/mutation_quota.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_cluster.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

// A request with a timeout of 0 still gets one round trip to the controller.
constexpr Duration kMinForwardTimeout = std::chrono::milliseconds(100);
// The longest that a response waits for this broker's image to include the change.
constexpr Duration kApplyTime = std::chrono::seconds(2);

int64_t index_of(const proto::AdminAnswer& answer) {
  if (answer.has_create_topics()) return answer.create_topics().index();
  if (answer.has_delete_topics()) return answer.delete_topics().index();
  if (answer.has_undelete_topic()) return answer.undelete_topic().index();
  if (answer.has_alter_configs()) return answer.alter_configs().index();
  if (answer.has_create_partitions()) return answer.create_partitions().index();
  if (answer.has_create_acls()) return answer.create_acls().index();
  if (answer.has_delete_acls()) return answer.delete_acls().index();
  if (answer.has_alter_users()) return answer.alter_users().index();
  if (answer.has_alter_quotas()) return answer.alter_quotas().index();
  if (answer.has_elect_leaders()) return answer.elect_leaders().index();
  if (answer.has_alter_reassignments()) return answer.alter_reassignments().index();
  if (answer.has_unregister_broker()) return answer.unregister_broker().index();
  return 0;
}

// Whether the client expects THROTTLING_QUOTA_EXCEEDED (KIP-599). Older ones treat it as fatal.
bool knows_of_quotas(int16_t api_key, int16_t version) {
  switch (api_key) {
    case kafka::CreateTopicsRequest::kApiKey:
      return version >= 6;
    case kafka::DeleteTopicsRequest::kApiKey:
      return version >= 5;
    case kafka::CreatePartitionsRequest::kApiKey:
      return version >= 3;
    case kafka::DescribeClusterRequest::kApiKey:
      return true;  // the admin relay: each command has a new connection, so muting has no effect
    default:
      return false;
  }
}

}  // namespace

void forward(Services& services, const Request& request, proto::AdminRequest message,
             int32_t timeout_ms, absl::AnyInvocable<void(Forwarded)> done) {
  const bool knows_quotas = knows_of_quotas(request.api_key, request.version);
  if (!admit_mutations(services, request, message, knows_quotas)) {
    return done({kafka::ErrorCode::kThrottlingQuotaExceeded,
                 "this client has exceeded its controller_mutation_rate",
                 {}});
  }
  message.set_principal(acl::forwarded_name(request.connection->principal));
  message.set_client_host(request.connection->peer.host);
  const Duration time =
      std::clamp<Duration>(std::chrono::milliseconds(timeout_ms), kMinForwardTimeout,
                           services.options.request_timeout_max);
  services.session.forward(
      std::move(message), time, request.connection->while_open,
      [&services, connection = request.connection, knows_quotas,
       done = std::move(done)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        Forwarded out;
        int64_t index = 0;
        if (absl::IsInvalidArgument(answer.status())) {
          out.error = kafka::ErrorCode::kInvalidRequest;
          out.message = std::string(answer.status().message());
        } else if (!answer.ok()) {
          // The outcome is unknown, so report a timeout and never a definite failure.
          out.error = kafka::ErrorCode::kRequestTimedOut;
          out.message =
              absl::StrCat("no response from the active controller in time (",
                           answer.status().message(), "); the request may still be carried out");
        } else {
          out.error = static_cast<kafka::ErrorCode>(answer->error().code());
          if (out.error == kafka::ErrorCode::kThrottlingQuotaExceeded && !knows_quotas) {
            out.error = kafka::ErrorCode::kRequestTimedOut;
          }
          out.message = answer->error().message();
          index = index_of(*answer);
          out.answer = *std::move(answer);
        }
        Task tell = [connection, done = std::move(done), out = std::move(out)]() mutable {
          connection->loop->post(
              [done = std::move(done), out = std::move(out)]() mutable { done(std::move(out)); });
        };
        if (index == 0) return tell();
        services.session.when_applied(LogIndex{index}, kApplyTime, std::move(tell));
      });
}

}  // namespace barnabas::api
