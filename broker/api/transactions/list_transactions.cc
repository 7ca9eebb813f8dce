// ListTransactions (66): the transactional ids that this broker coordinates.

#include "kafka/messages/list_transactions.h"

#include <re2/re2.h>

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/api/table.h"
#include "broker/transaction/service/service.h"

namespace barnabas::api {
namespace {

// These two bound the time and memory of transactionalIdPattern.
constexpr size_t kMaxIdPatternBytes = 4096;
constexpr int64_t kMaxIdPatternMemory = 256 << 10;

// False: Kafka has no such state.
bool add_state_filter(std::string_view name, std::set<transaction::State>& states) {
  for (size_t i = 0; i < transaction::kStateCount; ++i) {
    const auto state = static_cast<transaction::State>(i);
    if (name != transaction::name_of(state)) continue;
    states.insert(state);
    return true;
  }
  return name == "Dead" || name == "PrepareEpochFence";
}

// Null if the pattern is invalid or too large.
std::unique_ptr<RE2> compile_id_pattern(std::string_view pattern) {
  if (pattern.size() > kMaxIdPatternBytes) return nullptr;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMaxIdPatternMemory);
  auto compiled = std::make_unique<RE2>(re2::StringPiece(pattern.data(), pattern.size()), options);
  if (!compiled->ok()) return nullptr;
  return compiled;
}

}  // namespace

void handle_list_transactions(Services& services, Request request, Responder responder) {
  kafka::ListTransactionsRequest message;
  if (!decode(request, message, responder)) return;
  kafka::ListTransactionsResponse response;
  transaction::ListCommand command;
  command.producer_ids.insert(message.producer_id_filters.begin(),
                              message.producer_id_filters.end());
  command.older_than_ms = message.duration_filter;
  if (!message.state_filters.empty()) command.states.emplace();
  for (const std::string_view name : message.state_filters) {
    if (!add_state_filter(name, *command.states)) response.unknown_state_filters.push_back(name);
  }
  std::unique_ptr<RE2> pattern;
  if (!message.transactional_id_pattern.value_or("").empty()) {
    pattern = compile_id_pattern(*message.transactional_id_pattern);
    if (pattern == nullptr) response.error_code = code(kafka::ErrorCode::kInvalidRegularExpression);
  }
  if (response.error_code != 0 || services.transactions == nullptr) {
    return responder.send(response, response.error_code);
  }
  services.transactions->coordinator().ask_each_shard(
      std::move(command), *request.connection->loop,
      [frame = request.frame, response = std::move(response), pattern = std::move(pattern),
       responder = std::move(responder)](const std::vector<transaction::Result>& results) mutable {
        for (const transaction::Result& result : results) {
          // A shard that has just resigned has moved to another coordinator: make the client retry.
          if (result.error != kafka::ErrorCode::kNone) {
            response.error_code = code(kafka::ErrorCode::kCoordinatorLoadInProgress);
          }
          for (const transaction::Description& one : result.described) {
            if (pattern != nullptr && !RE2::FullMatch(one.id, *pattern)) continue;
            auto& out = response.transaction_states.emplace_back();
            out.transactional_id = one.id;
            out.producer_id = one.metadata.producer.id;
            out.transaction_state = transaction::name_of(one.metadata.state);
          }
        }
        if (response.error_code != 0) response.transaction_states.clear();
        responder.send(response, response.error_code);
      });
}

}  // namespace barnabas::api
