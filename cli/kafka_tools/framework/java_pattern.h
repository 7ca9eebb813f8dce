// Regular expressions in the syntax of java.util.regex, translated for PCRE2.

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct pcre2_real_code_8;

#include "cli/kafka_tools/framework/problems.h"

namespace barnabas::cli::kafka_tools {

inline constexpr size_t kMaxPatternBytes = 128 << 10;
inline constexpr int kMaxPatternClassDepth = 32;
inline constexpr uint32_t kMaxPatternSteps = 10'000'000;  // for one text

// Copies are cheap, and threads may share one.
class JavaPattern {
 public:
  // The error is "PATTERN is an invalid regex: REASON".
  static Result<JavaPattern> compile(std::string_view pattern);

  // Whether the whole text matches. After kMaxPatternSteps, warns on stderr and returns false.
  bool matches(std::string_view text) const;
  // The pieces around the matches that are not empty. Fails unless `text` is UTF-8.
  Result<std::vector<std::string>> split(std::string_view text) const;

 private:
  JavaPattern() = default;

  std::shared_ptr<pcre2_real_code_8> code_;
};

}  // namespace barnabas::cli::kafka_tools
