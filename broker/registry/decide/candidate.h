// A schema that a client sent, in the form that the registry would store, and the search for it
// among a subject's versions.

#pragma once

#include <absl/status/statusor.h>

#include <optional>
#include <string>
#include <vector>

#include "broker/registry/decide/loader.h"

namespace barnabas::registry {

// In place of a version's number.
inline constexpr int32_t kLatest = -1;

struct Submission {
  std::string type = kDefaultSchemaType;
  std::string text = {};  // empty: the latest version's, to change only its metadata or rules
  std::vector<SchemaReference> references = {};
  // Canonical JSON (contract.h). Absent: the latest version's.
  std::optional<std::string> metadata = {};
  std::optional<std::string> rule_set = {};
  bool normalize = false;
  // For an import.
  std::optional<int32_t> id = {};
  std::optional<int32_t> version = {};
  std::string guid = {};
  bool is_unchecked = false;  // the text is stored as it is, and not parsed
};

struct Candidate {
  std::string subject;
  Config config;          // the subject's effective one
  Definition sent;        // with the numbers of the references to the latest version
  Definition definition;  // with the stored text, and inherited and configured metadata and rules
  bool has_known_text = false;  // the subject has the text as it was sent
};

// Parses leniently, so that a producer still finds a schema that we would refuse today.
absl::StatusOr<Candidate> make_candidate(const Environment& env, Loader& loader,
                                         const std::string& subject, const Submission& submission);
// Parses with the rules for a new version. It may break them as the subject's versions do, or in
// any way with validateNewSchemas=false. A strictly validated subject takes no unenforceable part.
absl::StatusOr<Parsed> parse_as_new(const Environment& env, Loader& loader,
                                    const Candidate& candidate);

// Whether `version` is `definition`, even if another registry printed its text differently.
bool is_reprint(Loader& loader, const Version& version, const Definition& definition);
// The newest version that is the candidate, or nullptr. Live versions come first.
const Version* find_candidate(const Environment& env, Loader& loader, const Candidate& candidate,
                              bool with_deleted);

}  // namespace barnabas::registry
