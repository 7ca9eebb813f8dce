#include "controller/decide/retire_broker.h"

#include <absl/strings/str_cat.h>

#include "controller/decide/rules/partition_sweep.h"
#include "controller/decide/topics/configs.h"
#include "metadata/records.h"

namespace barnabas::controller {

using metadata::BrokerImage;
using metadata::Image;
using metadata::TopicPartition;

namespace {

// How many partitions the broker leads once the decision is applied.
int32_t leads_after(const Image& image, BrokerId id, const proto::Decision& decision) {
  int32_t leads = 0;
  for (const TopicPartition& held : image.partitions_of(id)) {
    leads += image.partition(held)->leader == id ? 1 : 0;
  }
  for (const proto::Record& record : decision.records()) {
    const proto::PartitionChange& change = record.partition_change();
    if (!change.has_leader() || change.leader() == id.value()) continue;
    if (image.partition(metadata::partition_id(change.topic_id(), change.index()))->leader == id) {
      --leads;
    }
  }
  return leads;
}

// `broker` is as the decision leaves it. Its demoted replicas also leave the ISRs.
void move_leaderships_away(const Image& image, const BrokerImage& broker, const Limits& limits,
                           proto::Decision& decision) {
  const auto eligibility = [&](BrokerId other) {
    return other == broker.id ? eligibility_of(broker) : eligibility_in(image)(other);
  };
  PartitionSweep sweep(image, eligibility, limits.max_changes, decision);
  for (const TopicPartition& held : image.partitions_of(broker.id)) {
    const metadata::PartitionImage& state = *image.partition(held);
    if ((state.leader == broker.id || broker.is_demoted(state)) && !sweep.add(held, {})) break;
  }
  if (sweep.complete()) return;
  decision.mutable_unfinished()->set_fence_broker(broker.id.value());
  decision.mutable_unfinished()->set_broker_epoch(broker.epoch.value());
}

}  // namespace

proto::Decision decide_clock_state(const Image& image, const BrokerImage& broker, bool is_wrong,
                                   const Limits& limits) {
  proto::Decision decision;
  if (broker.wrong_clock == is_wrong) return decision;
  proto::BrokerChange* change = decision.add_records()->mutable_broker_change();
  change->set_id(broker.id.value());
  change->set_epoch(broker.epoch.value());
  change->set_wrong_clock(is_wrong);
  BrokerImage after = broker;
  after.wrong_clock = is_wrong;
  if (is_wrong) move_leaderships_away(image, after, limits, decision);
  return decision;
}

DecidedOrRefused<proto::DrainBrokerAnswer> decide_drain_broker(
    const Image& image, const proto::DrainBrokerRequest& command, const Limits& limits) {
  DecidedOrRefused<proto::DrainBrokerAnswer> out;
  const BrokerId id{command.broker()};
  const BrokerImage* broker = image.broker(id);
  if (broker == nullptr) {
    out.failure = unknown_broker(id.value());
    return out;
  }
  const bool drain = !command.undo();
  if (broker->draining != drain) {
    proto::BrokerChange* change = out.decision.add_records()->mutable_broker_change();
    change->set_id(id.value());
    change->set_epoch(broker->epoch.value());
    change->set_draining(drain);
  }
  BrokerImage after = *broker;
  after.draining = drain;
  if (drain) move_leaderships_away(image, after, limits, out.decision);
  out.answer.set_still_leading(leads_after(image, id, out.decision));
  return out;
}

DecidedOrRefused<proto::UnregisterBrokerAnswer> decide_unregister_broker(
    const Image& image, const proto::UnregisterBrokerRequest& command) {
  DecidedOrRefused<proto::UnregisterBrokerAnswer> out;
  const BrokerId id{command.broker()};
  const BrokerImage* broker = image.broker(id);
  if (broker == nullptr) {
    out.failure = unknown_broker(id.value());
    return out;
  }
  if (!broker->fenced || broker->returning) {
    out.failure = {ErrorCode::kInvalidRequest,
                   absl::StrCat("Broker ", id.value(),
                                " is running. Only a broker that is fenced can be unregistered: "
                                "stop it first, and see `barnabas node list` for its state.")};
    return out;
  }
  out.failure = add_unregistration(image, *broker, out.decision);
  if (out.failure.failed()) out.decision.Clear();
  return out;
}

Failure add_unregistration(const Image& image, const BrokerImage& broker,
                           proto::Decision& decision) {
  const BrokerId id = broker.id;
  const std::string name = std::to_string(id.value());
  if (!replace_file_values(image, name, {}, Limits{}, decision)) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("Without the file of broker ", id.value(),
                         ", min.insync.replicas would change for too many partitions at "
                         "once. Set its current value as a cluster-wide default first.")};
  }
  if (const metadata::ConfigMap* own = image.configs(metadata::ResourceType::kBroker, name)) {
    for (const auto& [key, value] : *own) {
      add_config(decision, proto::RESOURCE_BROKER, name, key);
    }
  }
  proto::UnregisterBroker* record = decision.add_records()->mutable_unregister_broker();
  record->set_id(id.value());
  record->set_epoch(broker.epoch.value());
  return {};
}

}  // namespace barnabas::controller
