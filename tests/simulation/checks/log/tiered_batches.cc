#include "tests/simulation/checks/log/tiered_batches.h"

#include <absl/strings/str_cat.h>

#include "common/status.h"
#include "kafka/records/batch.h"

namespace barnabas::simulation {
namespace {

absl::StatusOr<std::string_view> stored_object(const StoredObjects& objects, const std::string& key,
                                               uint64_t size) {
  const auto found = objects.find(key);
  if (found == objects.end()) return absl::NotFoundError(key + " does not exist");
  if (found->second.size() != size) return absl::DataLossError(key + " has another size");
  return found->second;
}

}  // namespace

absl::StatusOr<tier::Manifest> stored_manifest(const StoredObjects& objects,
                                               const metadata::TierState& state) {
  if (state.manifest.empty()) return tier::Manifest();
  ASSIGN_OR_RETURN(
      const std::string_view bytes,
      stored_object(objects, state.manifest, static_cast<uint64_t>(state.manifest_bytes)));
  return tier::parse_manifest(bytes, state.manifest);
}

absl::StatusOr<std::string_view> stored_batches(const StoredObjects& objects,
                                                const tier::Manifest& manifest,
                                                const proto::TierObject& object) {
  const std::string key = tier::key_of(manifest, object);
  ASSIGN_OR_RETURN(const std::string_view bytes, stored_object(objects, key, object.size()));
  kafka::BatchStream batches(bytes);
  size_t size = 0;
  for (Offset next{object.first()}; next != Offset{object.end()};) {
    const auto batch = batches.next();
    if (!batch.has_value() || !batch->crc_matches() || batch->base_offset() != next) {
      return absl::DataLossError(absl::StrCat(key, " lacks the batch at offset ", next.value()));
    }
    next = batch->next_offset();
    size += batch->size();
  }
  return bytes.substr(0, size);
}

absl::StatusOr<std::string> read_tiered_batches(const StoredObjects& objects,
                                                const metadata::TierState& state, Offset from,
                                                Offset end) {
  ASSIGN_OR_RETURN(const tier::Manifest manifest, stored_manifest(objects, state));
  std::string out;
  for (const proto::TierObject& object : manifest.objects()) {
    if (object.end() <= from.value() || object.first() >= end.value()) continue;
    ASSIGN_OR_RETURN(const std::string_view bytes, stored_batches(objects, manifest, object));
    for (kafka::BatchStream batches(bytes); const auto batch = batches.next();) {
      if (batch->next_offset() > from && batch->next_offset() <= end) out.append(batch->bytes());
    }
  }
  return out;
}

}  // namespace barnabas::simulation
