#include "console/api/params.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <nlohmann/json.hpp>

namespace barnabas::console {
namespace {

// Stops at the first nested value, so a request cannot make the parser build a large tree.
class FlatObjectReader final : public nlohmann::json::json_sax_t {
 public:
  explicit FlatObjectReader(Params::Values& values) : values_(values) {}

  bool null() override { return depth_ == 1; }
  bool boolean(bool value) override { return add(value ? "true" : "false"); }
  bool number_integer(number_integer_t value) override { return add(std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return add(std::to_string(value)); }
  bool number_float(number_float_t, const string_t& text) override { return add(text); }
  bool string(string_t& value) override { return add(std::move(value)); }
  bool binary(binary_t&) override { return false; }
  bool start_object(size_t) override { return depth_++ == 0; }
  bool end_object() override { return true; }
  bool start_array(size_t) override { return depth_++ == 1; }
  bool end_array() override { return --depth_ == 1; }
  bool key(string_t& name) override {
    key_ = std::move(name);
    return !values_.contains(key_);
  }
  bool parse_error(size_t, const std::string&, const nlohmann::json::exception&) override {
    return false;
  }

 private:
  bool add(std::string value) {
    if (depth_ == 0 || ++count_ > kMaxParamValues) return false;
    values_[key_].push_back(std::move(value));
    return true;
  }

  Params::Values& values_;
  std::string key_;
  int depth_ = 0;
  size_t count_ = 0;
};

}  // namespace

client::Problem bad_request(std::string what) {
  return {client::ExitCode::kUsage, "understand the request", std::move(what), "", ""};
}

client::Result<Params> Params::parse(const std::string& json) {
  Params params;
  FlatObjectReader reader(params.values_);
  if (nlohmann::json::sax_parse(json, &reader)) return params;
  return bad_request(
      absl::StrCat("the body is not a flat JSON object of at most ", kMaxParamValues, " values"));
}

void Params::reject(const std::string& what) {
  if (result_) result_ = bad_request(what);
}

std::string Params::text(const std::string& name, size_t max_bytes) {
  const auto found = values_.find(name);
  if (found == values_.end()) return "";
  if (found->second.size() == 1 && found->second[0].size() <= max_bytes) return found->second[0];
  reject(absl::StrCat(name, " must be one value of at most ", max_bytes, " bytes"));
  return "";
}

std::string Params::required_text(const std::string& name) {
  if (!has(name)) reject(name + " is missing");
  return text(name);
}

bool Params::flag(const std::string& name) { return choice(name, {"false", "true"}) == 1; }

int64_t Params::number(const std::string& name, int64_t otherwise, int64_t min, int64_t max) {
  if (!has(name)) return otherwise;
  int64_t value = 0;
  if (absl::SimpleAtoi(text(name), &value) && value >= min && value <= max) return value;
  reject(absl::StrCat(name, " must be an integer from ", min, " to ", max));
  return otherwise;
}

size_t Params::choice(const std::string& name, const std::vector<std::string>& choices) {
  if (!has(name)) return 0;
  const auto found = std::ranges::find(choices, text(name));
  if (found != choices.end()) return static_cast<size_t>(found - choices.begin());
  reject(absl::StrCat(name, " must be one of ", absl::StrJoin(choices, ", ")));
  return 0;
}

std::vector<std::string> Params::list(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

}  // namespace barnabas::console
