// The object store that all simulated brokers share, with the faults that storage::ObjectStore
// allows. Calls take no time; StoreThread delays the jobs that make them.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "common/sim/simulation.h"
#include "storage/remote/object_store.h"

namespace barnabas::simulation {

struct StoreFaults {
  uint32_t errors_per_mille = 0;  // of all calls
  uint32_t put_errors_percent = 0;
  // Of the failed PUTs and deletions, these take effect at once, and those later.
  uint32_t effective_percent = 30;
  uint32_t late_percent = 30;
  Duration job_delay_max{0};  // before a job, and again before its completion
  size_t page_size = storage::kMaxObjectsPerCall;
  size_t capacity = SIZE_MAX;  // in bytes; a PUT beyond it is refused
};

class SharedObjects {
 public:
  using Objects = std::map<std::string, std::string>;

  SharedObjects(Simulation& simulation, std::unique_ptr<Random> random, StoreFaults faults,
                Duration late_put_limit)
      : simulation_(simulation),
        random_(std::move(random)),
        faults_(faults),
        late_put_limit_(late_put_limit) {}

  // The store as one broker sees it.
  std::unique_ptr<storage::ObjectStore> connect(const std::string& broker);
  Duration job_delay();

  StoreFaults& faults() { return faults_; }
  // Calls of this broker fail until restore() has been called as often.
  void cut_off(const std::string& broker) { cut_off_.insert(broker); }
  void restore(const std::string& broker);
  // Ends all faults. Late writes that are under way still land.
  void heal();

  Objects& objects() { return objects_; }
  size_t used_bytes() const;
  Instant written_at(const std::string& key) const { return written_at_.at(key); }
  size_t late_writes() const { return late_writes_; }

  // For the checks. The first is called for every attempt.
  std::function<void(const std::string& broker, const std::string& key, std::string_view bytes)>
      on_put;
  std::function<void(const std::string& key)> on_remove;

 private:
  class Connection;

  bool fails(const std::string& broker);
  absl::Status write(bool failed, Task effect);
  absl::Status put(const std::string& broker, const std::string& key, std::string bytes);
  absl::Status remove(const std::string& broker, std::vector<std::string> keys);
  storage::ObjectPage page(const std::string& folder, const std::string& token);

  Simulation& simulation_;
  const std::unique_ptr<Random> random_;
  StoreFaults faults_;
  const Duration late_put_limit_;
  std::multiset<std::string> cut_off_;
  Objects objects_;
  std::map<std::string, Instant> written_at_;
  size_t late_writes_ = 0;  // that have not landed
};

}  // namespace barnabas::simulation
