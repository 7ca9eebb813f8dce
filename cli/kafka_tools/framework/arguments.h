// The command lines of Kafka's tools: `--flag`, `--flag value`, `--flag=value`, flags that come
// several times, unique abbreviations, and old names beside new ones.

#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

enum class Takes {
  kNothing,
  kValue,
  kValues,  // may be given several times
  kMaybe,   // a value, or none (--state)
};

struct Flag {
  const char* name;  // without the dashes
  Takes takes = Takes::kValue;
  const char* meaning = "";
  const char* stands_for = nullptr;  // an older name of this flag
};

class Arguments {
 public:
  // An error is one sentence in the words that Kafka's own parser uses.
  static Result<Arguments> parse(const std::vector<Flag>& flags,
                                 const std::vector<std::string>& words);

  bool has(const std::string& flag) const { return values_.count(flag) != 0; }
  // Of a flag that was given several times, the last one.
  std::optional<std::string> value(const std::string& flag) const;
  std::string value_or(const std::string& flag, std::string otherwise) const;
  std::vector<std::string> values(const std::string& flag) const;
  // Neither flag nor value.
  const std::vector<std::string>& rest() const { return rest_; }
  std::string command() const { return rest_.empty() ? "" : rest_[0]; }
  // How many of these flags are given.
  int64_t count(std::initializer_list<const char*> flags) const;
  // A whole number; an error names the flag.
  Result<int64_t> number(const std::string& flag) const;
  Result<int64_t> number_or(const std::string& flag, int64_t otherwise) const;
  // The same, for a number that must fit into an Int.
  template <class Int>
  Result<Int> narrow_or(const std::string& flag, Int otherwise) const {
    TRY_ASSIGN(const int64_t wide, number_or(flag, otherwise));
    if (wide == static_cast<Int>(wide)) return static_cast<Int>(wide);
    return out_of_range(flag, std::numeric_limits<Int>::max());
  }
  // An error message if `flag` is given with one of `others`; otherwise empty.
  std::string conflict(const char* flag, std::initializer_list<const char*> others) const;

 private:
  Problem out_of_range(const std::string& flag, int64_t max) const;

  std::map<std::string, std::vector<std::string>> values_;
  std::vector<std::string> rest_;
};

// "name  meaning" lines for --help.
std::string help_text(const std::string& purpose, const std::vector<Flag>& flags);

}  // namespace barnabas::cli::kafka_tools
