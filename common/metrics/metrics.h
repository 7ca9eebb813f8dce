// The output of one scrape, in Prometheus' text format.
//
// Each scrape builds an exposition from existing counters (common/metrics/histogram.h). So a
// deleted topic leaves no state here, and there is no cost between scrapes. Families keep the order
// of their first use, and the samples of one name are adjacent.

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/metrics/histogram.h"

namespace barnabas {

using Labels = std::vector<std::pair<std::string, std::string>>;

class Exposition {
 public:
  Exposition();
  ~Exposition();
  Exposition(const Exposition&) = delete;
  Exposition& operator=(const Exposition&) = delete;

  // `help` is taken from the first call for a name. One name must keep one kind: CHECK.
  void counter(const std::string& name, const std::string& help, double value,
               const Labels& labels = {});
  void gauge(const std::string& name, const std::string& help, double value,
             const Labels& labels = {});
  // `per_unit`: the histogram's units in one unit of the metric, such as 1e6 to show microseconds
  // as seconds.
  void histogram(const std::string& name, const std::string& help,
                 const Histogram::Snapshot& snapshot, double per_unit, const Labels& labels = {});

  std::string text() const;

 private:
  struct Shared;
  const std::unique_ptr<Shared> shared_;
};

}  // namespace barnabas
