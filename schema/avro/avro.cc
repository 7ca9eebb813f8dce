#include "schema/avro/avro.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_format.h>

#include "common/escape.h"
#include "common/status.h"
#include "schema/avro/avro_schema.h"
#include "schema/avro/failure.h"
#include "schema/limits.h"

namespace barnabas::schema {
namespace avro {
namespace {

// Bounds the work of importing, which every schema with these references repeats.
constexpr size_t kMaxImportedBytes = 16 * kMaxSchemaBytes;

struct Imports {
  ImportedTypes types;
  size_t bytes = 0;
};

absl::Status import_types(const Parsed& parsed, Strictness strictness, ImportedTypes& types) {
  for (const std::unique_ptr<Node>& node : parsed.nodes) {
    if (!node->named) continue;
    const auto [first, is_new] = types.emplace(node->name(), node.get());
    if (is_new || strictness == Strictness::kStored) continue;
    if (is_same_definition(*first->second, *node)) continue;
    return absl::InvalidArgumentError(escape_text(absl::StrFormat(
        "the references have two different definitions of %s", quote(node->name()))));
  }
  return absl::OkStatus();
}

// A schema that is reached twice counts once, even if the caller parsed it twice.
absl::StatusOr<Imports> collect_imports(const std::vector<SchemaPtr>& references,
                                        Strictness strictness) {
  Imports imports;
  absl::flat_hash_set<const Schema*> seen;
  absl::flat_hash_set<std::string_view> texts;
  std::vector<const AvroSchema*> queue;
  const auto enqueue = [&](const std::vector<SchemaPtr>& schemas) {
    for (const SchemaPtr& schema : schemas) {
      if (seen.insert(schema.get()).second) queue.push_back(&as_avro(*schema));
    }
  };
  enqueue(references);
  for (size_t next = 0; next < queue.size(); ++next) {
    const AvroSchema& schema = *queue[next];
    imports.bytes += schema.text().size();
    if (queue.size() > kMaxReferences || imports.bytes > kMaxImportedBytes) {
      return absl::ResourceExhaustedError(
          absl::StrFormat("the schema refers to more than %d schemas or %d bytes, directly or not",
                          kMaxReferences, kMaxImportedBytes));
    }
    enqueue(schema.references());
    if (!texts.insert(schema.text()).second) continue;
    RETURN_IF_ERROR(import_types(schema.parsed(), strictness, imports.types));
  }
  return imports;
}

}  // namespace
}  // namespace avro

absl::StatusOr<SchemaPtr> parse_avro(std::string_view text,
                                     const std::vector<Reference>& references,
                                     Strictness strictness, RootBytes root_bytes) {
  std::vector<SchemaPtr> schemas;
  for (const Reference& reference : references) {
    if (reference.schema == nullptr || reference.schema->type() != SchemaType::kAvro) {
      return absl::InvalidArgumentError(escape_text(
          absl::StrFormat("the reference %s is not an Avro schema", avro::quote(reference.name))));
    }
    schemas.push_back(reference.schema);
  }
  ASSIGN_OR_RETURN(const avro::Imports imports, avro::collect_imports(schemas, strictness));
  ASSIGN_OR_RETURN(avro::Parsed parsed,
                   avro::parse_types(text, imports.types, imports.bytes, strictness));
  const bool is_raw = root_bytes == RootBytes::kRaw && parsed.root->type == avro::Type::kBytes;
  return std::make_shared<const avro::AvroSchema>(std::move(parsed), std::move(schemas),
                                                  imports.bytes, is_raw);
}

absl::StatusOr<std::string> encode_avro(const Schema& schema, std::string_view json,
                                        JsonDialect dialect) {
  return avro::as_avro(schema).encode(json, dialect);
}

absl::StatusOr<std::set<std::string>> avro_violations(const Schema& schema) {
  const std::vector<SchemaPtr>& references = avro::as_avro(schema).references();
  ASSIGN_OR_RETURN(const avro::Imports imports,
                   avro::collect_imports(references, Strictness::kStored));
  ASSIGN_OR_RETURN(std::set<std::string> violations,
                   avro::list_violations(schema.text(), imports.types, imports.bytes));
  const absl::Status conflict = avro::collect_imports(references, Strictness::kNew).status();
  if (!conflict.ok()) violations.emplace(conflict.message());
  return violations;
}

}  // namespace barnabas::schema
