// One replica's traffic counters, for metrics. As in Kafka, a request counts once for each
// partition in it, and only client traffic counts, not replication.

#pragma once

#include <cstdint>

#include "common/metrics/histogram.h"

namespace barnabas::partition {

struct TrafficView {
  int64_t records_in = 0;
  int64_t bytes_in = 0;
  int64_t bytes_out = 0;
  int64_t produce_requests = 0;
  int64_t fetch_requests = 0;
  int64_t failed_produce_requests = 0;
  int64_t failed_fetch_requests = 0;
  // ISR changes, as seen by the leader.
  int64_t in_sync_shrinks = 0;
  int64_t in_sync_expands = 0;
  int64_t bytes_read = 0;  // read by fetches; a long poll reads some bytes repeatedly
  int64_t lookups = 0;     // calls of fetch() and watch(), each of which takes the lock

  // Calls `each(field of this, field of other)` for every field.
  template <class Each>
  void with(const TrafficView& other, Each each) {
    each(records_in, other.records_in);
    each(bytes_in, other.bytes_in);
    each(bytes_out, other.bytes_out);
    each(produce_requests, other.produce_requests);
    each(fetch_requests, other.fetch_requests);
    each(failed_produce_requests, other.failed_produce_requests);
    each(failed_fetch_requests, other.failed_fetch_requests);
    each(in_sync_shrinks, other.in_sync_shrinks);
    each(in_sync_expands, other.in_sync_expands);
    each(bytes_read, other.bytes_read);
    each(lookups, other.lookups);
  }
  void add(const TrafficView& other) {
    with(other, [](int64_t& mine, int64_t theirs) { mine += theirs; });
  }
};

struct Traffic {
  Count records_in, bytes_in, bytes_out;
  Count produce_requests, fetch_requests, failed_produce_requests, failed_fetch_requests;
  Count in_sync_shrinks, in_sync_expands, bytes_read, lookups;

  TrafficView view() const {
    return {records_in.value(),
            bytes_in.value(),
            bytes_out.value(),
            produce_requests.value(),
            fetch_requests.value(),
            failed_produce_requests.value(),
            failed_fetch_requests.value(),
            in_sync_shrinks.value(),
            in_sync_expands.value(),
            bytes_read.value(),
            lookups.value()};
  }
};

}  // namespace barnabas::partition
