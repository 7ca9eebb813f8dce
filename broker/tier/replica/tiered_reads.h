// Reads the records that are only in the object store, through the loader's cache.

#pragma once

#include <optional>
#include <utility>

#include "broker/partition/replica/remote_log.h"
#include "broker/tier/read/reader.h"

namespace barnabas::tier {

class TieredReads final : public partition::RemoteReader {
 public:
  TieredReads(Loader& loader, const metadata::TopicPartition& id, metadata::Tier tier,
              Offset local_start, bool leading)
      : loader_(loader),
        id_(id),
        tier_(std::move(tier)),
        local_start_(local_start),
        leading_(leading) {}

  bool holds(Offset offset) const override {
    return tier_->start <= offset && offset < local_start_;
  }
  void fetch(const partition::FetchArgs& args, partition::FetchResult& answer) const override;
  bool is_ready(Offset offset) const override;
  absl::StatusOr<Buffer> read(Offset from, size_t max_bytes, Offset below) const override;
  void list_offsets(const partition::ListOffsetsArgs& args,
                    partition::ListOffsetsResult& answer) const override;
  partition::EpochEndResult epoch_end(LeaderEpoch asked) const override;
  // The first timestamp in the object that holds `offset`.
  std::optional<int64_t> timestamp_near(Offset offset) const override;

 private:
  Reader new_reader() const { return {loader_, id_, *tier_}; }

  Loader& loader_;
  const metadata::TopicPartition id_;
  const metadata::Tier tier_;
  const Offset local_start_;
  const bool leading_;
};

}  // namespace barnabas::tier
