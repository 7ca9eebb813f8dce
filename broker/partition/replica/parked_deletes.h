// DeleteRecords requests of one partition that wait for the ISR and ELR to move their log start.
// There are few, so they are kept in arrival order.
//
// Protected by the partition lock. Responses are collected as tasks, which the caller posts after
// unlocking.

#pragma once

#include <utility>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"

namespace barnabas::partition {

using LoopTask = std::pair<Executor*, Task>;

class ParkedDeletes {
 public:
  struct Parked {
    Offset to;
    Instant deadline;
    Executor* loop = nullptr;
    DeleteRecordsDone done;
  };

  void park(Parked parked) { parked_.push_back(std::move(parked)); }
  // Completes the requests whose offset is at or below `low_watermark`.
  void release(Offset low_watermark, std::vector<LoopTask>& out);
  void fail_all(kafka::ErrorCode error, std::vector<LoopTask>& out);
  // Fails the expired requests. Their responses carry the current `low_watermark`.
  void fail_due(Instant now, Offset low_watermark, std::vector<LoopTask>& out);
  bool empty() const { return parked_.empty(); }

 private:
  template <class Choose>
  void answer(Choose chosen, const DeleteRecordsResult& with, std::vector<LoopTask>& out);

  std::vector<Parked> parked_;
};

}  // namespace barnabas::partition
