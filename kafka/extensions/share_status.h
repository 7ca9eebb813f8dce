// The retries and dead letters of a share partition, as a tagged field of a partition in the
// responses to ReadShareGroupStateSummary and DescribeShareGroupOffsets.
//
//   waiting i64, pending dead letters i64, error length i16, error

#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kShareStatusTag = 15'000;
inline constexpr size_t kMaxDeadLetterErrorBytes = 1024;

struct ShareStatus {
  // Records whose retry backoff has not ended.
  int64_t waiting = 0;
  // Rejected or exhausted records that are not yet in the dead letter topic.
  int64_t pending_dead_letters = 0;
  // Not empty: the dead letter topic is blocked. The text names the topic and the cause.
  std::string dead_letter_error{};

  friend bool operator==(const ShareStatus&, const ShareStatus&) = default;
};

// Adds nothing for a default status. `storage` keeps the bytes that the message borrows.
void add_share_status(UnknownTags& tags, const ShareStatus& status,
                      std::deque<std::string>& storage);
// The default status if the field is absent or malformed.
ShareStatus read_share_status(const UnknownTags& tags);

}  // namespace barnabas::kafka
