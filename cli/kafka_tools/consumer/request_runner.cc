#include "cli/kafka_tools/consumer/request_runner.h"

namespace barnabas::cli::kafka_tools {

Result<RequestRunner::Link> RequestRunner::acquire(const std::string& endpoint,
                                                   client::Deadline deadline) {
  {
    const std::lock_guard lock(mutex_);
    if (auto idle = idle_.extract(endpoint)) return std::move(idle.mapped());
  }
  TRY_ASSIGN(const Endpoint peer, as_result(parse_endpoint(endpoint)));
  return as_result(client::Connection::open(settings_, peer, deadline));
}

void RequestRunner::release(const std::string& endpoint, Link link) {
  const std::lock_guard lock(mutex_);
  idle_.emplace(endpoint, std::move(link));
}

void RequestRunner::notify() {
  const std::lock_guard lock(mutex_);
  finished_ = true;
  changed_.notify_all();
}

void RequestRunner::wait_until(client::Deadline deadline) {
  std::unique_lock lock(mutex_);
  changed_.wait_until(lock, deadline, [this] { return finished_; });
  finished_ = false;
}

}  // namespace barnabas::cli::kafka_tools
