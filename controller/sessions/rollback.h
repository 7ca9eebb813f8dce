// Detects that this quorum lacks metadata that a broker has applied, as after a return to an old
// snapshot (S63). Such a quorum would reuse epochs and producer ids, and have brokers delete the
// topics and objects that it does not know.
//
// A deposed controller lacks decisions too. So a finding counts only if it still holds after a
// read-index round.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "common/executor.h"
#include "common/metrics/conditions.h"
#include "common/timer.h"
#include "controller/state/ledger.h"
#include "metadata/image.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

// A broker's position in the metadata log. `seen` is none until it has recorded one.
struct BrokerHistory {
  BrokerId broker;
  std::string incarnation;
  BrokerEpoch epoch = kNoBrokerEpoch;  // of its last registration
  LogIndex applied{0};                 // 0: unknown
  metadata::Tenure seen{};
};
BrokerHistory history_of(const proto::Register& command);
BrokerHistory history_of(const proto::Attach& command);

bool is_ahead_of(const metadata::Image& image, const BrokerHistory& history);

// The brokers that were found to be ahead. One that stops all others counts until its id returns
// without being ahead or is unregistered, and is committed so that the next active controller knows
// it. Any other counts for as long as it keeps trying to join.
class RollbackWitnesses {
 public:
  static constexpr Duration kRemembered = std::chrono::seconds(10);

  RollbackWitnesses(Ledger& ledger, Executor& loop, Conditions& conditions)
      : ledger_(ledger), loop_(loop), conditions_(conditions) {}

  // Loads the committed witnesses.
  void active();
  void passive();

  // `stops_all`: the metadata counts on this broker. The others must then not follow the quorum
  // either, or it would elect one of them in this one's place.
  void add(const BrokerHistory& history, bool stops_all);
  // Whether add() has named this incarnation. It is then remembered again.
  bool recognizes(const BrokerHistory& history);
  // This broker is back, and is not ahead.
  void forget(BrokerId broker);
  bool stop_all() const;
  std::string describe() const;

 private:
  struct Witness {
    std::string incarnation;
    bool stops_all;
    Instant heard;
    int64_t index;  // the highest that it has shown
  };

  void changed();
  void review();
  // False: the metadata still differs.
  bool store();

  Ledger& ledger_;
  Executor& loop_;
  Conditions& conditions_;
  std::map<BrokerId, Witness> witnesses_;
  Timer timer_{loop_};
};

}  // namespace barnabas::controller
