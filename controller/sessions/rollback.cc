#include "controller/sessions/rollback.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <vector>

#include "common/probe.h"
#include "metadata/recovery.h"

namespace barnabas::controller {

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

void RollbackWitnesses::add(const BrokerHistory& history, bool stops_all) {
  const bool is_new = !witnesses_.contains(history.broker);
  witnesses_[history.broker] = {history.incarnation, stops_all, loop_.now()};
  update();
  LOG_IF(ERROR, is_new) << describe() << ". To fix it, "
                        << type_of(Condition::kMetadataRolledBack).fix;
}

bool RollbackWitnesses::recognizes(const BrokerHistory& history) {
  const auto found = witnesses_.find(history.broker);
  if (found == witnesses_.end() || found->second.incarnation != history.incarnation) return false;
  found->second.heard = loop_.now();
  return true;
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

void RollbackWitnesses::clear() {
  witnesses_.clear();
  update();
}

void RollbackWitnesses::update() {
  std::erase_if(witnesses_,
                [&](const auto& one) { return loop_.now() - one.second.heard >= kRemembered; });
  conditions_.set(Condition::kMetadataRolledBack, "", describe());
  timer_.cancel();
  if (!witnesses_.empty()) timer_.after(std::chrono::seconds(1), [this] { update(); });
}

}  // namespace barnabas::controller
