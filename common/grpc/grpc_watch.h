// A call with one request and a response for each change, until either side ends it:
//
//   reading --request--> told --end()--> finishing --> over
//       \__________ the client has left ____________/
//
// One operation is under way at most. A call that is over is freed at once, even if its watcher is
// still held: gRPC cannot shut a server down while it has calls.

#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/grpc/grpc_call.h"
#include "common/grpc/grpc_link.h"
#include "common/grpc/grpc_queue.h"
#include "common/limits/fair_runner.h"
#include "common/mutex.h"

namespace barnabas {

class GrpcWatch final : public GrpcTransport::Watcher,
                        public std::enable_shared_from_this<GrpcWatch> {
 public:
  static void begin(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call, Caller caller,
                    FairRunner& runner, std::shared_ptr<GrpcTransport::Watch> handler);
  ~GrpcWatch() override;

  void tell(std::string state) override;
  void end(absl::Status status) override;
  bool is_gone() const override;
  bool has_unsent() const override;
  const Caller& caller() const override { return caller_; }

 private:
  GrpcWatch(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call, Caller caller)
      : queue_(std::move(queue)), caller_(std::move(caller)), call_(std::move(call)) {}

  void read(FairRunner& runner, std::shared_ptr<GrpcTransport::Watch> handler);
  // Starts the next operation, unless one is in flight.
  void write_next() REQUIRES(mutex_);
  void done(bool ok);
  void client_left();
  void release() REQUIRES(mutex_);

  const std::shared_ptr<GrpcQueue> queue_;
  const Caller caller_;
  mutable Mutex mutex_;
  std::unique_ptr<GrpcCall> call_ GUARDED_BY(mutex_);  // nullptr: over
  grpc::ByteBuffer request_;
  bool busy_ GUARDED_BY(mutex_) = false;
  bool gone_ GUARDED_BY(mutex_) = false;
  bool finished_ GUARDED_BY(mutex_) = false;
  std::optional<std::string> news_ GUARDED_BY(mutex_);
  std::optional<absl::Status> end_ GUARDED_BY(mutex_);
};

}  // namespace barnabas
