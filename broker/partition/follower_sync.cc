#include "broker/partition/follower_sync.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

#include "common/probe.h"
#include "common/status.h"

namespace barnabas::partition {

using kafka::ErrorCode;

namespace {

// One small batch: whoever sent it probably waits for it.
bool came_alone(std::string_view records) {
  constexpr size_t kSmall = 16 * 1024;
  if (records.empty() || records.size() > kSmall) return false;
  const absl::StatusOr<kafka::BatchView> first = kafka::BatchView::parse(records);
  return first.ok() && first->size() == records.size();
}

bool has_transactional_batch(std::string_view records) {
  for (kafka::BatchStream batches(records); const auto batch = batches.next();) {
    if (batch->transactional()) return true;
  }
  return false;
}

}  // namespace

bool FollowerSync::follows(BrokerId leader) const {
  return replica_.has_log() && core_.role() == Role::kFollowing && core_.leader() == leader;
}

void FollowerSync::settle(Outcome& outcome) {
  if (outcome.effects.role_changed) {
    reported_.reset();
    reported_compacted_to_ = all_compacted_to_ = Offset{0};
  }
  if (outcome.effects.role_changed || outcome.follower_news) outcome.news = news_.lock();
}

std::optional<FetchPosition> FollowerSync::fetch_position(BrokerId leader) const {
  if (!follows(leader)) return std::nullopt;
  // S20: a write to a full page cache would block the loop; the flush brings news.
  if (flush_.unflushed_bytes() > replica_.surroundings().unflushed_bytes_max) return std::nullopt;
  FetchPosition position{
      core_.leader_epoch(),   log().end(),       log().epoch_before(log().end()), log().start(),
      core_.high_watermark(), core_.has_agreed()};
  position.durable = core_.durable();
  position.on_disk = position.durable && position.agreed && !flush_.restart_pending() &&
                     log().durable_end() == log().end();
  return position;
}

std::optional<AfterFetch> FollowerSync::fetched(BrokerId leader, const FetchPosition& asked,
                                                const FetchedData& data, Outcome& outcome) {
  const bool fits =
      follows(leader) && core_.leader_epoch() == asked.leader_epoch && log().end() == asked.offset;
  if (!fits) return std::nullopt;
  if (data.error == ErrorCode::kOffsetOutOfRange) {
    return out_of_range(asked, data.log_start, outcome);
  }
  if (data.error != ErrorCode::kNone) return AfterFetch::kWait;
  if (data.diverging.has_value()) return truncate_to_agreement(*data.diverging, outcome);
  return append_fetched(asked, data, outcome);
}

// KIP-101 and KIP-279: the leader has said where the last epoch that it shares with us ends in its
// log. Ours is cut there, or where our own largest epoch not above that one ends.
AfterFetch FollowerSync::truncate_to_agreement(const storage::EpochEnd& leader_end,
                                               Outcome& outcome) {
  const storage::EpochEnd own = log().epoch_end(leader_end.epoch);
  Offset to = leader_end.end;
  if (own.epoch == leader_end.epoch) {
    to = std::min(to, own.end);
  } else if (own.end != kNoOffset) {
    to = own.end;
  }
  to = std::max(to, log().start());
  if (to >= log().end()) return AfterFetch::kWait;
  if (absl::Status status = truncate(to, outcome); !status.ok()) {
    if (core_.role() != Role::kFenced) replica_.log_failed(status, "truncating", outcome);
    return AfterFetch::kWait;
  }
  return AfterFetch::kGoOn;
}

absl::Status FollowerSync::truncate(Offset to, Outcome& outcome) {
  CHECK(core_.role() == Role::kFollowing);
  if (!core_.may_truncate(to)) {
    std::string trouble = absl::StrCat(
        "the leader of epoch ", core_.leader_epoch().value(), " has another record below offset ",
        log().end().value(), " and truncation to ", to.value(),
        " would drop committed records: the high watermark is ", core_.high_watermark().value(),
        " and no unclean election has happened since");
    replica_.fence(trouble, outcome);
    return absl::FailedPreconditionError(trouble);
  }
  // What recovery was promised to find whole is about to change.
  RETURN_IF_ERROR(recovery_point_.lower_for_truncation(to));
  LOG(INFO) << replica_.context() << ": truncating from " << log().end() << " to " << to
            << ", where the leader of epoch " << core_.leader_epoch() << " has other records";
  if (absl::Status status = log().truncate(to); !status.ok()) return status;
  reached("partition: a follower cut its log where it diverged");
  core_.truncated(log().end());
  reported_.reset();
  producers_.log_truncated();
  outcome.dirty = true;
  if (planted("partition: remembers what producers wrote and truncation took")) {
    return absl::OkStatus();
  }
  return producers_.rebuild();
}

AfterFetch FollowerSync::append_fetched(const FetchPosition& asked, const FetchedData& data,
                                        Outcome& outcome) {
  // First, as it can make the room that what comes next may lack.
  log_start_.want(data.log_start);
  if (!data.records.empty()) {
    // The leader may learn first that the level is finalized.
    if (!replica_.transactions_enabled() && has_transactional_batch(data.records)) {
      return AfterFetch::kWait;
    }
    if (const absl::Status known = producers_.ensure_rebuilt(); !known.ok()) {
      replica_.log_failed(known, "reading what producers wrote", outcome);
      return AfterFetch::kWait;
    }
    if (absl::Status status = begin_with(data.records, outcome); !status.ok()) {
      replica_.log_failed(status, "starting anew", outcome);
      return AfterFetch::kWait;
    }
    absl::StatusOr<storage::Appended> appended =
        log().append_as_follower(data.records, replica_.clock().wall());
    if (!appended.ok()) {
      // What came was damaged on its way or is not what was asked for: nothing was appended.
      const bool bad_bytes = appended.status().code() == absl::StatusCode::kDataLoss ||
                             appended.status().code() == absl::StatusCode::kInvalidArgument;
      if (bad_bytes) {
        LOG(WARNING) << replica_.context() << ": what leader " << core_.leader()
                     << " sent does not continue the log: " << appended.status().message();
      } else {
        replica_.log_failed(appended.status(), "appending what the leader sent", outcome);
      }
      return AfterFetch::kWait;
    }
    replica_.append_succeeded();
    const uint64_t bytes = producers_.appended(data.records, appended->first, /*copied=*/true);
    if (bytes > 0) flush_.appended(bytes, outcome);
  }
  if (asked.on_disk) {
    reported_ = DurableReport{asked.leader_epoch, asked.offset, asked.last_epoch, asked.log_start};
  }
  core_.agreed(replica_.log_view(), data.high_watermark, outcome.effects);
  // A new leader knows nothing: the first agreement in an epoch makes a report due even if nothing
  // is left to flush.
  if (!reported_.has_value() && core_.reports_durable_end()) outcome.follower_news = true;
  return core_.durable() && came_alone(data.records) ? AfterFetch::kGoOnWhenFlushed
                                                     : AfterFetch::kGoOn;
}

// The leader no longer has what comes next here: all that this log holds has been deleted there.
// Or it never had it, and this log is empty.
AfterFetch FollowerSync::out_of_range(const FetchPosition& asked, Offset leader_start,
                                      Outcome& outcome) {
  if (leader_start == kNoOffset || leader_start == asked.offset) return AfterFetch::kWait;
  if (leader_start < asked.offset) {
    // The leader ends below. With records here an epoch tells where the two part; with none it
    // takes an unclean election to come to this, and the leader's log is what counts since.
    if (log().start() < log().end() || !core_.may_truncate(leader_start)) return AfterFetch::kWait;
  }
  LOG(INFO) << replica_.context() << ": starting anew at " << leader_start
            << ", the leader's log start; this log ended at " << log().end();
  if (absl::Status status = start_anew(leader_start, outcome); !status.ok()) {
    replica_.log_failed(status, "starting anew", outcome);
    return AfterFetch::kWait;
  }
  if (log().end() < asked.offset) core_.truncated(log().end());
  return AfterFetch::kGoOn;
}

absl::Status FollowerSync::start_anew(Offset at, Outcome& outcome) {
  RETURN_IF_ERROR(recovery_point_.lower_for_restart(at));
  RETURN_IF_ERROR(log().restart_at(at));
  producers_.log_restarted();
  reported_.reset();
  flush_.log_restarted(outcome);
  return absl::OkStatus();
}

// A leader's log may start in the middle of a batch, which it serves whole. An empty log that is to
// continue there begins with that batch, and then starts where the leader's does.
absl::Status FollowerSync::begin_with(std::string_view records, Outcome& outcome) {
  if (log().start() != log().end()) return absl::OkStatus();
  const absl::StatusOr<kafka::BatchView> first = kafka::BatchView::parse(records);
  if (!first.ok() || first->base_offset() >= log().end() || first->last_offset() < log().end()) {
    return absl::OkStatus();
  }
  reached("partition: a log begins in the middle of a batch");
  return start_anew(first->base_offset(), outcome);
}

// ---- Reports ----

bool FollowerSync::has_compaction_news() const {
  return log().compacted_to() != reported_compacted_to_ && replica_.transactions_enabled();
}

void FollowerSync::tick(Outcome& outcome) const {
  if (follows(core_.leader()) && has_compaction_news()) outcome.follower_news = true;
}

std::optional<DurableReport> FollowerSync::report_due(BrokerId leader) const {
  if (!follows(leader) || !core_.has_agreed() || flush_.restart_pending()) return std::nullopt;
  // Where memory is enough nobody waits for the disk, but perhaps for where the log starts.
  const Offset told_start = reported_.has_value() ? reported_->log_start : Offset{0};
  if (!core_.reports_durable_end() && log().start() == told_start && !has_compaction_news())
    return std::nullopt;
  const Offset durable_end = log().durable_end();
  DurableReport due{core_.leader_epoch(), durable_end, log().epoch_before(durable_end),
                    log().start()};
  if (has_compaction_news()) due.compacted_to = log().compacted_to();
  if (reported_ == due) return std::nullopt;
  return due;
}

bool FollowerSync::report_answered(BrokerId leader, const DurableReport& sent,
                                   const DurableReportAnswer& answer, Outcome& outcome) {
  if (!follows(leader) || core_.leader_epoch() != sent.leader_epoch ||
      answer.error != ErrorCode::kNone) {
    return false;
  }
  // A truncation since then has made it void.
  if (sent.durable_end <= log().durable_end()) {
    reported_ = sent;
    reported_->compacted_to = kNoOffset;
  }
  if (sent.compacted_to != kNoOffset) reported_compacted_to_ = sent.compacted_to;
  all_compacted_to_ = std::max(answer.all_compacted_to, Offset{0});
  core_.told_high_watermark(answer.leader_epoch, answer.high_watermark, outcome.effects);
  return true;
}

}  // namespace barnabas::partition
