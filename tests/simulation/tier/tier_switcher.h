// A topic whose tiering an operator disables and enables again, while records are written to it.
// Disabling deletes records, so its producer keeps no ledger and is not idempotent.

#pragma once

#include <memory>

#include "tests/simulation/clients/topic_admin.h"
#include "tests/simulation/cluster/admin_calls.h"

namespace barnabas::simulation {

class TierSwitcher {
 public:
  static constexpr char kTopic[] = "switched";

  TierSwitcher(Cluster& cluster, SimExecutor& loop, Duration every, Findings& findings);

  void slow_down();
  void finish() { finishing_ = true; }
  bool finished() const { return created_ && !calls_.busy(); }
  uint64_t switches() const { return switches_; }

 private:
  void produce();
  void switch_later();

  Cluster& cluster_;
  Client client_;
  TopicAdmin admin_;
  AdminCalls calls_;
  Duration every_;
  Duration pause_ = std::chrono::milliseconds(40);  // between batches
  bool created_ = false;
  bool finishing_ = false;
  uint64_t switches_ = 0;
};

}  // namespace barnabas::simulation
