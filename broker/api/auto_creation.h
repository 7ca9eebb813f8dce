// Creates topics that a Metadata request names (auto.create.topics.enable). At most one request
// per topic name is in flight to the controller, however many clients ask. The Metadata response
// waits up to kMoment for the outcome, because clients sleep for up to a second after
// UNKNOWN_TOPIC_OR_PARTITION before they retry.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/api/request.h"
#include "broker/session/controller_session.h"
#include "common/executor.h"
#include "common/mutex.h"

namespace barnabas::api {

class AutoCreation {
 public:
  explicit AutoCreation(broker::ControllerSession& session) : session_(session) {}

  // The most names in flight. Further names are skipped until the client retries.
  static constexpr size_t kMaxUnderWay = 1000;
  static constexpr Duration kMoment = std::chrono::milliseconds(500);

  // Call on the client's loop. `then` runs there once, when this broker has applied all outcomes or
  // after kMoment. The topics are created under the client's principal.
  void create(const std::vector<std::string>& names, const ConnectionFacts& client, Task then);

 private:
  struct Waiter;
  using Waiters = std::vector<std::shared_ptr<Waiter>>;

  void ask(const std::vector<std::string>& names, const ConnectionFacts& client);
  void finished(const std::vector<std::string>& names);

  broker::ControllerSession& session_;
  Mutex mutex_;
  absl::flat_hash_map<std::string, Waiters> under_way_ GUARDED_BY(mutex_);
};

}  // namespace barnabas::api
