#include "common/grpc/grpc_queue.h"

#include <pthread.h>

#include <utility>

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#endif

namespace barnabas {
namespace {

// gRPC orders the start of an operation before its completion. It is not instrumented, so
// ThreadSanitizer has to be told.
#ifdef __SANITIZE_THREAD__
void tag_leaves_thread(void* tag) { __tsan_release(tag); }
void tag_has_arrived(void* tag) { __tsan_acquire(tag); }
#else
void tag_leaves_thread(void* /*tag*/) {}
void tag_has_arrived(void* /*tag*/) {}
#endif

}  // namespace

GrpcQueue::GrpcQueue(std::unique_ptr<grpc::CompletionQueue> queue, const std::string& thread_name)
    : queue_(std::move(queue)) {
  thread_ = std::thread([this, thread_name] {
    ::pthread_setname_np(::pthread_self(), thread_name.c_str());
    run();
  });
}

void* GrpcQueue::announce(Completion completion) {
  void* const tag = new Completion(std::move(completion));
  tag_leaves_thread(tag);
  return tag;
}

void GrpcQueue::run() {
  void* tag = nullptr;
  bool ok = false;
  while (queue_->Next(&tag, &ok)) {
    tag_has_arrived(tag);
    const std::unique_ptr<Completion> completion(static_cast<Completion*>(tag));
    (*completion)(ok);
  }
}

void GrpcQueue::refuse() {
  const WriterLock lock(mutex_);
  shut_ = true;
}

void GrpcQueue::shut() {
  if (!thread_.joinable()) return;
  refuse();
  queue_->Shutdown();
  thread_.join();
}

}  // namespace barnabas
