#include "broker/tier/health.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "common/metrics/metrics.h"

namespace barnabas::tier {
namespace {

std::string rough_time(double seconds) {
  constexpr double kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  const auto whole = [](double number) { return static_cast<int64_t>(number); };
  if (seconds < 2 * kMinute) return absl::StrCat(whole(seconds), " s");
  if (seconds < 2 * kHour) return absl::StrCat(whole(seconds / kMinute), " min");
  if (seconds < 2 * kDay) return absl::StrCat(whole(seconds / kHour), " h");
  return absl::StrCat(whole(seconds / kDay), " days");
}

double in_seconds(Duration time) { return std::chrono::duration<double>(time).count(); }

}  // namespace

std::string Health::store_trouble() const {
  if (store_ == nullptr) return {};
  const Store::Health health = store_->health();
  for (const Store::Counts& counts : health.counts) {
    // Damage has a condition of its own.
    if (counts.last.ok() || absl::IsDataLoss(counts.last)) continue;
    if (clock_.now() - counts.last_at < kErrorKeptFor) return std::string(counts.last.message());
  }
  if (health.longest_running < kSlowCall) return {};
  return absl::StrCat("a request to ", store_->url(), " has run for ",
                      rough_time(in_seconds(health.longest_running)));
}

std::string Health::outlook(const Report& report) const {
  const double failing = in_seconds(clock_.now() - failing_->time);
  std::string out = absl::StrCat("failing for ", rough_time(failing), "; ",
                                 report.backlog_bytes >> 20, " MiB wait for upload; ");
  const uint64_t free = disk_.free_bytes;
  const uint64_t floor = disk_.free_min_bytes;
  if (free <= floor) return out + "the disk is full";
  if (free >= failing_->free_bytes) return out + "the disk is not filling";
  const double rate = static_cast<double>(failing_->free_bytes - free) / failing;
  return out + "the disk is full in about " + rough_time(static_cast<double>(free - floor) / rate);
}

void Health::update(const Report& report) {
  backlog_bytes_ = report.backlog_bytes;
  lost_objects_ = report.lost_objects;
  std::string trouble = report.trouble.empty() ? store_trouble() : report.trouble;
  if (trouble.empty()) failing_.reset();
  if (!trouble.empty() && !failing_.has_value()) failing_ = {clock_.now(), disk_.free_bytes};
  const bool lasts = failing_.has_value() && clock_.now() - failing_->time >= kFailingAfter;
  trouble = lasts ? absl::StrCat(outlook(report), ": ", trouble) : "";
  const bool raised = lasts || !report.mismatch.empty() || !report.damage.empty();
  if (!raised && !raised_) return;
  if (raised != std::exchange(raised_, raised)) {
    LOG(WARNING) << "tiered storage: "
                 << (!raised                    ? "works again"
                     : !report.mismatch.empty() ? report.mismatch
                     : lasts                    ? trouble
                                                : report.damage);
  }
  conditions_.set(Condition::kTieredStoreFailing, "", trouble);
  conditions_.set(Condition::kTieredStoreMismatch, "", report.mismatch);
  conditions_.set(Condition::kTieredObjectDamaged, "", report.damage);
}

void Health::collect(Exposition& into) const {
  into.gauge("barnabas_tier_backlog_bytes", "Bytes of closed segments that wait for upload",
             static_cast<double>(backlog_bytes_));
  if (store_ == nullptr) return;
  into.gauge("barnabas_tier_lost_objects",
             "Missing, damaged or unreadable objects of the partitions that this broker leads",
             static_cast<double>(lost_objects_));
  const Store::Health health = store_->health();
  for (size_t call = 0; call < health.counts.size(); ++call) {
    const Labels labels = {{"call", Store::kCallNames[call]}};
    into.counter("barnabas_tier_calls_total", "Calls of the object store",
                 static_cast<double>(health.counts[call].calls), labels);
    into.counter("barnabas_tier_call_errors_total", "Calls of the object store that failed",
                 static_cast<double>(health.counts[call].errors), labels);
  }
  into.counter("barnabas_tier_uploaded_bytes_total", "Bytes written to the object store",
               static_cast<double>(health.counts[Store::kPut].bytes));
  into.counter("barnabas_tier_downloaded_bytes_total", "Bytes read from the object store",
               static_cast<double>(health.counts[Store::kGet].bytes));
  into.gauge("barnabas_tier_cache_bytes", "Memory that holds tiered records",
             static_cast<double>(loader_.cached_bytes()));
}

}  // namespace barnabas::tier
