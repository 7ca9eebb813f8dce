// Why and where a recursive walk failed. The path is collected while the walk unwinds, so a walk
// that succeeds pays nothing for it.

#pragma once

#include <absl/status/status.h>

#include <string>
#include <string_view>
#include <vector>

namespace barnabas::schema::avro {

// The methods that record something return false, for `return failure.invalid(...)`.
class Failure {
 public:
  bool invalid(std::string cause);
  bool over_limit(std::string cause);
  bool too_deep();
  bool too_many_steps();

  bool in_field(std::string_view name);
  bool in_item(size_t index);
  bool in_key(std::string_view key);

  bool is_over_limit() const { return is_over_limit_; }
  size_t depth() const { return reversed_path_.size(); }
  // Such as "field items[2].price: CAUSE".
  std::string message() const;
  absl::Status status() const;

 private:
  bool is_over_limit_ = false;
  std::string cause_;
  std::vector<std::string> reversed_path_;
};

// `text` in quotes, shortened and safe to print.
std::string quote(std::string_view text);

}  // namespace barnabas::schema::avro
