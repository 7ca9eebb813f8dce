#include "broker/clients/exposition.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

namespace barnabas::clients {
namespace {

struct PointSummary {
  double min = 0;
  double max = 0;
  double sum = 0;
};

void collect_pushed(const Telemetry& telemetry, Exposition& into) {
  std::map<std::pair<std::string, std::string>, std::map<std::string, PointSummary, std::less<>>>
      by_client;
  size_t exported = 0;
  size_t not_kept = 0;
  size_t not_exported = 0;
  auto reports = telemetry.reports();
  std::erase_if(reports, [](const auto& report) { return report->terminated; });
  // The same clients are exported at each scrape.
  std::ranges::sort(reports,
                    [](const auto& a, const auto& b) { return a->identity < b->identity; });
  std::set<std::string_view> waiting_users;
  for (const auto& report : reports) waiting_users.insert(report->identity.user);
  size_t allowed = 0;
  for (const auto& report : reports) {
    // Each user gets an equal share of what the users before it have left.
    if (waiting_users.erase(report->identity.user) > 0) {
      allowed = exported + (kMaxExportedClientMetrics - exported) / (waiting_users.size() + 1);
    }
    not_kept += static_cast<size_t>(report->metrics.dropped());
    auto& summaries = by_client[{report->identity.user, report->identity.client_id}];
    report->metrics.each([&](const MetricPoint& point) {
      if (const auto found = summaries.find(point.name); found != summaries.end()) {
        PointSummary& summary = found->second;
        summary = {std::min(summary.min, point.value), std::max(summary.max, point.value),
                   summary.sum + point.value};
      } else if (exported < allowed) {
        ++exported;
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
