#include "broker/partition/file_worker.h"

#include <utility>

namespace barnabas::partition {

void FileWorker::run(Job job) {
  if (jobs_++ == 0) began_ = loop_.now();
  auto then = std::make_shared<Task>();
  Task work = [gate = gate_, job = std::move(job), then]() mutable {
    MutexLock lock(gate->mutex);
    if (!gate->closed) *then = job();
  };
  Task report = tasks_.on_loop([this, then] {
    --jobs_;
    began_ = loop_.now();
    (*then)();
  });
  if (thread_ == nullptr) {
    work();
    return report();
  }
  // Two tasks, because a simulated thread waits for its disk between tasks.
  thread_->post(std::move(work));
  thread_->post(std::move(report));
}

void FileWorker::stop() {
  abandon();
  MutexLock lock(gate_->mutex);
}

void FileWorker::abandon() {
  tasks_.close();
  gate_->closed = true;
}

}  // namespace barnabas::partition
