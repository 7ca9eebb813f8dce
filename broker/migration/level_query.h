// Asks the controllers whether the cluster has reached the baseline level (metadata/baseline.h).
// Opening an older log directory migrates it, so the broker opens none before the answer is yes.
//
// The query is a registration that supports no level. The active controller of any release refuses
// it, changes nothing, and names the cluster's level. A controller that waits to migrate takes it
// as a sign that this broker's old process has ended.

#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/status/status.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/migration/old_directory.h"
#include "broker/session/controller_link.h"
#include "common/ids.h"
#include "common/random.h"
#include "common/timer.h"

namespace barnabas::broker {

class LevelQuery final : private ControllerLink::Owner {
 public:
  // Runs once, on `loop`, and may destroy the query. Not OK: the broker must exit.
  using Done = absl::AnyInvocable<void(absl::Status)>;

  LevelQuery(BrokerId self, const OldDirectory& directory, const std::vector<Endpoint>& controllers,
             Transport& transport, Executor& loop, Random& random, Done done);

 private:
  struct Attempt {
    std::unique_ptr<ControllerLink> link;
    Instant retry_at;
  };

  void dial();
  void link_opened(ControllerLink& link) override { link.send(query_); }
  void link_message(ControllerLink& link, const proto::ControllerMessage& message) override;
  void link_closed(ControllerLink& link, Close why) override;
  void refused(const proto::Refused& refusal);
  void finish(absl::Status status);

  Transport& transport_;
  Executor& loop_;
  Done done_;
  proto::BrokerMessage query_;
  std::map<Endpoint, Attempt> attempts_;
  std::string waits_for_ = "No active controller has responded";
  Instant warn_at_;
  Timer timer_{loop_};
};

}  // namespace barnabas::broker
