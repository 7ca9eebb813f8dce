#include "common/grpc/resolving_link.h"

#include <glog/logging.h>

#include <utility>

#include "common/log_limit.h"

namespace barnabas {

ResolvingLink::ResolvingLink(Resolver& resolver, Endpoint to, Executor& loop, LinkSink& sink,
                             size_t max_queued_bytes, Dial dial)
    : resolver_(resolver),
      to_(std::move(to)),
      loop_(loop),
      sink_(sink),
      max_queued_bytes_(max_queued_bytes),
      dial_(std::move(dial)) {
  request_ = resolver_.resolve(to_, loop_, tasks_.guard([this](const Resolver::Addresses& found) {
    if (!closed_) resolved(found);
  }));
}

ResolvingLink::~ResolvingLink() { resolver_.cancel(request_); }

void ResolvingLink::resolved(const Resolver::Addresses& found) {
  if (!found.ok()) {
    static LogLimit limit(std::chrono::seconds(10));
    LOG_IF(WARNING, limit.admit(loop_.now()).has_value()) << found.status().message();
    closed_ = true;
    return sink_.closed(Close::kTimeout);
  }
  link_ = dial_(*found);
  link_->mute(muted_);
  for (BufferChain& frame : std::exchange(queued_, {})) link_->send(std::move(frame));
}

bool ResolvingLink::send(BufferChain frame) {
  if (link_ != nullptr) return link_->send(std::move(frame));
  if (closed_) return true;
  // A borrowed piece is valid only during this call.
  for (Buffer& piece : frame) piece = Buffer::copy(piece.view());
  queued_bytes_ += total_size(frame);
  queued_.push_back(std::move(frame));
  return queued_bytes_ <= max_queued_bytes_;
}

void ResolvingLink::mute(bool muted) {
  muted_ = muted;
  if (link_ != nullptr) link_->mute(muted);
}

void ResolvingLink::close() {
  if (link_ != nullptr) return link_->close();
  if (std::exchange(closed_, true)) return;
  tasks_.post([this] { sink_.closed(Close::kLocal); });
}

}  // namespace barnabas
