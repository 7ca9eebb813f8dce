#include "broker/tier/replica/tier_retention.h"

#include <glog/logging.h>

#include <utility>

#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {
namespace {

storage::RetentionRules total_retention(const metadata::TopicSettings& settings) {
  if (!settings.deletes) return {};
  return {settings.retention_ms, settings.retention_bytes};
}

storage::RetentionRules local_retention(const metadata::TopicSettings& settings) {
  storage::RetentionRules rules = total_retention(settings);
  constexpr int64_t kAsTotal = metadata::kAsTotalRetention;
  if (settings.local_retention_ms != kAsTotal) rules.keep_ms = settings.local_retention_ms;
  if (settings.local_retention_bytes != kAsTotal) rules.keep_bytes = settings.local_retention_bytes;
  rules.ignores_future = true;
  return rules;
}

}  // namespace

void TierRetention::reset() {
  wanted_start_ = local_start_ = aged_end_ = confirmed_end_ = Offset{0};
  peer_start_ = kNoOffset;
  asked_at_ = heard_at_ = replica_.clock().now();
}

// S87: a leader confirms records just before it deletes them. So a follower that sees the start
// move, between two recent responses, need not read the store. Any other start may be days old.
bool TierRetention::peer_starts_at(Offset start) {
  const Instant now = replica_.clock().now();
  const bool is_recent = now - asked_at_ <= kConfirmationLasts;
  asked_at_ = std::exchange(heard_at_, now);
  if (start <= peer_start_) return false;
  const Offset before = std::exchange(peer_start_, start);
  if (!replica_.core().leading() && is_recent && before != kNoOffset &&
      before <= unconfirmed_from()) {
    confirm(start);
  }
  return unconfirmed_from() < start;
}

absl::Status TierRetention::apply_retention() {
  const metadata::TopicSettings& settings = replica_.settings();
  const storage::RetentionRules total = total_retention(settings);
  // S56: only the source moves the start of a mirrored log.
  ASSIGN_OR_RETURN(
      const Offset start,
      total_retention_start(replica_.write_policy().is_copy ? storage::RetentionRules() : total));
  LOG_IF(INFO, start > std::max(wanted_start_, replica_.log_start()))
      << replica_.context() << ": tiered records " << replica_.log_start() << " to " << start
      << " are no longer kept (retention.ms=" << total.keep_ms
      << ", retention.bytes=" << total.keep_bytes << ")";
  want_start(start);
  const WallTime now = replica_.expiry_time();
  ASSIGN_OR_RETURN(local_start_,
                   log().retention_start(local_retention(settings), replica_.committed_end(), now));
  if (const auto lag = copy_lag()) {
    ASSIGN_OR_RETURN(aged_end_, log().retention_start(*lag, replica_.committed_end(), now));
  }
  settings_version_ = replica_.settings_version();
  return absl::OkStatus();
}

std::optional<storage::RetentionRules> TierRetention::copy_lag() const {
  const metadata::TopicSettings& settings = replica_.settings();
  storage::RetentionRules lag = local_retention(settings);
  if (settings.copy_lag_ms >= 0) lag.keep_ms = settings.copy_lag_ms;
  if (settings.copy_lag_bytes >= 0) lag.keep_bytes = settings.copy_lag_bytes;
  const bool waits =
      lag.keep_ms != 0 && lag.keep_bytes != 0 && (lag.keep_ms > 0 || lag.keep_bytes > 0);
  return waits ? std::optional(lag) : std::nullopt;
}

// Local retention wins, because it deletes only what has been uploaded.
Offset TierRetention::upload_limit() const {
  if (!copy_lag().has_value()) return log().end();
  const bool is_current = settings_version_ == replica_.settings_version();
  return is_current ? std::max(aged_end_, local_start_) : Offset{0};
}

// Counts no part of the segment that holds `offset`, unless it is all after it or is in memory.
uint64_t TierRetention::bytes_after(Offset offset) const {
  storage::ColdBytes cold;
  const absl::StatusOr<uint64_t> exact = log().bytes_between(offset, log().end(), &cold);
  if (exact.ok()) return *exact;
  uint64_t bytes = 0;
  for (size_t i = log().segments().size(); i-- > 0 && log().segments()[i].base() >= offset;) {
    bytes += log().segments()[i].size();
  }
  return bytes;
}

absl::StatusOr<Offset> TierRetention::total_retention_start(
    const storage::RetentionRules& rules) const {
  const metadata::TierState& tier = committed();
  const WallTime now = replica_.expiry_time();
  Offset start = replica_.log_start();
  if (start < tier.end) {
    storage::Retention retention(rules, start, tier.end,
                                 static_cast<uint64_t>(tier.bytes) + bytes_after(tier.end), now);
    const absl::StatusOr<ManifestPtr> manifest = loader_.manifest(replica_.context().id, tier);
    if (!manifest.ok()) {
      // Without the store, the tier can expire only as a whole.
      const storage::SegmentFacts all{start, tier.end, static_cast<uint64_t>(tier.bytes),
                                      tier.newest_ms};
      if (!retention.may_delete(all)) return start;
    } else {
      for (const proto::TierObject& object : (*manifest)->objects()) {
        const Offset end{object.end()};
        if (!retention.may_delete(
                {Offset{object.first()}, end, object.record_bytes(), newest_ms(object)})) {
          return start;
        }
        start = std::max(start, end);
      }
    }
    start = tier.end;
  }
  ASSIGN_OR_RETURN(const Offset local, log().retention_start(rules, replica_.committed_end(), now));
  return std::max(start, local);
}

Offset TierRetention::wanted_local_start() const {
  return settings_version_ == replica_.settings_version() ? local_start_ : Offset{0};
}

Offset TierRetention::unconfirmed_from() const {
  return std::max({committed().start, log().local_start(), confirmed_end_});
}

Offset TierRetention::local_start() const {
  const metadata::TierState& tier = committed();
  if (!replica_.core().leading()) {
    INJECTED_BUG("tier: a follower trusts its leader's local start", return peer_start_);
    return std::min(peer_start_, std::max(tier.start, confirmed_end_));
  }
  INJECTED_BUG("tier: local retention ignores the upload", return wanted_local_start());
  const Offset uploaded = std::min(target(), tier.end);
  INJECTED_BUG("tier: local retention trusts the store", return std::max(tier.start, uploaded));
  return std::max(tier.start, std::min(uploaded, confirmed_end_));
}

void TierRetention::add_to(TierWork& work) const {
  work.unconfirmed_from = unconfirmed_from();
  work.unconfirmed_end = std::min({target(), committed().end, log().end()});
  if (replica_.core().leading()) return add_uploads(work);
  if (work.unconfirmed_from < work.unconfirmed_end) work.local_bytes = log().size_bytes();
}

void TierRetention::add_uploads(TierWork& work) const {
  const metadata::TierState& tier = committed();
  const metadata::TopicSettings& settings = replica_.settings();
  work.leading_in = replica_.core().leader_epoch();
  work.start = std::max(wanted_start_, replica_.log_start());
  constexpr int64_t kLongestDelayMs = int64_t{24} * 3600 * 1000;
  work.delete_delay =
      std::chrono::milliseconds(std::min(settings.file_delete_delay_ms, kLongestDelayMs));
  const Offset durable = std::min(replica_.committed_end(), log().durable_end());
  Offset safe = producers_.last_stable(durable);
  INJECTED_BUG("tier: uploads open transactions", safe = durable);
  INJECTED_BUG("tier: uploads uncommitted records", safe = log().durable_end());
  work.stable_end = safe;
  if (settings.copy_disabled) return;
  // Whole segments only, and the active one once local retention no longer keeps it.
  const auto whole_segments_below = [&](Offset offset) {
    if (offset == wanted_local_start() || offset <= log().local_start()) return offset;
    return log().segments().holding(offset).base();
  };
  work.upload_end = whole_segments_below(std::min(safe, upload_limit()));
  const Offset due = whole_segments_below(std::min(log().end(), upload_limit()));
  if (due > tier.end) {
    const uint64_t all = bytes_after(tier.end);
    work.backlog_bytes = all - std::min(all, bytes_after(due));
  }
}

}  // namespace barnabas::tier
