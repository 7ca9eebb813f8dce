// What an operator's command does with a request: it asks the active controller, and where no
// answer comes or none that settles it, asks again under the same number, wherever the active
// controller is by then. So whatever is done is done once (S3).
//
// A process on a machine of its own: requests and answers are delayed, cut off and broken with
// their links, as all that the network carries, and copies of a request may come after a later
// attempt. Some answers get lost besides, also those that say "done" (F10). One request at a time.
//
// With ClusterOptions::relay, half of the requests go through brokers, each attempt to a random
// one.

#pragma once

#include <absl/functional/any_invocable.h>

#include <map>
#include <memory>
#include <string>

#include "common/sim/sim_transport.h"
#include "proto/admin.pb.h"
#include "tests/simulation/checks/answers_once.h"
#include "tests/simulation/cluster/cluster.h"
#include "tests/simulation/cluster/kafka_link.h"

namespace barnabas::simulation {

class AdminCalls {
 public:
  AdminCalls(Cluster& cluster, std::unique_ptr<Random> random, Findings& findings);
  ~AdminCalls();

  // Called once, with an answer of an active controller. `repeated`: it was asked more than once,
  // so that an error may tell of what an earlier attempt has done or has not.
  using Answered = absl::AnyInvocable<void(const proto::AdminAnswer&, bool repeated)>;
  void call(proto::AdminRequest request, Answered answered);
  // Asks the last request once more, which must get the same answer.
  void call_again(Answered answered);
  bool busy() const { return answered_ != nullptr; }
  std::string describe() const;
  // Where it asks from.
  const std::string& node() const { return node_; }
  uint64_t attempts() const { return last_attempt_; }
  uint64_t relayed_answers() const { return relayed_answers_; }
  uint64_t compared() const { return once_.count(); }

 private:
  struct Attempt;

  bool may_relay() const;
  void attempt();
  void attempt_through_broker(uint64_t attempt);
  // Is it one of the request that waits for its answer?
  bool matters(uint64_t attempt) const {
    return attempt + attempts_ > last_attempt_ && answered_ != nullptr;
  }
  void heard(uint64_t attempt, const proto::AdminAnswer& answer);
  void closed(uint64_t attempt, Close why);
  void again_later(uint64_t attempt, Duration delay);

  Cluster& cluster_;
  std::unique_ptr<Random> random_;
  AnswersOnce once_;
  std::string client_;
  const std::string node_;
  SimExecutor& loop_;
  SimTransport transport_;
  std::map<uint64_t, std::unique_ptr<Attempt>> under_way_;
  std::map<uint64_t, std::unique_ptr<KafkaLink>> relays_;
  bool relayed_ = false;  // this request
  uint64_t sequence_ = 0;
  uint64_t attempts_ = 0;  // of this request
  uint64_t last_attempt_ = 0;
  uint64_t relayed_answers_ = 0;
  proto::AdminRequest request_;
  Answered answered_;
  std::string trouble_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace barnabas::simulation
