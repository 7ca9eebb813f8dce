#include "broker/registry/decide/compatibility.h"

#include "broker/registry/decide/lookup.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

Incompatibilities compare_with(Loader& loader, const Candidate& candidate, const Parsed& parsed,
                               const Version& earlier) {
  const Level& level = candidate.config.level();
  std::vector<std::string> messages;
  if (!level.backward && !level.forward) return messages;
  if (earlier.definition.type != candidate.definition.type) {
    messages.push_back(absl::StrCat("SCHEMA_TYPE_CHANGED: the new schema is ",
                                    candidate.definition.type, ", but version ", earlier.number,
                                    " is ", earlier.definition.type));
    return messages;
  }
  ASSIGN_OR_RETURN(const Parsed old, loader.load(earlier));
  const std::string new_name = "the new schema";
  const std::string old_name = absl::StrCat("version ", earlier.number);
  for (const bool backward : {true, false}) {
    if (!(backward ? level.backward : level.forward)) continue;
    ASSIGN_OR_RETURN(const auto breaks,
                     backward ? loader.compare(parsed, old) : loader.compare(old, parsed));
    for (const auto& [kind, path, explanation] : breaks) {
      messages.push_back(absl::StrCat(kind, path.empty() ? "" : " at ", path, ": ", explanation,
                                      " (reader: ", backward ? new_name : old_name,
                                      ", writer: ", backward ? old_name : new_name, ")"));
    }
  }
  return messages;
}

// Absent if the subject has no groups, or the schema is in none.
absl::StatusOr<std::optional<std::string>> group_of(Loader& loader, const Config& config,
                                                    const Definition& definition) {
  std::optional<std::string> group;
  if (config.group().empty()) return group;
  ASSIGN_OR_RETURN(const Properties properties, loader.properties(definition));
  if (const auto found = properties.find(config.group()); found != properties.end()) {
    group = found->second;
  }
  return group;
}

// `versions` are newest first.
Incompatibilities compare_in_group(Loader& loader, const Candidate& candidate, const Parsed& parsed,
                                   const std::vector<const Version*>& versions) {
  const Config& config = candidate.config;
  ASSIGN_OR_RETURN(const auto group, group_of(loader, config, candidate.definition));
  for (const Version* version : versions) {
    ASSIGN_OR_RETURN(const auto other_group, group_of(loader, config, version->definition));
    // A schema outside all groups must not escape the check.
    if (group && other_group != group) continue;
    ASSIGN_OR_RETURN(auto messages, compare_with(loader, candidate, parsed, *version));
    if (!messages.empty() || !config.level().transitive) return messages;
  }
  return std::vector<std::string>();
}

}  // namespace

Incompatibilities find_incompatibilities(const Environment& env, Loader& loader,
                                         const Candidate& candidate, const Parsed& parsed) {
  const Versions& all = env.store.versions(candidate.subject);
  std::vector<const Version*> live;
  for (auto at = all.rbegin(); at != all.rend(); ++at) {
    if (!at->second.is_deleted()) live.push_back(&at->second);
  }
  return compare_in_group(loader, candidate, parsed, live);
}

Incompatibilities test_compatibility(const Environment& env, const std::string& subject,
                                     std::optional<int32_t> number, const Submission& submission) {
  std::vector<const Version*> chosen;
  if (number && (number != kLatest || env.store.latest_live(subject) != nullptr)) {
    ASSIGN_OR_RETURN(chosen.emplace_back(), find_own_version(env.store, subject, *number, false));
  }
  Loader loader(env);
  ASSIGN_OR_RETURN(const Candidate candidate, make_candidate(env, loader, subject, submission));
  ASSIGN_OR_RETURN(const Parsed parsed, parse_as_new(env, loader, candidate));
  return number ? compare_in_group(loader, candidate, parsed, chosen)
                : find_incompatibilities(env, loader, candidate, parsed);
}

}  // namespace barnabas::registry
