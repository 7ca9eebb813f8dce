// One Fetch request, from decoding to the response. Reads the available records and, if they are
// too few, parks until an append, a role change or the deadline.
//
//   run() --> read all --> enough? --yes--> respond
//               ^            | no
//            enough?         v
//               +-- wake() -- parked -- deadline --> respond with the available records
//
// As in Kafka, "enough" compares min_bytes with the readable bytes, each partition counted up to
// its limit. The response may have less, because it holds whole batches.
//
// A fetch with a large min_bytes is woken often. Until there is enough, a wake-up only counts the
// new bytes of the partitions that woke it, and does not read them.
//
// A parked fetch registers a waiter with each partition, and again after that partition's wake-up.
// In a session the waiters outlast the request (fetch_session.h). Everything runs on the
// connection's loop, except wake(), which may run on any thread and posts to that loop.

#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/fetch_session.h"
#include "broker/api/replica_wait.h"
#include "broker/api/request.h"
#include "common/timer.h"
#include "kafka/messages/fetch.h"

namespace barnabas::api {

class FetchWaiter;

struct FetchItem {
  size_t place = 0;  // the index in the session's partitions
  ReplicaLookup at;
  std::string_view topic;  // up to version 12; it borrows from FetchCall::texts_
  Uuid topic_id;
  int32_t index = 0;
  size_t max_bytes = 0;
  partition::FetchArgs args;
  partition::FetchResult answer;
  Offset counted;         // total_bytes_ includes the readable bytes below this offset
  size_t limit_left = 0;  // the part of max_bytes that has not been counted yet
  bool watched = false;   // without a session: its waiter is registered and not yet woken
};

class FetchCall : public std::enable_shared_from_this<FetchCall> {
 public:
  FetchCall(Services& services, const Request& request, Responder responder);
  ~FetchCall();
  FetchCall(const FetchCall&) = delete;
  FetchCall& operator=(const FetchCall&) = delete;

  void run(const kafka::FetchRequest& message);

 private:
  friend class FetchWaiter;

  // Tells a consumer from a follower. A follower must prove its identity (CVE-2018-1288).
  kafka::ErrorCode identify(const kafka::FetchRequest& message);
  kafka::ErrorCode open_session(const kafka::FetchRequest& message);
  bool session_fits(const kafka::FetchRequest& message);
  void close_session();
  bool names_too_many(const kafka::FetchRequest& message) const;
  void add_requested_partitions(const kafka::FetchRequest& message);
  void add_session_partitions();
  void add_from_session(size_t place);
  void find_replicas(size_t first);
  // Finds the replicas of all items, and reads once no wait for a new replica is needed.
  void begin(ReplicaWait wait);
  void find_nearby(const metadata::Image& image, FetchItem& item);
  void apply_throttle();
  int32_t charge_throttle();  // returns throttle_time_ms

  bool worth_reading();
  // Adds the bytes after `item.counted` to total_bytes_, without reading them.
  partition::FetchResult count_new_bytes(FetchItem& item);
  // False: the user holds too much memory, and the fetch retries shortly.
  bool has_room_to_read();
  // Reads the items from position `first` of this pass on, and then responds or waits for more.
  void read_from(size_t first);
  void read_uncached(size_t turn, storage::ColdBytes cold);
  bool is_still_empty(size_t place) const;
  void count_read(const FetchItem& item);
  void hold_records(size_t bytes);
  void wait_for_records();
  void count_the_rest();
  void forget_records();
  bool needs_immediate_response(const FetchItem& item) const;
  bool can_complete() const;
  bool watch_changed();  // true: a partition has already changed again
  // Both return false if the partition is ready, and so has not kept the waiter.
  bool watch_item(size_t index);
  bool watch_in_session(const FetchItem& item);
  // Adds them to changed_.
  void note_woken_partitions();
  void note_woken_in_session();
  bool has_no_partitions() const;
  void read_or_wait();
  void park();
  void finish();
  void answer_item(FetchItem& item, kafka::FetchResponse::PartitionData& out);
  bool belongs_in_response(const FetchItem& item);
  bool log_start_advanced(const FetchItem& item) const;
  void refuse(kafka::ErrorCode error, const kafka::FetchRequest& message);
  void count(kafka::ErrorCode error) const;

  Services& services_;
  std::shared_ptr<const ConnectionFacts> connection_;
  const acl::Access access_;
  const int16_t version_;
  const Instant received_;
  Responder responder_;
  bool by_follower_ = false;
  bool by_repair_ = false;
  replication::RateLimit* throttle_ = nullptr;  // set for the fetches of throttled replicas
  bool exhausted_ = false;                      // the throttle allows no records
  bool read_committed_ = false;
  std::string rack_;
  std::optional<partition::ReplicaIdentity> replica_;
  std::shared_ptr<FetchSession> session_;
  bool incremental_ = false;
  Instant deadline_{};
  size_t min_bytes_ = 0;
  size_t max_bytes_ = 0;

  std::vector<FetchItem> items_;
  std::vector<size_t> changed_;  // indexes of the items to count and to watch again
  absl::flat_hash_map<size_t, size_t> item_at_place_;  // in a session; empty until it is needed
  size_t start_ = 0;                                   // the item that is read first
  size_t total_bytes_ = 0;
  bool urgent_ = false;  // respond at once, as for an error or a diverging epoch
  std::shared_ptr<FetchWaiter> waiter_;
  Timer timer_{*connection_->loop};
  Timer room_timer_{*connection_->loop};
  RecordsRoom room_;          // in this pass over the items
  size_t held_bytes_ = 0;     // as last reported to the connection
  Instant parked_{};          // when the fetch was parked
  bool pass_posted_ = false;  // a call of read_or_wait() is already posted
  bool on_reader_ = false;    // an item is being read from the disk, on another thread
  bool done_ = false;

  std::deque<std::string> texts_;
  std::vector<BrokerId> new_leaders_;
};

}  // namespace barnabas::api
