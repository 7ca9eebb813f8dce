// InitializeShareGroupState (83), ReadShareGroupState (84), WriteShareGroupState (85),
// DeleteShareGroupState (86) and ReadShareGroupStateSummary (87): brokers call the share
// coordinator. Each partition becomes one command, and the response has the order of the request.

#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/brokers_only.h"
#include "broker/api/table.h"
#include "broker/share/service/service.h"
#include "broker/share/state/encoding.h"
#include "kafka/messages/delete_share_group_state.h"
#include "kafka/messages/initialize_share_group_state.h"
#include "kafka/messages/read_share_group_state.h"
#include "kafka/messages/read_share_group_state_summary.h"
#include "kafka/messages/write_share_group_state.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using StateKind = share::Command::Kind;

constexpr size_t kMaxStatePartitions = 10'000;

ErrorCode check_state_caller(const Services& services, const Request& request, const char* name) {
  const ConnectionFacts& connection = *request.connection;
  if (!may_act_as_some_broker(services, connection, name) ||
      !access_of(services, connection, name)
           .check(acl::Operation::kClusterAction, acl::Resource::kCluster)) {
    return ErrorCode::kClusterAuthorizationFailed;
  }
  return services.shares == nullptr ? ErrorCode::kCoordinatorNotAvailable : ErrorCode::kNone;
}

template <class Message, class Response>
void handle_state(const char* name, StateKind kind, Services& services, const Request& request,
                  Responder responder) {
  Message message;
  if (!decode(request, message, responder)) return;
  const ErrorCode refusal = check_state_caller(services, request, name);
  Response response;
  std::vector<share::Command> commands;
  size_t named = 0;
  for (const auto& topic : message.topics) {
    named += topic.partitions.size();
    if (named > kMaxStatePartitions) return responder.close("it names too many share partitions");
    auto& results = response.results.emplace_back();
    results.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      auto command = share::read_command(kind, message.group_id, topic, partition);
      auto& out = results.partitions.emplace_back();
      out.partition = partition.partition;
      out.error_code =
          code(refusal != ErrorCode::kNone || command.has_value() ? refusal
                                                                  : ErrorCode::kInvalidRequest);
      if (out.error_code == 0) commands.push_back(*std::move(command));
    }
  }
  auto finish = [response = std::move(response), responder = std::move(responder)](
                    const std::vector<share::Result>& results) mutable {
    share::Storage storage;
    auto result = results.begin();
    for (auto& topic : response.results) {
      for (auto& out : topic.partitions) {
        if (out.error_code == 0) share::write_result(*result++, out, storage);
      }
    }
    responder.send(response, first_error_of(response.results));
  };
  if (commands.empty()) return finish({});
  services.shares->coordinator().ask_all(std::move(commands), *request.connection->loop,
                                         std::move(finish));
}

}  // namespace

void handle_initialize_share_group_state(Services& services, Request request, Responder responder) {
  handle_state<kafka::InitializeShareGroupStateRequest, kafka::InitializeShareGroupStateResponse>(
      "InitializeShareGroupState", StateKind::kInitialize, services, request, std::move(responder));
}

void handle_read_share_group_state(Services& services, Request request, Responder responder) {
  handle_state<kafka::ReadShareGroupStateRequest, kafka::ReadShareGroupStateResponse>(
      "ReadShareGroupState", StateKind::kRead, services, request, std::move(responder));
}

void handle_write_share_group_state(Services& services, Request request, Responder responder) {
  handle_state<kafka::WriteShareGroupStateRequest, kafka::WriteShareGroupStateResponse>(
      "WriteShareGroupState", StateKind::kWrite, services, request, std::move(responder));
}

void handle_delete_share_group_state(Services& services, Request request, Responder responder) {
  handle_state<kafka::DeleteShareGroupStateRequest, kafka::DeleteShareGroupStateResponse>(
      "DeleteShareGroupState", StateKind::kDelete, services, request, std::move(responder));
}

void handle_read_share_group_state_summary(Services& services, Request request,
                                           Responder responder) {
  handle_state<kafka::ReadShareGroupStateSummaryRequest, kafka::ReadShareGroupStateSummaryResponse>(
      "ReadShareGroupStateSummary", StateKind::kSummarize, services, request, std::move(responder));
}

}  // namespace barnabas::api
