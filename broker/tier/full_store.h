// Purges tiered topics from the trash while the store stays full. Otherwise their objects would
// hold back uploads, until the local disks fill and refuse writes (S73).
//
// Plain data: no lock, no clock, no I/O.

#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "broker/tier/objects/store.h"
#include "metadata/image.h"

namespace barnabas::tier {

class FullStore {
 public:
  // The store counts as full for this long after it refused a write. Retries are more frequent.
  static constexpr Duration kRefusalLasts = std::chrono::seconds(20);

  explicit FullStore(Duration limit) : limit_(limit) {}

  // Once a second. Returns the topics to purge: the oldest ones, with at least `wanted_bytes` if
  // the trash has that much. Each purge starts the limit again, so that its space can show.
  std::vector<const metadata::TopicImage*> update(const metadata::Image& image,
                                                  const Store::Counts& puts, uint64_t wanted_bytes,
                                                  Instant now);

 private:
  const Duration limit_;
  std::optional<Instant> refused_at_;
  std::optional<Uuid> oldest_;  // while the store is full
  Instant since_;               // when `oldest_` changed
};

}  // namespace barnabas::tier
