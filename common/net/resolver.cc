#include "common/net/resolver.h"

#include <utility>

namespace barnabas {
namespace {

// How long a caller waits for DNS before it gets the addresses of the last look-up.
constexpr Duration kWaitForFreshAddresses = std::chrono::milliseconds(100);

// `done` gets the fresh result or, if that is late, `last_known`. Both arrive on `executor`.
Resolver::Done with_fallback(Executor& executor, const std::vector<SocketAddress>& last_known,
                             Resolver::Done done) {
  auto once = [pending =
                   std::make_shared<Resolver::Done>(std::move(done))](Resolver::Addresses found) {
    if (*pending != nullptr) std::exchange(*pending, nullptr)(std::move(found));
  };
  executor.post([&executor, once, last_known] {
    executor.after(kWaitForFreshAddresses, [once, last_known] { once(last_known); });
  });
  return once;
}

}  // namespace

Resolver::~Resolver() {
  MutexLock lock(mutex_);
  next_.clear();
  for (auto& [endpoint, waiters] : waiting_) waiters.clear();
}

uint64_t Resolver::resolve(const Endpoint& endpoint, Executor& executor, Done done) {
  if (auto numeric = numeric_address(endpoint)) {
    executor.post([done = std::move(done), address = *numeric]() mutable {
      done(std::vector<SocketAddress>{address});
    });
    return 0;
  }
  MutexLock lock(mutex_);
  if (const auto known = last_known_.find(endpoint); known != last_known_.end()) {
    done = with_fallback(executor, known->second, std::move(done));
  }
  const uint64_t request = ++last_request_;
  const auto [place, is_new] = waiting_.try_emplace(endpoint);
  place->second.push_back({request, &executor, std::move(done)});
  if (!is_new) return request;
  next_.push_back(endpoint);
  for (size_t i = 0; i < threads_.size(); ++i) {
    Thread& thread = threads_[i];
    if (std::exchange(thread.busy, true)) continue;
    if (thread.loop == nullptr) thread.loop = std::make_unique<LoopThread>("resolver");
    thread.loop->loop().post([this, i] { work(i); });
    break;
  }
  return request;
}

void Resolver::cancel(uint64_t request) {
  MutexLock lock(mutex_);
  for (auto& [endpoint, waiters] : waiting_) {
    std::erase_if(waiters, [&](const Waiter& waiter) { return waiter.request == request; });
  }
}

void Resolver::work(size_t thread) {
  for (;;) {
    Endpoint endpoint;
    {
      MutexLock lock(mutex_);
      threads_[thread].busy = !next_.empty();
      if (next_.empty()) return;
      endpoint = std::move(next_.front());
      next_.pop_front();
    }
    const Addresses found = look_up_(endpoint);
    MutexLock lock(mutex_);
    const auto answered = waiting_.extract(endpoint);
    if (found.ok()) last_known_[endpoint] = *found;
    for (auto& [request, executor, done] : answered.mapped()) {
      executor->post([done = std::move(done), found]() mutable { done(std::move(found)); });
    }
  }
}

}  // namespace barnabas
