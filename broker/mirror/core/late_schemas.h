// Compares the schemas that the source has registered since _schemas was promoted with those here.
// Other records do not count: Confluent's registry writes some whenever it starts.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "broker/mirror/core/late_check.h"
#include "broker/registry/state/records.h"

namespace barnabas::mirror {

class LateSchemas final : public LateCheck {
 public:
  // Named limits: of the source's late versions, and of one round's reads of the local log.
  static constexpr size_t kMaxLateVersions = 100'000;
  static constexpr int kMaxReadsPerRound = 16;

  // The two logs are equal below `copied_end`.
  explicit LateSchemas(Offset copied_end) : copied_end_(copied_end), next_(copied_end) {}

  bool saw_end(LeaderEpoch epoch, Offset end) override;
  std::optional<Offset> saw_start(Offset start, const LocalLog& local) override;
  absl::Status examine(Offset from, std::string_view batches, const LocalLog& local) override;
  LateFinding finding() const override { return finding_; }

 private:
  using Id = std::pair<std::string, int32_t>;  // with its context
  struct Late {
    int32_t id;
    std::array<size_t, 2> digests;  // of its text, and of that text as an import prints it
  };

  absl::Status compare(const LocalLog& local);

  const Offset copied_end_;
  Offset next_;
  Offset end_ = kNoOffset;
  LeaderEpoch epoch_ = kNoLeaderEpoch;
  std::map<registry::Key, Late> late_;
  Offset local_next_{0};
  std::map<Id, size_t> local_;  // the digests; read only once the source has a late schema
  LateFinding finding_;
};

}  // namespace barnabas::mirror
