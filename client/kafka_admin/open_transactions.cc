#include "client/kafka_admin/open_transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/kafka_admin/broker_pool.h"
#include "common/topic_names.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

Result<void> add_owners(TransactionPort& port, std::vector<OpenTransaction>& open) {
  std::set<int64_t> producer_ids;
  for (const OpenTransaction& each : open) producer_ids.insert(each.producer.id);
  TRY_ASSIGN(const auto listed,
             port.list({.producer_ids = {producer_ids.begin(), producer_ids.end()}}));
  std::set<std::string> ids;
  for (const TransactionListing& listing : listed) ids.insert(listing.id);
  TRY_ASSIGN(const auto described, port.describe(ids));
  std::map<int64_t, const TransactionView*> owners;
  for (const auto& [id, view] : described) {
    if (view.code == ErrorCode::kNone) {
      owners[view.producer_id] = &view;
    } else if (view.code != ErrorCode::kTransactionalIdNotFound) {
      return problem_of(view.code, view.message, absl::StrCat("describe transactional id ", id),
                        id);
    }
  }
  for (OpenTransaction& each : open) {
    if (const auto owner = owners.find(each.producer.id); owner != owners.end()) {
      each.owner = *owner->second;
    }
  }
  return {};
}

// A leader whose replica of __transaction_state is out of service silently lists none of its ids.
Result<void> check_coordinators(TransactionPort& port) {
  const auto is_outage = [](ErrorCode code) {
    return is_transient_error(code) || code == ErrorCode::kKafkaStorageError;
  };
  const auto partitions = port.partitions(kTransactionStateTopic, std::nullopt);
  if (!partitions) {
    const ErrorCode code = partitions.error().error_code;
    // Otherwise the topic does not exist, or this user may not see it.
    if (code == ErrorCode::kNone || is_outage(code)) return partitions.error();
    return {};
  }
  TRY_ASSIGN(const auto states, port.producers(partitions.value(), std::nullopt));
  for (const auto& [partition, state] : states) {
    if (!is_outage(state.code)) continue;
    return problem_of(
        state.code, "",
        absl::StrCat("ask the coordinator of ", partition.topic, ":", partition.partition),
        partition.topic);
  }
  return {};
}

// A transaction that ended between the requests to its partition and to its coordinator seems to
// hang. It does hang only if the partition still has it afterwards.
Result<void> drop_ended(TransactionPort& port, std::optional<int32_t> broker,
                        OpenTransactions& found) {
  std::set<TopicPartition> suspects;
  for (const OpenTransaction& each : found.open) {
    if (each.hanging()) suspects.insert(each.partition);
  }
  if (suspects.empty()) return {};
  TRY_ASSIGN(auto later, port.producers(suspects, broker));
  std::erase_if(found.open, [&](const OpenTransaction& each) {
    if (!each.hanging()) return false;
    const PartitionProducers& now = later[each.partition];
    if (now.code != ErrorCode::kNone) found.unchecked[each.partition] = now.code;
    return std::ranges::none_of(now.producers, [&](const ProducerView& producer) {
      return producer.id == each.producer.id &&
             producer.transaction_start == each.producer.transaction_start;
    });
  });
  return {};
}

}  // namespace

Result<OpenTransactions> find_open_transactions(TransactionPort& port,
                                                const std::set<TopicPartition>& partitions,
                                                std::optional<int32_t> broker) {
  TRY_ASSIGN(auto described, port.producers(partitions, broker));
  OpenTransactions found;
  for (auto& [partition, state] : described) {
    if (state.code != ErrorCode::kNone) found.unchecked[partition] = state.code;
    std::ranges::sort(state.producers, {}, &ProducerView::transaction_start);
    for (const ProducerView& producer : state.producers) {
      if (producer.transaction_start >= 0) found.open.push_back({partition, producer});
    }
  }
  if (found.open.empty()) return found;
  TRY(add_owners(port, found.open));
  TRY(drop_ended(port, broker, found));
  if (std::ranges::any_of(found.open, &OpenTransaction::hanging)) TRY(check_coordinators(port));
  return found;
}

}  // namespace barnabas::client
