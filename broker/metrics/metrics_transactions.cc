#include "broker/metrics/metrics_transactions.h"

#include <algorithm>

namespace barnabas::broker {

void collect_transactions(const transaction::Facts& facts, WallTime now, Exposition& into) {
  for (size_t state = 0; state < transaction::kStateCount; ++state) {
    into.gauge("barnabas_txn_ids", "Transactional ids that this broker coordinates, by state",
               facts.ids_by_state[state],
               {{"state", transaction::name_of(static_cast<transaction::State>(state))}});
  }
  const auto age = [now_ms = now.time_since_epoch().count()](int64_t since_ms) {
    return static_cast<double>(now_ms - std::min<int64_t>(since_ms, now_ms)) / 1000;
  };
  into.gauge("barnabas_txn_oldest_open_seconds",
             "Age of the oldest incomplete transaction that this broker coordinates; 0 if none",
             age(facts.oldest_open_ms));
  into.gauge("barnabas_txn_oldest_prepared_seconds",
             "Longest time that a decided transaction has waited for its markers; 0 if none",
             age(facts.oldest_prepared_ms));
  into.counter("barnabas_txn_commits_total", "Transactions committed", facts.commits);
  into.counter("barnabas_txn_aborts_total", "Transactions aborted, for any reason", facts.aborts);
  into.counter("barnabas_txn_timeouts_total", "Transactions aborted because they timed out",
               facts.timeouts);
  into.counter("barnabas_txn_marker_retries_total",
               "Attempts to write a transaction's markers that failed for some partition",
               facts.marker_retries);
  into.counter("barnabas_txn_ids_expired_total", "Transactional ids expired", facts.expired_ids);
  into.counter("barnabas_txn_ids_evicted_total", "Idle transactional ids that gave way to new ones",
               facts.evicted_ids);
  into.counter("barnabas_txn_over_limit_total",
               "Requests refused because of the limit on transactional ids or on partitions",
               facts.over_limit);
}

}  // namespace barnabas::broker
