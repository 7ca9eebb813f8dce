// The links on which a broker sends LeaderChecks, beside its session: to controllers, and to other
// brokers. Each has one check in flight at a time. A link that fails or stays silent is dialled
// again with the next check.
//
// Lives on one loop. Responses are posted, so their handler may call any function.

#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "broker/peer/dialer.h"
#include "common/executor.h"
#include "common/task_scope.h"
#include "common/transport.h"
#include "proto/metadata.pb.h"

namespace barnabas::broker {

class CheckLinks {
 public:
  // Named limit: for dialling, the login and one response together.
  static constexpr Duration kPatience = std::chrono::seconds(3);

  struct Target {
    Endpoint at;
    bool is_broker = false;
    friend auto operator<=>(const Target&, const Target&) = default;
  };
  using Answered = std::function<void(const Target&, const proto::LeaderCheckAnswer&)>;

  // `brokers` may be null if no target is a broker.
  CheckLinks(Transport& controllers, const peer::Dialer* brokers, Executor& loop,
             Answered answered);
  ~CheckLinks();

  // Closes the links to all other targets.
  void ask_all(const std::set<Target>& targets, const proto::LeaderCheck& check);
  // Does nothing while the target has not responded to the previous check.
  void ask(const Target& target, const proto::LeaderCheck& check);
  void close_all();

 private:
  class Line;
  class ControllerLine;
  class BrokerLine;

  Transport& controllers_;
  const peer::Dialer* const brokers_;
  Executor& loop_;
  const Answered answered_;
  std::map<Target, std::unique_ptr<Line>> lines_;
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::broker
