#include "broker/registry/decide/candidate.h"

#include <algorithm>
#include <limits>
#include <set>

#include "broker/registry/decide/configure.h"
#include "broker/registry/state/names.h"
#include "common/status.h"
#include "schema/formats/formats.h"
#include "schema/limits.h"

namespace barnabas::registry {
namespace {

// Newest first.
std::vector<const Version*> versions_with_text(const Store& store, const std::string& subject,
                                               const std::string& text) {
  const VersionSet& all = store.with_text(text);
  const Version first{subject, std::numeric_limits<int32_t>::min()};
  const Version last{subject, std::numeric_limits<int32_t>::max()};
  return {std::reverse_iterator(all.upper_bound(&last)),
          std::reverse_iterator(all.lower_bound(&first))};
}

absl::Status pin_references(const Environment& env, const std::string& subject,
                            std::vector<SchemaReference>& references) {
  RETURN_IF_ERROR(check_limit("references", references.size(), schema::kMaxReferences));
  for (SchemaReference& reference : references) {
    const std::string target = qualify(context_of(subject), reference.subject);
    if (!env.is_visible(target)) {
      return refuse(Error::kForbidden, "Not authorized to read the referenced subject ",
                    quote(target));
    }
    if (reference.version != kLatest) continue;
    const Version* latest = env.store.latest_live(target);
    if (latest == nullptr) {
      return invalid_schema("the referenced subject ", quote(target), " has no live version");
    }
    reference.version = latest->number;
  }
  return absl::OkStatus();
}

Contract effective_contract(const Config& config, const Submission& submission,
                            const Contract& previous) {
  const Contract defaults = config.defaults(), overrides = config.overrides();
  return {overlay(overlay(defaults.metadata, submission.metadata.value_or(previous.metadata)),
                  overrides.metadata),
          overlay(overlay(defaults.rule_set, submission.rule_set.value_or(previous.rule_set)),
                  overrides.rule_set)};
}

absl::Status check_contract(const Environment& env, const Contract& contract) {
  return check_limit("bytes of metadata and rules",
                     contract.metadata.size() + contract.rule_set.size(),
                     env.limits.contract_bytes);
}

absl::Status canonicalize_text(Loader& loader, bool normalize, Candidate& candidate) {
  ASSIGN_OR_RETURN(const Parsed parsed,
                   loader.parse(candidate.subject, candidate.sent, schema::Strictness::kStored));
  Definition& definition = candidate.definition;
  definition.text = std::make_shared<const std::string>(normalize ? parsed.schema->normalized_text()
                                                                  : parsed.schema->text());
  if (normalize) {
    std::ranges::sort(definition.references, {}, [](const SchemaReference& reference) {
      return std::tie(reference.subject, reference.version, reference.name);
    });
  }
  // Printing can lengthen a text, and a stored one must parse again.
  return check_limit("bytes in a schema", definition.text->size(), schema::kMaxSchemaBytes);
}

// Removes the violations that a version of `subject` has too, starting with the newest.
void drop_precedents(const Environment& env, Loader& loader, const std::string& subject,
                     std::set<std::string>& violations) {
  const size_t stop_at = loader.parsed_bytes() + env.limits.reprinted_bytes;
  const Versions& versions = env.store.versions(subject);
  for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
    if (violations.empty() || loader.parsed_bytes() >= stop_at) return;
    const absl::StatusOr<Parsed> earlier = loader.load(at->second);
    if (!earlier.ok()) continue;
    const auto known = schema::violations_of(*earlier->schema);
    if (!known.ok()) continue;
    for (const std::string& violation : *known) violations.erase(violation);
  }
}

// A subject from a laxer registry must be able to evolve with the names and defaults that it has.
absl::StatusOr<Parsed> parse_by_precedent(const Environment& env, Loader& loader,
                                          const Candidate& candidate) {
  constexpr char kRemedy[] = " (the subject's config validateNewSchemas=false accepts this)";
  absl::StatusOr<Parsed> strict =
      loader.parse(candidate.subject, candidate.sent, schema::Strictness::kNew);
  if (strict.ok() || error_of(strict.status()) != Error::kInvalidSchema) return strict;
  absl::StatusOr<Parsed> lax =
      loader.parse(candidate.subject, candidate.sent, schema::Strictness::kStored);
  if (!lax.ok()) return strict;
  auto violations = schema::violations_of(*lax->schema);
  if (!violations.ok()) return strict;
  const size_t all = violations->size();
  drop_precedents(env, loader, candidate.subject, *violations);
  if (violations->empty()) return lax;
  // Only this error has the path to the field, but it may be about an accepted name.
  if (violations->size() == all)
    return refuse(Error::kInvalidSchema, strict.status().message(), kRemedy);
  return invalid_schema(*violations->begin(), kRemedy);
}

}  // namespace

absl::StatusOr<Candidate> make_candidate(const Environment& env, Loader& loader,
                                         const std::string& subject, const Submission& submission) {
  Candidate candidate{subject, effective_config(env.store, subject), {}, {}};
  const Version* latest = env.store.latest_live(subject);
  Definition& sent = candidate.sent;
  if (!submission.text.empty()) {
    sent = {submission.type, std::make_shared<const std::string>(submission.text),
            submission.references};
    RETURN_IF_ERROR(pin_references(env, subject, sent.references));
  } else if (latest != nullptr && (submission.metadata || submission.rule_set)) {
    sent = latest->definition;
  } else {
    return invalid_schema("the field \"schema\" is empty");
  }
  sent.contract = {submission.metadata.value_or(""), submission.rule_set.value_or("")};
  RETURN_IF_ERROR(check_contract(env, sent.contract));

  // A lookup makes a candidate for each context that has the subject.
  const Definition previous = latest == nullptr ? Definition() : latest->definition;
  RETURN_IF_ERROR(loader.count_parsed(sent.text->size() + sent.extra_bytes() +
                                      previous.extra_bytes() + candidate.config.bytes()));
  candidate.definition = sent;
  candidate.definition.contract =
      effective_contract(candidate.config, submission, previous.contract);
  RETURN_IF_ERROR(check_contract(env, candidate.definition.contract));

  candidate.has_known_text = std::ranges::any_of(
      versions_with_text(env.store, subject, *sent.text), [&](const Version* version) {
        return version->definition.type == sent.type &&
               version->definition.references == sent.references;
      });
  const bool normalize = submission.normalize || candidate.config.normalizes();
  if (!submission.is_unchecked && (normalize || !candidate.has_known_text)) {
    RETURN_IF_ERROR(canonicalize_text(loader, normalize, candidate));
  }
  return candidate;
}

absl::StatusOr<Parsed> parse_as_new(const Environment& env, Loader& loader,
                                    const Candidate& candidate) {
  for (const SchemaReference& reference : candidate.sent.references) {
    const Version* target = env.store.find(
        qualify(context_of(candidate.subject), reference.subject), reference.version);
    if (target != nullptr && target->is_deleted()) {
      return invalid_schema("the reference ", quote(reference.name), " needs ", describe(*target),
                            ", which is deleted");
    }
  }
  const bool is_lax = candidate.has_known_text || !candidate.config.validates_new_schemas();
  ASSIGN_OR_RETURN(Parsed parsed, is_lax ? loader.parse(candidate.subject, candidate.sent,
                                                        schema::Strictness::kStored)
                                         : parse_by_precedent(env, loader, candidate));
  const std::string part = candidate.has_known_text ? "" : parsed.schema->unenforceable_part();
  if (!part.empty() && env.is_strictly_validated(candidate.subject)) {
    return invalid_schema("a topic with schema.validation.level=strict uses ",
                          quote(candidate.subject), ", and could not enforce it: ", part);
  }
  return parsed;
}

bool is_reprint(Loader& loader, const Version& version, const Definition& definition) {
  const Definition& stored = version.definition;
  if (stored.type != definition.type || stored.references != definition.references ||
      stored.contract != definition.contract) {
    return false;
  }
  if (*stored.text == *definition.text) return true;
  const absl::StatusOr<Parsed> parsed = loader.load(version);
  return parsed.ok() && parsed->schema->text() == *definition.text;
}

const Version* find_candidate(const Environment& env, Loader& loader, const Candidate& candidate,
                              bool with_deleted) {
  // A producer that knows nothing of metadata keeps its id when a later version adds some.
  std::vector<Definition> forms{candidate.definition};
  if (candidate.sent.contract != candidate.definition.contract &&
      candidate.config.defaults() == Contract() && candidate.config.overrides() == Contract()) {
    forms.insert(forms.begin(), candidate.definition)->contract = candidate.sent.contract;
  }
  const auto same_text =
      versions_with_text(env.store, candidate.subject, *candidate.definition.text);
  const size_t stop_at = loader.parsed_bytes() + env.limits.reprinted_bytes;
  const Versions& versions = env.store.versions(candidate.subject);
  for (const bool deleted : {false, true}) {
    if (deleted && !with_deleted) break;
    for (const Definition& form : forms) {
      for (const Version* version : same_text) {
        if (version->is_deleted() == deleted && version->definition.has_content_of(form)) {
          return version;
        }
      }
    }
    for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
      if (loader.parsed_bytes() >= stop_at) break;
      if (at->second.is_deleted() != deleted) continue;
      for (const Definition& form : forms) {
        if (is_reprint(loader, at->second, form)) return &at->second;
      }
    }
  }
  return nullptr;
}

}  // namespace barnabas::registry
