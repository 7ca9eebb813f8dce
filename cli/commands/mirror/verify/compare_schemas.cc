// Decides whether this cluster's registry gives the source's schema ids their meaning.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kIdsMisread{
    "schema_ids_misread", Level::kUnsafe,
    "the topics use these ids, which name other schemas in this cluster's registry",
    "both registries have given out the same ids, so consumers would decode records wrongly",
    "keep these topics' clients on the source's registry, or import its schemas into a context of "
    "their own; see docs/guide/migrating.md"};
constexpr Rule kIdsLate{"schema_ids_late", Level::kUnsafe,
                        "the topics use these ids, which this cluster's registry lacks",
                        "the source's registry has given them out since _schemas was promoted",
                        "barnabas schema export --registry SOURCE > FILE; barnabas schema import "
                        "FILE"};
constexpr Rule kIdsCollide{"schema_ids_collide", Level::kDifferent,
                           "these ids name different schemas in the two registries",
                           "both registries have given out the same ids",
                           "do not decode the source's records with this cluster's registry"};
constexpr Rule kIdsMissing{"schema_ids_missing", Level::kDifferent,
                           "the topics use these schema ids, which this cluster does not have",
                           "the mirror does not copy _schemas into this cluster's registry",
                           "none if the clients keep their registry. Otherwise mirror _schemas, or "
                           "run barnabas schema export and barnabas schema import"};
constexpr Rule kSchemasLeftOut{
    "schemas_left_out", Level::kDifferent,
    "the source has a schema registry's topic, _schemas, which is not selected",
    "this cluster's registry will not know the ids in the copied records",
    "none if the clients keep their registry. Otherwise add _schemas to --topics"};
constexpr Rule kSchemasPrefixed{
    "schemas_prefixed", Level::kDifferent,
    "the registry here does not serve _schemas under a prefix, so the copied records' ids name "
    "other schemas or none",
    "it reads only the topic _schemas",
    "import the source's schemas before any is registered here"};
constexpr Rule kSchemasUnknown{
    "schemas_unknown", Level::kUnknown, "schema ids could not be compared",
    "the comparison reads the topic _schemas in both clusters",
    "grant Read on _schemas, or compare the output of barnabas schema export for both registries"};
constexpr Rule kSchemasFailing{"schemas_failing",
                               Level::kUnsafe,
                               "the copy of _schemas does not advance",
                               "this cluster's registry may lack the ids in the topics' records",
                               "barnabas mirror status NAME names the cause",
                               true};
constexpr Rule kSchemasBehind{.kind = "schemas_behind",
                              .level = Level::kBehind,
                              .what = "the latest schemas are not copied yet",
                              .cause = "the copy of _schemas lags",
                              .remedy = "if it lasts, barnabas mirror status NAME names the cause",
                              .delays_promotion = true};
constexpr Rule kUnusedIdsLate{"schemas_late", Level::kDifferent,
                              "this cluster's registry lacks these ids", kIdsLate.cause,
                              kIdsLate.remedy};

std::string describe_id(const SchemaId& id, const StoredSchema& schema) {
  return absl::StrCat(id.first, id.second, " (", *schema.subjects.begin());
}

// The ids that the records of the compared topics may have.
class SchemaUse {
 public:
  explicit SchemaUse(const Facts& facts) {
    for (const std::string& topic : facts.topics) {
      const TopicFacts* original = facts.original(topic);
      if (original == nullptr) continue;
      topics_.insert(topic);
      sampled_.insert(original->schema_ids.begin(), original->schema_ids.end());
    }
  }

  const std::set<int32_t>& sampled() const { return sampled_; }

  // A subject is TOPIC-key, TOPIC-value or TOPIC-RECORD, or else names no topic.
  bool has(const SchemaId& id, const StoredSchema& schema) const {
    return (id.first.empty() && sampled_.contains(id.second)) ||
           std::ranges::any_of(schema.subjects, [&](const std::string& subject) {
             const std::string name = subject.substr(id.first.size());
             return topics_.contains(name.substr(0, name.rfind('-')));
           });
  }

 private:
  std::set<std::string> topics_;
  std::set<int32_t> sampled_;
};

void compare_ids(const Facts& facts, const SchemaUse& use, Report& report) {
  const auto& ours = facts.here.schemas.by_id;
  const bool has_moved =
      facts.mirror.link.prefix.empty() && !facts.is_moving(metadata::kSchemasTopic);
  const bool compares_all = std::ranges::count(facts.topics, metadata::kSchemasTopic) > 0;
  const Rule& if_missing = facts.awaits_schemas() ? kSchemasBehind : kIdsMissing;
  for (const auto& [id, theirs] : facts.source.schemas.by_id) {
    ++report.compared.schema_ids;
    const auto found = ours.find(id);
    if (found == ours.end()) {
      const std::string subject = describe_id(id, theirs) + ")";
      if (use.has(id, theirs)) {
        report.add(has_moved ? kIdsLate : if_missing, subject);
      } else if (has_moved && compares_all) {
        report.add(kUnusedIdsLate, subject);
      }
      continue;
    }
    const StoredSchema& here = found->second;
    const bool are_parsed = theirs.normalized_hash && here.normalized_hash;
    if (theirs.text_hash == here.text_hash ||
        (are_parsed && theirs.normalized_hash == here.normalized_hash)) {
      continue;
    }
    const std::string subject =
        absl::StrCat(describe_id(id, theirs), " in the source, ", *here.subjects.begin(), " here)");
    if (!are_parsed && theirs.subjects == here.subjects) {
      report.add(kSchemasUnknown, subject);  // an import may have printed it differently
    } else {
      report.add(use.has(id, theirs) ? kIdsMisread : kIdsCollide, subject);
    }
  }
}

// The controller's view stands in for a user who may not describe _schemas here.
void check_schemas_copy(const Facts& facts, Report& report) {
  const std::string topic = metadata::kSchemasTopic;
  const auto found = facts.mirror.copies.find(topic);
  const Copy copy = found == facts.mirror.copies.end() ? Copy() : found->second;
  if (!copy.stopped.empty()) {
    Rule stopped = kSchemasFailing;
    stopped.may_pass = false;
    return report.add(stopped, "it has stopped, " + copy.stopped.begin()->second);
  }
  if (!copy.problem.empty()) return report.add(kSchemasFailing, copy.problem);
  const PartitionFacts source = partition_of(facts.original(topic), 0);
  if (!source.is_known()) return report.add(kSchemasFailing, "the source reports no offsets");
  const int64_t end = std::max({partition_of(facts.copy(topic), 0).end, copy.end, source.start});
  if (end >= source.end) return;
  if (facts.mirror.link.state == metadata::MirrorLink::State::kPaused) {
    return report.add(kSchemasFailing, "the mirror is paused");
  }
  report.add(kSchemasBehind, absl::StrCat(topic, " (", source.end - end, ")"));
}

}  // namespace

void compare_schemas(const Facts& facts, Report& report) {
  if (facts.awaits_schemas()) {
    check_schemas_copy(facts, report);
  } else if (facts.copies_schemas()) {
    return;  // compared and promoted like the other topics
  }
  const SchemaFacts &source = facts.source.schemas, &here = facts.here.schemas;
  const bool source_has_topic = facts.source.topics.contains(metadata::kSchemasTopic);
  if (facts.mirror.purpose == Purpose::kCreate && source_has_topic) {
    if (!metadata::MirrorSelection(facts.mirror.link).has_topic(metadata::kSchemasTopic)) {
      report.add(kSchemasLeftOut);
    } else if (!facts.mirror.link.prefix.empty()) {
      report.add(kSchemasPrefixed);
    }
  }
  if (!facts.here.result) return;
  const SchemaUse use(facts);
  if (source_has_topic && source.sight == Sight::kSeen && here.sight == Sight::kSeen) {
    return compare_ids(facts, use, report);
  }
  // Without a visible _schemas, only the records tell that the source has a registry.
  const bool may_collide = here.sight != Sight::kSeen || !here.by_id.empty();
  if (!may_collide || (!source_has_topic && use.sampled().empty())) return;
  report.add(kSchemasUnknown, here.sight != Sight::kSeen ? "this cluster's were not read"
                                                         : "the source's were not read");
}

}  // namespace barnabas::cli::verify
