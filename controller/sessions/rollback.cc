#include "controller/sessions/rollback.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <vector>

#include "common/probe.h"
#include "controller/decide/rules/decided.h"
#include "metadata/default_layers.h"
#include "metadata/recovery.h"

namespace barnabas::controller {
namespace {

const metadata::ConfigMap& stored_witnesses(const metadata::Image& image) {
  return metadata::configs_of(image.all_configs(), metadata::ResourceType::kBrokerFile,
                              metadata::kRollbackResource);
}

}  // namespace

BrokerHistory history_of(const proto::Register& command) {
  return {.broker = BrokerId{command.broker()},
          .incarnation = command.incarnation(),
          .epoch = BrokerEpoch{command.last_epoch()},
          .seen = metadata::tenure_of(command.seen())};
}

BrokerHistory history_of(const proto::Attach& command) {
  return {.broker = BrokerId{command.broker()},
          .incarnation = command.incarnation(),
          .epoch = BrokerEpoch{command.epoch()},
          .seen = metadata::tenure_of(command.seen())};
}

bool is_ahead_of(const metadata::Image& image, const BrokerHistory& history) {
  INJECTED_BUG("controller: accepts a broker that is ahead", return false);
  const metadata::BrokerImage* known = image.broker(history.broker);
  const int64_t newest_epoch = known == nullptr ? image.index().value() : known->epoch.value();
  if (history.epoch.value() > newest_epoch || history.applied > image.index()) return true;
  // With `quorum recover`, the operator has given up what only the brokers had seen.
  if (metadata::may_hold_unknown_replicas(image, history.broker)) return false;
  if (metadata::was_recovered(image) &&
      metadata::predates_recovery(BrokerEpoch{history.seen.last_decision.value()},
                                  BrokerEpoch{image.index().value()})) {
    return false;  // an old disk of a broker that has served since
  }
  return image.history().lacks(history.seen);
}

void RollbackWitnesses::active() {
  for (const auto& [key, value] : stored_witnesses(ledger_.working())) {
    int32_t id = 0;
    int64_t index = 0;
    if (!absl::SimpleAtoi(key, &id) || !absl::SimpleAtoi(value, &index)) continue;
    add({.broker = BrokerId{id}, .incarnation = "", .applied = LogIndex{index}},
        /*stops_all=*/true);
  }
}

void RollbackWitnesses::passive() {
  witnesses_.clear();
  timer_.cancel();
  conditions_.set(Condition::kMetadataRolledBack, "", "");
}

void RollbackWitnesses::add(const BrokerHistory& history, bool stops_all) {
  const bool is_new = !witnesses_.contains(history.broker);
  const int64_t index = std::max(
      {history.epoch.value(), history.applied.value(), history.seen.last_decision.value()});
  witnesses_[history.broker] = {history.incarnation, stops_all, loop_.now(), index};
  changed();
  LOG_IF(ERROR, is_new) << describe() << ". To fix it, "
                        << type_of(Condition::kMetadataRolledBack).fix;
}

bool RollbackWitnesses::recognizes(const BrokerHistory& history) {
  const auto found = witnesses_.find(history.broker);
  if (found == witnesses_.end() || found->second.incarnation != history.incarnation) return false;
  found->second.heard = loop_.now();
  return true;
}

void RollbackWitnesses::forget(BrokerId broker) {
  if (witnesses_.erase(broker) > 0) changed();
}

bool RollbackWitnesses::stop_all() const {
  return std::ranges::any_of(witnesses_, [](const auto& one) { return one.second.stops_all; });
}

std::string RollbackWitnesses::describe() const {
  if (witnesses_.empty()) return "";
  std::vector<int32_t> ids;
  for (const auto& [id, witness] : witnesses_) ids.push_back(id.value());
  return absl::StrCat("the controllers lack metadata that ",
                      ids.size() == 1 ? "broker " : "brokers ", absl::StrJoin(ids, ", "),
                      ids.size() == 1 ? " has" : " have", " applied");
}

// The commit waits for the next turn of the loop, because it can end the caller's session.
void RollbackWitnesses::changed() {
  conditions_.set(Condition::kMetadataRolledBack, "", describe());
  timer_.after(Duration::zero(), [this] { review(); });
}

void RollbackWitnesses::review() {
  if (!ledger_.is_active()) return;
  std::erase_if(witnesses_, [&](const auto& one) {
    return one.second.stops_all ? ledger_.working().broker(one.first) == nullptr
                                : loop_.now() - one.second.heard >= kRemembered;
  });
  conditions_.set(Condition::kMetadataRolledBack, "", describe());
  if (store() && witnesses_.empty()) return;
  timer_.after(std::chrono::seconds(1), [this] { review(); });
}

bool RollbackWitnesses::store() {
  metadata::ConfigMap outdated = stored_witnesses(ledger_.working());
  proto::Decision decision;
  for (const auto& [id, witness] : witnesses_) {
    if (!witness.stops_all) continue;
    const std::string key = absl::StrCat(id.value());
    const std::string value = absl::StrCat(witness.index);
    if (outdated[key] != value) {
      add_config(decision, proto::RESOURCE_BROKER_FILE, metadata::kRollbackResource, key)
          .set_value(value);
    }
    outdated.erase(key);
  }
  for (const auto& [key, value] : outdated) {
    add_config(decision, proto::RESOURCE_BROKER_FILE, metadata::kRollbackResource, key);
  }
  return decision.records().empty() || ledger_.try_append(decision);
}

}  // namespace barnabas::controller
