#include "client/kafka_admin/open_transactions.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "client/kafka_admin/broker_pool.h"
#include "common/topic_names.h"
#include "kafka/errors.h"

namespace barnabas::client {
namespace {

std::optional<Problem> add_owners(TransactionPort& port, std::vector<OpenTransaction>& open) {
  std::set<int64_t> producer_ids;
  for (const OpenTransaction& each : open) producer_ids.insert(each.producer.id);
  const auto listed = port.list({.producer_ids = {producer_ids.begin(), producer_ids.end()}});
  if (!listed.ok()) return listed.problem();
  std::set<std::string> ids;
  for (const TransactionListing& listing : listed.value()) ids.insert(listing.id);
  const auto described = port.describe(ids);
  if (!described.ok()) return described.problem();
  std::map<int64_t, const TransactionView*> owners;
  for (const auto& [id, view] : described.value()) {
    if (view.code == 0) {
      owners[view.producer_id] = &view;
    } else if (view.code != static_cast<int>(kafka::ErrorCode::kTransactionalIdNotFound)) {
      return problem_of(view.code, view.message, absl::StrCat("describe transactional id ", id),
                        id);
    }
  }
  for (OpenTransaction& each : open) {
    if (const auto owner = owners.find(each.producer.id); owner != owners.end()) {
      each.owner = *owner->second;
    }
  }
  return std::nullopt;
}

// A leader whose replica of __transaction_state is out of service silently lists none of its ids.
std::optional<Problem> check_coordinators(TransactionPort& port) {
  const auto is_outage = [](int code) {
    return is_transient_error(code) ||
           code == static_cast<int>(kafka::ErrorCode::kKafkaStorageError);
  };
  const auto partitions = port.partitions(kTransactionStateTopic, std::nullopt);
  if (!partitions.ok()) {
    const int code = partitions.problem().error_code;
    // Otherwise the topic does not exist, or this user may not see it.
    return code == 0 || is_outage(code) ? std::optional(partitions.problem()) : std::nullopt;
  }
  const auto states = port.producers(partitions.value(), std::nullopt);
  if (!states.ok()) return states.problem();
  for (const auto& [partition, state] : states.value()) {
    if (!is_outage(state.code)) continue;
    return problem_of(
        state.code, "",
        absl::StrCat("ask the coordinator of ", partition.topic, ":", partition.partition),
        partition.topic);
  }
  return std::nullopt;
}

// A transaction that ended between the requests to its partition and to its coordinator seems to
// hang. It does hang only if the partition still has it afterwards.
std::optional<Problem> drop_ended(TransactionPort& port, std::optional<int32_t> broker,
                                  OpenTransactions& found) {
  std::set<TopicPartition> suspects;
  for (const OpenTransaction& each : found.open) {
    if (each.hanging()) suspects.insert(each.partition);
  }
  if (suspects.empty()) return std::nullopt;
  auto later = port.producers(suspects, broker);
  if (!later.ok()) return later.problem();
  std::erase_if(found.open, [&](const OpenTransaction& each) {
    if (!each.hanging()) return false;
    const PartitionProducers& now = later.value()[each.partition];
    if (now.code != 0) found.unchecked[each.partition] = now.code;
    return std::ranges::none_of(now.producers, [&](const ProducerView& producer) {
      return producer.id == each.producer.id &&
             producer.transaction_start == each.producer.transaction_start;
    });
  });
  return std::nullopt;
}

}  // namespace

Result<OpenTransactions> find_open_transactions(TransactionPort& port,
                                                const std::set<TopicPartition>& partitions,
                                                std::optional<int32_t> broker) {
  auto described = port.producers(partitions, broker);
  if (!described.ok()) return described.problem();
  OpenTransactions found;
  for (auto& [partition, state] : described.value()) {
    if (state.code != 0) found.unchecked[partition] = state.code;
    std::ranges::sort(state.producers, {}, &ProducerView::transaction_start);
    for (const ProducerView& producer : state.producers) {
      if (producer.transaction_start >= 0) found.open.push_back({partition, producer});
    }
  }
  if (found.open.empty()) return found;
  if (auto problem = add_owners(port, found.open)) return *problem;
  if (auto problem = drop_ended(port, broker, found)) return *problem;
  if (std::ranges::any_of(found.open, &OpenTransaction::hanging)) {
    if (auto problem = check_coordinators(port)) return *problem;
  }
  return found;
}

}  // namespace barnabas::client
