#include "cli/commands/schema/schema_file.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>

#include "cli/framework/text_input.h"
#include "common/utf8.h"
#include "schema/formats/formats.h"

namespace barnabas::cli {
namespace {

// Avro schemas are often saved as NAME.json. JSON Schema has none of these types.
bool looks_like_avro(const std::string& text) {
  const Json json = client::parse_document(text).value_or(Json());
  if (json.is_array()) return true;
  return json.contains("type") &&
         (json["type"] == "record" || json["type"] == "enum" || json["type"] == "fixed");
}

std::optional<schema::SchemaType> type_of_file(const std::string& path, const std::string& text) {
  using enum schema::SchemaType;
  if (absl::EndsWithIgnoreCase(path, ".avsc")) return kAvro;
  if (absl::EndsWithIgnoreCase(path, ".proto")) return kProtobuf;
  if (absl::EndsWithIgnoreCase(path, ".json")) return looks_like_avro(text) ? kAvro : kJson;
  return std::nullopt;
}

}  // namespace

void schema_file_options(Command& command, SchemaFileOptions& options) {
  command.option("--type", options.type, "Schema type (default: by .avsc, .proto or .json)")
      .one_of({"avro", "protobuf", "json"});
  command.pairs("-r,--reference", "--reference", options.references,
                "A schema that the file imports, as NAME=SUBJECT[:VERSION]; repeatable");
}

Result<std::string> read_input(const std::string& path) {
  auto text = read_text_file(path == "-" ? "/dev/stdin" : path, kSlashComments);
  if (!text.ok()) {
    return Problem{absl::IsNotFound(text.status()) ? ExitCode::kNotFound : ExitCode::kFailed,
                   "read " + path, std::string(text.status().message()),
                   "the path is wrong, or the file is not text", "check the file"};
  }
  // The registry takes only UTF-8, also in comments.
  if (!absl::StripAsciiWhitespace(*text).empty()) return readable_utf8(*text);
  return Problem{ExitCode::kFailed, "read " + path, "it is empty",
                 "the command that wrote it has failed", "write it again"};
}

Result<SchemaVersion> read_schema_file(const std::string& path, const std::string& type) {
  TRY_ASSIGN(auto text, read_input(path));
  const auto known =
      type.empty() ? type_of_file(path, text) : schema::type_named(absl::AsciiStrToUpper(type));
  if (known.has_value()) return SchemaVersion{.type = *known, .text = std::move(text)};
  return usage_problem("the schema type of " + path + " is not known",
                       "its name does not end with .avsc, .proto or .json",
                       "--type avro, --type protobuf or --type json");
}

Result<SchemaVersion> read_candidate(RegistryClient& registry, const std::string& subject,
                                     const std::string& path, const SchemaFileOptions& options) {
  auto candidate = read_schema_file(path, options.type);
  if (!candidate) return candidate;
  candidate.value().subject = subject;
  for (const auto& [name, word] : options.references) {
    TRY_ASSIGN(const auto target, version_name(word));
    TRY_ASSIGN(const auto found,
               client::get_version(registry, client::referenced_subject(subject, target.subject),
                                   target.version.value_or(client::kLatestVersion)));
    candidate.value().references.push_back({name, target.subject, found.version});
  }
  return candidate;
}

}  // namespace barnabas::cli
