#include "console/api/paging.h"

#include <absl/strings/ascii.h>

namespace barnabas::console {
namespace {

constexpr int64_t kMaxPageNumber = 1'000'000;

}  // namespace

Paging::Paging(Params& params)
    : filter_(absl::AsciiStrToLower(params.text("filter"))),
      page_(static_cast<size_t>(params.number("page", 1, 1, kMaxPageNumber))),
      size_(static_cast<size_t>(params.number("page_size", kDefaultPageSize, 1, kMaxPageSize))) {}

bool Paging::matches(const std::string& text) const {
  return filter_.empty() || absl::AsciiStrToLower(text).find(filter_) != std::string::npos;
}

size_t Paging::set_total(size_t total) {
  total_ = total;
  page_ = std::clamp<size_t>((total + size_ - 1) / size_, 1, page_);
  return (page_ - 1) * size_;
}

std::string Paging::json(const std::vector<Json>& rows, const Json& more) const {
  Json object{{"total", total_}, {"page", page_}, {"page_size", size_}, {"rows", rows}};
  object.update(more);
  return client::json_text(object);
}

}  // namespace barnabas::console
