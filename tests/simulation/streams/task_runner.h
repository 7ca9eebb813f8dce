// A member of a streams group. It keeps a revoked task for a few heartbeats, and tells
// ExclusiveOwners which tasks it has.
//
// A deposed coordinator may respond to heartbeats that change nothing, while its successor removes
// the member. So only a heartbeat that must be written to the log renews the member's lease. A new
// rebalance timeout makes it so.

#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "common/sim/simulation.h"
#include "kafka/messages/streams_group_heartbeat.h"
#include "tests/simulation/checks/groups/exclusive_owners.h"
#include "tests/simulation/clients/client.h"

namespace barnabas::simulation {

class TaskRunner {
 public:
  static constexpr char kSource[] = "clicks";
  static constexpr char kRepartition[] = "counter-repartition";
  static constexpr char kChangelog[] = "counter-changelog";
  static constexpr int32_t kTimeoutMs = 3000;  // of a session, and at least of a revocation

  struct Options {
    std::string id;
    std::string process;
    int16_t replicas = 0;  // of the internal topics
    std::optional<std::string> instance = {};
  };
  struct Copy {
    bool is_active = false;
    std::string subtopology;
    int32_t partition = 0;
    friend auto operator<=>(const Copy&, const Copy&) = default;
  };

  TaskRunner(std::unique_ptr<Client> client, Options options, ExclusiveOwners& owners,
             Simulation& simulation);
  ~TaskRunner();

  // The member must be destroyed next, so the request may be lost.
  void leave();

  int32_t epoch() const { return epoch_; }
  const std::set<Copy>& owned() const { return owned_; }
  // Empty if its last heartbeat has found nothing wrong and nothing to give up.
  const std::string& trouble() const { return trouble_; }

 private:
  using Request = kafka::StreamsGroupHeartbeatRequest;
  using Response = kafka::StreamsGroupHeartbeatResponse;

  void later(Duration delay, void (TaskRunner::*step)());
  void retry(std::string why);
  void find_coordinator();
  Request request(int32_t epoch) const;
  void heartbeat();
  void hear(const Response& response, Instant lease);
  void adopt();
  void tell_owners();

  const std::unique_ptr<Client> client_;
  const Options options_;
  ExclusiveOwners& owners_;
  Simulation& simulation_;
  BrokerId coordinator_ = kNoBroker;
  int32_t epoch_ = 0;
  int32_t writes_ = 0;
  std::set<Copy> owned_;
  std::set<Copy> assigned_;
  bool must_report_ = true;
  // A request without a response may still arrive, and disown the tasks that it lacks. These are
  // in all such requests.
  std::optional<std::set<Copy>> never_disowned_;
  Instant lease_{};
  std::string trouble_ = "it has not joined";
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
