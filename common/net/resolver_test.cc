#include "common/net/resolver.h"

#include <absl/synchronization/blocking_counter.h>
#include <absl/synchronization/notification.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "common/net/event_loop.h"

namespace barnabas {
namespace {

TEST(Resolver, OtherNamesDoNotWaitBehindOneThatTakesLong) {
  absl::Notification answered;
  std::atomic<int> slow_lookups = 0;
  Resolver resolver([&](const Endpoint& endpoint) -> Resolver::Addresses {
    if (endpoint.host == "slow") {
      ++slow_lookups;
      answered.WaitForNotification();
    }
    return std::vector<SocketAddress>{*numeric_address({"127.0.0.1", endpoint.port})};
  });
  LoopThread loop("asks");
  absl::BlockingCounter fast(20);
  std::atomic<int> slow = 0;
  for (int i = 0; i < 10; ++i) {
    resolver.resolve({"slow", 1}, loop.loop(),
                     [&](const Resolver::Addresses& found) { slow += found.ok() ? 1 : 0; });
  }
  for (int i = 0; i < 20; ++i) {
    resolver.resolve({"fast" + std::to_string(i), 1}, loop.loop(),
                     [&](const Resolver::Addresses& found) {
                       EXPECT_TRUE(found.ok());
                       fast.DecrementCount();
                     });
  }
  fast.Wait();
  EXPECT_EQ(slow, 0);
  answered.Notify();
  absl::Notification again;
  resolver.resolve({"slow", 1}, loop.loop(), [&](const Resolver::Addresses&) { again.Notify(); });
  EXPECT_TRUE(again.WaitForNotificationWithTimeout(absl::Seconds(30)));
  EXPECT_EQ(slow, 10) << "each has its answer";
  EXPECT_LE(slow_lookups, 2);
}

TEST(Resolver, AKnownNameYieldsItsLastAddressesWhileDnsHangs) {
  EventLoop loop;
  const auto recovered = std::make_shared<absl::Notification>();
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  Resolver resolver([=](const Endpoint&) -> Resolver::Addresses {
    if (++*lookups > 1) recovered->WaitForNotification();
    return std::vector<SocketAddress>{*numeric_address({"127.0.0.7", 1})};
  });
  for (int i = 0; i < 2; ++i) {
    std::string host;
    resolver.resolve({"name", 1}, loop, [&](const Resolver::Addresses& found) {
      host = found->at(0).endpoint().host;
    });
    loop.run_until([&] { return !host.empty(); }, loop.now() + std::chrono::seconds(30));
    EXPECT_EQ(host, "127.0.0.7");
  }
  recovered->Notify();
}

// While it lives, no thread can start, because no stack fits into the address space. A limit of
// tasks would not apply to root.
class NoNewThreads {
 public:
  NoNewThreads() {
    ::pthread_getattr_default_np(&before_);
    pthread_attr_t huge;
    ::pthread_attr_init(&huge);
    ::pthread_attr_setstacksize(&huge, size_t{1} << 60);
    ::pthread_setattr_default_np(&huge);
    ::pthread_attr_destroy(&huge);
  }
  ~NoNewThreads() {
    ::pthread_setattr_default_np(&before_);
    ::pthread_attr_destroy(&before_);
  }
  NoNewThreads(const NoNewThreads&) = delete;
  NoNewThreads& operator=(const NoNewThreads&) = delete;

 private:
  pthread_attr_t before_{};
};

TEST(Resolver, WithoutAThreadOnlyNewNamesFail) {
  EventLoop loop;
  Resolver resolver([](const Endpoint&) -> Resolver::Addresses {
    return std::vector<SocketAddress>{*numeric_address({"127.0.0.7", 1})};
  });
  const auto resolve = [&](const std::string& host) {
    std::optional<absl::StatusCode> code;
    resolver.resolve({host, 1}, loop,
                     [&](const Resolver::Addresses& found) { code = found.status().code(); });
    loop.run_until([&] { return code.has_value(); }, loop.now() + std::chrono::seconds(30));
    return code;
  };
  {
    const NoNewThreads limit;
    EXPECT_EQ(resolve("name"), absl::StatusCode::kResourceExhausted);
  }
  EXPECT_EQ(resolve("name"), absl::StatusCode::kOk);
  const NoNewThreads limit;
  EXPECT_EQ(resolve("name"), absl::StatusCode::kOk);
}

TEST(Resolver, ItsEndDoesNotWaitForDns) {
  struct Dns {
    absl::Notification asked, responds, is_unused;
  };
  const auto dns = std::make_shared<Dns>();
  EventLoop loop;
  bool has_result = false;
  {
    std::shared_ptr<void> use(nullptr, [dns](void*) { dns->is_unused.Notify(); });
    Resolver resolver([dns, use](const Endpoint&) -> Resolver::Addresses {
      dns->asked.Notify();
      dns->responds.WaitForNotificationWithTimeout(absl::Seconds(30));
      return absl::NotFoundError("gone");
    });
    resolver.resolve({"gone", 1}, loop, [&](const Resolver::Addresses&) { has_result = true; });
    dns->asked.WaitForNotification();
  }
  EXPECT_FALSE(dns->is_unused.HasBeenNotified());
  dns->responds.Notify();
  dns->is_unused.WaitForNotification();
  loop.post([&] { loop.stop(); });
  loop.run();
  EXPECT_FALSE(has_result);
}

}  // namespace
}  // namespace barnabas
