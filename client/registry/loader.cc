#include "client/registry/loader.h"

#include <absl/strings/str_cat.h>

#include <map>

#include "client/registry/requests.h"
#include "schema/formats/formats.h"
#include "schema/limits.h"

namespace barnabas::client {
namespace {

constexpr size_t kBytesPerLoadedSchema = 1024;

Problem unusable_schema(const SchemaVersion& version, const std::string& why) {
  return {ExitCode::kFailed,
          version.version > 0 ? "parse schema " + version.name() : "parse the schema", why,
          "the schema is not valid, lacks a reference, or exceeds a limit",
          "correct it; --reference names the schemas that a schema imports"};
}

class ReferenceWalk {
 public:
  explicit ReferenceWalk(const FetchVersion& fetch) : fetch_(fetch) {}

  size_t bytes() const { return bytes_; }

  Result<schema::SchemaPtr> parse(const SchemaVersion& version, schema::Strictness strictness,
                                  size_t depth) {
    bytes_ += version.text.size() + kBytesPerLoadedSchema;
    if (depth > kMaxReferenceDepth || bytes_ > kMaxLoadedBytes ||
        seen_.size() > schema::kMaxReferences) {
      return unusable_schema(
          version, absl::StrCat("the references exceed ", kMaxReferenceDepth, " levels, ",
                                schema::kMaxReferences, " schemas or ", kMaxLoadedBytes, " bytes"));
    }
    std::vector<schema::Reference> references;
    for (const SchemaReference& reference : version.references) {
      auto target = follow(version, reference, depth);
      if (!target) return target;
      if (target.value()->type() != version.type) {
        return unusable_schema(version, "the reference " + reference.name + " has another type");
      }
      references.push_back({reference.name, target.value()});
    }
    auto parsed = schema::parse_schema(version.type, version.text, references, strictness);
    if (!parsed.ok()) return unusable_schema(version, std::string(parsed.status().message()));
    return *std::move(parsed);
  }

 private:
  Result<schema::SchemaPtr> follow(const SchemaVersion& from, const SchemaReference& reference,
                                   size_t depth) {
    const std::string subject = referenced_subject(from.subject, reference.subject);
    const auto [entry, is_new] = seen_.try_emplace({subject, reference.version});
    if (entry->second != nullptr) return entry->second;
    if (!is_new) return unusable_schema(from, "the references form a cycle");
    TRY_ASSIGN(const auto target, fetch_(subject, reference.version));
    auto parsed = parse(target, schema::Strictness::kStored, depth + 1);
    if (parsed) entry->second = parsed.value();
    return parsed;
  }

  const FetchVersion& fetch_;
  std::map<std::pair<std::string, int32_t>, schema::SchemaPtr> seen_;  // null while it is parsed
  size_t bytes_ = 0;
};

}  // namespace

Result<LoadedSchema> load_schema(const SchemaVersion& version, const FetchVersion& fetch,
                                 schema::Strictness strictness) {
  ReferenceWalk walk(fetch);
  TRY_ASSIGN(const auto parsed, walk.parse(version, strictness, 0));
  return LoadedSchema{parsed, walk.bytes()};
}

FetchVersion versions_of(RegistryClient& registry) {
  return [&registry](const std::string& subject, int32_t version) {
    return get_version(registry, subject, version);
  };
}

}  // namespace barnabas::client
