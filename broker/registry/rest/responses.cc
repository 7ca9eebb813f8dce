#include "broker/registry/rest/responses.h"

#include "broker/registry/state/names.h"
#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::registry {

void Listing::add(absl::FunctionRef<std::string()> json) {
  const size_t index = count_++;
  if (index < page_.offset || index - page_.offset >= page_.limit || items_.size() > max_bytes_) {
    return;
  }
  absl::StrAppend(&items_, items_.empty() ? "" : ",", json());
}

void Listing::add_string(const std::string& text) {
  add([&] { return json_string(text); });
}

void Listing::add_number(int32_t number) {
  add([&] { return std::to_string(number); });
}

Reply Listing::finish() const {
  RETURN_IF_ERROR(
      check_limit("bytes in a response: pass offset and limit", items_.size(), max_bytes_));
  return reply(absl::StrCat("[", items_, "]"));
}

absl::StatusOr<Definition> formatted(const Environment& env, const Arguments& arguments,
                                     const Version& version) {
  Definition definition = version.definition;
  if (arguments.serialized &&
      schema::type_named(definition.type) == schema::SchemaType::kProtobuf) {
    ASSIGN_OR_RETURN(const Parsed parsed, Loader(env).load(version));
    definition.text = std::make_shared<const std::string>(schema::serialized_text(*parsed.schema));
  }
  if (arguments.qualified_references) {
    for (SchemaReference& reference : definition.references) {
      reference.subject = qualify(context_of(version.subject), reference.subject);
    }
  }
  return definition;
}

JsonObject coordinates_of(const Version& version) {
  return JsonObject()
      .string("subject", version.subject)
      .number("version", version.number)
      .number("id", version.id);
}

std::string version_json(const Version& version, const Definition& definition) {
  JsonObject out = coordinates_of(version);
  return add_definition(out, definition).boolean("deleted", version.is_deleted()).text();
}

}  // namespace barnabas::registry
