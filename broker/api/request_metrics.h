// Metrics of the Kafka listeners. They are relaxed atomics, so a request costs about one cache
// line. The daemon copies them into its registry on each scrape (broker/metrics/metrics.h).

#pragma once

#include <array>
#include <cstdint>

#include "common/clock.h"
#include "common/metrics/histogram.h"

namespace barnabas::api {

struct RequestMetrics {
  // One slot for each Kafka API key. Our own keys share the last slot.
  static constexpr int kPlaces = 97;
  static int place(int16_t api_key) {
    return api_key >= 0 && api_key < kPlaces - 1 ? api_key : kPlaces - 1;
  }

  struct OfApi {
    Count requests;
    Count errors;
    // In microseconds. Total is the sum of local time (processing on the request's thread) and
    // remote time (waiting for replicas, controllers or data).
    Histogram total;
    Histogram local;
    Histogram remote;

    // Records a completed request. `remote_time`: the part of `took` spent waiting.
    void add(int16_t error, Duration took, Duration remote_time) {
      if (error != 0) errors.add(1);
      total.add(took.count());
      local.add((took - remote_time).count());
      remote.add(remote_time.count());
    }
  };
  std::array<OfApi, kPlaces> apis;
  // As in Kafka, each fetch is also counted as a consumer's or a follower's.
  OfApi fetches_of_consumers;
  OfApi fetches_of_followers;
  // Responses by their first error code. Codes outside the range share the last slot.
  static constexpr int kErrors = 160;
  std::array<Count, kErrors> errors;
  Count bytes_in;
  Count bytes_out;
  Count zero_copy_bytes;      // the part of bytes_out that is spliced from the page cache
  Count connections;          // open now
  Count refused_connections;  // closed by the broker because of what the client sent
  Count unreached_clients;    // hosts whose clients never connect to the advertised addresses
  Count produced_bytes;
  Count produce_refused_disk_full;
  Count held_for_metadata;  // replica_wait.h
  Count held_for_replica;

  void received(int16_t api_key, size_t bytes) {
    apis[static_cast<size_t>(place(api_key))].requests.add(1);
    bytes_in.add(static_cast<int64_t>(bytes));
  }
  // `remote`: the part of `took` spent waiting.
  void answered(int16_t api_key, size_t bytes, int16_t error, Duration took, Duration remote) {
    OfApi& api = apis[static_cast<size_t>(place(api_key))];
    if (error != 0) {
      const bool known = error > 0 && error < kErrors - 1;
      errors[static_cast<size_t>(known ? error : kErrors - 1)].add(1);
    }
    api.add(error, took, remote);
    bytes_out.add(static_cast<int64_t>(bytes));
  }
  void fetched(bool by_follower, int16_t error, Duration took, Duration remote) {
    OfApi& fetches = by_follower ? fetches_of_followers : fetches_of_consumers;
    fetches.requests.add(1);
    fetches.add(error, took, remote);
  }
};

}  // namespace barnabas::api
