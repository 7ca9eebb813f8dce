#include "broker/share/state/encoding.h"

#include "common/bytes.h"

namespace barnabas::share {
namespace {

// Kafka's delivery states. It does not store 1, which means acquired.
constexpr int8_t kStateAvailable = 0;
constexpr int8_t kStateAcknowledged = 2;
constexpr int8_t kStateArchiving = 3;
constexpr int8_t kStateArchived = 4;

}  // namespace

std::string Key::text() const {
  return group + ":" + partition.topic.text() + ":" + std::to_string(partition.index.value());
}

std::optional<std::string_view> find_share_tag(const kafka::UnknownTags& tags) {
  for (const kafka::UnknownTag& tag : tags.all()) {
    if (tag.tag == kShareTag) return tag.bytes;
  }
  return std::nullopt;
}

int8_t encode_progress(const Progress& progress, kafka::UnknownTags& tags, Storage& storage) {
  if (progress.stage == Progress::Stage::kComplete) return kStateAcknowledged;
  const bool archiving = progress.stage == Progress::Stage::kArchiving;
  const int64_t detail = archiving ? static_cast<int64_t>(progress.cause) : progress.retry_at_ms;
  if (detail != 0) {
    ByteWriter out;
    out.write_int64(detail);
    tags.add({kShareTag, storage.emplace_back(out.take())});
  }
  return archiving ? kStateArchiving : kStateAvailable;
}

std::optional<StateBatch> decode_batch(int64_t first, int64_t last, int8_t state, int16_t count,
                                       const kafka::UnknownTags& tags) {
  if (first < 0 || last < first || last >= kMaxOffset || count < 0) return std::nullopt;
  const std::string_view bytes = find_share_tag(tags).value_or("");
  const int64_t detail =
      bytes.size() < sizeof(int64_t) ? 0 : load_big_endian<int64_t>(bytes.data());
  StateBatch batch{first, last + 1, {.delivery_count = count}};
  switch (state) {
    case kStateAvailable:
      batch.progress.retry_at_ms = std::max<int64_t>(detail, 0);
      return batch;
    case kStateArchiving:
      batch.progress.stage = Progress::Stage::kArchiving;
      batch.progress.cause = detail == 0 ? Cause::kRejected : Cause::kExhausted;
      return batch;
    case kStateAcknowledged:
    case kStateArchived:
      batch.progress = {.stage = Progress::Stage::kComplete};
      return batch;
    default:
      return std::nullopt;
  }
}

std::string encode_boundaries(const std::vector<EpochBoundary>& boundaries) {
  ByteWriter out;
  for (const EpochBoundary& boundary : boundaries) {
    out.write_int32(boundary.epoch);
    out.write_int64(boundary.end);
  }
  return out.take();
}

bool decode_boundaries(std::string_view bytes, std::vector<EpochBoundary>& into) {
  for (ByteReader in(bytes); !in.at_end();) {
    const EpochBoundary next{.epoch = in.read_int32(), .end = in.read_int64()};
    if (!in.ok() || next.epoch < 0 || next.end < 0 || into.size() == kMaxEpochBoundaries)
      return false;
    if (!into.empty() && (next.epoch >= into.back().epoch || next.end > into.back().end))
      return false;
    into.push_back(next);
  }
  return true;
}

}  // namespace barnabas::share
