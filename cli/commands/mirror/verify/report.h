// The result of a comparison: findings, each with its cause and remedy, and what was compared.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/text/json.h"

namespace barnabas::cli::verify {

// In ascending order of severity.
enum class Level {
  kNote,       // a fact to know, but no fault
  kBehind,     // the running mirror will remove this difference
  kUnknown,    // could not be compared
  kDifferent,  // stays until an operator acts
  kUnsafe,     // promote refuses
};

// One kind of finding. Programs match `kind`. In `remedy`, NAME stands for the mirror.
struct Rule {
  const char* kind;
  Level level;
  const char* what;
  const char* cause;
  const char* remedy;
  bool may_pass = false;          // an election or the mirror's next round can end it
  bool delays_promotion = false;  // lag that the controller does not wait for
};

struct Finding {
  static constexpr size_t kMaxSubjects = 100;

  Rule rule;
  std::vector<std::string> subjects = {};  // the first ones
  int64_t count = 0;

  // "these topics ...: a, b and 7 more"
  std::string text() const;
  std::string remedy_for(const std::string& mirror) const;
};

struct Compared {
  int64_t topics = 0;
  int64_t partitions = 0;
  int64_t sampled_partitions = 0;
  int64_t sampled_records = 0;
  int64_t groups = 0;
  int64_t schema_ids = 0;
  int64_t lag_records = 0;
};

class Report {
 public:
  // A kind has one finding, with all of its subjects.
  void add(const Rule& rule, std::string subject = "");

  // The most severe first.
  const std::vector<Finding>& findings() const { return findings_; }
  const Finding* find(std::string_view kind) const;
  Level worst() const { return findings_.empty() ? Level::kNote : findings_.front().rule.level; }
  // "equal", or the name of the worst level.
  const char* verdict() const;
  // 0: equal or behind; 1: different; 8: unsafe; 9: unknown.
  client::ExitCode exit_code() const;

  Compared compared;

 private:
  std::vector<Finding> findings_;
};

const char* name_of(Level level);
client::Json findings_json(const Report& report, const std::string& mirror);

}  // namespace barnabas::cli::verify
