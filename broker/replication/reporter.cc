#include "broker/replication/reporter.h"

#include <glog/logging.h>

#include <functional>
#include <utility>

#include "common/invariant.h"

namespace barnabas::replication {
namespace {

using kafka::ErrorCode;

constexpr int16_t kReportVersion = 0;

}  // namespace

Reporter::Reporter(BrokerId self, BrokerId leader, const Fetcher& fetcher,
                   const peer::Dialer& dialer, Executor& loop, Random& random)
    : self_(self),
      leader_(leader),
      fetcher_(fetcher),
      loop_(loop),
      link_(dialer, loop, Channel::kReport, random, *this) {}

void Reporter::assign(const std::vector<std::shared_ptr<Follower>>& followers) {
  for (const std::shared_ptr<Follower>& follower : followers) {
    Entry& entry = entries_[follower->id()];
    entry = Entry{};
    entry.follower = follower;
    due_.insert(follower->id());
  }
  send();
}

void Reporter::unassign(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    entries_.erase(id);
    due_.erase(id);
  }
}

void Reporter::due(const std::vector<metadata::TopicPartition>& ids) {
  for (const metadata::TopicPartition& id : ids) {
    if (entries_.contains(id)) due_.insert(id);
  }
  send();
}

void Reporter::link_lost() {
  for (const metadata::TopicPartition& id : outstanding_) {
    auto entry = entries_.find(id);
    if (entry == entries_.end()) continue;
    entry->second.sent.reset();
    due_.insert(id);
  }
  outstanding_.clear();
}

void Reporter::send_at(Instant when) {
  if (timer_.pending() && timer_at_ <= when) return;
  timer_at_ = when;
  timer_.at(when, [this] { send(); });
}

bool Reporter::check_invariants() const {
  Invariants invariants;
  invariants.require(outstanding_.empty(),
                     "a follower reports while a report is outstanding (S16)");
  invariants.require(due_.size() <= entries_.size(),
                     "a report is due for a partition that is not followed");
  return invariants.broken() == nullptr;
}

void Reporter::send() {
  if (!link_.ready()) return;
  if (!check_invariants()) {
    outstanding_.clear();
    due_.clear();
    for (const auto& [id, entry] : entries_) due_.insert(id);
  }
  if (due_.empty()) return;
  const Instant now = loop_.now();
  kafka::DurableReportRequest request;
  request.broker_id = self_.value();
  request.broker_epoch = own_epoch_.value();
  std::map<Uuid, std::vector<kafka::DurableReportRequest::PartitionReport>> topics;
  std::optional<Instant> next;
  for (auto id = due_.begin(); id != due_.end() && outstanding_.size() < kMaxLines;) {
    Entry& entry = entries_.at(*id);
    if (entry.not_before > now) {
      if (!next.has_value() || entry.not_before < *next) next = entry.not_before;
      ++id;
      continue;
    }
    entry.sent = entry.follower->report_due(leader_);
    if (entry.sent.has_value() && fetcher_.carries_report(*id, *entry.sent)) entry.sent.reset();
    if (entry.sent.has_value()) {
      kafka::DurableReportRequest::PartitionReport line;
      line.partition = id->index.value();
      line.leader_epoch = entry.sent->leader_epoch.value();
      line.durable_end = entry.sent->durable_end.value();
      line.epoch_before_end = entry.sent->epoch_before_end.value();
      line.log_start = entry.sent->local_start.value();
      line.compacted_to = entry.sent->compacted_to.value();
      topics[id->topic].push_back(std::move(line));
      outstanding_.push_back(*id);
    }
    id = due_.erase(id);
  }
  if (next.has_value()) send_at(*next);
  if (outstanding_.empty()) return;
  for (auto& [topic, lines] : topics) {
    request.topics.emplace_back();
    request.topics.back().topic_id = topic;
    request.topics.back().partitions = std::move(lines);
  }

  link_.call<kafka::DurableReportResponse>(
      request, {kReportVersion, "barnabas-replica", 64 + 32 * outstanding_.size()},
      Duration::zero(), std::bind_front(&Reporter::answered, this));
}

void Reporter::answered(absl::Status status, const kafka::DurableReportResponse& response) {
  if (status.ok()) status = read_response(response);
  if (!status.ok()) {
    LOG(WARNING) << "response of broker " << leader_
                 << " to a durable report: " << status.message();
  }
  // Retry the unacknowledged partitions after a backoff.
  for (const metadata::TopicPartition& id : std::exchange(outstanding_, {})) {
    auto found = entries_.find(id);
    if (found == entries_.end()) continue;
    if (std::exchange(found->second.sent, std::nullopt).has_value()) back_off(found->second);
    due_.insert(id);
  }
  send();
}

absl::Status Reporter::read_response(const kafka::DurableReportResponse& response) {
  const auto error = static_cast<ErrorCode>(response.error_code);
  if (error != ErrorCode::kNone) {
    return absl::UnavailableError(absl::StrCat("error ", std::string(kafka::error_name(error))));
  }
  for (const auto& topic : response.topics) {
    for (const auto& line : topic.partitions) {
      auto found = entries_.find({topic.topic_id, PartitionIndex(line.partition)});
      if (found == entries_.end() || !found->second.sent.has_value()) continue;
      Entry& entry = found->second;
      const DurableReportAnswer answer{static_cast<ErrorCode>(line.error_code),
                                       Offset(line.high_watermark), LeaderEpoch(line.leader_epoch),
                                       Offset(line.all_compacted_to)};
      entry.follower->report_answered(leader_, *entry.sent, answer);
      if (answer.error != ErrorCode::kNone) continue;
      entry.sent.reset();
      entry.backoff.reset();
    }
  }
  return absl::OkStatus();
}

void Reporter::back_off(Entry& entry) { entry.not_before = loop_.now() + entry.backoff.next(); }

}  // namespace barnabas::replication
