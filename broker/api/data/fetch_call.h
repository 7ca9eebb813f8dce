// One fetch from its decoding to its answer: reads what is there, and if that is too little parks
// until somebody appends, a role changes, or the time is over.
//
//   run() --> read all --> enough? --yes--> answer
//               ^            | no
//            enough?         v
//               +-- wake() -- parked -- deadline --> answer with what there is
//
// Enough is what Kafka calls so: what could be read, of each partition up to its limit. The answer
// may have less, as it holds whole batches.
//
// Whoever waits for much is woken often. Until there is enough, a wake-up only counts what has
// come.
//
// One waiter object stands in all partitions of a parked fetch; it is replaced at each park, so
// that an old registration is simply dead. Within a session each partition has a watcher that
// stays, and only those that have something are looked at (fetch_session.h). Everything happens on
// the connection's loop; only wake() comes from elsewhere, and only posts.

#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/fetch_session.h"
#include "broker/api/replicas.h"
#include "broker/api/request.h"
#include "kafka/messages/fetch.h"

namespace barnabas::api {

class FetchWaiter;

struct FetchItem {
  size_t place = 0;  // in the session
  Sought at;
  std::string_view topic;  // up to version 12; it borrows from FetchCall::texts_
  Uuid topic_id;
  int32_t index = 0;
  size_t max_bytes = 0;
  partition::FetchArgs args;
  partition::FetchAnswer answer;
  Offset counted;         // total_bytes_ has what could be read up to here
  size_t limit_left = 0;  // so much more may count until max_bytes is reached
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

  // Who fetches: a consumer, or a replica whose identity is proved (CVE-2018-1288).
  kafka::ErrorCode identify(const kafka::FetchRequest& message);
  kafka::ErrorCode open_session(const kafka::FetchRequest& message);
  bool session_fits(const kafka::FetchRequest& message);
  void close_session();
  bool names_too_many(const kafka::FetchRequest& message) const;
  void take_from_message(const kafka::FetchRequest& message);
  void take_from_session();
  void add_from_session(size_t place);
  void find_replicas(size_t first);
  void find_nearby(const metadata::Image& image, FetchItem& item);
  void apply_throttle();
  int32_t charge_throttle();  // returns throttle_time_ms

  bool worth_reading();
  // Adds what lies behind `counted`, without reading it.
  partition::FetchAnswer count_on(FetchItem& item);
  // False: the user holds too much memory, and the fetch looks again in a moment.
  bool has_room_to_read();
  // Reads the items from the `first` in turn on, and then responds or waits for more.
  void read_from(size_t first);
  void read_uncached(size_t turn, storage::ColdBytes cold);
  bool is_still_empty(size_t place) const;
  void count_read(const FetchItem& item);
  void hold_records(size_t bytes);
  void wait_for_records();
  void count_the_rest();
  void forget_records();
  bool must_tell_now(const FetchItem& item) const;
  bool enough() const;
  bool watch_all();  // true: there is news already
  bool watch_session();
  void take_news();
  bool nothing_asked() const;
  void go_on();
  void park();
  void finish();
  void answer_item(FetchItem& item, kafka::FetchResponse::PartitionData& out);
  bool has_news(const FetchItem& item);
  bool must_follow(const FetchItem& item) const;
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
  bool exhausted_ = false;                      // by the throttle: no records may be sent
  bool read_committed_ = false;
  std::string rack_;
  std::optional<partition::ReplicaIdentity> replica_;
  std::shared_ptr<FetchSession> session_;
  bool incremental_ = false;
  Instant deadline_{};
  size_t min_bytes_ = 0;
  size_t max_bytes_ = 0;

  std::vector<FetchItem> items_;
  size_t start_ = 0;  // the item that is read first
  size_t total_bytes_ = 0;
  bool urgent_ = false;  // an error or a divergence is to be told at once
  std::shared_ptr<FetchWaiter> waiter_;
  TimerId timer_ = 0;
  TimerId room_timer_ = 0;
  RecordsRoom room_;        // in this pass over the items
  size_t held_bytes_ = 0;   // as the connection was told
  Instant parked_{};        // since then it waits
  bool goes_on_ = false;    // soon, by itself
  bool on_reader_ = false;  // an item is being read from the disk, on another thread
  bool done_ = false;

  std::deque<std::string> texts_;
  std::vector<BrokerId> new_leaders_;
};

}  // namespace barnabas::api
