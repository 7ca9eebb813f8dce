#include "client/kafka_admin/broker_pool.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "client/connection/addresses.h"
#include "client/connection/tls_client.h"
#include "common/status.h"
#include "kafka/errors.h"
#include "kafka/messages/metadata.h"

namespace barnabas::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kPause{30};
constexpr int16_t kNamesTopics = 12;  // the newest Metadata that takes names alone

// A broker that is gone, or that is not among those which run: another one takes its place.
bool may_pass(const Problem& problem) {
  return problem.exit == ExitCode::kUnreachable || problem.exit == ExitCode::kNotFound;
}

std::string endpoint_text(std::string_view host, int32_t port) {
  return to_string(Endpoint{std::string(host), static_cast<uint16_t>(port)});
}

}  // namespace

bool is_transient_error(ErrorCode code) {
  using enum ErrorCode;
  switch (code) {
    case kLeaderNotAvailable:
    case kNotLeaderOrFollower:
    case kReplicaNotAvailable:
    case kCoordinatorLoadInProgress:
    case kCoordinatorNotAvailable:
    case kNotCoordinator:
    case kFencedLeaderEpoch:
    case kUnknownLeaderEpoch:
    case kOffsetNotAvailable:
      return true;
    default:
      return false;
  }
}

bool has_version(const Connection& broker, int16_t api_key, int16_t version) {
  const auto found = broker.apis().find(api_key);
  return found != broker.apis().end() && found->second.max >= version;
}

BrokerPool::BrokerPool(ConnectionSettings settings, Timeouts timeouts, Bootstrap bootstrap)
    : settings_(std::move(settings)),
      timeouts_(timeouts),
      bootstrap_(std::move(bootstrap)),
      started_(steady_clock::now()) {}

Deadline BrokerPool::deadline() const {
  return (timeouts_.per_request ? steady_clock::now() : started_) + timeouts_.timeout;
}

Deadline BrokerPool::failover_deadline() const {
  return std::min(deadline(), steady_clock::now() + timeouts_.failover);
}

Deadline BrokerPool::address_deadline(size_t addresses) const {
  if (addresses <= 1) return deadline();
  return std::min(deadline(), steady_clock::now() + timeouts_.per_address);
}

std::vector<Node> BrokerPool::nodes() const {
  std::vector<Node> nodes;
  for (const auto& [id, node] : nodes_) nodes.push_back(node);
  return nodes;
}

std::optional<int32_t> BrokerPool::leader_of(const TopicPartition& partition) const {
  const auto topic = topics_.find(partition.topic);
  if (topic == topics_.end() || partition.partition < 0) return std::nullopt;
  const auto index = static_cast<size_t>(partition.partition);
  if (index >= topic->second.leaders.size()) return std::nullopt;
  return topic->second.leaders[index];
}

void BrokerPool::pause() { std::this_thread::sleep_for(kPause); }

Problem BrokerPool::broken(const absl::Status& status, const std::string& tried) {
  const std::string text(status.message());
  links_.clear();
  TRY(rule_out_tls_error(status, tried));
  TRY(rule_out_other_cluster(status, tried));
  switch (status.code()) {
    case absl::StatusCode::kNotFound:  // of a host's name
    case absl::StatusCode::kUnavailable:
      return {ExitCode::kUnreachable, tried, text,
              "the broker is not running, or listens elsewhere",
              "--bootstrap HOST:PORT,... (or BARNABAS_BROKERS); barnabas status"};
    case absl::StatusCode::kDeadlineExceeded:
      return {ExitCode::kTimedOut, tried, text,
              "the broker is stopped, overloaded, or behind a firewall that drops packets",
              "barnabas status; --timeout gives more time"};
    case absl::StatusCode::kUnimplemented:
      return {ExitCode::kPrecondition, tried, text, "the brokers run an incompatible version",
              "barnabas version   and   barnabas status"};
    default:
      return {ExitCode::kFailed, tried, text, "a program other than a Kafka broker listens there",
              "barnabas doctor HOST:PORT"};
  }
}

absl::StatusOr<Connection*> BrokerPool::open(const std::string& endpoint, Deadline deadline) {
  std::unique_ptr<Connection>& link = links_[endpoint];
  if (link == nullptr) {
    const auto where = parse_endpoint(endpoint);
    auto opened = where.ok() ? Connection::open(settings_, *where, deadline) : where.status();
    if (!opened.ok()) {
      links_.erase(endpoint);
      return opened.status();
    }
    link = std::move(*opened);
  }
  known_ = endpoint;
  return link.get();
}

absl::StatusOr<Connection*> BrokerPool::any_connection(std::vector<std::string>* errors) {
  if (const auto found = links_.find(known_); found != links_.end()) return found->second.get();
  std::vector<std::string> endpoints = split_addresses(settings_.bootstrap);
  for (const auto& [id, node] : nodes_) endpoints.push_back(node.endpoint);
  absl::StatusOr<Connection*> link = absl::UnavailableError("no broker is named");
  for (const std::string& endpoint : endpoints) {
    link = open(endpoint, address_deadline(endpoints.size()));
    if (link.ok()) break;
    if (errors != nullptr) errors->emplace_back(link.status().message());
  }
  return link;
}

absl::Status BrokerPool::connect() {
  absl::Status status = absl::InvalidArgumentError("no bootstrap address is given");
  const std::vector<std::string> endpoints = split_addresses(settings_.bootstrap);
  const Deadline until = deadline();
  for (const std::string& endpoint : endpoints) {
    status = open(endpoint, std::min(until, address_deadline(endpoints.size()))).status();
    if (status.ok()) status = metadata(std::vector<std::string>()).status();
    if (status.ok() || absl::IsInvalidArgument(status)) break;
  }
  return status;
}

absl::StatusOr<Connection*> BrokerPool::broker(int32_t id) {
  const auto found = nodes_.find(id);
  if (found == nodes_.end()) {
    return absl::NotFoundError(absl::StrCat("no live broker has the id ", id));
  }
  return open(found->second.endpoint, deadline());
}

absl::StatusOr<Received<kafka::MetadataResponse>> BrokerPool::metadata(
    const std::optional<std::vector<std::string>>& topics) {
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  if (topics.has_value()) {
    for (const std::string& topic : *topics) request.topics->emplace_back().name = topic;
  } else {
    request.topics.reset();
  }
  auto answer = send<kafka::MetadataResponse>(any_connection(), request, kNamesTopics);
  if (!answer.ok()) return answer;
  nodes_.clear();
  for (const auto& broker : answer->body.brokers) {
    Node& node = nodes_[broker.node_id];
    node = {broker.node_id, endpoint_text(broker.host, broker.port)};
    if (broker.rack.has_value()) node.rack = std::string(*broker.rack);
  }
  for (const auto& topic : answer->body.topics) {
    Topic& known = topics_[std::string(topic.name.value_or(""))];
    known.code = error_of(topic);
    known.leaders.assign(topic.partitions.size(), -1);
    for (const auto& partition : topic.partitions) {
      const auto index = static_cast<size_t>(partition.partition_index);
      if (index < known.leaders.size()) known.leaders[index] = partition.leader_id;
    }
  }
  return answer;
}

Result<Connection*> BrokerPool::any(const std::string& tried) {
  if (settings_.bootstrap.empty() && bootstrap_) {
    TRY_ASSIGN(settings_.bootstrap, bootstrap_());
  }
  std::vector<std::string> said;
  const auto link = any_connection(&said);
  if (link.ok()) return *link;
  Problem problem = broken(link.status(), tried);
  problem.came_back = absl::StrCat("no broker responds: ", absl::StrJoin(said, "; "));
  return problem;
}

Result<Connection*> BrokerPool::node(int32_t id, const std::string& tried) {
  if (!nodes_.contains(id)) {
    return Problem{ExitCode::kNotFound, tried,
                   absl::StrCat("no broker with id ", id, " is running"),
                   "it is stopped or fenced, or was never registered", "barnabas node list"};
  }
  const auto link = broker(id);
  if (!link.ok()) return broken(link.status(), tried);
  return *link;
}

Result<void> BrokerPool::refresh(const std::set<std::string>& topics, const std::string& tried) {
  const std::vector<std::string> names(topics.begin(), topics.end());
  for (int attempt = 0;; ++attempt) {
    TRY(any(tried));
    const auto answer = metadata(names);
    if (answer.ok()) return {};
    if (attempt >= 3) return broken(answer.status(), tried);
  }
}

Result<void> BrokerPool::ask_leaders(std::set<TopicPartition> wanted, const std::string& tried,
                                     Ask ask, Lost lost) {
  const Deadline until = failover_deadline();
  for (bool first = true;; first = false) {
    if (wanted.empty()) return {};
    std::set<std::string> topics;
    for (const TopicPartition& one : wanted) topics.insert(one.topic);
    const bool known = std::all_of(topics.begin(), topics.end(), [this](const std::string& topic) {
      const auto found = topics_.find(topic);
      return found != topics_.end() && found->second.code == ErrorCode::kNone;
    });
    // Reuse the cached result until an error shows that it is stale.
    if (!known || !first) TRY(refresh(topics, tried));
    const bool last = steady_clock::now() >= until;
    std::map<int32_t, std::set<TopicPartition>> by_leader;
    std::set<TopicPartition> again;
    for (const TopicPartition& one : wanted) {
      const Topic& topic = topics_[one.topic];
      const auto index = static_cast<size_t>(one.partition);
      const bool there =
          topic.code == ErrorCode::kNone && one.partition >= 0 && index < topic.leaders.size();
      if (!there && !is_transient_error(topic.code)) {
        lost(one,
             topic.code != ErrorCode::kNone ? topic.code : ErrorCode::kUnknownTopicOrPartition);
      } else if (!there || topic.leaders[index] < 0) {
        if (last) {
          lost(one, ErrorCode::kLeaderNotAvailable);
        } else {
          again.insert(one);
        }
      } else {
        by_leader[topic.leaders[index]].insert(one);
      }
    }
    for (const auto& [leader, partitions] : by_leader) {
      auto link = node(leader, tried);
      absl::StatusOr<std::set<TopicPartition>> rest = absl::UnavailableError("");
      Result<void> result;
      if (link) {
        rest = ask(*link.value(), partitions);
        if (!rest.ok()) result = broken(rest.status(), tried);
      } else {
        result = link.error();
      }
      if (result) {
        again.insert(rest->begin(), rest->end());
      } else if (last || !may_pass(result.error())) {
        return result;
      } else {
        again.insert(partitions.begin(), partitions.end());
      }
    }
    if (last) {
      for (const TopicPartition& one : again) lost(one, ErrorCode::kLeaderNotAvailable);
      return {};
    }
    wanted = std::move(again);
    if (!wanted.empty()) pause();
  }
}

Result<ErrorCode> BrokerPool::ask_leader(
    const TopicPartition& partition, const std::string& tried,
    absl::FunctionRef<absl::StatusOr<ErrorCode>(Connection&)> ask) {
  using Partitions = std::set<TopicPartition>;
  ErrorCode code = ErrorCode::kNone;
  TRY(ask_leaders(
      {partition}, tried,
      [&](Connection& leader, const Partitions& chosen) -> absl::StatusOr<Partitions> {
        ASSIGN_OR_RETURN(code, ask(leader));
        return is_transient_error(code) ? chosen : Partitions{};
      },
      [&](const TopicPartition&, ErrorCode error) { code = error; }));
  return code;
}

Result<std::map<std::string, FoundCoordinator>> BrokerPool::coordinators(
    const std::set<std::string>& wanted, const std::string& tried) {
  std::map<std::string, FoundCoordinator> found;
  std::vector<std::string> groups;
  for (const std::string& group : wanted) {
    const auto known = coordinators_.find(group);
    if (known == coordinators_.end()) {
      groups.push_back(group);
    } else {
      found[group] = known->second;
    }
  }
  if (groups.empty()) return found;
  TRY_ASSIGN(auto link, any(tried));
  using Request = kafka::FindCoordinatorRequest;
  const auto version =
      link->version_of(Request::kApiKey, {Request::kMinVersion, Request::kMaxVersion});
  if (!version.ok()) return broken(version.status(), tried);
  for (const Request& request : find_coordinator_requests(groups, coordinator_type_, *version)) {
    TRY_ASSIGN(const auto answer, call<kafka::FindCoordinatorResponse>(link, request, tried));
    for (const auto& [group, one] : coordinators_in(request, answer.body)) {
      found[group] = one;
      if (one.code != ErrorCode::kNone || one.node < 0) continue;
      nodes_[one.node] = {one.node, endpoint_text(one.host, one.port), nodes_[one.node].rack};
    }
  }
  return found;
}

Result<void> BrokerPool::ask_coordinators(const std::set<std::string>& wanted,
                                          const std::string& tried, AskGroups ask, LostGroup lost,
                                          CoordinatorType type) {
  if (std::exchange(coordinator_type_, type) != type) coordinators_.clear();
  std::set<std::string> batch;
  for (const std::string& group : wanted) {
    batch.insert(batch.end(), group);
    if (batch.size() < kGroupsPerRequest) continue;
    TRY(ask_batch(std::exchange(batch, {}), tried, ask, lost));
    // A batch that used up the time limit has made no progress: the next ones fail at once.
    if (steady_clock::now() < deadline() - kPause) restart_timeout();
  }
  return ask_batch(std::move(batch), tried, ask, lost);
}

Result<void> BrokerPool::ask_coordinator(const std::string& key, const std::string& tried,
                                         AskOne ask, CoordinatorType type) {
  using Keys = std::set<std::string>;
  Result<void> accepted;
  const auto refuse = [&](const std::string&, ErrorCode code, const std::string& message) {
    accepted = problem_of(code, message, tried, key);
  };
  const auto once = [&](Connection& link, const Node&, const Keys& keys) -> absl::StatusOr<Keys> {
    ASSIGN_OR_RETURN(const CoordinatorReply reply, ask(link));
    if (reply.retry || is_transient_error(reply.code)) return keys;
    if (reply.code != ErrorCode::kNone) refuse(key, reply.code, reply.message);
    return Keys{};
  };
  TRY(ask_coordinators({key}, tried, once, refuse, type));
  return accepted;
}

Result<void> BrokerPool::ask_batch(std::set<std::string> wanted, const std::string& tried,
                                   AskGroups ask, LostGroup lost) {
  const Deadline until = deadline();
  for (int failures = 0;;) {
    if (wanted.empty()) return {};
    const bool last = steady_clock::now() >= until - kPause;
    auto where = coordinators(wanted, tried);
    if (!where) {
      if (last || where.error().exit != ExitCode::kUnreachable || ++failures > 2) {
        return where.error();
      }
      continue;
    }
    std::map<int32_t, std::set<std::string>> by_node;
    std::set<std::string> again;
    for (const std::string& group : wanted) {
      const FoundCoordinator& one = where.value()[group];
      if (one.code == ErrorCode::kNone) {
        coordinators_[group] = one;
        by_node[one.node].insert(group);
      } else if (is_transient_error(one.code) && !last) {
        again.insert(group);
      } else {
        lost(group, one.code, one.message);
      }
    }
    for (const auto& [id, groups] : by_node) {
      auto link = node(id, tried);
      if (!link) {
        if (last || !may_pass(link.error())) return link.error();
        again.insert(groups.begin(), groups.end());
        continue;
      }
      auto rest = ask(*link.value(), nodes_[id], groups);
      if (rest.ok()) {
        again.insert(rest->begin(), rest->end());
      } else {
        Problem problem = broken(rest.status(), tried);
        if (last || !may_pass(problem)) return problem;
        again.insert(groups.begin(), groups.end());
      }
    }
    if (last) {
      for (const std::string& group : again) lost(group, ErrorCode::kCoordinatorNotAvailable, "");
      return {};
    }
    for (const std::string& group : again) coordinators_.erase(group);
    wanted = std::move(again);
    if (!wanted.empty()) pause();
  }
}

}  // namespace barnabas::client
