#include "broker/registry/decide/loader.h"

#include <algorithm>

#include "broker/registry/state/names.h"
#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::registry {
namespace {

constexpr char kDepthUnit[] = "levels of references";

absl::Status from_parser(const absl::Status& status) {
  return refuse(absl::IsResourceExhausted(status) ? Error::kOverLimit : Error::kInvalidSchema,
                "Invalid schema: ", status.message());
}

}  // namespace

std::string describe(const std::string& subject, int32_t number) {
  return absl::StrCat("version ", number, " of ", quote(subject));
}

absl::StatusOr<Parsed> Loader::parse(const std::string& subject, const Definition& definition,
                                     schema::Strictness strictness) {
  ASSIGN_OR_RETURN(Inputs inputs, resolve(subject, definition, 0));
  const auto parsed =
      schema::parse_schema(inputs.type, *definition.text, inputs.references, strictness);
  if (!parsed.ok()) return from_parser(parsed.status());
  inputs.parsed.schema = *parsed;
  return inputs.parsed;
}

absl::StatusOr<Parsed> Loader::load(const Version& version, size_t depth) {
  const auto [entry, is_new] = loaded_.try_emplace(&version);
  if (is_new) {
    absl::StatusOr<Parsed> parsed = load_once(version, depth);
    if (!parsed.ok()) {
      loaded_.erase(entry);
      return parsed;
    }
    entry->second = *std::move(parsed);
  }
  if (entry->second.schema == nullptr) {
    return invalid_schema("the references of ", describe(version), " form a cycle");
  }
  return entry->second;
}

absl::StatusOr<Parsed> Loader::load_once(const Version& version, size_t depth) {
  ASSIGN_OR_RETURN(Inputs inputs, resolve(version.subject, version.definition, depth));
  const auto parsed = env_.cache.parse(inputs.type, version.definition.text, inputs.references);
  if (!parsed.ok())
    return from_parser(annotate(parsed.status(), "the stored " + describe(version)));
  inputs.parsed.schema = *parsed;
  return inputs.parsed;
}

absl::StatusOr<Loader::Inputs> Loader::resolve(const std::string& subject,
                                               const Definition& definition, size_t depth) {
  const std::optional<schema::SchemaType> type = schema::type_named(definition.type);
  if (!type) return invalid_schema("unknown schema type ", quote(definition.type));
  RETURN_IF_ERROR(check_limit(kDepthUnit, depth, env_.limits.reference_depth));
  const size_t own_bytes =
      definition.text->size() + kSchemaOverheadBytes * (1 + definition.references.size());
  RETURN_IF_ERROR(count_parsed(own_bytes));

  Inputs inputs{.type = *type, .parsed = {.bytes = own_bytes}};
  for (const SchemaReference& reference : definition.references) {
    const std::string target_subject = qualify(context_of(subject), reference.subject);
    const Version* target = env_.store.find(target_subject, reference.version);
    if (target == nullptr || target->definition.type != definition.type) {
      return invalid_schema(
          "the reference ", quote(reference.name), " needs ",
          describe(target_subject, reference.version),
          target == nullptr ? ", which does not exist" : ", which has another schema type");
    }
    ASSIGN_OR_RETURN(const Parsed loaded, load(*target, depth + 1));
    inputs.references.push_back({reference.name, loaded.schema});
    // The sum counts a shared reference once for each path to it.
    inputs.parsed.bytes = std::min(inputs.parsed.bytes + loaded.bytes, parsed_bytes_);
    inputs.parsed.depth = std::max(inputs.parsed.depth, loaded.depth + 1);
  }
  RETURN_IF_ERROR(check_limit(kDepthUnit, inputs.parsed.depth, env_.limits.reference_depth));
  RETURN_IF_ERROR(count_visited(inputs.parsed.bytes));
  return inputs;
}

absl::StatusOr<std::vector<schema::Break>> Loader::compare(const Parsed& reader,
                                                           const Parsed& writer) {
  RETURN_IF_ERROR(check_limit("comparisons of schemas", ++comparisons_, env_.limits.comparisons));
  RETURN_IF_ERROR(count_visited(reader.bytes + writer.bytes));
  auto breaks = reader.schema->breaks_reading(*writer.schema);
  if (!breaks.ok()) return from_parser(breaks.status());
  return breaks;
}

absl::StatusOr<Properties> Loader::properties(const Definition& definition) {
  RETURN_IF_ERROR(count_parsed(definition.contract.metadata.size()));
  return properties_of(definition.contract.metadata);
}

absl::Status Loader::count_parsed(size_t bytes) {
  parsed_bytes_ += bytes;
  return check_limit("bytes of schemas to parse", parsed_bytes_, env_.limits.parsed_bytes);
}

absl::Status Loader::count_visited(size_t bytes) {
  if (env_.is_cancelled()) return timed_out();
  visited_bytes_ += bytes;
  return check_limit("bytes of schemas and references to visit", visited_bytes_,
                     env_.limits.visited_bytes);
}

}  // namespace barnabas::registry
