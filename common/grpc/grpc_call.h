// One incoming call, from its arrival until it ends.
//
// The call reports its end, by the server's response or the client's cancellation, as soon as gRPC
// knows it. A handler with nothing to send has no other way to learn that.

#pragma once

#include <absl/status/status.h>
#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "common/grpc/grpc_inflate.h"
#include "common/grpc/grpc_peers.h"
#include "common/grpc/grpc_queue.h"
#include "common/mutex.h"

namespace barnabas {

// Outlives the call.
class GrpcCallEnd {
 public:
  // `then` runs once, on the queue's thread or here and now.
  void when_over(std::function<void()> then) {
    {
      MutexLock lock(mutex_);
      if (!over_) {
        then_ = std::move(then);
        return;
      }
    }
    then();
  }
  bool has_ended() {
    const MutexLock lock(mutex_);
    return over_;
  }
  void is_over() {
    std::function<void()> then;
    {
      MutexLock lock(mutex_);
      over_ = true;
      then = std::exchange(then_, nullptr);
    }
    if (then != nullptr) then();
  }

 private:
  Mutex mutex_;
  bool over_ GUARDED_BY(mutex_) = false;
  std::function<void()> then_ GUARDED_BY(mutex_);
};

struct GrpcCall {
  GrpcCall() : tag_(GrpcQueue::announce([end = end](bool) { end->is_over(); })) {
    context.AsyncNotifyWhenDone(tag_);
  }
  // gRPC reports no completion for a call that never arrived.
  ~GrpcCall() {
    if (!began_) GrpcQueue::forget(tag_);
  }
  GrpcCall(const GrpcCall&) = delete;
  GrpcCall& operator=(const GrpcCall&) = delete;
  void begun() { began_ = true; }
  // The status to finish with. The payloads of `status` are added as trailing metadata.
  grpc::Status finish_status(const absl::Status& status) {
    status.ForEachPayload([this](absl::string_view key, const absl::Cord& value) {
      context.AddTrailingMetadata(std::string(key), std::string(value));
    });
    return {static_cast<grpc::StatusCode>(status.code()), std::string(status.message())};
  }

  // The request that Read() has filled in, inflated. For an unauthenticated caller, the size limit
  // also applies after inflating.
  absl::StatusOr<Buffer> open(grpc::ByteBuffer request) {
    return inflate_message(std::move(request),
                           usage->is_stranger() ? GrpcPeers::kMaxStrangerBytes : max_message_bytes);
  }

  // Both are set when the call has come in.
  std::optional<GrpcUsage> usage;
  size_t max_message_bytes = 0;
  const std::shared_ptr<GrpcCallEnd> end = std::make_shared<GrpcCallEnd>();
  grpc::GenericServerContext context;
  grpc::GenericServerAsyncReaderWriter stream{&context};

 private:
  void* const tag_;
  bool began_ = false;
};

}  // namespace barnabas
