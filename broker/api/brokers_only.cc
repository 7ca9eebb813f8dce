#include "broker/api/brokers_only.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>

#include "broker/api/access_of.h"
#include "common/escape.h"
#include "common/log_limit.h"
#include "kafka/errors.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/durable_report.h"
#include "kafka/messages/schema_log.h"
#include "kafka/messages/write_txn_markers.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

constexpr int16_t kFirstBrokerAddPartitionsVersion = 4;
constexpr auto kNotABroker = static_cast<int16_t>(kafka::ErrorCode::kClusterAuthorizationFailed);

void report_not_a_broker(const Services& services, const ConnectionFacts& connection,
                         const char* api, const std::string& rule) {
  services.audit->record(
      AuditKind::kDenied,
      {connection.principal.name, connection.peer.host, connection.listener, api},
      {{"operation", "ClusterAction"},
       {"resource_type", "Cluster"},
       {"resource", acl::kClusterName},
       {"rule", rule}});
  static LogLimit limit(std::chrono::seconds(1));
  if (const auto held_back = limit.admit(services.clock.now())) {
    LOG(WARNING) << "refused " << api << " from " << escape_text(connection.principal.name)
                 << " at " << connection.peer << " on " << connection.listener << ": " << rule
                 << " (" << *held_back << " more since the last such line)";
  }
}

// allow.everyone.if.no.acl.found is not enough: any client could abort any transaction.
bool may_abort_transactions(const Services& services, const ConnectionFacts& connection) {
  const std::string& name = connection.principal.name;
  if (services.authorizer == nullptr) return services.options.access.super_users.contains(name);
  const std::shared_ptr<const acl::AclSet> acls = services.authorizer->acls();
  for (const auto operation : {acl::Operation::kAlter, acl::Operation::kClusterAction}) {
    const acl::Verdict verdict = acl::decide(
        services.authorizer->config(), acls.get(),
        {name, connection.peer.host, operation, acl::Resource::kCluster, acl::kClusterName});
    if (verdict.allowed && verdict.reason != acl::Reason::kNoAclOnResource) return true;
  }
  return false;
}

void audit_aborts(const Services& services, const ConnectionFacts& connection,
                  const kafka::WriteTxnMarkersRequest& message) {
  for (const auto& marker : message.markers) {
    for (const auto& topic : marker.topics) {
      for (const int32_t index : topic.partition_indexes) {
        services.audit->record(AuditKind::kChange,
                               {connection.principal.name, connection.peer.host,
                                connection.listener, "WriteTxnMarkers"},
                               {{"topic", topic.name},
                                {"partition", std::to_string(index), true},
                                {"producer_id", std::to_string(marker.producer_id), true}});
      }
    }
  }
}

bool refuse_client_markers(const Services& services, const Request& request, Responder& responder) {
  kafka::WriteTxnMarkersRequest message;
  if (!decode(request, message, responder)) return true;
  const bool commits = std::ranges::any_of(
      message.markers, [](const auto& marker) { return marker.transaction_result; });
  if (!commits && may_abort_transactions(services, *request.connection)) {
    audit_aborts(services, *request.connection, message);
    return false;
  }
  report_not_a_broker(
      services, *request.connection, "WriteTxnMarkers",
      commits ? "a commit marker needs a broker's certificate or login"
              : "an abort marker needs a super user, or an ACL for Alter on the cluster");
  responder.send(refused_markers(message, kNotABroker), kNotABroker);
  return true;
}

}  // namespace

bool may_act_as_broker(const Services& services, const ConnectionFacts& connection, int32_t id,
                       const char* api) {
  if (trusts_any_broker(services, connection) || connection.principal.node == id) return true;
  report_not_a_broker(services, connection, api,
                      services.options.broker_logins.enabled
                          ? "it needs the brokers' own login, or a super user's"
                          : "it needs the certificate of broker " + std::to_string(id));
  return false;
}

bool may_act_as_some_broker(const Services& services, const ConnectionFacts& connection,
                            const char* api) {
  if (!is_secured_client(services, connection)) return true;
  report_not_a_broker(services, connection, api, "it needs a broker's certificate or login");
  return false;
}

bool refuse_coordinator_request(const Services& services, const Request& request,
                                Responder& responder) {
  if (request.api_key == kafka::WriteTxnMarkersRequest::kApiKey) {
    return refuse_client_markers(services, request, responder);
  }
  if (request.api_key != kafka::AddPartitionsToTxnRequest::kApiKey ||
      request.version < kFirstBrokerAddPartitionsVersion) {
    return false;
  }
  report_not_a_broker(services, *request.connection, "AddPartitionsToTxn",
                      "this version needs a broker's certificate or login");
  kafka::AddPartitionsToTxnResponse response;
  response.error_code = kNotABroker;
  responder.send(response, kNotABroker);
  return true;
}

bool is_from_broker(const Services& services, const Request& request) {
  const ConnectionFacts& from = *request.connection;
  if (from.principal.node.has_value()) return true;
  if (request.client_id != kPeerClientId &&
      request.api_key != kafka::DurableReportRequest::kApiKey &&
      request.api_key != kafka::SchemaLogRequest::kApiKey) {
    return false;
  }
  return has_broker_rights(services, from);
}

bool has_broker_rights(const Services& services, const ConnectionFacts& connection) {
  return connection.principal.node.has_value() ||
         (trusts_any_broker(services, connection) &&
          access_of(services, connection, "")
              .allows(acl::Operation::kClusterAction, acl::Resource::kCluster));
}

kafka::WriteTxnMarkersResponse refused_markers(const kafka::WriteTxnMarkersRequest& message,
                                               int16_t error) {
  kafka::WriteTxnMarkersResponse response;
  for (const auto& marker : message.markers) {
    auto& result = response.markers.emplace_back();
    result.producer_id = marker.producer_id;
    for (const auto& topic : marker.topics) {
      auto& topic_result = result.topics.emplace_back();
      topic_result.name = topic.name;
      for (const int32_t index : topic.partition_indexes) {
        auto& partition = topic_result.partitions.emplace_back();
        partition.partition_index = index;
        partition.error_code = error;
      }
    }
  }
  return response;
}

}  // namespace barnabas::api
