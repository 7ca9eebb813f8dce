// Runs each request on a thread of its own, so that a caller can wait for several brokers at once
// and abandon a request. Connections are reused.

#pragma once

#include <condition_variable>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include "cli/kafka_tools/framework/problems.h"
#include "client/connection/connection.h"

namespace barnabas::cli::kafka_tools {

template <class Request>
using ResponseTo = Result<client::Received<typename Request::ResponseType>>;

template <class T>
bool has_finished(const std::future<T>& future) {
  return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

// Create it with make_shared: abandoned requests keep it alive.
class RequestRunner : public std::enable_shared_from_this<RequestRunner> {
 public:
  explicit RequestRunner(client::ConnectionSettings settings) : settings_(std::move(settings)) {}

  // Sends `request` in `version`, or in the broker's newest version if that is older.
  template <class Request>
  std::future<ResponseTo<Request>> start(const std::string& endpoint, const Request& request,
                                         int16_t version, client::Deadline deadline) {
    // A request borrows its strings, so the thread gets an encoded copy.
    kafka::MessageWriter out;
    const absl::Status encoded = request.write(out, version);
    std::packaged_task<ResponseTo<Request>()> task(
        [=, this, bytes = std::string(flatten(out.finish()))]() -> ResponseTo<Request> {
          TRY(as_result(encoded));
          Request copy;
          ByteReader in(bytes);
          TRY(as_result(copy.read(in, version)));
          TRY_ASSIGN(Link link, acquire(endpoint, deadline));
          auto response = link->call<typename Request::ResponseType>(copy, deadline, version);
          if (response.ok()) release(endpoint, std::move(link));
          return as_result(std::move(response));
        });
    auto future = task.get_future();
    std::thread([self = shared_from_this(), run = std::move(task)]() mutable {
      run();
      self->notify();
    }).detach();
    return future;
  }

  // Returns early if a request has finished since the last call.
  void wait_until(client::Deadline deadline);

 private:
  using Link = std::unique_ptr<client::Connection>;

  Result<Link> acquire(const std::string& endpoint, client::Deadline deadline);
  void release(const std::string& endpoint, Link link);
  void notify();

  const client::ConnectionSettings settings_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool finished_ = false;
  std::multimap<std::string, Link> idle_;
};

}  // namespace barnabas::cli::kafka_tools
