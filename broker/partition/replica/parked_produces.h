// acks=all requests of one partition whose records are appended and not yet committed (S21).
//
// They are sorted by the offset that they wait for, and belong to one leader epoch: when it ends,
// all of them fail. A duplicate waits here like its original. One timer per partition covers all
// deadlines, because nearly every request completes long before its own.
//
// Protected by the partition lock. Responses are collected as deliveries, which the caller posts
// after unlocking.

#pragma once

#include <list>
#include <optional>
#include <vector>

#include "broker/partition/replica/partition.h"
#include "common/clock.h"
#include "common/executor.h"
#include "common/ids.h"

namespace barnabas::partition {

// A response, and the loop of the request that it belongs to.
struct Delivery {
  Executor* loop = nullptr;
  ProduceDone done;
  ProduceResult answer;
  bool is_produce = true;
};
// Posts one task per loop, which delivers that loop's responses in order.
void deliver(std::vector<Delivery> deliveries);

class ParkedProduces {
 public:
  struct Parked {
    Offset end;  // the request completes once the high watermark reaches this
    Instant deadline;
    Executor* loop = nullptr;
    ProduceDone done;
    ProduceResult answer;    // the response on success
    bool is_produce = true;  // false: another request that waits for a commit
  };

  void park(Parked parked);
  // Completes the requests whose `end` is at or below `high_watermark`.
  void release(Offset high_watermark, std::vector<Delivery>& out);
  void fail_all(const ProduceResult& answer, std::vector<Delivery>& out);
  void fail_due(Instant now, const ProduceResult& answer, std::vector<Delivery>& out);
  std::optional<Instant> earliest_deadline() const;
  bool empty() const { return parked_.empty(); }
  size_t size() const { return parked_.size(); }

 private:
  std::list<Parked> parked_;  // an empty deque would allocate
};

}  // namespace barnabas::partition
