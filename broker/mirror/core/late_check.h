// Finds what the source of a promoted partition has that this cluster lacks. Pure. One round:
//
//   the source's end --> saw_end() --> its log start --> saw_start() --> a fetch --> examine()
//
// A longer log proves nothing: a reversed mirror, or MirrorMaker on the way back, copies this
// cluster's new records to the source.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/buffer.h"
#include "common/ids.h"
#include "kafka/records/record.h"

namespace barnabas::mirror {

// The promoted partition's committed records.
struct LocalLog {
  Offset start{0};
  Offset end{0};
  bool is_compacted = false;
  // Whole batches, at least one, from the one that holds the offset.
  std::function<absl::StatusOr<Buffer>(Offset)> read{};
  // Of the first record with this timestamp or a later one; -1: there is none.
  std::function<absl::StatusOr<Offset>(int64_t)> offset_at{};
};

struct LateFinding {
  int64_t records = 0;
  std::string problem{};    // in words; empty: there is none
  std::string collision{};  // of schema ids, in words
};

class LateCheck {
 public:
  virtual ~LateCheck() = default;

  // `epoch` is the source's leader epoch. False: the round is over.
  virtual bool saw_end(LeaderEpoch epoch, Offset end) = 0;
  // The offset to fetch. nullopt: the round is over.
  virtual std::optional<Offset> saw_start(Offset start, const LocalLog& local) = 0;
  // After an error, the next round examines the same records.
  virtual absl::Status examine(Offset from, std::string_view batches, const LocalLog& local) = 0;
  virtual LateFinding finding() const = 0;
};

// Visits the records from `from` on, without markers. Returns the end of the last whole batch, or
// an error unless that lies beyond `from`.
absl::StatusOr<Offset> visit_records(std::string_view batches, Offset from,
                                     absl::FunctionRef<void(const kafka::RecordView&)> visit);

}  // namespace barnabas::mirror
