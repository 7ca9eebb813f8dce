// The TLS contexts of one node: reloads them on a thread of its own and reports their metrics.

#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "common/metrics/conditions.h"
#include "common/metrics/metrics.h"
#include "common/tls/context.h"

namespace barnabas::tls {

// Of the controller listener, for all nodes. Nodes that log in check host names, and not roles.
Usage controller_usage(NodeName self, bool logs_in);
Usage metrics_usage(NodeName self, AuditLog& audit);

class ContextSet {
 public:
  ContextSet() = default;
  ~ContextSet();
  ContextSet(const ContextSet&) = delete;
  ContextSet& operator=(const ContextSet&) = delete;

  // Before start_reloading(). Errors name the listener.
  absl::StatusOr<std::shared_ptr<Context>> add(const TlsSettings& settings, Usage usage);
  void start_reloading();

  void collect(Exposition& into) const;                  // any thread
  void raise_conditions(Conditions::Raise raise) const;  // any thread

 private:
  struct Entry {
    std::shared_ptr<Context> context;
    std::chrono::steady_clock::time_point due;
    absl::Status last_result;  // written under mutex_
  };
  void run();
  void reload(Entry& entry);

  std::vector<Entry> entries_;
  mutable std::mutex mutex_;
  std::condition_variable stopped_;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace barnabas::tls
