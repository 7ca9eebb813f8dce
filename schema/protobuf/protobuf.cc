#include "schema/protobuf/protobuf.h"

#include <absl/strings/escaping.h>
#include <glog/logging.h>

#include <mutex>

#include "common/status.h"
#include "schema/limits.h"
#include "schema/protobuf/builtins.h"
#include "schema/protobuf/compatibility.h"
#include "schema/protobuf/linker.h"
#include "schema/protobuf/normalize.h"
#include "schema/protobuf/options.h"
#include "schema/protobuf/printer.h"
#include "schema/protobuf/record.h"
#include "schema/protobuf/rules.h"

namespace barnabas::schema {
namespace protobuf {
namespace {

absl::StatusOr<Linked> link_with(Source& source, const std::vector<Reference>& references,
                                 Strictness strictness);

// Holds only its text until it decodes a record or another schema imports it.
class ProtobufSchema final : public Schema {
 public:
  ProtobufSchema(std::string text, const std::vector<Reference>& references)
      : text_(std::move(text)), references_(references) {}

  static const ProtobufSchema& from(const Schema& schema) {
    CHECK(schema.type() == SchemaType::kProtobuf);
    return static_cast<const ProtobufSchema&>(schema);
  }

  SchemaType type() const override { return SchemaType::kProtobuf; }
  const std::string& text() const override { return text_; }
  const std::vector<Reference>& references() const { return references_; }

  std::string normalized_text() const override {
    Source source;
    const Linked linked = reload(source);
    normalize(source.file, *linked.types);
    return print(source, true).value();
  }

  std::string descriptor() const {
    Source source;
    const Linked linked = reload(source);
    const QuietStrings quiet;
    encode_options(source.file, linked);
    // Some clients refuse a file without a name. Confluent's registry uses this one.
    source.file.set_name("default");
    if (source.is_proto2()) source.file.clear_syntax();
    if (source.is_edition()) {
      source.file.mutable_unknown_fields()->AddVarint(kEditionField, kEdition2023);
    }
    return absl::Base64Escape(source.file.SerializePartialAsString());
  }

  absl::StatusOr<std::vector<Break>> breaks_reading(const Schema& writer) const override {
    if (writer.type() != type()) {
      return absl::InvalidArgumentError("the writer's schema is not a Protobuf schema");
    }
    return find_breaks(*load_types(), *from(writer).load_types());
  }

  std::string unenforceable_part() const override { return find_undefined_type(types()); }

  absl::StatusOr<std::string> record_name(std::string_view payload) const override {
    ASSIGN_OR_RETURN(const Message* message, read_indexes(types(), payload));
    return message->name;
  }

  absl::Status validate(std::string_view payload) const override {
    const Types& linked = types();
    ASSIGN_OR_RETURN(const Message* message, read_indexes(linked, payload));
    return validate_message(linked, *message, payload, Path(*message));
  }

  absl::StatusOr<std::string> to_json(std::string_view payload) const override {
    return record_to_json(types(), payload);
  }

  absl::StatusOr<std::string> from_json(std::string_view json,
                                        std::string_view message) const override {
    return record_from_json(types(), json, message);
  }

  const Types& types() const {
    std::call_once(once_, [this] { types_ = load_types(); });
    return *types_;
  }

 private:
  // parse_protobuf() has done the same with this text.
  Linked reload(Source& source) const {
    const absl::Status parsed = source.parse(text_);
    CHECK(parsed.ok()) << parsed;
    return link_with(source, references_, Strictness::kStored).value();
  }

  std::unique_ptr<Types> load_types() const {
    Source source;
    return reload(source).types;
  }

  const std::string text_;
  const std::vector<Reference> references_;
  mutable std::once_flag once_;
  mutable std::unique_ptr<Types> types_;
};

absl::StatusOr<Linked> link_with(Source& source, const std::vector<Reference>& references,
                                 Strictness strictness) {
  // Breadth first, so that the nearest reference with a name wins.
  absl::flat_hash_map<std::string_view, const ProtobufSchema*> by_path;
  absl::flat_hash_set<const Schema*> seen;
  for (std::deque<const std::vector<Reference>*> open = {&references}; !open.empty();
       open.pop_front()) {
    for (const Reference& reference : *open.front()) {
      if (reference.schema == nullptr || reference.schema->type() != SchemaType::kProtobuf) {
        return absl::InvalidArgumentError("the reference " + excerpt(reference.name) +
                                          " is not a Protobuf schema");
      }
      const ProtobufSchema& schema = ProtobufSchema::from(*reference.schema);
      by_path.emplace(reference.name, &schema);
      if (seen.insert(&schema).second) open.push_back(&schema.references());
      if (std::max(seen.size(), by_path.size()) > kMaxReferences) {
        return absl::ResourceExhaustedError(
            absl::StrCat("the schema has more than ", kMaxReferences, " references"));
      }
    }
  }
  const auto find_import = [&](const std::string& path) {
    const ProtobufSchema* schema = find_or_null(by_path, path);
    return schema != nullptr ? &schema->types() : builtin_file(path);
  };
  return link(source, find_import, strictness);
}

absl::StatusOr<std::string> descriptor_text(Source& source,
                                            const std::vector<Reference>& references) {
  RETURN_IF_ERROR(check_descriptor(source));
  if (source.is_proto2()) source.file.set_syntax("proto2");
  // Only for the definitions of options. The rules are checked on the text.
  ASSIGN_OR_RETURN(const Linked linked, link_with(source, references, Strictness::kStored));
  const QuietStrings quiet;
  RETURN_IF_ERROR(decode_options(source.file, *linked.types));
  return print(source);
}

// Checks `text`, and returns its stored form.
absl::StatusOr<std::string> reprint(std::string_view text, const std::vector<Reference>& references,
                                    Strictness strictness) {
  Source source;
  RETURN_IF_ERROR(source.parse(text));
  ASSIGN_OR_RETURN(std::string printed, print(source));
  RETURN_IF_ERROR(link_with(source, references, strictness).status());
  if (printed.empty()) return absl::InvalidArgumentError("the Protobuf schema is empty");
  printed.shrink_to_fit();
  return printed;
}

}  // namespace
}  // namespace protobuf

absl::StatusOr<SchemaPtr> parse_protobuf(std::string_view text,
                                         const std::vector<Reference>& references,
                                         Strictness strictness) {
  std::string converted;
  if (protobuf::Source source; source.decode(text)) {
    ASSIGN_OR_RETURN(converted, protobuf::descriptor_text(source, references));
    text = converted;
  }
  absl::StatusOr<std::string> stored = protobuf::reprint(text, references, strictness);
  if (!stored.ok() && !converted.empty())
    return annotate(stored.status(), "the descriptor as text");
  RETURN_IF_ERROR(stored.status());
  if (*stored != text) {
    // The layout can take a schema past a limit, and the stored text must always load.
    RETURN_IF_ERROR(
        annotate(protobuf::reprint(*stored, references, strictness).status(), "after formatting"));
  }
  return std::make_shared<protobuf::ProtobufSchema>(*std::move(stored), references);
}

std::string serialized_descriptor(const Schema& schema) {
  return protobuf::ProtobufSchema::from(schema).descriptor();
}

}  // namespace barnabas::schema
