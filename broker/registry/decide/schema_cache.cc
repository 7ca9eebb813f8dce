#include "broker/registry/decide/schema_cache.h"

#include "common/status.h"
#include "schema/formats/formats.h"

namespace barnabas::registry {

absl::StatusOr<schema::SchemaPtr> SchemaCache::parse(
    schema::SchemaType type, const std::shared_ptr<const std::string>& text,
    const std::vector<schema::Reference>& references) {
  Inputs inputs{text, type, {}};
  size_t bytes = kSchemaOverheadBytes + text->size();
  for (const auto& [name, target] : references) {
    std::get<2>(inputs).emplace_back(name, target);
    bytes += kSchemaOverheadBytes + name.size();
  }
  if (const auto found = entries_.find(inputs); found != entries_.end()) return found->second;

  ASSIGN_OR_RETURN(schema::SchemaPtr parsed,
                   schema::parse_schema(type, *text, references, schema::Strictness::kStored));
  if (bytes > max_bytes_) return parsed;
  // A schema keeps its references alive, so evicting single entries would not bound the memory.
  if (bytes_ + bytes > max_bytes_) {
    entries_.clear();
    bytes_ = 0;
  }
  bytes_ += bytes;
  entries_.emplace(std::move(inputs), parsed);
  return parsed;
}

}  // namespace barnabas::registry
