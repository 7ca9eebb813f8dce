// A completion queue of gRPC with the one thread that empties it.
//
// Operations are started through start(), which refuses after shut(): starting one on a queue that
// is shut down would abort the process, and links may still try while everything is going down.

#pragma once

#include <absl/functional/any_invocable.h>
#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>
#include <thread>

#include "common/shared_mutex.h"

namespace barnabas {

class GrpcQueue {
 public:
  // Runs on the queue's thread when the operation completes. It must only pass the result on.
  using Completion = absl::AnyInvocable<void(bool ok)>;

  GrpcQueue(std::unique_ptr<grpc::CompletionQueue> queue, const std::string& thread_name);
  ~GrpcQueue() { shut(); }

  grpc::CompletionQueue* get() { return queue_.get(); }

  // Calls `operation(tag)` unless the queue is shut (or about to be); then returns false.
  template <class Operation>
  bool start(Completion completion, Operation operation) {
    const ReaderLock lock(mutex_);
    if (shut_) return false;
    operation(announce(std::move(completion)));
    return true;
  }

  // A tag for one completion that gRPC delivers without a started operation. If the call never
  // begins, gRPC drops the tag, and its owner must call forget().
  static void* announce(Completion completion);
  static void forget(void* tag) { delete static_cast<Completion*>(tag); }

  // No operation starts after this. Those under way must be ended by their owners.
  void refuse();
  // Waits for the operations under way and joins the thread. Idempotent.
  void shut();

 private:
  void run();

  const std::unique_ptr<grpc::CompletionQueue> queue_;
  SharedMutex mutex_;
  bool shut_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace barnabas
