#include <algorithm>
#include <memory>
#include <utility>

#include "broker/tier/rebuild.h"
#include "common/probe.h"
#include "common/status.h"

namespace barnabas::tier {

absl::StatusOr<Written> rebuild_objects(Store& store, const broker::TierSettings& settings,
                                        const TierSource& replica, const Manifest& previous,
                                        const NextManifest& next, const std::set<std::string>& lost,
                                        Offset local_start, Offset local_end) {
  const std::unique_ptr<Random> random = seeded_random(next.seed);
  Manifest old = next.head;
  take_objects(previous, old);
  Manifest manifest = old;
  manifest.clear_objects();
  manifest.clear_folders();
  absl::Status failure = absl::AbortedError("the lost records were deleted");
  bool has_rebuilt = false;
  for (const proto::TierObject& object : old.objects()) {
    // The records keep their epochs and their age.
    const auto list = [&](const std::string& key, const proto::TierObject& entry) {
      append(manifest, key, {"", entry, {}},
             WallTime{std::chrono::milliseconds(object.uploaded_ms())});
    };
    const std::string key = key_of(old, object);
    if (!lost.contains(key)) {
      list(key, object);
      continue;
    }
    const Offset first{std::max(object.first(), old.start())};
    const Offset from = std::max(first, local_start);
    const Offset end = std::min(Offset{object.end()}, local_end);
    const size_t max_bytes = std::max<size_t>(settings.object_bytes, object.record_bytes());
    // S75: the old object may still have the batch that is damaged here.
    const RecordsToWrite records{from, end, max_bytes, from == first && manifest.objects().empty(),
                                 /*is_whole=*/true};
    const absl::StatusOr<WrittenRecords> written =
        write_records(store, settings, replica, next, records, *random);
    if (!written.ok()) {
      failure = written.status();
      list(key, object);
      continue;
    }
    const proto::TierObject& entry = written->object.entry;
    // The parts that stay share the bytes that were not replaced.
    uint64_t kept_bytes =
        object.record_bytes() - std::min(object.record_bytes() - 1, entry.record_bytes());
    const auto keep = [&](int64_t part_first, int64_t part_end) {
      proto::TierObject part = object;
      part.set_cut(true);
      part.set_first(part_first);
      part.set_end(part_end);
      part.set_record_bytes(std::exchange(kept_bytes, 1));
      list(key, part);
    };
    if (from > first) keep(object.first(), from.value());
    list(written->key, entry);
    const Offset rest{entry.end()};
    if (end.value() < object.end()) {
      keep(rest.value(), object.end());
    } else if (rest < end) {
      // An absent entry can stand for the records of many objects.
      list(new_records_key(next, rest, *random), absent_object(rest, end, newest_ms(object)).entry);
    }
    has_rebuilt = true;
  }
  if (!has_rebuilt) return failure;
  reached("tier: a lost object was uploaded again");
  return write_manifest(store, next, std::move(manifest), *random);
}

}  // namespace barnabas::tier
