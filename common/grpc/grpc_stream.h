// One bidirectional gRPC stream, seen as a link. This is the part that client and server share.
// Opening and closing are in GrpcClientStream and GrpcServerStream.
//
//   beginning --begun()--> open --close(), all written--> ending --> over
//        \___________________\_________ failure ____________/
//
// Everything but post_completion() runs on the link's loop. One read and one write are under way
// at most; the next read starts when what was read has been delivered, which is the back pressure.
// A write begins when the loop's turn is over, and takes all small frames that wait
// (grpc_bundle.h). Every operation under way holds a share in its stream, so a stream dies with its
// last operation.

#pragma once

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "common/grpc/grpc_link.h"
#include "common/grpc/grpc_queue.h"
#include "common/timer.h"
#include "common/transport.h"

namespace barnabas {

// A header of both ends. Earlier releases ignore it, and so get no frame that they do not know.
inline constexpr char kNodeLoginKey[] = "barnabas-node-login";

grpc::ByteBuffer to_byte_buffer(BufferChain chain);
Buffer to_buffer(grpc::ByteBuffer bytes);

class GrpcStream : public std::enable_shared_from_this<GrpcStream> {
 public:
  GrpcStream(std::shared_ptr<GrpcQueue> queue, const GrpcOptions& options, Executor& loop)
      : queue_(std::move(queue)), options_(options), loop_(loop) {}
  virtual ~GrpcStream() = default;

  void listen_to(LinkSink& sink);
  bool send(BufferChain chain);
  void mute(bool muted);
  void close();
  // The link was destroyed: stops all events, and notifies the peer.
  void abandon();
  // Thread-safe: ends all operations that are under way.
  virtual void cancel() = 0;
  // For an accepted stream: whether the limits for unauthenticated callers apply.
  virtual void await_login(bool /*awaits*/) {}
  const Principal& principal() const { return principal_; }
  bool peer_uses_logins() const { return peer_uses_logins_; }

 protected:
  enum class State { kBeginning, kOpen, kEnding, kOver };

  // Starts `operation(tag)`; `then(ok)` runs on the loop when it is over, also when it could not
  // be started because the transport is going down.
  void start(std::function<void(void*)> operation, std::function<void(bool)> then);
  void begun();      // frames may flow
  void read_next();  // if there is room and nothing is being read
  void over(Close why);
  // The peer takes several frames in one message. Before begun().
  void bundle() { bundles_ = true; }
  void note_logins(const std::multimap<grpc::string_ref, grpc::string_ref>& headers) {
    peer_uses_logins_ = options_.nodes_log_in && headers.count(kNodeLoginKey) > 0;
  }
  void set_principal(Principal principal) { principal_ = std::move(principal); }
  // Asked for each message, in either direction. The stream ends once the result is true.
  void end_when(std::function<bool()> is_revoked) { is_revoked_ = std::move(is_revoked); }
  bool is_over() const { return state_ == State::kOver; }
  bool closing() const { return closing_; }
  bool writing() const { return writing_; }
  const GrpcOptions& options() const { return options_; }
  Executor& loop() { return loop_; }
  LinkSink* sink() { return sink_; }

  // An accepted stream is open to its user from the start: what is sent and closed before begun()
  // is still written. A dialled one may never begin, so close() ends the attempt.
  virtual bool accepted() const = 0;
  virtual void start_read(grpc::ByteBuffer* into, void* tag) = 0;
  virtual void start_write(const grpc::ByteBuffer& bytes, void* tag) = 0;
  // All is written after close().
  virtual void end_gracefully() = 0;
  // The stream has ended or failed: nothing more to read, and no write is under way.
  virtual void ended() = 0;

 private:
  void read_done(bool ok);
  void deliver();
  void write_soon();
  void write_next();
  void write_done(bool ok);
  grpc::ByteBuffer next_message();
  void fail();

  const std::shared_ptr<GrpcQueue> queue_;
  const GrpcOptions options_;
  Executor& loop_;
  LinkSink* sink_ = nullptr;
  State state_ = State::kBeginning;
  bool closing_ = false;
  bool failed_ = false;
  bool ended_called_ = false;
  Timer close_timer_{loop_};

  grpc::ByteBuffer incoming_;
  bool reading_ = false;
  bool muted_ = false;
  bool delivery_posted_ = false;
  std::deque<Buffer> inbox_;

  // A small frame that will go into a bundle, or the whole message of a large frame.
  struct Outgoing {
    std::string small;
    grpc::ByteBuffer large;
    size_t size;
    bool looks_like_bundle;
    bool is_small() const { return size <= kSmallFrame; }
  };
  static constexpr size_t kSmallFrame = 4096;  // up to here a copy costs less than an owner
  std::deque<Outgoing> queued_;
  size_t queued_bytes_ = 0;
  bool bundles_ = false;
  bool write_posted_ = false;
  bool writing_ = false;
  grpc::ByteBuffer outgoing_;   // being written
  size_t outgoing_frames_ = 0;  // of queued_
  bool over_limit_ = false;
  bool refused_ = false;  // a frame was too large: none may arrive that was sent after it
  bool graceful_end_started_ = false;
  Principal principal_;
  bool peer_uses_logins_ = false;
  std::function<bool()> is_revoked_;
};

// The Link that users hold.
class GrpcLink final : public Link {
 public:
  GrpcLink(std::shared_ptr<GrpcStream> stream, Endpoint local, Endpoint peer)
      : stream_(std::move(stream)), local_(std::move(local)), peer_(std::move(peer)) {}
  ~GrpcLink() override { stream_->abandon(); }
  void start(LinkSink& sink) override { stream_->listen_to(sink); }
  bool send(BufferChain frame) override { return stream_->send(std::move(frame)); }
  void mute(bool muted) override { stream_->mute(muted); }
  void limit_frames(size_t bytes) override { stream_->await_login(bytes != SIZE_MAX); }
  void close() override { stream_->close(); }
  Endpoint local() const override { return local_; }
  Endpoint peer() const override { return peer_; }
  Principal principal() const override { return stream_->principal(); }
  bool peer_uses_logins() const override { return stream_->peer_uses_logins(); }

 private:
  const std::shared_ptr<GrpcStream> stream_;
  const Endpoint local_, peer_;
};

}  // namespace barnabas
