// Handles all admin requests, whether they come over gRPC or are forwarded by a broker.
//
// A request with a client id and a sequence takes effect at most once. Its outcome is committed
// with its records, so a retry gets the same response, also from a later controller (S3, P32).
// A response that changed nothing, such as an error, is not remembered: a retry is decided on the
// state at that time, and may succeed. So after an error, a copy of the request that is still in
// flight can take effect, until a later request of the same client has committed.
// Queries are served from committed state after a read-index round. Changes of the quorum itself
// are in quorum_changes.h.

#pragma once

#include <absl/functional/any_invocable.h>

#include <memory>
#include <string>
#include <vector>

#include "common/executor.h"
#include "common/limits/fair_runner.h"
#include "common/random.h"
#include "controller/access/admin_guard.h"
#include "controller/admin/admin_state.h"
#include "controller/admin/quorum_changes.h"
#include "controller/brokers/brokers.h"
#include "controller/decide/rules/decided.h"
#include "controller/state/ledger.h"
#include "proto/admin.pb.h"
#include "raft/node/node.h"

namespace barnabas::controller {

class Admin {
 public:
  // A controller's address in the configuration file; empty if the file does not list it.
  using EndpointOf = absl::AnyInvocable<std::string(ControllerId) const>;
  Admin(Ledger& ledger, Brokers& brokers, Executor& loop, Random& random, const Limits& limits,
        ControllerId self, EndpointOf endpoint_of, AdminGuard guard)
      : ledger_(ledger),
        brokers_(brokers),
        random_(random),
        limits_(limits),
        self_(self),
        endpoint_of_(std::move(endpoint_of)),
        guard_(guard),
        quorum_(self, loop),
        state_(loop),
        runner_(std::make_shared<FairRunner>(loop, FairRunner::Pace::kHalfOfTheLoop)) {}
  void attach(raft::Node& node) {
    node_ = &node;
    quorum_.attach(node);
  }

  using Answered = absl::AnyInvocable<void(proto::AdminAnswer)>;
  // The request's `principal` must be authenticated.
  void call(proto::AdminRequest request, Answered answered);

  AdminState& state() { return state_; }
  const AdminState& state() const { return state_; }
  proto::LeaderHint leader_hint() const;
  Random& random() { return random_; }
  // The addresses of the voters. Leaves out voters whose address is unknown.
  std::vector<std::string> voter_endpoints() const;

 private:
  std::string endpoint_of(ControllerId id) const;
  void authorize(const proto::AdminRequest& request, Answered answered);
  void execute(const proto::AdminRequest& request, Answered answered);
  void change_quorum(const proto::AdminRequest& request, Answered answered);
  void wait_for_events(const proto::AdminRequest& request, Answered answered);
  void question(const proto::AdminRequest& request, Answered answered);
  proto::AdminAnswer look_up(const proto::AdminRequest& request);
  void change(const proto::AdminRequest& request, Answered answered);
  // `answer` holds the results of the request's earlier decisions.
  void create_topics(proto::AdminRequest request, proto::AdminAnswer answer, Answered answered);
  Failure repeated(const proto::AdminRequest& request, const std::string** outcome) const;
  proto::AdminAnswer failure_response(CommitResult commit_result) const;
  proto::AdminAnswer failed(const Failure& failure) const;

  Ledger& ledger_;
  Brokers& brokers_;
  Random& random_;
  const Limits& limits_;
  const ControllerId self_;
  const EndpointOf endpoint_of_;
  const AdminGuard guard_;
  raft::Node* node_ = nullptr;
  QuorumChanges quorum_;
  AdminState state_;
  const std::shared_ptr<FairRunner> runner_;  // Raft shares the loop
};

}  // namespace barnabas::controller
