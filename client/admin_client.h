// Asks the cluster's controllers, whichever of them is active at the moment.
//
// Every request carries (client, sequence), and every retry of it the same pair, so that a request
// whose first answer was lost is answered again and not done again (S3). That is what makes it safe
// to try one controller after another until the time is up:
//
//   answered            -> done, whatever the answer says
//   NOT_CONTROLLER      -> ask the controller it names (which may be none of those that were given,
//                          and is remembered), else the next one. A host name that was not given
//                          comes after all given ones, because it may not resolve here
//   refused, or broken  -> the next one
//   revoked             -> the next one, unless another controller has named it as the active one
//   silent              -> the next one, after a part of the time that is left
//
// Where every controller refuses the connection, waiting longer than kRefusedPatience is pointless.

#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/connection/problem.h"
#include "proto/admin.pb.h"

namespace barnabas::client {

using Milliseconds = std::chrono::milliseconds;

// One way to one controller.
class Controller {
 public:
  enum class Outcome { kAnswered, kRefused, kSilent, kBroken };
  struct Reply {
    Outcome outcome = Outcome::kBroken;
    proto::AdminAnswer answer;
    std::string detail;       // what came back where it was not an answer
    bool is_revoked = false;  // with kRefused: this client's revocation list names the controller
  };
  virtual ~Controller() = default;
  virtual Reply call(const proto::AdminRequest& request, Milliseconds patience) = 0;
};

// A way to the active controller through the brokers.
class Relay {
 public:
  virtual ~Relay() = default;
  // Retries until `limit`.
  virtual Result<proto::AdminAnswer> call(const proto::AdminRequest& request,
                                          const std::string& tried, Milliseconds limit) = 0;
  virtual const std::string& bootstrap() const = 0;
  // Empty until a broker has responded.
  virtual const std::string& cluster_id() const = 0;
};

// Whether the request must be repeated to learn its outcome.
bool is_outcome_unknown(const proto::AdminRequest& request, const proto::AdminAnswer& answer);

// The time and the waiting, so that tests need neither.
struct Patience {
  std::function<Milliseconds()> now;
  std::function<void(Milliseconds)> wait;
};

using Dial = std::function<std::unique_ptr<Controller>(const std::string& endpoint)>;

inline constexpr Milliseconds kRefusedPatience{1000};

class AdminClient {
 public:
  // `client`: 16 bytes that no other process uses.
  AdminClient(std::vector<std::string> endpoints, Dial dial, Patience patience, std::string client,
              Milliseconds timeout);

  // Asks the active controller. `tried` completes "could not ..." in the problem. `limit`: another
  // one than the timeout. Once `is_enough`, it fails instead of looking further.
  Result<proto::AdminAnswer> call(proto::AdminRequest request, const std::string& tried,
                                  Milliseconds limit = Milliseconds::zero(),
                                  const std::function<bool()>& is_enough = nullptr);
  // Calls `endpoint` or, if it is empty, the first controller that responds. Tries each once.
  Result<proto::AdminAnswer> call_any(proto::AdminRequest request, const std::string& tried,
                                      const std::string& endpoint = "");

  // The quorum as `voter` sees it. The voter may be behind one of endpoints(), as a container is
  // behind its published port.
  Result<proto::AdminAnswer> describe_quorum_at(const proto::VoterView& voter,
                                                const std::string& tried);
  // Whether `endpoint` has a host name, and is not one of endpoints().
  bool is_foreign_name(const std::string& endpoint) const;

  Result<proto::DescribeClusterAnswer> describe_cluster(const std::string& tried);
  // All topics if `names` is empty. Each topic has its own error.
  Result<proto::DescribeTopicsAnswer> describe_topics(const std::vector<std::string>& names,
                                                      bool partitions, const std::string& tried);

  // When no connection succeeds, `diagnose` may find a better reason than "refused".
  using Diagnose =
      std::function<Result<void>(const std::string& endpoint, const std::string& tried)>;
  void diagnose_with(Diagnose diagnose) { diagnose_ = std::move(diagnose); }

  // For endpoints that are only a guess. `choose` runs before the first request, and may use this
  // client. If it returns a relay, that takes all requests that name no endpoint.
  using ChooseRelay = std::function<std::unique_ptr<Relay>(AdminClient& direct)>;
  void choose_relay_with(ChooseRelay choose) { choose_relay_ = std::move(choose); }
  bool has_guessed_endpoints() const { return choose_relay_ != nullptr; }
  // nullptr if requests go straight to the controllers.
  Relay* relay();

  const std::vector<std::string>& endpoints() const { return endpoints_; }
  const Patience& patience() const { return patience_; }

 private:
  Controller& at(const std::string& endpoint);
  Problem unreachable(const std::string& tried) const;
  Problem timed_out(const std::string& tried, const std::string& last, bool reached,
                    Milliseconds limit) const;

  std::vector<std::string> endpoints_;
  Dial dial_;
  Diagnose diagnose_;
  ChooseRelay choose_relay_;
  bool has_chosen_ = false;
  std::unique_ptr<Relay> relay_;
  Patience patience_;
  std::string client_;
  Milliseconds timeout_;
  uint64_t sequence_ = 0;
  std::string active_;                       // who answered last
  std::map<std::string, int32_t> voter_at_;  // as last seen; -1: no response
  std::map<std::string, std::unique_ptr<Controller>> dialled_;
};

}  // namespace barnabas::client
