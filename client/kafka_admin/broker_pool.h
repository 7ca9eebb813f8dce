// The brokers of a cluster as one finds them from any of their addresses: who leads which
// partition, who coordinates which group, and a connection to each that is asked.

#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/connection/connection.h"
#include "client/kafka_admin/cluster_port.h"
#include "client/kafka_admin/read_requests.h"
#include "kafka/messages/metadata.h"

namespace barnabas::client {

// Whether the broker has an API in this version or a newer one.
bool has_version(const Connection& broker, int16_t api_key, int16_t version);

// Supplies "HOST:PORT,..." if the settings name no broker. Called once, at the first request.
using Bootstrap = std::function<Result<std::string>()>;

// Whether a retry soon may succeed: a leader or a coordinator is moving or loading.
bool is_transient_error(ErrorCode code);

// Bounds the size of a request and of its response, and the time that a broker spends on it.
inline constexpr size_t kGroupsPerRequest = 1000;

struct CoordinatorReply {
  ErrorCode code = ErrorCode::kNone;
  std::string message = {};
  bool retry = false;  // regardless of the code
};

struct Timeouts {
  std::chrono::milliseconds timeout{10'000};
  // How long to retry a partition that has no leader.
  std::chrono::milliseconds failover{0};
  // The limit for one bootstrap address if there are several.
  std::chrono::milliseconds per_address{1500};
  // Whether `timeout` starts again with each request. If not, it limits the client's whole life.
  bool per_request = false;
};

class BrokerPool {
 public:
  BrokerPool(ConnectionSettings settings, Timeouts timeouts, Bootstrap bootstrap);

  Deadline deadline() const;
  // For what can be had again after a failover: not the whole time, because a partition may stay
  // without a leader for as long as its brokers are down.
  Deadline failover_deadline() const;
  // Starts the time limit again. An operation of unbounded size calls this after each large step,
  // so that it times out only if it stops making progress.
  void restart_timeout() { started_ = std::chrono::steady_clock::now(); }

  // Single requests, with no retry. A failure is reported as Connection reports it.

  // Connects to the first bootstrap address that returns metadata, and fills nodes().
  absl::Status connect();
  absl::StatusOr<Connection*> broker(int32_t id);
  // Sends to any broker; brokers forward requests that are meant for the controller.
  template <class Response, class Request>
  absl::StatusOr<Received<Response>> ask(const Request& request) {
    return send<Response>(any_connection(), request);
  }
  template <class Response, class Request>
  absl::StatusOr<Received<Response>> ask_broker(int32_t id, const Request& request) {
    return send<Response>(broker(id), request);
  }
  // Metadata of `topics`, or of all topics. Updates nodes() and topics(); creates no topic.
  absl::StatusOr<Received<kafka::MetadataResponse>> metadata(
      const std::optional<std::vector<std::string>>& topics);

  // Building blocks of operations that retry. A failure is a Problem, with advice for the user.

  // Any broker; finds one if there is none yet.
  Result<Connection*> any(const std::string& tried);
  Result<Connection*> node(int32_t id, const std::string& tried);
  // One request on a connection from any() or node().
  template <class Response, class Request>
  Result<Received<Response>> call(const Result<Connection*>& link, const Request& request,
                                  const std::string& tried) {
    if (!link) return link.error();
    auto response = link.value()->call<Response>(request, deadline());
    if (!response.ok()) return broken(response.status(), tried);
    return *std::move(response);
  }
  // Asks for the cluster's nodes, and for `topics`, none of which is created by that.
  Result<void> refresh(const std::set<std::string>& topics, const std::string& tried);

  std::vector<Node> nodes() const;  // ordered by id
  struct Topic {
    ErrorCode code = ErrorCode::kNone;
    std::vector<int32_t> leaders;  // by partition; -1: none
  };
  const std::map<std::string, Topic>& topics() const { return topics_; }

  // From the last metadata: -1 if the partition has no leader, nullopt if it does not exist.
  std::optional<int32_t> leader_of(const TopicPartition& partition) const;

  // Asks the leader of each of `wanted`, all those of one leader together. `ask` returns what is to
  // be asked again (its leader has moved); what has no leader in time, or does not exist, goes to
  // `lost` with its code.
  using Ask = absl::FunctionRef<absl::StatusOr<std::set<TopicPartition>>(
      Connection&, const std::set<TopicPartition>&)>;
  using Lost = absl::FunctionRef<void(const TopicPartition&, ErrorCode code)>;
  Result<void> ask_leaders(std::set<TopicPartition> wanted, const std::string& tried, Ask ask,
                           Lost lost);
  // For one partition. Repeats `ask` while its error code passes, and returns the final code.
  Result<ErrorCode> ask_leader(const TopicPartition& partition, const std::string& tried,
                               absl::FunctionRef<absl::StatusOr<ErrorCode>(Connection&)> ask);

  // Asks the coordinator of each group of `wanted`, in the same way. `ask` gets at most
  // kGroupsPerRequest groups at a time. With kTransaction, the names are transactional ids.
  using AskGroups = absl::FunctionRef<absl::StatusOr<std::set<std::string>>(
      Connection&, const Node&, const std::set<std::string>&)>;
  using LostGroup = absl::FunctionRef<void(const std::string&, ErrorCode code, const std::string&)>;
  Result<void> ask_coordinators(const std::set<std::string>& wanted, const std::string& tried,
                                AskGroups ask, LostGroup lost,
                                CoordinatorType type = CoordinatorType::kGroup);
  // For one group or transactional id. An error that does not pass is a problem.
  using AskOne = absl::FunctionRef<absl::StatusOr<CoordinatorReply>(Connection&)>;
  Result<void> ask_coordinator(const std::string& key, const std::string& tried, AskOne ask,
                               CoordinatorType type = CoordinatorType::kGroup);

  // The problem for what went wrong on a connection; forgets all connections.
  Problem broken(const absl::Status& status, const std::string& tried);
  void pause();

 private:
  Result<std::map<std::string, FoundCoordinator>> coordinators(const std::set<std::string>& groups,
                                                               const std::string& tried);
  Result<void> ask_batch(std::set<std::string> wanted, const std::string& tried, AskGroups ask,
                         LostGroup lost);
  absl::StatusOr<Connection*> open(const std::string& endpoint, Deadline deadline);
  // Adds the error of each address that fails to `errors`.
  absl::StatusOr<Connection*> any_connection(std::vector<std::string>* errors = nullptr);
  Deadline address_deadline(size_t addresses) const;

  template <class Response, class Request>
  absl::StatusOr<Received<Response>> send(const absl::StatusOr<Connection*>& link,
                                          const Request& request, int16_t newest = INT16_MAX) {
    if (!link.ok()) return link.status();
    auto response = (*link)->call<Response>(request, deadline(), newest);
    if (!response.ok()) links_.clear();  // a late response would be taken for the next one
    return response;
  }

  ConnectionSettings settings_;
  Timeouts timeouts_;
  Bootstrap bootstrap_;
  Deadline started_;
  std::string known_;  // the endpoint that answered last
  std::map<std::string, std::unique_ptr<Connection>> links_;
  std::map<int32_t, Node> nodes_;
  std::map<std::string, Topic> topics_;
  absl::flat_hash_map<std::string, FoundCoordinator> coordinators_;  // as they were last seen
  CoordinatorType coordinator_type_ = CoordinatorType::kGroup;       // of coordinators_
};

}  // namespace barnabas::client
