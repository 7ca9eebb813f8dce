#include "client/kafka_cluster_check.h"

#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <functional>
#include <future>
#include <map>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/connection/addresses.h"
#include "client/connection/connection.h"
#include "common/mutex.h"

namespace barnabas::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr milliseconds kProbeLimit{10'000};
constexpr milliseconds kProbeLifetime{2000};
// How long the start waits for the probes of the bootstrap addresses, and then of the brokers.
constexpr milliseconds kFirstProbesWait{300};
// librdkafka holds a lock while it connects. After this wait it is told to try again.
constexpr milliseconds kConnectWait{50};

struct Probe {
  absl::Status status;
  std::vector<std::string> brokers;  // as the node advertises them
  Deadline ended;
};

Probe probe_address(const ConnectionSettings& settings, const std::string& address) {
  const Deadline deadline = steady_clock::now() + kProbeLimit;
  const auto endpoint = parse_endpoint(address);
  const auto link =
      endpoint.ok() ? Connection::open(settings, *endpoint, deadline) : endpoint.status();
  Probe probe;
  probe.status = link.status();
  if (link.ok()) {
    for (const Endpoint& broker : (*link)->advertised()) probe.brokers.push_back(to_string(broker));
  }
  probe.ended = steady_clock::now();
  return probe;
}

class Probes {
 public:
  static Probes& of_process() {
    static auto* const probes = new Probes;
    return *probes;
  }

  void reset(const ConnectionSettings& settings) {
    const MutexLock lock(mutex_);
    if (settings.cluster != settings_.cluster) by_address_.clear();
    settings_ = settings;
  }

  // Starts one unless there is a recent one.
  std::shared_future<Probe> of(const std::string& address) {
    const MutexLock lock(mutex_);
    std::shared_future<Probe>& probe = by_address_[address];
    const bool is_over =
        probe.valid() && probe.wait_for(milliseconds(0)) == std::future_status::ready;
    if (!probe.valid() || (is_over && steady_clock::now() - probe.get().ended > kProbeLifetime)) {
      std::packaged_task<Probe()> task(std::bind_front(probe_address, settings_, address));
      probe = task.get_future();
      std::thread(std::move(task)).detach();
    }
    return probe;
  }

  void forget(const std::string& address) {
    const MutexLock lock(mutex_);
    by_address_.erase(address);
  }

 private:
  Mutex mutex_;
  ConnectionSettings settings_ GUARDED_BY(mutex_);
  std::map<std::string, std::shared_future<Probe>> by_address_ GUARDED_BY(mutex_);
};

// After another failure, librdkafka connects and meets it too, and then reports it in its own way.
int connect_if_same_cluster(int socket, const sockaddr* to, int size, const char* address,
                            void* /*opaque*/) {
  const std::shared_future<Probe> probe = Probes::of_process().of(address);
  if (probe.wait_for(kConnectWait) != std::future_status::ready) return ETIMEDOUT;
  const absl::Status& status = probe.get().status;
  if (!rule_out_other_cluster(status, "").has_value()) return EPERM;
  if (!status.ok()) Probes::of_process().forget(address);
  if (absl::IsDeadlineExceeded(status)) return ETIMEDOUT;
  return ::connect(socket, to, static_cast<socklen_t>(size)) == 0 || errno == EINPROGRESS ? 0
                                                                                          : errno;
}

}  // namespace

Result<void> check_cluster_of_brokers(const ConnectionSettings& settings, rd_kafka_conf_t* conf) {
  Probes& probes = Probes::of_process();
  probes.reset(for_checks(settings));
  rd_kafka_conf_set_connect_cb(conf, connect_if_same_cluster);
  std::vector<std::string> addresses = split_addresses(settings.bootstrap);
  for (int round = 0; round < 2; ++round) {
    std::vector<std::shared_future<Probe>> started;
    for (const std::string& address : std::exchange(addresses, {})) {
      started.push_back(probes.of(address));
    }
    const Deadline until = steady_clock::now() + kFirstProbesWait;
    for (const std::shared_future<Probe>& probe : started) {
      if (probe.wait_until(until) != std::future_status::ready) continue;
      TRY(rule_out_other_cluster(probe.get().status, "connect to the brokers"));
      if (addresses.empty()) addresses = probe.get().brokers;
    }
  }
  return {};
}

}  // namespace barnabas::client
