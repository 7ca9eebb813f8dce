// Tells one leader broker how far this broker's disk has come with what it copies from there (S16).
//
// A connection of its own, so that a report never waits behind a parked fetch; at most one report
// outstanding, so that under load each one carries more partitions instead of queueing. Sent as
// soon as a flush completes. The answer brings the high watermark.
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
#include "kafka/messages/durable_report.h"

namespace barnabas::replication {

class Reporter final : private peer::RequestLinkEvents {
 public:
  static constexpr size_t kMaxLines = 10'000;  // of one report; the rest goes with the next
  static constexpr Duration kFirstBackoff = std::chrono::milliseconds(5);
  static constexpr Duration kLastBackoff = std::chrono::seconds(1);

  // `fetcher`: what its outstanding request says is not said twice.
  Reporter(BrokerId self, BrokerId leader, const Fetcher& fetcher, const peer::Dialer& dialer,
           Executor& loop, Random& random);
  ~Reporter();

  void set_epoch(BrokerEpoch own) { own_epoch_ = own; }
  void connect(const Endpoint& leader) { link_.connect(leader); }
  void assign(const std::vector<std::shared_ptr<Follower>>& followers);
  void unassign(const std::vector<metadata::TopicPartition>& ids);
  // Something of it may have become durable.
  void due(const std::vector<metadata::TopicPartition>& ids);

 private:
  struct Entry {
    std::shared_ptr<Follower> follower;
    std::optional<DurableReport> sent;  // outstanding
    Instant not_before;
    Duration backoff = kFirstBackoff;
  };

  void link_ready() override { send(); }
  void link_lost() override;

  void send();
  void send_at(Instant when);
  void answered(absl::Status status, const kafka::DurableReportResponse& response);
  absl::Status read_answer(const kafka::DurableReportResponse& response);
  void put_off(Entry& entry);

  const BrokerId self_;
  const BrokerId leader_;
  const Fetcher& fetcher_;
  Executor& loop_;
  peer::RequestLink link_;
  BrokerEpoch own_epoch_ = kNoBrokerEpoch;
  std::map<metadata::TopicPartition, Entry> entries_;
  std::set<metadata::TopicPartition> due_;
  std::vector<metadata::TopicPartition> outstanding_;
  TimerId timer_ = 0;
  Instant timer_at_;
};

}  // namespace barnabas::replication
