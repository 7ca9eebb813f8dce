#include "common/refusals.h"

#include <array>
#include <iterator>

#include "common/mutex.h"
#include "common/utf8.h"

namespace barnabas {
namespace {

constexpr size_t kMaxRefusedSubjectBytes = 120;

static_assert(std::size(kSharedLimitTypes) ==
              static_cast<size_t>(SharedLimit::kRegistryRequests) + 1);

struct RefusalSlot {
  Mutex mutex;
  RefusalCount value GUARDED_BY(mutex);
};

// Never destroyed: other threads may refuse clients while the process exits.
RefusalSlot& refusal_slot(SharedLimit limit) {
  static auto* const slots = new std::array<RefusalSlot, std::size(kSharedLimitTypes)>();
  return (*slots)[static_cast<size_t>(limit)];
}

}  // namespace

void note_refusal(SharedLimit limit, std::string_view subject) {
  RefusalSlot& slot = refusal_slot(limit);
  const MutexLock lock(slot.mutex);
  ++slot.value.count;
  slot.value.last = system_clock().now();
  slot.value.subject = cut_utf8(subject, kMaxRefusedSubjectBytes);
}

RefusalCount refusals_at(SharedLimit limit) {
  RefusalSlot& slot = refusal_slot(limit);
  const MutexLock lock(slot.mutex);
  return slot.value;
}

}  // namespace barnabas
