// The retries and dead letters of a share partition, as a tagged field of a partition in the
// responses to ReadShareGroupStateSummary and DescribeShareGroupOffsets.
//
//   waiting i64, pending dead letters i64, error length i16, error
//
// A key that holds the partition back has a second tagged field, also in WriteShareGroupState.
//
//   offset i64, records i64

#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "kafka/wire/unknown_tags.h"

namespace barnabas::kafka {

inline constexpr uint32_t kShareStatusTag = 15'000;
inline constexpr uint32_t kHeldKeyTag = 15'001;
inline constexpr size_t kMaxDeadLetterErrorBytes = 1024;

// It does not contain the key: a client reads that from the topic, with its own permissions.
struct HeldKey {
  int64_t offset = -1;  // of the key's first unfinished record
  int64_t records = 0;  // of the key in the look-ahead; 0: no key holds the partition back

  friend bool operator==(const HeldKey&, const HeldKey&) = default;
};

struct ShareStatus {
  // Records whose retry backoff has not ended.
  int64_t waiting = 0;
  // Rejected or exhausted records that are not yet in the dead letter topic.
  int64_t pending_dead_letters = 0;
  // Not empty: the dead letter topic is blocked. The text names the topic and the cause.
  std::string dead_letter_error{};
  HeldKey held{};

  friend bool operator==(const ShareStatus&, const ShareStatus&) = default;
};

// Adds nothing for a default status. `storage` keeps the bytes that the message borrows.
void add_share_status(UnknownTags& tags, const ShareStatus& status,
                      std::deque<std::string>& storage);
// The default status if the field is absent or malformed.
ShareStatus read_share_status(const UnknownTags& tags);
// Likewise, for the second field alone.
void add_held_key(UnknownTags& tags, const HeldKey& held, std::deque<std::string>& storage);
HeldKey read_held_key(const UnknownTags& tags);

}  // namespace barnabas::kafka
