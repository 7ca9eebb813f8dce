#include "common/grpc/grpc_watch.h"

#include <utility>

#include "common/grpc/grpc_stream.h"

namespace barnabas {

void GrpcWatch::begin(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call,
                      Caller caller, FairRunner& runner,
                      std::shared_ptr<GrpcTransport::Watch> handler) {
  const std::shared_ptr<GrpcCallEnd> end = call->end;
  const std::shared_ptr<GrpcWatch> watch(
      new GrpcWatch(std::move(queue), std::move(call), std::move(caller)));
  watch->read(runner, std::move(handler));
  end->when_over([weak = std::weak_ptr(watch)] {
    if (const auto watch = weak.lock()) watch->client_left();
  });
}

GrpcWatch::~GrpcWatch() {
  const MutexLock lock(mutex_);
  if (call_ != nullptr && !finished_) call_->context.TryCancel();
}

void GrpcWatch::read(FairRunner& runner, std::shared_ptr<GrpcTransport::Watch> handler) {
  const MutexLock lock(mutex_);
  call_->usage->begin(GrpcUsage::Stage::kReading);
  busy_ = queue_->start(
      [self = shared_from_this(), runner = runner.shared_from_this(), call = call_.get(),
       handler = std::move(handler)](bool ok) {
        grpc::ByteBuffer bytes = std::exchange(self->request_, {});
        call->usage->received(bytes.Length());
        self->done(ok);
        if (!ok) return;
        runner->run(self->caller().peer.host, [self, handler, bytes] {
          // A watch request is small, and this caller is not authenticated yet.
          absl::StatusOr<Buffer> request = inflate_message(bytes, GrpcPeers::kMaxStrangerBytes);
          if (request.ok() && request->size() > GrpcPeers::kMaxStrangerBytes) {
            request = absl::ResourceExhaustedError("the request is too large");
          }
          request.ok() ? (*handler)(*std::move(request), self) : self->end(request.status());
        });
      },
      [this](void* tag) NO_THREAD_SAFETY_ANALYSIS { call_->stream.Read(&request_, tag); });
}

void GrpcWatch::tell(std::string state) {
  const MutexLock lock(mutex_);
  if (gone_ || end_.has_value()) return;
  news_ = std::move(state);
  write_next();
}

void GrpcWatch::end(absl::Status status) {
  const MutexLock lock(mutex_);
  if (gone_ || end_.has_value()) return;
  end_ = std::move(status);
  write_next();
}

bool GrpcWatch::is_gone() const {
  const MutexLock lock(mutex_);
  return gone_;
}

bool GrpcWatch::has_unsent() const {
  const MutexLock lock(mutex_);
  return news_.has_value();
}

void GrpcWatch::write_next() {
  if (busy_ || gone_) return;
  const auto completion = [self = shared_from_this()](bool ok) { self->done(ok); };
  if (news_.has_value()) {
    const grpc::ByteBuffer bytes =
        to_byte_buffer({Buffer::own(*std::exchange(news_, std::nullopt))});
    call_->usage->hold(bytes.Length());
    busy_ = queue_->start(
        completion, [&](void* tag) NO_THREAD_SAFETY_ANALYSIS { call_->stream.Write(bytes, tag); });
  } else if (end_.has_value() && !finished_) {
    finished_ = true;
    const grpc::Status status = call_->finish_status(*end_);
    busy_ = queue_->start(completion, [&](void* tag) NO_THREAD_SAFETY_ANALYSIS {
      call_->stream.Finish(status, tag);
    });
  }
}

void GrpcWatch::done(bool ok) {
  const MutexLock lock(mutex_);
  busy_ = false;
  gone_ = gone_ || !ok || finished_;
  if (gone_) return release();
  call_->usage->hold(0);
  write_next();
}

void GrpcWatch::client_left() {
  const MutexLock lock(mutex_);
  gone_ = true;
  if (!busy_) release();
}

void GrpcWatch::release() {
  if (call_ != nullptr && !finished_) call_->context.TryCancel();
  call_.reset();
}

}  // namespace barnabas
