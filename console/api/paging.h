// The parameters `filter`, `page` (from 1) and `page_size`, which every list takes.

#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "client/text/json.h"
#include "console/api/params.h"

namespace barnabas::console {

inline constexpr int64_t kDefaultPageSize = 50;
inline constexpr int64_t kMaxPageSize = 200;

class Paging {
 public:
  explicit Paging(Params& params);

  // Whether `text` contains the filter, ignoring case.
  bool matches(const std::string& text) const;
  // How many rows there are up to the end of the page.
  size_t rows_needed() const { return page_ * size_; }

  // The rows of the page, or of the last page if there are too few.
  template <class Row>
  std::span<Row> select(std::vector<Row>& rows) {
    const size_t first = std::min(set_total(rows.size()), rows.size());
    return std::span(rows).subspan(first, std::min(size_, rows.size() - first));
  }
  // Returns the index of the page's first row.
  size_t set_total(size_t total);

  // After select() or set_total(). The fields `total`, `page`, `page_size` and `rows`, and then
  // those of `more`.
  std::string json(const std::vector<Json>& rows, const Json& more = Json::object()) const;

 private:
  std::string filter_;
  size_t page_;
  size_t size_;
  size_t total_ = 0;
};

}  // namespace barnabas::console
