// Replays the committed batches of _schemas into a broker's store. A load from the start of the log
// builds a store aside, so that the old one is served until the new one is complete.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/status.h>

#include <optional>
#include <string>

#include "broker/registry/log/lost_schemas.h"
#include "broker/registry/log/shared_store.h"
#include "kafka/records/batch.h"

namespace barnabas::registry {

// Equal positions mean that the served store has not changed.
struct Position {
  uint64_t load = 0;
  Offset next{0};

  bool operator==(const Position&) const = default;
};

class Replayer {
 public:
  explicit Replayer(SharedStore& served) : served_(served) {}

  // `is_loss`: the log may no longer hold what was read from it.
  void start_again(bool is_loss);
  // Whether the records have the offsets at which they were first appended. Only then can
  // Redpanda's void records be told from those that a tool has copied to other offsets.
  void set_original_offsets(bool has_them) { has_original_offsets_ = has_them; }
  // `seen` gets each new batch. After an error, the position is at the batch that is damaged.
  absl::Status take(std::string_view batches,
                    absl::FunctionRef<void(const kafka::BatchView&)> seen);
  // The log has no committed record between the position and `end`.
  void reached_end(Offset end);

  Position position() const { return position_; }
  LeaderEpoch last_epoch() const { return last_epoch_; }
  bool is_loading() const { return loading_.has_value(); }
  // The first record of this load that was skipped, and why; empty: none.
  const std::string& unreadable() const { return unreadable_; }
  std::string lost() const { return is_loading() ? "" : lost_.describe(); }

 private:
  absl::Status replay(const kafka::BatchView& batch);

  SharedStore& served_;
  std::optional<Store> loading_ = Store();
  Position position_;
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;
  bool has_original_offsets_ = false;
  std::string unreadable_;
  LostSchemas lost_;
  Position checked_for_lost_;
};

}  // namespace barnabas::registry
