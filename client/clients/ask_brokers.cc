#include "client/clients/ask_brokers.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "client/text/words.h"
#include "common/utf8.h"
#include "kafka/extensions/client_list.h"
#include "kafka/messages/describe_cluster.h"

namespace barnabas::client {
namespace {

constexpr char kListClients[] = "list the clients";
constexpr size_t kMaxFilterBytes = 255;  // a broker keeps this much of a client's text

// The text as a broker keeps it. Protobuf also takes only UTF-8.
std::string filter_text(const std::string& text) {
  return std::string(cut_utf8(readable_utf8(cut_utf8(text, kMaxFilterBytes)), kMaxFilterBytes));
}

std::string encoded_query(const ClientQuery& query) {
  proto::ListClientsRequest request;
  if (query.user.has_value()) request.set_user(filter_text(*query.user));
  if (query.client_id.has_value()) request.set_client_id(filter_text(*query.client_id));
  if (query.host.has_value()) request.set_host(filter_text(*query.host));
  if (query.topic.has_value()) request.set_topic(filter_text(*query.topic));
  for (const std::string& prefix : query.metric_prefixes) {
    request.add_metric_prefixes(filter_text(prefix));
  }
  return request.SerializeAsString();
}

// Exit code kPrecondition means that the broker does not have the request.
Result<proto::ListClientsAnswer> ask_one_broker(BrokerPool& pool, int32_t broker,
                                                const std::string& query) {
  kafka::DescribeClusterRequest request;
  request.unknown_tags.add({kafka::kClientListTag, query});
  pool.restart_timeout();
  const auto response = pool.ask_broker<kafka::DescribeClusterResponse>(broker, request);
  if (!response.ok()) return pool.broken(response.status(), kListClients);
  const auto bytes = kafka::client_list_bytes(response->body.unknown_tags);
  if (!bytes.has_value()) {
    return Problem{ExitCode::kPrecondition, kListClients, "the broker does not list its clients",
                   "it is another implementation of Kafka", "--bootstrap with a Barnabas broker"};
  }
  proto::ListClientsAnswer answer;
  if (!answer.ParseFromArray(bytes->data(), static_cast<int>(bytes->size()))) {
    return pool.broken(absl::InternalError("the list of clients is malformed"), kListClients);
  }
  if (const auto code = static_cast<ErrorCode>(answer.error_code()); code != ErrorCode::kNone) {
    return problem_of(code, answer.error_message(), kListClients, "");
  }
  return answer;
}

ClientListGap gap_of(int32_t broker, const Problem& problem) {
  if (problem.exit == ExitCode::kPrecondition && problem.error_code == ErrorCode::kNone) {
    return {broker, ClientListGap::Reason::kUnsupported,
            absl::StrCat("broker ", broker, " does not list its clients")};
  }
  return {broker, ClientListGap::Reason::kFailed,
          absl::StrCat("broker ", broker, " did not list its clients: ", problem.came_back)};
}

// Metadata leaves out fenced brokers. `broker` must be one that has listed its clients.
void add_fenced_brokers(BrokerPool& pool, int32_t broker, ClientList& list) {
  kafka::DescribeClusterRequest request;
  request.include_fenced_brokers = true;
  pool.restart_timeout();
  const auto response = pool.ask_broker<kafka::DescribeClusterResponse>(broker, request);
  if (!response.ok()) return;
  const std::vector<Node> asked = pool.nodes();
  for (const auto& node : response->body.brokers) {
    if (!node.is_fenced || std::ranges::count(asked, node.broker_id, &Node::id) > 0) continue;
    list.gaps.push_back({node.broker_id, ClientListGap::Reason::kFenced,
                         absl::StrCat("broker ", node.broker_id, " is fenced and was not asked")});
  }
}

}  // namespace

Result<ClientList> ask_for_clients(BrokerPool& pool, const ClientQuery& query) {
  TRY(pool.refresh({}, kListClients));
  const std::string encoded = encoded_query(query);
  ClientList list;
  std::map<int32_t, proto::ListClientsAnswer> answers;
  Result<void> result;
  for (const Node& node : pool.nodes()) {
    auto answer = ask_one_broker(pool, node.id, encoded);
    if (!answer) {
      // Each further denial would be another line in an audit log.
      if (answers.empty() && answer.error().exit == ExitCode::kUnauthorised) {
        return answer.error();
      }
      if (result) result = answer.error();
      list.gaps.push_back(gap_of(node.id, answer.error()));
      continue;
    }
    if (const int32_t omitted = answer.value().omitted(); omitted > 0) {
      list.gaps.push_back(
          {node.id, ClientListGap::Reason::kTruncated,
           absl::StrCat("broker ", node.id, " left out ", counted(omitted, "client", "clients"),
                        " with the least traffic")});
    }
    list.subscriptions = std::max(list.subscriptions, answer.value().subscriptions());
    answers.emplace(node.id, std::move(answer.value()));
  }
  if (answers.empty()) {
    return result.error_or(Problem{ExitCode::kUnreachable, kListClients, "no broker is running",
                                   "all brokers are fenced", "barnabas status"});
  }
  add_fenced_brokers(pool, answers.begin()->first, list);
  list.clients = merge_clients(std::move(answers));
  return list;
}

Problem no_such_client(const std::string& client_id, const ClientList& list) {
  std::string came_back = "no such client is known";
  for (const ClientListGap& gap : list.gaps) absl::StrAppend(&came_back, "; ", gap.text);
  return {list.is_complete() ? ExitCode::kNotFound : ExitCode::kPartial,
          "describe client " + client_id, came_back,
          "a broker forgets a client ten minutes after its last connection has closed",
          "barnabas client list"};
}

}  // namespace barnabas::client
