// Makes _schemas the built-in registry's own before its first change: creates the topic, or takes
// it over unless a foreign registry runs. From then on clients cannot produce to it.
//
// Lives on the registry's loop. A shared_ptr must own it.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <memory>
#include <string>

#include "broker/coordinator/internal_topic.h"
#include "broker/registry/log/follower.h"
#include "broker/registry/log/other_registry.h"

namespace barnabas::registry {

class Ownership : public std::enable_shared_from_this<Ownership> {
 public:
  // Between looks for a foreign registry, and for what else keeps the registry from writing.
  static constexpr Duration kWatchInterval = std::chrono::seconds(5);

  Ownership(const LogParts& parts, Follower& follower);

  // Keeps the condition schemas_read_only up to date.
  void watch();
  void stop() { is_stopped_ = true; }

  bool is_owned() const { return follower_.topic().owner == metadata::SchemasOwner::kBuiltIn; }
  // Why no change is possible until an operator acts; empty: there is no such reason.
  std::string obstacle() const;
  // Takes one step towards is_owned(). FAILED_PRECONDITION: a foreign registry runs.
  using Done = absl::AnyInvocable<void(absl::Status)>;
  void acquire(Done done);

 private:
  void searched(const OtherRegistry& found);
  void claim(Done done);

  const LogParts parts_;
  Follower& follower_;
  coordinator::InternalTopic topic_;
  std::string other_registry_;  // as of the last search that was complete
  bool is_stopped_ = false;
};

}  // namespace barnabas::registry
