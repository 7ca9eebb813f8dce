// The parameters of an API call: a JSON object of strings, integers, booleans and lists of them.
// An integer may also be sent as a string, which keeps all 64 bits in JavaScript. Null is absent.
//
// A getter that finds a wrong value returns its default, and problem() reports the first one.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/connection/problem.h"
#include "client/text/json.h"

namespace barnabas::console {

using client::Json;

inline constexpr size_t kMaxParamValues = 2000;
// Of a name, a filter or a setting. Record contents and cursors are limited by the request's size.
inline constexpr size_t kMaxParamBytes = 32'000;

client::Problem bad_request(std::string what);

class Params {
 public:
  using Values = std::map<std::string, std::vector<std::string>>;

  static client::Result<Params> parse(const std::string& json);

  const Values& values() const { return values_; }
  bool has(const std::string& name) const { return values_.contains(name); }

  std::string text(const std::string& name, size_t max_bytes = kMaxParamBytes);  // default: ""
  std::string required_text(const std::string& name);
  bool flag(const std::string& name);
  int64_t number(const std::string& name, int64_t otherwise, int64_t min, int64_t max);
  // The position of the value in `choices`. The default is the first.
  size_t choice(const std::string& name, const std::vector<std::string>& choices);
  std::vector<std::string> list(const std::string& name) const;

  void reject(const std::string& what);
  const client::Result<void>& result() const { return result_; }

 private:
  Values values_;
  client::Result<void> result_;
};

}  // namespace barnabas::console
