// Finds the schemas that strict validation cannot fully check. Their records pass unchecked in
// those parts, so the operator must hear of them.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/registry/validation/parsed_schemas.h"
#include "broker/registry/validation/topic_rules.h"

namespace barnabas::registry {

// The qualified subjects against which some topic decodes its records.
class StrictSubjects {
 public:
  StrictSubjects(const Store& store, const ValidatedTopics& topics);

  bool contains(const std::string& subject) const;
  // May include some without a version.
  std::set<std::string> list(const Store& store) const;

 private:
  std::set<std::string> names_;
  std::set<std::string> prefixes_;
};

// A survey of their live versions, in short steps. It parses each schema once, and the store may
// change between two steps.
class EnforcementSurvey {
 public:
  // A step ends after this much text, or as many versions.
  static constexpr size_t kBytesPerStep = 256 << 10;
  static constexpr size_t kVersionsPerStep = 2000;

  void start(const Store& store, const StrictSubjects& subjects);
  void step(const Store& store);
  bool is_done() const { return waiting_.empty(); }
  // Once it is done: one of the versions, its cause and the number of others. Empty if none.
  std::string finding() const;

 private:
  using Causes = std::map<ParsedSchemas::Key, std::string>;  // empty: enforceable

  std::string cause_for(const Environment& env, const Version& version, size_t& parsed_bytes);

  std::vector<std::pair<std::string, int32_t>> waiting_;
  Causes causes_, earlier_causes_;
  std::string found_;
  size_t count_ = 0;
};

}  // namespace barnabas::registry
