// The transaction coordinator of a broker: the coordinator runtime with one Machine for each
// partition of __transaction_state that this broker leads.

#pragma once

#include "broker/coordinator/runtime.h"
#include "broker/transaction/machine.h"

// Compiled once, in coordinator.cc.
extern template class barnabas::coordinator::Runtime<barnabas::transaction::Machine>;

namespace barnabas::transaction {

using CoordinatorOptions = coordinator::RuntimeOptions<MachineOptions>;

class Coordinator : public coordinator::Runtime<Machine> {
 public:
  using Runtime::Runtime;
};

}  // namespace barnabas::transaction
