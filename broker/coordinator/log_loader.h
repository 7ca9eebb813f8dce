// Reads a coordinator's partition from start to end, as the leader of one epoch, and reports when
// all records that it has read are committed (S26).
//
//   [not leading yet] -> [reading] -> [awaiting the high watermark] -> [loaded]
//
// The end offset is fixed when reading begins. That is safe because the only writers are the
// coordinator that is loading, and an earlier one on this broker whose appends have an unknown
// outcome. Those appends are either below the end already or never reach the log, because
// CoordinatorLog::append() appends before it returns. Records between the high watermark and the
// end can still be lost in a leader change, so the coordinator serves nothing until the high
// watermark has reached the end.

#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/coordinator/coordinator_log.h"

namespace barnabas::coordinator {

class LogLoader {
 public:
  enum class Progress {
    kNotLeading,  // retry later: the replica does not lead in this epoch yet, or no longer
    kMore,        // call again
    kAwaiting,    // everything was read; the high watermark is below its end
    kLoaded,
  };
  struct Sink {
    // `transaction`: the producer of a transactional record, else kNoProducerId. A tombstone has no
    // value.
    absl::FunctionRef<void(ProducerId transaction, std::string_view key,
                           std::optional<std::string_view> value)>
        record;
    absl::FunctionRef<void(ProducerId producer, bool commit)> marker;
  };

  LogLoader(std::shared_ptr<CoordinatorLog> log, LeaderEpoch epoch)
      : log_(std::move(log)), epoch_(epoch) {}

  // Reads about `bytes` more bytes. Fails, for example with DATA_LOSS, if the log cannot be read.
  absl::StatusOr<Progress> step(size_t bytes, Sink sink);
  // Calls waiter->wake() when kAwaiting may have become kLoaded. True: call step() again now.
  bool watch(const std::weak_ptr<partition::Waiter>& waiter) const;

  uint64_t records() const { return records_; }
  uint64_t bytes() const { return bytes_; }

 private:
  absl::Status take(std::string_view batches, Sink sink);

  const std::shared_ptr<CoordinatorLog> log_;
  const LeaderEpoch epoch_;
  std::optional<Offset> end_;
  Offset next_{0};
  uint64_t records_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace barnabas::coordinator
