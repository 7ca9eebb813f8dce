#include "metadata/values/history.h"

#include <algorithm>

#include "proto/metadata.pb.h"

namespace barnabas::metadata {

Tenure tenure_of(const proto::Tenure& record) {
  return {Uuid::from_bytes(record.id()).value_or(Uuid()), LogIndex{record.last_decision()}};
}

void write_tenure(const Tenure& tenure, proto::Tenure& record) {
  record.set_id(tenure.id.bytes());
  record.set_last_decision(tenure.last_decision.value());
}

void History::begin(Tenure tenure) {
  if (tenures_.size() == kMaxTenures) tenures_.erase(tenures_.begin());
  tenures_.push_back(tenure);
}

void History::add_decision(LogIndex index) {
  if (!tenures_.empty()) tenures_.back().last_decision = index;
}

bool History::lacks(const Tenure& seen) const {
  if (seen.id.is_none()) return false;
  const auto known = std::ranges::find(tenures_, seen.id, &Tenure::id);
  if (known != tenures_.end()) return seen.last_decision > known->last_decision;
  const bool may_be_forgotten =
      tenures_.size() == kMaxTenures && seen.last_decision < tenures_.front().last_decision;
  return !may_be_forgotten;
}

}  // namespace barnabas::metadata
