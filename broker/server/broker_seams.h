// The interfaces on which a broker is built. The daemon supplies real loops and disks; the
// simulator supplies one executor for everything.

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "broker/api/services.h"
#include "broker/directories/log_dir.h"
#include "broker/mirror/source/source.h"
#include "broker/server/runtime_settings.h"
#include "broker/tier/service.h"
#include "common/executor.h"
#include "common/limits/memory_budget.h"
#include "common/metrics/conditions.h"
#include "common/random.h"
#include "common/transport.h"

namespace barnabas::broker {

struct BrokerSeams {
  Transport& transport;
  Random& random;
  Executor& metadata_loop;
  std::vector<Executor*> io_loops;
  std::vector<directories::DiskSeams> disks;        // one for each entry of log.dirs
  partition::RecoveryProgress* recovery = nullptr;  // receives the progress of start()
  bool io_can_write = false;  // each of io_loops has a write ring, so it writes without blocking
  std::vector<Executor*> read_loops{};  // for uncached reads; empty: the network threads block
  sasl::Authenticator* authenticator = nullptr;  // needed if a listener requires SASL
  acl::Authorizer* authorizer = nullptr;         // needed if the config has one
  AuditLog* audit = &no_audit_log();
  std::shared_ptr<Conditions> conditions = std::make_shared<Conditions>();
  std::vector<Executor*> worker_loops{};  // for long requests; empty: the network threads
  std::shared_ptr<const MemoryBudget> memory = nullptr;  // nullptr: nothing is charged
  // Called once a second: whether work, and not the disk, has held up a loop since the last call.
  std::function<bool()> was_busy = [] { return false; };
  tier::TierSeams tier{};
  // Called once, if the schema registry is used. Empty: it runs on the metadata loop.
  std::function<Executor&()> start_registry_loop{};
  // Likewise, for the first mirror.
  std::function<Executor&()> start_mirror_loop{};
  // Empty: mirrors reach their sources over `transport`, without a login.
  mirror::OpenAccess open_source{};
  NetworkSeams network{};
};

}  // namespace barnabas::broker
