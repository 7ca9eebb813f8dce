#include "cli/commands/bench/report.h"

#include <absl/strings/str_format.h>

#include "cli/output/json_text.h"

namespace barnabas::cli::bench {
namespace {

struct LatencyFigure {
  const char* field;
  const char* title;
  double ms;
};

std::vector<LatencyFigure> latency_figures(const LatencyHistogram& latency) {
  return {{"mean", "mean ms", latency.mean_ms()},        {"p50", "p50", latency.percentile_ms(500)},
          {"p95", "p95", latency.percentile_ms(950)},    {"p99", "p99", latency.percentile_ms(990)},
          {"p999", "p99.9", latency.percentile_ms(999)}, {"max", "max", latency.max_ms()}};
}

}  // namespace

Report& Report::add(const std::string& name, const Measurement& measurement) {
  rows_.emplace_back(name, measurement);
  return *this;
}

Report& Report::add(const std::string& name, const Totals& totals) {
  add(name, totals.all);
  return totals.steady.has_value() ? add(name + "_steady", *totals.steady) : *this;
}

Table Report::table() const {
  std::vector<Column> columns = {{"test", Align::kLeft}};
  for (const char* title : {"records", "seconds", "records/s", "MiB/s"}) {
    columns.push_back({title, Align::kRight});
  }
  for (const LatencyFigure& figure : latency_figures(LatencyHistogram())) {
    columns.push_back({figure.title, Align::kRight});
  }
  Table table(std::move(columns));
  for (const auto& [name, row] : rows_) {
    std::vector<std::string> cells = {name, std::to_string(row.records),
                                      absl::StrFormat("%.2f", to_seconds(row.elapsed)),
                                      absl::StrFormat("%.0f", row.records_per_second()),
                                      absl::StrFormat("%.2f", row.mebibytes_per_second())};
    for (const LatencyFigure& figure : latency_figures(row.latency)) {
      cells.push_back(row.latency.count() == 0 ? "" : absl::StrFormat("%.2f", figure.ms));
    }
    table.add(std::move(cells));
  }
  return table;
}

std::string Report::json() const {
  // With six decimals.
  const auto fixed = [](double number) { return client::verbatim_json(std::to_string(number)); };
  std::vector<Json> results;
  for (const auto& [name, row] : rows_) {
    Json latency = Json::object();
    for (const LatencyFigure& figure : latency_figures(row.latency)) {
      latency[figure.field] = fixed(figure.ms);
    }
    results.push_back(
        Json{{"test", name},
             {"records", row.records},
             {"bytes", row.bytes},
             {"seconds", fixed(to_seconds(row.elapsed))},
             {"rebalance_seconds", fixed(to_seconds(row.rebalancing))},
             {"records_per_second", fixed(row.records_per_second())},
             {"bytes_per_second", fixed(per_second(static_cast<double>(row.bytes), row.elapsed))},
             {"latency_ms", row.latency.count() == 0 ? Json() : latency}});
  }
  return json_text({{"topic", topic_}, {"failed", failed_}, {"results", results}});
}

std::string progress_line(const Measurement& interval, const Totals& so_far) {
  std::string line = absl::StrFormat(
      "%6.1f s %10d records %9.0f records/s %8.2f MiB/s", to_seconds(so_far.all.elapsed),
      so_far.all.records, interval.records_per_second(), interval.mebibytes_per_second());
  if (interval.latency.count() > 0) {
    absl::StrAppendFormat(&line, "   p50 %.2f  p99 %.2f  max %.2f ms",
                          interval.latency.percentile_ms(500), interval.latency.percentile_ms(990),
                          interval.latency.max_ms());
  }
  return line;
}

}  // namespace barnabas::cli::bench
