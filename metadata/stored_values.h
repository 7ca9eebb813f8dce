// Reads the fields of a value that is stored as config records. It never fails: a field that is
// missing or unreadable gets its default, because every node would abort on the same record.

#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_join.h>
#include <absl/types/span.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "common/escape.h"
#include "metadata/image.h"

namespace barnabas::metadata {

class StoredValues {
 public:
  explicit StoredValues(const ConfigMap& values) : values_(values) {}

  std::string text(const std::string& key) {
    const auto found = values_.find(key);
    return found != values_.end() ? found->second : unreadable<std::string>(key);
  }
  template <class Number>
  Number number(const std::string& key) {
    Number value = 0;
    return absl::SimpleAtoi(text(key), &value) ? value : unreadable<Number>(key);
  }
  // The value's index in `choices`.
  size_t one_of(const std::string& key, absl::Span<const char* const> choices) {
    const auto index = static_cast<size_t>(std::ranges::find(choices, text(key)) - choices.begin());
    return index < choices.size() ? index : unreadable<size_t>(key);
  }
  // For a field that the caller has parsed.
  template <class T>
  T parsed(const std::string& key, absl::StatusOr<T> value) {
    return value.ok() ? *std::move(value) : unreadable<T>(key);
  }

  bool is_readable() const { return unreadable_.empty(); }
  void log_unreadable(const std::string& resource) const {
    LOG_IF(WARNING, !is_readable())
        << "the metadata of " << escape_text(resource)
        << " has missing or unreadable values: " << escape_text(absl::StrJoin(unreadable_, ", "));
  }

 private:
  template <class T>
  T unreadable(const std::string& key) {
    unreadable_.insert(key);
    return T{};
  }

  const ConfigMap& values_;
  std::set<std::string> unreadable_;
};

}  // namespace barnabas::metadata
