#include "common/net/resolver.h"

#include <absl/strings/str_cat.h>
#include <pthread.h>

#include <deque>
#include <map>
#include <system_error>
#include <thread>
#include <utility>

#include "common/mutex.h"

namespace barnabas {
namespace {

constexpr int kMaxResolverThreads = 4;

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

struct Resolver::State {
  struct Waiter {
    uint64_t request;
    Executor* executor;
    Done done;
  };

  explicit State(LookUp function) : look_up(std::move(function)) {}

  void work();  // until no name is left
  void respond(const Endpoint& endpoint, const Addresses& found) REQUIRES(mutex);

  const LookUp look_up;
  Mutex mutex;
  // The requests that wait for a running lookup.
  std::map<Endpoint, std::vector<Waiter>> waiting GUARDED_BY(mutex);
  std::map<Endpoint, std::vector<SocketAddress>> last_known GUARDED_BY(mutex);
  uint64_t last_request GUARDED_BY(mutex) = 0;
  std::deque<Endpoint> next GUARDED_BY(mutex);
  int threads GUARDED_BY(mutex) = 0;
};

Resolver::Resolver(LookUp look_up) : state_(std::make_shared<State>(std::move(look_up))) {}

Resolver::~Resolver() {
  MutexLock lock(state_->mutex);
  state_->next.clear();
  for (auto& [endpoint, waiters] : state_->waiting) waiters.clear();
}

uint64_t Resolver::resolve(const Endpoint& endpoint, Executor& executor, Done done) {
  if (auto numeric = numeric_address(endpoint)) {
    executor.post([done = std::move(done), address = *numeric]() mutable {
      done(std::vector<SocketAddress>{address});
    });
    return 0;
  }
  MutexLock lock(state_->mutex);
  const auto known = state_->last_known.find(endpoint);
  const bool is_known = known != state_->last_known.end();
  if (is_known) done = with_fallback(executor, known->second, std::move(done));
  const uint64_t request = ++state_->last_request;
  const auto [place, is_new] = state_->waiting.try_emplace(endpoint);
  place->second.push_back({request, &executor, std::move(done)});
  if (!is_new) return request;
  state_->next.push_back(endpoint);
  if (state_->threads == kMaxResolverThreads) return request;
  try {
    std::thread(&State::work, state_).detach();
    ++state_->threads;
  } catch (const std::system_error& error) {
    if (state_->threads > 0) return request;  // a running thread takes the name next
    state_->next.pop_back();
    const absl::Status failure = absl::ResourceExhaustedError(
        absl::StrCat("cannot start a thread to look up host '", endpoint.host, "': ", error.what(),
                     ". Raise the limit of tasks: ulimit -u, TasksMax or the container's pids"));
    state_->respond(endpoint, is_known ? Addresses(known->second) : Addresses(failure));
  }
  return request;
}

void Resolver::cancel(uint64_t request) {
  MutexLock lock(state_->mutex);
  for (auto& [endpoint, waiters] : state_->waiting) {
    std::erase_if(waiters, [&](const State::Waiter& waiter) { return waiter.request == request; });
  }
}

void Resolver::State::work() {
  ::pthread_setname_np(::pthread_self(), "resolver");
  for (;;) {
    Endpoint endpoint;
    {
      MutexLock lock(mutex);
      if (next.empty()) {
        --threads;
        return;
      }
      endpoint = std::move(next.front());
      next.pop_front();
    }
    const Addresses found = look_up(endpoint);
    MutexLock lock(mutex);
    if (found.ok()) last_known[endpoint] = *found;
    respond(endpoint, found);
  }
}

void Resolver::State::respond(const Endpoint& endpoint, const Addresses& found) {
  const auto answered = waiting.extract(endpoint);
  for (auto& [request, executor, done] : answered.mapped()) {
    executor->post([done = std::move(done), found]() mutable { done(std::move(found)); });
  }
}

}  // namespace barnabas
