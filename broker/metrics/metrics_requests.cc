#include "broker/metrics/metrics_requests.h"

#include <string>
#include <utility>

#include "broker/api/table.h"
#include "kafka/errors.h"

namespace barnabas::broker {
namespace {

constexpr std::pair<double, const char*> kQuantiles[] = {
    {0.5, "0.50"}, {0.75, "0.75"}, {0.95, "0.95"}, {0.99, "0.99"}, {0.999, "0.999"}};

void quantiles(const std::string& name, const std::string& help, const std::string& request,
               const Histogram::Snapshot& recent, Exposition& into) {
  for (const auto& [quantile, label] : kQuantiles) {
    into.gauge(name, help, recent.quantile(quantile) / 1000,
               {{"request", request}, {"quantile", label}});
  }
}

double number(const Count& count) { return static_cast<double>(count.value()); }

}  // namespace

void RequestCollector::show(const std::string& name, const api::RequestMetrics::OfApi& counted,
                            Instant now, Exposition& into) {
  if (counted.requests.value() == 0) return;  // omit unused APIs
  into.counter("kafka_network_requestmetrics_requests_total", "Requests received",
               number(counted.requests), {{"request", name}});
  into.counter("kafka_network_requestmetrics_errors_total", "Responses with an error",
               number(counted.errors), {{"request", name}});
  OfApi& recent = apis_[name];
  quantiles("kafka_network_requestmetrics_totaltimems",
            "Total request time over the last one to two minutes", name,
            recent.total.recent(counted.total.snapshot(), now), into);
  quantiles("kafka_network_requestmetrics_localtimems",
            "Request time spent processing on this broker", name,
            recent.local.recent(counted.local.snapshot(), now), into);
  quantiles("kafka_network_requestmetrics_remotetimems",
            "Request time spent waiting for replicas, controllers or data", name,
            recent.remote.recent(counted.remote.snapshot(), now), into);
}

void RequestCollector::collect(const api::RequestMetrics& requests, Instant now, Exposition& into) {
  for (const api::Api& api : api::all_apis()) {
    const auto& counted = requests.apis[static_cast<size_t>(api::RequestMetrics::place(api.key))];
    const std::string name(api.name);
    show(name, counted, now, into);
    if (counted.requests.value() == 0) continue;
    into.histogram("barnabas_request_seconds", "Time from request to response",
                   counted.total.snapshot(), 1e6, {{"request", name}});
  }
  // Kafka's names for the two kinds of fetch. "Fetch" counts both.
  show("FetchConsumer", requests.fetches_of_consumers, now, into);
  show("FetchFollower", requests.fetches_of_followers, now, into);
  for (size_t code = 0; code < requests.errors.size(); ++code) {
    if (requests.errors[code].value() == 0) continue;
    const bool known = code + 1 < requests.errors.size();
    into.counter(
        "barnabas_errors_total", "Responses, by their first error code",
        number(requests.errors[code]),
        {{"error",
          known ? std::string(kafka::error_name(static_cast<kafka::ErrorCode>(code))) : "other"}});
  }
  into.counter("barnabas_network_received_bytes_total", "Bytes of requests",
               number(requests.bytes_in));
  into.counter("barnabas_network_sent_bytes_total", "Bytes of responses",
               number(requests.bytes_out));
  into.gauge("kafka_server_socket_server_metrics_connection_count", "Open connections",
             number(requests.connections));
  into.counter("barnabas_connections_refused_total",
               "Connections closed for a malformed or unknown request",
               number(requests.refused_connections));
  into.counter(
      "barnabas_unreachable_advertised_suspected_total",
      "Hosts that keep requesting metadata but never connect to a configured advertised address",
      number(requests.unreached_clients));
  into.counter("barnabas_fetch_zero_copy_bytes_total",
               "Bytes of records that were sent from the page cache without a copy",
               number(requests.zero_copy_bytes));
  into.counter("barnabas_produce_refused_disk_full_total",
               "Batches refused because the disk is nearly full",
               number(requests.produce_refused_disk_full));
  into.counter("barnabas_requests_held_for_metadata_total",
               "Requests that waited for current metadata, as they named an unknown partition or "
               "a newer leader",
               number(requests.held_for_metadata));
  into.counter("barnabas_requests_held_for_replica_total",
               "Requests that waited for a new leader replica to open",
               number(requests.held_for_replica));
}

}  // namespace barnabas::broker
