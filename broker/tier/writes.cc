#include "broker/tier/writes.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "broker/tier/objects/names.h"
#include "common/probe.h"
#include "common/status.h"
#include "kafka/records/builder.h"

namespace barnabas::tier {
namespace {

constexpr size_t kUploadReadBytes = size_t{1} << 20;

// If the topic was once compacted, another leader's object can end inside an empty batch.
absl::Status add_emptied_offsets(const TierSource& replica, Offset from, Offset end,
                                 ObjectBuilder& builder) {
  const absl::StatusOr<Buffer> bytes = replica.read(from, 1, Offset{INT64_MAX});
  if (!bytes.ok()) return absl::OkStatus();
  const absl::StatusOr<kafka::BatchView> batch = kafka::BatchView::parse(bytes->view());
  if (!batch.ok() || batch->record_count() > 0 || batch->next_offset() <= end) {
    return absl::OkStatus();
  }
  const std::string part = kafka::empty_batch(from, end, batch->leader_epoch());
  return builder.add(*kafka::BatchView::parse(part));
}

// Stops early at damage, so that the records before it are uploaded.
absl::Status add_batches(const TierSource& replica, Offset from, Offset end, size_t max_bytes,
                         ObjectBuilder& builder) {
  while (from < end && builder.size() < max_bytes) {
    const absl::StatusOr<Buffer> bytes =
        replica.read(from, std::min(kUploadReadBytes, max_bytes - builder.size()), end);
    if (absl::IsOutOfRange(bytes.status())) return absl::AbortedError("the log was trimmed");
    if (absl::IsDataLoss(bytes.status()) && builder.size() > 0) break;
    RETURN_IF_ERROR(bytes.status());
    if (bytes->empty()) return add_emptied_offsets(replica, from, end, builder);
    for (kafka::BatchStream batches(bytes->view()); const auto batch = batches.next();) {
      // If the topic was once compacted, the previous leader may have had smaller empty batches.
      std::string rest;
      if (batch->base_offset() < from && batch->record_count() == 0) {
        rest = kafka::empty_batch(from, batch->next_offset(), batch->leader_epoch());
      }
      RETURN_IF_ERROR(builder.add(rest.empty() ? *batch : *kafka::BatchView::parse(rest)));
    }
    from = builder.end();
  }
  return absl::OkStatus();
}

}  // namespace

void take_objects(const Manifest& from, Manifest& into) {
  const Offset start{into.start()};
  into.set_start(from.start());
  *into.mutable_folders() = from.folders();
  *into.mutable_objects() = from.objects();
  *into.mutable_epochs() = from.epochs();
  into.set_lost_end(from.lost_end());
  trim(into, start);
}

std::string new_records_key(const NextManifest& next, Offset first, Random& random) {
  const ObjectName name{next.version, next.epoch, first};
  return next.folder + name.text(random.next(), kRecordsSuffix);
}

absl::Status put_object(Store& store, const NextManifest& next, const std::string& key,
                        const std::string& bytes) {
  next.attempted->push_back(key);
  return store.put(key, bytes);
}

absl::StatusOr<WrittenRecords> write_records(Store& store, const broker::TierSettings& settings,
                                             const TierSource& replica, const NextManifest& next,
                                             const RecordsToWrite& records, Random& random) {
  const Offset from = records.from;
  ObjectBuilder builder(settings.block_bytes, records.max_bytes + 2 * kUploadReadBytes);
  RETURN_IF_ERROR(add_batches(replica, from, records.end, records.max_bytes, builder));
  if (builder.size() == 0) return absl::AbortedError("no whole batch is due");
  if (builder.first() > from || (builder.first() < from && !records.is_first)) {
    return absl::DataLossError(absl::StrCat("no batch begins at offset ", from.value()));
  }
  if (records.is_whole && builder.end() < records.end && builder.size() < records.max_bytes) {
    return absl::DataLossError(
        absl::StrCat("the local batch at offset ", builder.end().value(), " is damaged too"));
  }
  ASSIGN_OR_RETURN(const TierFacts facts, replica.facts(next.epoch, from, builder.end()));
  WrittenRecords out{new_records_key(next, from, random),
                     std::move(builder).finish(facts.aborted, facts.producers)};
  // The store checks the bytes as they arrive. The read shows that they can be found again.
  absl::Status stored = put_object(store, next, out.key, out.object.bytes);
  if (stored.ok()) stored = read_footer(store, out.key, out.object.entry).status();
  INJECTED_BUG("tier: commits an upload that failed", stored = absl::OkStatus());
  RETURN_IF_ERROR(stored);
  return out;
}

ObjectBuilder::Built absent_object(Offset first, Offset end, int64_t newest_ms) {
  ObjectBuilder builder(/*block_bytes=*/1, /*expected_bytes=*/0);
  const std::string batch = kafka::empty_batch(first, first.next(), kNoLeaderEpoch);
  CHECK(builder.add(*kafka::BatchView::parse(batch)).ok());
  ObjectBuilder::Built absent = std::move(builder).finish({}, "");
  absent.entry.set_end(end.value());
  absent.entry.set_max_timestamp(newest_ms);
  absent.epochs.clear();
  return absent;
}

absl::StatusOr<Written> write_manifest(Store& store, const NextManifest& next, Manifest manifest,
                                       Random& random) {
  const ObjectName name{next.version, next.epoch, end_of(manifest)};
  manifest.set_key(next.folder + name.text(random.next(), kManifestSuffix));
  const std::string bytes = encode(manifest);
  if (bytes.size() > kMaxManifestBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a manifest has at most ", kMaxManifestBytes, " bytes"));
  }
  RETURN_IF_ERROR(put_object(store, next, manifest.key(), bytes));
  RETURN_IF_ERROR(read_manifest(store, manifest.key(), bytes.size()).status());
  return Written{std::make_shared<const Manifest>(std::move(manifest)), bytes.size()};
}

absl::Status discard_attempt(Store& store, std::vector<std::string>& keys) {
  if (!store.remove(keys).ok()) {
    // A store that only refuses deletions must not stop the uploads.
    absl::Status read = store.get(keys.back(), 0, 1).status();
    if (!read.ok() && !absl::IsDataLoss(read)) return read;
  }
  keys.clear();
  return absl::OkStatus();
}

}  // namespace barnabas::tier
