#include "broker/registry/validation/parsed_schemas.h"

#include <utility>

#include "broker/registry/state/names.h"

namespace barnabas::registry {

ParsedSchemas::Key ParsedSchemas::key_of(const Version& version) {
  return {version.definition.text, version.id, version.definition.guid,
          std::string(context_of(version.subject))};
}

std::optional<absl::StatusOr<Parsed>> ParsedSchemas::find(const Version& version) const {
  const MutexLock lock(mutex_);
  const auto found = parsed_.find(key_of(version));
  if (found == parsed_.end()) return std::nullopt;
  return found->second;
}

absl::StatusOr<Parsed> ParsedSchemas::parse(const Store& store, const Version& version) {
  if (auto known = find(version)) return *std::move(known);
  const Environment env{store, cache_};
  absl::StatusOr<Parsed> parsed = Loader(env).load(version);
  // A missing reference may still be imported.
  if (!parsed.ok() && !version.definition.references.empty()) return parsed;
  const size_t bytes =
      parsed.ok() ? parsed->bytes : version.definition.text->size() + kSchemaOverheadBytes;
  decltype(parsed_) dropped;  // freed after the lock
  const MutexLock lock(mutex_);
  if (bytes_ + bytes > kMaxBytes) {
    dropped.swap(parsed_);
    bytes_ = 0;
  }
  bytes_ += bytes;
  parsed_.emplace(key_of(version), parsed);
  return parsed;
}

}  // namespace barnabas::registry
