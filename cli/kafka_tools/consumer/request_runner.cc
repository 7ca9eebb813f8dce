#include "cli/kafka_tools/consumer/request_runner.h"

namespace barnabas::cli::kafka_tools {

absl::StatusOr<RequestRunner::Link> RequestRunner::acquire(const std::string& endpoint,
                                                           client::Deadline deadline) {
  {
    const std::lock_guard lock(mutex_);
    if (auto idle = idle_.extract(endpoint)) return std::move(idle.mapped());
  }
  ASSIGN_OR_RETURN(const Endpoint peer, parse_endpoint(endpoint));
  return client::Connection::open(settings_, peer, deadline);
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
