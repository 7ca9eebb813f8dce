#include "common/limits/memory_report.h"

#include <absl/strings/str_cat.h>

#include <array>
#include <string>
#include <utility>

#include "common/metrics/conditions.h"
#include "common/metrics/metrics.h"
#include "common/mutex.h"

namespace barnabas {
namespace {

const char* name_of(MemoryUse use) {
  constexpr std::array kNames = {"connections", "sessions", "coordinators"};
  return kNames[static_cast<size_t>(use)];
}

std::string in_mebibytes(size_t bytes) { return absl::StrCat(bytes >> 20, " MiB"); }

// The state that was loaded from a log has no user.
std::string shown_user(const std::string& user) { return user.empty() ? "earlier clients" : user; }

std::string describe_usage(MemoryUse use, const MemoryBudget::Usage& usage) {
  std::string text = absl::StrCat(name_of(use), " hold ", in_mebibytes(usage.bytes), " of ",
                                  in_mebibytes(usage.limit), ", and one user may hold ",
                                  in_mebibytes(usage.user_limit));
  if (usage.bytes == 0) return text;
  return absl::StrCat(text, "; ", shown_user(usage.heaviest), " holds ",
                      in_mebibytes(usage.heaviest_bytes));
}

class RecentRefusals {
 public:
  bool has_grown(MemoryUse use, uint64_t count, Instant now) {
    const MutexLock lock(mutex_);
    auto& [seen, until] = by_use_[static_cast<size_t>(use)];
    if (std::exchange(seen, count) != count) until = now + kRefusalShownFor;
    return count > 0 && now < until;
  }

 private:
  Mutex mutex_;
  std::array<std::pair<uint64_t, Instant>, kMemoryUses.size()> by_use_ GUARDED_BY(mutex_){};
};

}  // namespace

void collect_memory(const MemoryBudget& budget, Exposition& into) {
  for (const MemoryUse use : kMemoryUses) {
    const MemoryBudget::Usage usage = budget.usage(use);
    const Labels labels = {{"use", name_of(use)}};
    into.gauge("barnabas_client_memory_bytes", "Memory that is charged to clients", usage.bytes,
               labels);
    into.gauge("barnabas_client_memory_limit_bytes", "This use's part of client.memory.max.bytes",
               usage.limit, labels);
    into.gauge("barnabas_client_memory_heaviest_user_bytes",
               "Memory that is charged to the user who holds the most", usage.heaviest_bytes,
               labels);
    into.counter("barnabas_client_memory_refusals_total",
                 "Connections closed, and sessions or state refused, for lack of memory",
                 usage.refusals, labels);
  }
}

void watch_memory(std::shared_ptr<const MemoryBudget> budget, const Clock& clock,
                  Conditions& conditions) {
  conditions.watch([budget = std::move(budget), &clock,
                    recent = std::make_shared<RecentRefusals>()](Conditions::Raise raise) {
    for (const MemoryUse use : kMemoryUses) {
      const MemoryBudget::Usage usage = budget->usage(use);
      // A consumer without a fetch session only loses speed.
      if (use != MemoryUse::kSessions && recent->has_grown(use, usage.refusals, clock.now())) {
        raise(Condition::kClientsRefused,
              absl::StrCat(shown_user(usage.last_refused),
                           " was refused: ", describe_usage(use, usage)));
      } else if (usage.bytes > usage.limit / 2 || usage.heaviest_bytes > usage.user_limit / 2) {
        raise(Condition::kClientMemoryHigh, describe_usage(use, usage));
      }
    }
  });
}

}  // namespace barnabas
