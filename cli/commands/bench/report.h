// A benchmark's results as a table, as JSON and as a line of progress.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands/bench/meter.h"
#include "cli/output/table.h"

namespace barnabas::cli::bench {

class Report {
 public:
  Report(std::string topic, int64_t failed) : topic_(std::move(topic)), failed_(failed) {}

  Report& add(const std::string& name, const Measurement& measurement);
  // Adds NAME, and NAME_steady if there was a warm-up.
  Report& add(const std::string& name, const Totals& totals);

  Table table() const;
  // The measurements are the list "results".
  std::string json() const;

 private:
  std::string topic_;
  int64_t failed_;
  std::vector<std::pair<std::string, Measurement>> rows_;
};

std::string progress_line(const Measurement& interval, const Totals& so_far);

}  // namespace barnabas::cli::bench
