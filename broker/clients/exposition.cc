#include "broker/clients/exposition.h"

#include <absl/container/flat_hash_set.h>
#include <absl/hash/hash.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace barnabas::clients {
namespace {

struct PointSummary {
  double min = 0;
  double max = 0;
  double sum = 0;
};

// How many series each user may export. What one user does not need is shared by the others.
template <class Reports>
std::map<std::string_view, size_t> share_series(const Reports& reports) {
  // Hashes of a client id and a metric. A collision costs one series.
  std::map<std::string_view, absl::flat_hash_set<size_t>> wanted;
  for (const auto& report : reports) {
    absl::flat_hash_set<size_t>& series = wanted[report->identity.user];
    report->metrics.each([&](const MetricPoint& point) {
      if (series.size() == kMaxExportedClientMetrics) return;
      series.insert(absl::HashOf(report->identity.client_id, std::string_view(point.name)));
    });
  }
  std::multimap<size_t, std::string_view> by_demand;
  for (const auto& [user, series] : wanted) by_demand.emplace(series.size(), user);
  std::map<std::string_view, size_t> room;
  size_t left = kMaxExportedClientMetrics;
  for (const auto& [demand, user] : by_demand) {
    const size_t share = std::min(demand, left / (by_demand.size() - room.size()));
    room[user] = share;
    left -= share;
  }
  return room;
}

void collect_pushed(const Telemetry& telemetry, Exposition& into) {
  std::map<std::pair<std::string, std::string>, std::map<std::string, PointSummary, std::less<>>>
      by_client;
  size_t not_kept = 0;
  size_t not_exported = 0;
  auto reports = telemetry.reports();
  std::erase_if(reports, [](const auto& report) { return report->terminated; });
  // The same clients are exported at each scrape.
  std::ranges::sort(reports,
                    [](const auto& a, const auto& b) { return a->identity < b->identity; });
  std::map<std::string_view, size_t> room = share_series(reports);
  for (const auto& report : reports) {
    size_t& left = room[report->identity.user];
    not_kept += static_cast<size_t>(report->metrics.dropped());
    auto& summaries = by_client[{report->identity.user, report->identity.client_id}];
    report->metrics.each([&](const MetricPoint& point) {
      if (const auto found = summaries.find(point.name); found != summaries.end()) {
        PointSummary& summary = found->second;
        summary = {std::min(summary.min, point.value), std::max(summary.max, point.value),
                   summary.sum + point.value};
      } else if (left > 0) {
        --left;
        summaries.emplace(point.name, PointSummary{point.value, point.value, point.value});
      } else {
        ++not_exported;
      }
    });
  }
  into.gauge("barnabas_client_telemetry_instances", "Client instances that push to this broker",
             static_cast<double>(reports.size()));
  for (const auto& [limit, count] : {std::pair{"memory", not_kept}, {"series", not_exported}}) {
    into.gauge("barnabas_client_telemetry_dropped_points",
               "Points of the latest pushes that are beyond the limits on memory or on series",
               static_cast<double>(count), {{"limit", limit}});
  }
  for (const auto& [client, summaries] : by_client) {
    for (const auto& [name, summary] : summaries) {
      for (const auto& [statistic, value] :
           {std::pair{"min", summary.min}, {"max", summary.max}, {"sum", summary.sum}}) {
        into.gauge("barnabas_client_metric",
                   "A metric that clients push, over their instances and its attributes", value,
                   {{"user", client.first},
                    {"client_id", client.second},
                    {"metric", name},
                    {"statistic", statistic}});
      }
    }
  }
}

}  // namespace

void collect_clients(ClientTable& table, const Telemetry& telemetry, Exposition& into) {
  const ClientTable::Counts clients = table.counts();
  for (const auto& [state, count] :
       {std::pair{"connected", clients.connected}, {"closed", clients.closed}}) {
    into.gauge("barnabas_clients", "Clients that `barnabas client list` shows for this broker",
               static_cast<double>(count), {{"state", state}});
  }
  into.counter("barnabas_clients_overflow_total",
               "Connections that were counted together because the table of clients was full",
               static_cast<double>(clients.overflows));
  const Telemetry::Counts pushes = telemetry.counts();
  for (const auto& [result, count] :
       {std::pair{"accepted", pushes.accepted}, {"refused", pushes.refused}}) {
    into.counter("barnabas_client_telemetry_pushes_total", "Pushes of client metrics",
                 static_cast<double>(count), {{"result", result}});
  }
  into.counter("barnabas_client_telemetry_evictions_total",
               "Client instances that were forgotten to make room for others",
               static_cast<double>(pushes.evicted));
  collect_pushed(telemetry, into);
}

}  // namespace barnabas::clients
