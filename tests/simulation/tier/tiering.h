// The part of a run that exists only with tiered storage: store faults, the clients of this folder
// and the ledger. The other workloads tier their own topics (TierOptions::added_to).

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/tier/tier_ledger.h"
#include "tests/simulation/tier/tier_readers.h"
#include "tests/simulation/tier/tier_switcher.h"

namespace barnabas::simulation {

class Tiering {
 public:
  Tiering(Cluster& cluster, Findings& findings, TierReaders::IsBehind is_behind,
          std::function<bool()> files_are_damaged);
  ~Tiering();

  void start();
  void slow_down();
  // Ends the faults of the store.
  void heal();
  void finish();
  // Empty once uploads have caught up, and the store has neither garbage nor lost objects.
  std::string unfinished();
  // An object is damaged or a manifest is lost, so readers may get CORRUPT_MESSAGE.
  void expect_damage() { store_is_damaged_ = true; }

  TierLedger& ledger() { return ledger_; }
  TierReaders::Counts reads() const {
    return readers_ ? readers_->counts() : TierReaders::Counts();
  }
  uint64_t switches() const { return switcher_ ? switcher_->switches() : 0; }

 private:
  void plan_outage();
  void fill_store(Duration length);
  std::optional<TierLedger::Loss> draw_loss(const TierLedger::Partition& known,
                                            const tier::Manifest& manifest, int first_new);
  std::string upload_lag(const TierLedger::Partition& known);

  Cluster& cluster_;
  Findings& findings_;
  const TierReaders::IsBehind is_behind_;
  const std::function<bool()> files_are_damaged_;
  const std::unique_ptr<Random> random_;
  TierLedger ledger_;
  Duration between_outages_;
  bool healed_ = false;
  bool store_is_damaged_ = false;
  std::map<std::string, size_t> flipped_;  // a position in each damaged object
  SimExecutor* loop_ = nullptr;            // from start() on
  std::unique_ptr<TierReaders> readers_;
  std::unique_ptr<TierSwitcher> switcher_;
};

}  // namespace barnabas::simulation
