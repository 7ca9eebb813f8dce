#include "client/operations/nodes.h"

#include "kafka/errors.h"

namespace barnabas::client {

Result<int32_t> drain_broker(AdminClient& client, int32_t broker, bool undo,
                             const std::string& tried) {
  proto::AdminRequest request;
  request.mutable_drain_broker()->set_broker(broker);
  request.mutable_drain_broker()->set_undo(undo);
  TRY_ASSIGN(const auto answer, client.call(std::move(request), tried));
  return answer.drain_broker().still_leading();
}

Result<proto::DecommissionBrokersAnswer> decommission_brokers(
    const MoveRequests& requests, const proto::DecommissionBrokersRequest& asked,
    const std::string& tried) {
  proto::AdminRequest request;
  *request.mutable_decommission_brokers() = asked;
  const auto response = requests.call_when_ready(request, tried);
  if (response) return response.value().decommission_brokers();
  Problem problem = response.error();
  if (problem.error_code == ErrorCode::kInvalidReplicaAssignment) {
    problem.exit = ExitCode::kPrecondition;
    problem.cause = "each replica needs a leader to copy from, and a running broker with room";
    problem.next =
        "start or add brokers, or lower the replication factor: barnabas partition move TOPIC "
        "--replication-factor N";
  }
  return problem;
}

}  // namespace barnabas::client
