#include "common/grpc/grpc_unary.h"

#include <utility>

#include "common/grpc/grpc_stream.h"

namespace barnabas {
namespace {

// An estimate of the memory that a handler holds until it responds.
constexpr size_t kCopiesOfRequest = 3;

class UnaryCall final : public std::enable_shared_from_this<UnaryCall> {
 public:
  UnaryCall(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call, UnaryService service,
            std::string method, Caller caller)
      : queue_(std::move(queue)),
        call_(std::move(call)),
        service_(std::move(service)),
        method_(std::move(method)),
        caller_(std::move(caller)) {}
  ~UnaryCall() {
    if (!answered_) call_->context.TryCancel();
  }

  void begin() {
    if (service_.admit == nullptr) return read();
    call_->usage->begin(GrpcUsage::Stage::kLoggingIn);
    service_.runner->loop().post([self = shared_from_this()] {
      self->service_.admit(self->caller_, [self](GrpcTransport::Admission admission) {
        self->admitted(std::move(admission));
      });
    });
  }

 private:
  std::string user() const { return user_of(caller_.principal.name, caller_.peer.host); }

  void admitted(GrpcTransport::Admission admission) {
    caller_ = std::move(admission.caller);
    if (admission.is_known) call_->usage->logged_in(user());
    admission.reads_request ? read() : received();
  }

  void read() {
    call_->usage->begin(service_.is_stream ? GrpcUsage::Stage::kListening
                                           : GrpcUsage::Stage::kReading);
    queue_->start([self = shared_from_this()](bool ok) { ok ? self->received() : self->no_more(); },
                  [this](void* tag) { call_->stream.Read(&request_, tag); });
  }

  void received() {
    call_->usage->received(request_.Length());
    service_.runner->run(user(), [self = shared_from_this()] { self->handle(); });
  }

  void handle() {
    if (call_->end->has_ended()) return;
    absl::StatusOr<Buffer> request =
        request_.Valid() ? call_->open(std::exchange(request_, {})) : Buffer::own("");
    if (!request.ok()) return answer(request.status());
    call_->usage->hold(request->size() * kCopiesOfRequest);
    (*service_.handler)(caller_, method_, *std::move(request), Answer(shared_from_this()));
  }

  // Answers once; "aborted" if it is dropped.
  class Answer {
   public:
    explicit Answer(std::shared_ptr<UnaryCall> call) : call_(std::move(call)) {}
    Answer(Answer&&) = default;
    Answer& operator=(Answer&&) = delete;
    ~Answer() {
      if (call_ != nullptr) call_->answer(absl::AbortedError("the server sent no response"));
    }
    void operator()(absl::StatusOr<std::string> response) {
      if (call_ != nullptr) std::exchange(call_, nullptr)->answer(std::move(response));
    }

   private:
    std::shared_ptr<UnaryCall> call_;
  };

  // The caller is gone; or, of a stream, has asked all that it wanted to.
  void no_more() {
    if (!service_.is_stream) return;
    answered_ = true;
    queue_->start([self = shared_from_this()](bool) {},
                  [this](void* tag) { call_->stream.Finish(grpc::Status::OK, tag); });
  }

  void answer(absl::StatusOr<std::string> response) {
    call_->usage->hold(response.ok() ? response->size() : 0);
    if (response.ok() && service_.is_stream) {
      queue_->start(
          [self = shared_from_this()](bool ok) {
            if (ok) self->read();
          },
          [&](void* tag) {
            call_->stream.Write(to_byte_buffer({Buffer::own(*std::move(response))}), tag);
          });
      return;
    }
    answered_ = true;
    queue_->start([self = shared_from_this()](bool) {},
                  [&](void* tag) {
                    if (response.ok()) {
                      call_->stream.WriteAndFinish(
                          to_byte_buffer({Buffer::own(*std::move(response))}), {}, grpc::Status::OK,
                          tag);
                    } else {
                      call_->stream.Finish(call_->finish_status(response.status()), tag);
                    }
                  });
  }

  const std::shared_ptr<GrpcQueue> queue_;
  const std::unique_ptr<GrpcCall> call_;
  const UnaryService service_;
  const std::string method_;
  Caller caller_;
  grpc::ByteBuffer request_;
  bool answered_ = false;
};

}  // namespace

void begin_unary_call(std::shared_ptr<GrpcQueue> queue, std::unique_ptr<GrpcCall> call,
                      UnaryService service, std::string method, Caller caller) {
  std::make_shared<UnaryCall>(std::move(queue), std::move(call), std::move(service),
                              std::move(method), std::move(caller))
      ->begin();
}

}  // namespace barnabas
