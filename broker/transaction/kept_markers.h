// The markers that wait for a topic in the trash (S72). A transaction completes without them, as it
// does for any deleted topic. Its outcome stays here, in a record of its own, until the topic is
// undeleted and has the markers, or is purged.
//
// Until then the transactional id cannot add that topic to another transaction. So each pair of id
// and topic has at most one outcome, and a kept marker never ends a later transaction.

#pragma once

#include <absl/functional/function_ref.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/transaction/commands.h"
#include "common/clock.h"
#include "common/uuid.h"

namespace barnabas::transaction {

class KeptMarkers {
 public:
  // An attempt for a topic that is still in the trash costs one lookup in the image.
  static constexpr Duration kCheckInterval = std::chrono::seconds(1);
  static constexpr Duration kRetryDelay = std::chrono::milliseconds(100);

  // Keeps the outcome of the prepared transaction for `trashed`. Returns the records to append.
  std::vector<coordinator::LogRecord> keep(const std::string& id, const Metadata& prepared,
                                           const PartitionSet& trashed);
  void replay(Record record);
  void clear() { kept_.clear(); }
  // True if one of the partitions' topics lacks a marker of this id.
  bool blocks(const std::string& id, const PartitionSet& partitions) const;

  std::optional<Instant> next_deadline() const;
  void send_by(Instant deadline);
  void tick(Instant now, absl::FunctionRef<kafka::TransactionStamp()> next_stamp, Effects& effects);
  // Ignores the report of another attempt. Returns a tombstone once no marker is left for a topic.
  std::optional<coordinator::LogRecord> reported(const MarkerReport& report, Instant now);

 private:
  struct Kept {
    Metadata outcome;  // with the partitions that lack the marker
    std::optional<kafka::TransactionStamp> in_flight{};
  };

  std::map<std::pair<std::string, Uuid>, Kept> kept_;  // by transactional id and topic id
  Instant due_{};
};

}  // namespace barnabas::transaction
