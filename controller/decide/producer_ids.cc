#include "controller/decide/producer_ids.h"

#include <absl/strings/str_cat.h>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

// If two clusters gave out the same ids, a batch that reached the wrong one would be acknowledged
// as a duplicate and dropped. The range ends below the ids of a recovery (recovery/restore.cc).
int64_t first_producer_id(const Limits& limits, Random& random) {
  constexpr int64_t kStep = 1'000'000;
  return kStep *
         static_cast<int64_t>(1 + random.fork("producer ids")->below(limits.producer_id_starts));
}

}  // namespace

Decided<proto::AllocateProducerIdsAnswer> decide_producer_ids(
    const metadata::Image& image, BrokerId broker, const proto::AllocateProducerIds& command,
    const Limits& limits, Random& random) {
  Decided<proto::AllocateProducerIdsAnswer> out;
  out.answer.set_correlation(command.correlation());
  const metadata::BrokerImage* sender = image.broker(broker);
  if (sender == nullptr || sender->epoch.value() != command.epoch()) {
    set_error(out.answer.mutable_error(), ErrorCode::kStaleBrokerEpoch,
              absl::StrCat("Broker epoch ", command.epoch(), " of broker ", broker.value(),
                           " is stale."));
    return out;
  }
  int64_t first = image.next_producer_id().value();
  if (first == 0) first = first_producer_id(limits, random);
  if (first > INT64_MAX - limits.producer_id_block) {
    set_error(out.answer.mutable_error(), ErrorCode::kUnknownServerError,
              "All producer ids have been allocated.");
    return out;
  }
  proto::ProducerIds* record = out.decision.add_records()->mutable_producer_ids();
  record->set_next(first + limits.producer_id_block);
  INJECTED_BUG("controller: gives producer ids out twice", record->set_next(first));
  record->set_broker(broker.value());
  record->set_broker_epoch(command.epoch());
  out.answer.set_first(first);
  out.answer.set_count(static_cast<int32_t>(limits.producer_id_block));
  return out;
}

}  // namespace barnabas::controller
