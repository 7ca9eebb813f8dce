// A daemon's monitoring port: metrics for Prometheus, and health probes for a process manager.
//
//   GET /metrics          the small, stable set
//   GET /metrics/full     and a series per topic, partition, group   ?topic=NAME  ?group=NAME
//   GET /healthz/live     do the loops turn? If not for long, the process is to be killed
//   GET /healthz/ready    can it do its work now? From local facts only
//   GET /healthz/caught-up  is it ready, and has it caught up once since its start?
//   GET /healthz/startup  is it through with starting? Until then live asks for less
//
// A scrape does not disturb the daemon, because all work is on this port's own thread. Each loop of
// the daemon gets one task, which notes when it ran, and on the first of them copies what only that
// loop may see. A loop that does not run its task in time is told apart, and the answer is made
// without it: a daemon that hangs still shows that it hangs.

#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <string>
#include <vector>

#include "common/audit_log.h"
#include "common/executor.h"
#include "common/http/health.h"
#include "common/limits/memory_budget.h"
#include "common/metrics/conditions.h"
#include "common/metrics/metrics.h"
#include "common/transport.h"

namespace barnabas::acl {
class Authorizer;
}

namespace barnabas::sasl {
class Authenticator;
}

namespace barnabas::tls {
class Context;
class ContextSet;
}  // namespace barnabas::tls

namespace barnabas::http {

struct MetricsQuery {
  bool full = false;
  std::vector<std::string> topics = {};  // only series that match one of these; empty: all
  std::vector<std::string> groups = {};
};

// A daemon, as it lets itself be looked at.
class Observed {
 public:
  struct Loop {
    std::string name;
    Executor* loop;
  };
  virtual ~Observed() = default;

  // The loops that must make progress. They must outlive the port. Any thread.
  virtual std::vector<Loop> loops() = 0;
  // On the first of loops(): copies what may be seen there only. That loop handles heartbeats, and
  // each probe calls this, so its cost must not grow with the cluster.
  virtual void capture_state() = 0;
  // The same for a scrape alone, after capture_state().
  virtual void capture_metrics() {}
  // On the port's thread, after capture_state() (unless the loop hangs: then what it copied last
  // counts).
  virtual void collect(const MetricsQuery& query, Exposition& into) = 0;
  virtual Health ready() = 0;
  // After ready() has passed: what it has yet to copy from other nodes.
  virtual std::vector<std::string> backlog() { return {}; }
  // On the port's thread; also while the first loop is busy with starting.
  virtual Health startup() = 0;
};

struct OperationsOptions {
  Duration scrape_limit = std::chrono::seconds(1);  // what a loop has for its task
  Duration live_limit = std::chrono::seconds(3);
  // With one, the metrics need Describe on the cluster. The health routes are always open.
  acl::Authorizer* authorizer = nullptr;
  AuditLog* audit = &no_audit_log();
  // Checks `authorization` headers. Its threads must stop before the port is destroyed.
  sasl::Authenticator* authenticator = nullptr;
  // For HTTPS. With ssl.client.auth=required, the metrics need a certificate or a login.
  std::shared_ptr<tls::Context> tls = nullptr;
  const tls::ContextSet* certificates = nullptr;  // for their metrics
  const Conditions* conditions = nullptr;
  const MemoryBudget* memory = nullptr;
};

// Raises the conditions of the audit log, the logins and the certificates, with or without a port.
void watch_security(const OperationsOptions& parts, Conditions& conditions);

class OperationsPort {
 public:
  static absl::StatusOr<std::unique_ptr<OperationsPort>> start(
      const Endpoint& at, std::shared_ptr<Observed> observed,
      const OperationsOptions& options = {});
  // Joins the thread. Before the loops of the daemon are destroyed.
  virtual ~OperationsPort() = default;
  virtual Endpoint endpoint() const = 0;
  // Logs the address and writes it to `directory`/metrics.address, where local tools find a port
  // that the kernel chose. Creates the directory. A failed write is only logged.
  virtual void publish_address(const std::string& directory) const = 0;
};

}  // namespace barnabas::http
