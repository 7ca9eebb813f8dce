// Reports to one leader broker the durable ends of the replicas that follow it (S16).
//
// The reporter has its own connection, so a report never waits behind a parked fetch. At most one
// report is outstanding, so under load reports carry more partitions instead of queueing. A report
// is sent as soon as a flush completes. The response carries the high watermark.
//
// Lives on one loop.

#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "broker/peer/request_link.h"
#include "broker/replication/fetcher.h"
#include "broker/replication/follower.h"
#include "common/backoff.h"
#include "common/timer.h"
#include "kafka/messages/durable_report.h"

namespace barnabas::replication {

class Reporter final : private peer::RequestLinkEvents {
 public:
  static constexpr size_t kMaxLines = 10'000;  // partitions per report; the rest go in the next
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(5);
  static constexpr Duration kLastBackoff = std::chrono::seconds(1);

  // A report that the outstanding request of `fetcher` already carries is not sent again.
  Reporter(BrokerId self, BrokerId leader, const Fetcher& fetcher, const peer::Dialer& dialer,
           Executor& loop, Random& random);

  void set_epoch(BrokerEpoch own) { own_epoch_ = own; }
  void connect(const Endpoint& leader) { link_.connect(leader); }
  void assign(const std::vector<std::shared_ptr<Follower>>& followers);
  void unassign(const std::vector<metadata::TopicPartition>& ids);
  // The durable ends of these partitions may have advanced.
  void due(const std::vector<metadata::TopicPartition>& ids);

 private:
  struct Entry {
    std::shared_ptr<Follower> follower;
    std::optional<DurableReport> sent;  // outstanding
    Instant not_before;
    Backoff backoff{kFirstBackoff, kLastBackoff};
  };

  void link_ready() override { send(); }
  void link_lost() override;

  // Call between two reports. False: every replica must report again.
  bool check_invariants() const;
  void send();
  void send_at(Instant when);
  void answered(absl::Status status, const kafka::DurableReportResponse& response);
  absl::Status read_response(const kafka::DurableReportResponse& response);
  void back_off(Entry& entry);

  const BrokerId self_;
  const BrokerId leader_;
  const Fetcher& fetcher_;
  Executor& loop_;
  peer::RequestLink link_;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  std::map<metadata::TopicPartition, Entry> entries_;
  std::set<metadata::TopicPartition> due_;
  std::vector<metadata::TopicPartition> outstanding_;
  Timer timer_{loop_};
  Instant timer_at_;
};

}  // namespace barnabas::replication
