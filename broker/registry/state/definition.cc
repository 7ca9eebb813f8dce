#include "broker/registry/state/definition.h"

#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>

#include <boost/uuid/detail/md5.hpp>

#include "common/status.h"

namespace barnabas::registry {

bool Definition::has_content_of(const Definition& other) const {
  return type == other.type && references == other.references && contract == other.contract &&
         (text == other.text || *text == *other.text);
}

size_t Definition::extra_bytes() const {
  size_t bytes = contract.metadata.size() + contract.rule_set.size();
  for (const SchemaReference& reference : references) {
    bytes += sizeof reference + reference.name.size() + reference.subject.size();
  }
  return bytes;
}

// OpenSSL has no MD5 in FIPS mode, and replay must give the same GUID on every broker.
std::string compute_guid(const Definition& definition) {
  boost::uuids::detail::md5 md5;
  const auto add = [&](const std::string& bytes) { md5.process_bytes(bytes.data(), bytes.size()); };
  add(*definition.text);
  for (const auto& [name, subject, version] : definition.references) {
    add(name);
    add(subject);
    add({static_cast<char>(version >> 24), static_cast<char>(version >> 16),
         static_cast<char>(version >> 8), static_cast<char>(version)});
  }
  add(definition.contract.metadata);
  add(definition.contract.rule_set);
  unsigned int words[4];
  md5.get_digest(words);
  return absl::StrFormat("%08x-%04x-%04x-%04x-%04x%08x", words[0], words[1] >> 16,
                         words[1] & 0xFFFF, words[2] >> 16, words[2] & 0xFFFF, words[3]);
}

absl::StatusOr<std::vector<SchemaReference>> read_references(Fields& fields) {
  std::vector<SchemaReference> references;
  const JsonValue* list = fields.find("references", JsonValue::Kind::kArray);
  if (list == nullptr) return references;
  for (const JsonValue& item : list->items) {
    Fields reference(item);
    for (const char* key : {"name", "subject", "version"}) reference.require(key);
    references.push_back({reference.string("name").value_or(""),
                          reference.string("subject").value_or(""),
                          reference.integer("version").value_or(0)});
    RETURN_IF_ERROR(annotate(reference.status(), absl::StrCat("reference ", references.size())));
  }
  return references;
}

JsonObject& add_definition(JsonObject& out, const Definition& definition) {
  std::vector<std::string> references;
  for (const auto& [name, subject, version] : definition.references) {
    references.push_back(JsonObject()
                             .string("name", name)
                             .string("subject", subject)
                             .number("version", version)
                             .text());
  }
  out.string("guid", definition.guid).string("schemaType", definition.type);
  if (!references.empty()) {
    out.raw("references", absl::StrCat("[", absl::StrJoin(references, ","), "]"));
  }
  return out.raw("metadata", definition.contract.metadata)
      .raw("ruleSet", definition.contract.rule_set)
      .string("schema", *definition.text);
}

}  // namespace barnabas::registry
