#include "broker/registry/validation/enforcement.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "broker/registry/state/names.h"
#include "common/utf8.h"
#include "metadata/rules/schema_subjects.h"

namespace barnabas::registry {
namespace {

constexpr size_t kMaxUnenforcedCauseBytes = 250;

bool is_record_subject(const std::string& subject, const std::string& prefix) {
  return subject.starts_with(prefix) && context_of(subject) == context_of(prefix) &&
         metadata::may_end_in_record_name(subject);
}

}  // namespace

StrictSubjects::StrictSubjects(const Store& store, const ValidatedTopics& topics) {
  for (const auto& topic : topics) {
    if (!topic->rules.is_strict) continue;
    const auto [names, prefixes] = metadata::validated_subjects(topic->name, topic->rules);
    const std::string& context = topic->rules.context;
    for (const std::string& name : names) names_.insert(aliased(store, qualify(context, name)));
    for (const std::string& prefix : prefixes) prefixes_.insert(qualify(context, prefix));
  }
}

bool StrictSubjects::contains(const std::string& subject) const {
  return names_.contains(subject) || std::ranges::any_of(prefixes_, [&](const std::string& prefix) {
           return is_record_subject(subject, prefix);
         });
}

std::set<std::string> StrictSubjects::list(const Store& store) const {
  std::set<std::string> subjects = names_;
  for (const std::string& prefix : prefixes_) {
    store.for_each_subject(prefix, [&](const std::string& subject, const Versions&) {
      if (is_record_subject(subject, prefix)) subjects.insert(subject);
    });
  }
  return subjects;
}

void EnforcementSurvey::start(const Store& store, const StrictSubjects& subjects) {
  waiting_.clear();
  for (const std::string& subject : subjects.list(store)) {
    for (const auto& [number, version] : store.versions(subject)) {
      waiting_.emplace_back(subject, number);
    }
  }
  earlier_causes_ = std::exchange(causes_, {});
  count_ = 0;
}

void EnforcementSurvey::step(const Store& store) {
  SchemaCache cache;
  const Environment env{store, cache};
  size_t bytes = 0;
  for (size_t i = 0; i < kVersionsPerStep && bytes < kBytesPerStep && !is_done(); ++i) {
    const Version* version = store.find(waiting_.back().first, waiting_.back().second);
    waiting_.pop_back();
    if (version == nullptr || version->is_deleted()) continue;
    const std::string cause = cause_for(env, *version, bytes);
    if (cause.empty()) continue;
    ++count_;
    found_ = absl::StrCat(describe(*version), ": ", cause);
  }
  if (is_done()) earlier_causes_.clear();
}

std::string EnforcementSurvey::cause_for(const Environment& env, const Version& version,
                                         size_t& parsed_bytes) {
  const ParsedSchemas::Key key = ParsedSchemas::key_of(version);
  causes_.insert(earlier_causes_.extract(key));
  if (const auto known = causes_.find(key); known != causes_.end()) return known->second;
  Loader loader(env);
  const absl::StatusOr<Parsed> parsed = loader.load(version);
  parsed_bytes += loader.parsed_bytes();
  const std::string whole =
      parsed.ok() ? parsed->schema->unenforceable_part() : std::string(parsed.status().message());
  std::string cause(cut_utf8(whole, kMaxUnenforcedCauseBytes));
  // A missing reference may still be imported.
  if (parsed.ok() || version.definition.references.empty()) causes_.emplace(key, cause);
  return cause;
}

std::string EnforcementSurvey::finding() const {
  if (count_ <= 1) return count_ == 0 ? "" : found_;
  return absl::StrCat(count_, " versions, such as ", found_);
}

}  // namespace barnabas::registry
