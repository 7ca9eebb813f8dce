#include "common/process/service_manager.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <condition_variable>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <vector>

#include "common/net/event_loop.h"
#include "common/net/socket_address.h"
#include "common/sim/simulation.h"

namespace barnabas {
namespace {

// The manager's end of the socket.
class Manager {
 public:
  explicit Manager(bool abstract) : socket_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    // Not under TEST_TMPDIR: a socket's name holds 107 characters only.
    // Not by pid: tests in Bazel's sandboxes have the same one.
    const std::string path = (abstract ? "@barnabas-" : "/tmp/barnabas-notify-") +
                             std::to_string(std::random_device()());
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    if (abstract) {
      address.sun_path[0] = '\0';
    } else {
      ::unlink(path.c_str());
    }
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
    EXPECT_EQ(::bind(socket_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    ::setenv("NOTIFY_SOCKET", path.c_str(), 1);
    if (!abstract) file_ = path;
  }
  ~Manager() {
    if (!file_.empty()) ::unlink(file_.c_str());
    ::unsetenv("NOTIFY_SOCKET");
    ::unsetenv("WATCHDOG_USEC");
    ::unsetenv("WATCHDOG_PID");
  }
  // The next message; "" if none comes in time.
  std::string hear(int milliseconds = 20'000) {
    pollfd wait{socket_.get(), POLLIN, 0};
    if (::poll(&wait, 1, milliseconds) != 1) return "";
    char bytes[256];
    const ssize_t got = ::recv(socket_.get(), bytes, sizeof bytes, 0);
    return {bytes, static_cast<size_t>(got)};
  }

 private:
  Fd socket_;
  std::string file_;
};

TEST(ServiceManager, HearsWhatItIsTold) {
  for (const bool abstract : {false, true}) {
    Manager manager(abstract);
    tell_service_manager("READY=1\nSTATUS=serving");
    EXPECT_EQ(manager.hear(), "READY=1\nSTATUS=serving");
  }
}

// The watchdog speaks for months: a descriptor lost each time would end the process.
TEST(ServiceManager, WhereThereIsNoneNoDescriptorStaysOpen) {
  const auto next_descriptor = [] { return Fd(::dup(STDERR_FILENO)).get(); };
  const int before = next_descriptor();
  // The last is more than an address holds.
  for (const std::string& name : {std::string(), std::string("/nowhere"), std::string(500, 'x')}) {
    ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
    tell_service_manager("READY=1");
    EXPECT_EQ(next_descriptor(), before) << name;
  }
  ::unsetenv("NOTIFY_SOCKET");
}

TEST(ServiceManager, OnlyAPermanentFailureGetsTheExitCodeThatTheUnitNames) {
  const absl::Status wrong = absl::InvalidArgumentError("no such key");
  EXPECT_EQ(exit_code_of_failed_start(wrong), 1);
  for (const char* unusable : {"0", "256", "x"}) {
    ::setenv("BARNABAS_NO_RESTART_EXIT_CODE", unusable, 1);
    EXPECT_EQ(exit_code_of_failed_start(wrong), 1);
  }
  ::setenv("BARNABAS_NO_RESTART_EXIT_CODE", "78", 1);
  EXPECT_EQ(exit_code_of_failed_start(wrong), 78);
  EXPECT_EQ(exit_code_of_failed_start(absl::AlreadyExistsError("the port is in use")), 1);
  EXPECT_EQ(exit_code_of_failed_start(absl::NotFoundError("no such host")), 1);
  ::unsetenv("BARNABAS_NO_RESTART_EXIT_CODE");
}

TEST(ServiceManager, TheStartIsExtendedUntilTheRecoveryEndsOrReachesItsLimit) {
  Manager manager(true);
  Simulation simulation(1);
  SimExecutor& loop = simulation.start_node("main");
  std::string progress = "partition 1 of 2";
  StartExtension ending(loop, [&] { return progress; });
  simulation.run_for(std::chrono::milliseconds(1500));
  EXPECT_EQ(manager.hear(0), "EXTEND_TIMEOUT_USEC=600000000\nSTATUS=partition 1 of 2");
  progress.clear();
  simulation.run_for(std::chrono::seconds(5));
  EXPECT_EQ(manager.hear(0), "STATUS=");
  EXPECT_EQ(manager.hear(0), "");

  StartExtension hanging(loop, [] { return "partition 1 of 2"; });
  simulation.run_for(StartExtension::kLongestRecovery + std::chrono::minutes(1));
  while (!manager.hear(0).empty()) {
  }
  simulation.run_for(std::chrono::minutes(1));
  EXPECT_EQ(manager.hear(0), "");

  StartExtension stopping(loop, [] { return "partition 1 of 2"; });
  stopping.cancel();
  simulation.run_for(std::chrono::seconds(5));
  EXPECT_EQ(manager.hear(0), "");
}

TEST(ServiceManager, TheWatchdogIsForTheProcessThatIsNamed) {
  EXPECT_EQ(watchdog_interval(), std::nullopt);
  ::setenv("WATCHDOG_USEC", "30000000", 1);
  EXPECT_EQ(watchdog_interval(), std::chrono::seconds(30));
  ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
  EXPECT_EQ(watchdog_interval(), std::chrono::seconds(30));
  ::setenv("WATCHDOG_PID", "1", 1);
  EXPECT_EQ(watchdog_interval(), std::nullopt);
  ::unsetenv("WATCHDOG_USEC");
  ::unsetenv("WATCHDOG_PID");
}

TEST(ServiceManager, TheWatchdogIsFedWhileAllLoopsTurnAndNotWhenOneHangs) {
  Manager manager(true);
  ::setenv("WATCHDOG_USEC", "20000", 1);
  LoopThread second("second");
  LoopThread first("first");
  std::unique_ptr<Watchdog> dog;
  first.loop().post([&] {
    dog = std::make_unique<Watchdog>(std::vector<Executor*>{&first.loop(), &second.loop()});
  });
  for (int i = 0; i < 3; ++i) EXPECT_EQ(manager.hear(), "WATCHDOG=1");

  std::mutex mutex;
  std::condition_variable moved;
  bool hangs = false, goes_on = false;
  second.loop().post([&] {
    std::unique_lock lock(mutex);
    hangs = true;
    moved.notify_all();
    moved.wait(lock, [&] { return goes_on; });
  });
  {
    std::unique_lock lock(mutex);
    moved.wait(lock, [&] { return hangs; });
  }
  // What was said before the loop hung, and then silence.
  while (!manager.hear(200).empty()) {
  }
  {
    const std::lock_guard lock(mutex);
    goes_on = true;
    moved.notify_all();
  }
  EXPECT_EQ(manager.hear(), "WATCHDOG=1");
  first.stop();
}

// In virtual time, so that what comes is counted exactly.
TEST(ServiceManager, TheWatchdogSpeaksTwiceInEachIntervalUntilItIsGone) {
  Manager manager(true);
  ::setenv("WATCHDOG_USEC", "10000000", 1);
  Simulation simulation(1);
  SimExecutor& first = simulation.start_node("first");
  SimExecutor& second = simulation.start_node("second");
  auto dog = std::make_unique<Watchdog>(std::vector<Executor*>{&first, &second});
  const auto heard = [&] {
    int count = 0;
    while (manager.hear(0) == "WATCHDOG=1") ++count;
    return count;
  };
  // In steps: a socket that nobody reads keeps ten messages only.
  int count = 0;
  for (int i = 0; i < 10; ++i) {
    simulation.run_for(std::chrono::milliseconds(10'050));
    count += heard();
  }
  EXPECT_EQ(count, 20);
  // In the middle of a round, which ends without a word.
  simulation.pause("second");
  simulation.run_for(std::chrono::seconds(6));
  dog = nullptr;
  simulation.resume("second");
  simulation.run_for(std::chrono::minutes(1));
  EXPECT_EQ(heard(), 0);
}

}  // namespace
}  // namespace barnabas
