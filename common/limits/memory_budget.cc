#include "common/limits/memory_budget.h"

#include <glog/logging.h>

#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <utility>

#include "common/mutex.h"
#include "common/principal.h"

namespace barnabas {
namespace {

// A user below this fraction of a part is not refused for what the others hold.
constexpr size_t kLightUserFraction = 64;

size_t with_overdraft(size_t limit) { return limit + limit / 4; }

}  // namespace

// All three change under Pool::mutex only. The atomics are also read without it.
struct MemoryCharge::Account {
  std::string_view user;  // the key in Pool::accounts
  size_t charges = 0;
  std::atomic<size_t> bytes{0};
  size_t leaving = 0;          // of `bytes`: held by those that were evicted
  std::list<Holder*> holders;  // oldest first, without the evicted

  size_t staying() const { return bytes - leaving; }
};

struct MemoryCharge::Holder {
  Holder(std::shared_ptr<MemoryBudget::Pool> of, std::string_view user, Task on_eviction);
  Holder(const Holder&) = delete;
  Holder& operator=(const Holder&) = delete;
  ~Holder();

  const std::shared_ptr<MemoryBudget::Pool> pool;
  Account* account = nullptr;
  size_t bytes = 0;
  Task evict;
  std::list<Holder*>::iterator place;  // in Account::holders
  bool evicted = false;
};

struct MemoryBudget::Pool {
  using Account = MemoryCharge::Account;
  using Holder = MemoryCharge::Holder;

  Pool(size_t part, size_t share) : limit(part), user_limit(std::min(share, part / 2)) {}

  void change(Holder& holder, size_t to) REQUIRES(mutex) {
    Account& account = *holder.account;
    const size_t before = account.bytes;
    CHECK_GE(before, holder.bytes);
    const size_t after = before - holder.bytes + to;
    account.bytes = after;
    bytes = bytes - before + after;
    if (before == 0 && after > 0) ++users;
    if (before > 0 && after == 0) --users;
    if (holder.evicted) {
      account.leaving = account.leaving - holder.bytes + to;
      leaving = leaving - holder.bytes + to;
    }
    holder.bytes = to;
  }

  static size_t largest(const Account& account, bool evictable) {
    size_t most = 0;
    for (const Holder* holder : account.holders) {
      if (!evictable || holder->evict != nullptr) most = std::max(most, holder->bytes);
    }
    return most;
  }

  // The oldest of those that hold about the most. False: the account has nothing to evict.
  bool evict_from(Account& account) REQUIRES(mutex) {
    const size_t most = largest(account, /*evictable=*/true);
    if (most == 0) return false;
    Holder& victim = **std::ranges::find_if(account.holders, [&](const Holder* holder) {
      return holder->evict != nullptr && holder->bytes > most / 2;
    });
    account.holders.erase(victim.place);
    victim.evicted = true;
    account.leaving += victim.bytes;
    leaving += victim.bytes;
    count_refusal(account);
    std::exchange(victim.evict, {})();
    return true;
  }

  // One request or response may be larger than the share, if the user holds little else.
  static bool exceeds(const Account& account, size_t share) {
    return account.staying() > share &&
           account.staying() - largest(account, /*evictable=*/false) > share / 2;
  }

  void make_room(Account& grown) REQUIRES(mutex) {
    while (exceeds(grown, user_limit)) {
      if (!evict_from(grown)) break;
    }
    while (bytes - leaving > limit) {
      const auto heaviest = std::ranges::max_element(
          accounts, {}, [](const auto& entry) { return entry.second.staying(); });
      if (!evict_from(heaviest->second)) break;
    }
  }

  void count_refusal(const Account& account) REQUIRES(mutex) {
    ++refusals;
    last_refused = account.user;
  }

  // The current limit for one user.
  size_t share() const {
    if (bytes <= limit / 2) return user_limit;
    return std::min(user_limit, limit / std::max<size_t>(users, 1));
  }

  const size_t limit;
  const size_t user_limit;
  std::atomic<size_t> bytes{0};
  std::atomic<size_t> users{0};  // that hold something
  Mutex mutex;
  size_t leaving GUARDED_BY(mutex) = 0;
  std::map<std::string, Account, std::less<>> accounts GUARDED_BY(mutex);
  uint64_t refusals GUARDED_BY(mutex) = 0;
  std::string last_refused GUARDED_BY(mutex);
};

std::string_view user_view(std::string_view principal, std::string_view host) {
  return principal.empty() || principal == kAnonymousPrincipal ? host : principal;
}

std::string user_of(std::string_view principal, std::string_view host) {
  return std::string(user_view(principal, host));
}

MemoryBudget::MemoryBudget(size_t node_bytes, size_t user_bytes)
    : bytes_(node_bytes),
      pools_{std::make_shared<Pool>(node_bytes / 2, user_bytes),
             std::make_shared<Pool>(node_bytes / 8, user_bytes / 8),
             std::make_shared<Pool>(node_bytes / 4, user_bytes)} {}

size_t MemoryBudget::limit(MemoryUse use) const { return pools_[static_cast<size_t>(use)]->limit; }

MemoryBudget::Usage MemoryBudget::usage(MemoryUse use) const {
  Pool& pool = *pools_[static_cast<size_t>(use)];
  const MutexLock lock(pool.mutex);
  Usage usage{.limit = pool.limit,
              .user_limit = pool.user_limit,
              .bytes = pool.bytes,
              .refusals = pool.refusals,
              .last_refused = pool.last_refused};
  for (const auto& [user, account] : pool.accounts) {
    if (account.bytes <= usage.heaviest_bytes) continue;
    usage.heaviest = user;
    usage.heaviest_bytes = account.bytes;
  }
  return usage;
}

MemoryCharge::Holder::Holder(std::shared_ptr<MemoryBudget::Pool> of, std::string_view user,
                             Task on_eviction)
    : pool(std::move(of)), evict(std::move(on_eviction)) {
  const MutexLock lock(pool->mutex);
  auto& [name, found] = *pool->accounts.try_emplace(std::string(user)).first;
  account = &found;
  account->user = name;
  ++account->charges;
  place = account->holders.insert(account->holders.end(), this);
}

MemoryCharge::Holder::~Holder() {
  const MutexLock lock(pool->mutex);
  pool->change(*this, 0);
  if (!evicted) account->holders.erase(place);
  if (--account->charges == 0) pool->accounts.erase(pool->accounts.find(account->user));
}

MemoryCharge::MemoryCharge() = default;
MemoryCharge::MemoryCharge(MemoryCharge&&) noexcept = default;
MemoryCharge& MemoryCharge::operator=(MemoryCharge&&) noexcept = default;
MemoryCharge::~MemoryCharge() = default;

MemoryCharge::MemoryCharge(const MemoryBudget* budget, MemoryUse use, std::string_view user,
                           Task evict) {
  if (budget == nullptr) return;
  holder_ =
      std::make_unique<Holder>(budget->pools_[static_cast<size_t>(use)], user, std::move(evict));
}

size_t MemoryCharge::bytes() const { return holder_ == nullptr ? 0 : holder_->bytes; }

void MemoryCharge::set(size_t bytes) {
  if (holder_ == nullptr || holder_->bytes == bytes) return;
  MemoryBudget::Pool& pool = *holder_->pool;
  const MutexLock lock(pool.mutex);
  const bool grows = bytes > holder_->bytes;
  pool.change(*holder_, bytes);
  if (grows) pool.make_room(*holder_->account);
}

bool MemoryCharge::try_set(size_t bytes, bool overdraws) {
  if (holder_ == nullptr || holder_->bytes == bytes) return true;
  MemoryBudget::Pool& pool = *holder_->pool;
  const MutexLock lock(pool.mutex);
  if (bytes > holder_->bytes) {
    const size_t more = bytes - holder_->bytes;
    const size_t own = holder_->account->bytes + more;
    const bool is_light = own <= pool.limit / kLightUserFraction;
    if (own > (overdraws ? with_overdraft(pool.user_limit) : pool.user_limit) ||
        pool.bytes + more > (overdraws || is_light ? with_overdraft(pool.limit) : pool.limit)) {
      return false;
    }
  }
  pool.change(*holder_, bytes);
  return true;
}

void MemoryCharge::count_refusal() const {
  if (holder_ == nullptr) return;
  MemoryBudget::Pool& pool = *holder_->pool;
  const MutexLock lock(pool.mutex);
  pool.count_refusal(*holder_->account);
}

size_t MemoryCharge::room() const {
  if (holder_ == nullptr) return SIZE_MAX;
  const size_t half = holder_->pool->share() / 2;
  return half - std::min<size_t>(half, holder_->account->bytes);
}

bool MemoryCharge::is_nearly_full() const {
  return holder_ != nullptr && holder_->account->bytes > holder_->pool->share() / 4 * 3;
}

bool MemoryCharge::is_full() const {
  if (!is_nearly_full()) return false;
  MemoryBudget::Pool& pool = *holder_->pool;
  const MutexLock lock(pool.mutex);
  return MemoryBudget::Pool::exceeds(*holder_->account, pool.share());
}

}  // namespace barnabas
