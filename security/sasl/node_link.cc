#include "security/sasl/node_link.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "common/escape.h"
#include "common/log_limit.h"

namespace barnabas::sasl {

NodeLink::~NodeLink() {
  if (is_tolerated_) options_.conditions->set(Condition::kNodeWithoutLogin, subject(), "");
}

// Several links may have one peer.
std::string NodeLink::subject() const {
  return absl::StrCat(to_string(peer_), " ", reinterpret_cast<uintptr_t>(this));
}

bool NodeLink::send(BufferChain frame) {
  if (inner_ == nullptr) return true;
  CHECK(is_open_) << "a frame before the login";
  return inner_->send(std::move(frame));
}

void NodeLink::mute(bool muted) {
  if (inner_ != nullptr) inner_->mute(muted);
}

void NodeLink::close() {
  if (inner_ != nullptr) inner_->close();
}

void NodeLink::finish_login() {
  timer_.cancel();
  is_open_ = true;
}

void NodeLink::tolerate(const std::string& why) {
  is_tolerated_ = true;
  options_.conditions->set(Condition::kNodeWithoutLogin, subject(), why);
  static LogLimit limit(std::chrono::seconds(10));
  LOG_IF(WARNING, limit.admit(loop_.now()).has_value())
      << escape_text(why) << ": " << type_of(Condition::kNodeWithoutLogin).meaning;
  finish_login();
}

void NodeLink::frame(Buffer bytes) {
  if (!is_open_) return login_frame(bytes.view());
  if (grant_.is_withdrawn()) return close();
  sink_->frame(std::move(bytes));
}

void NodeLink::drained() {
  if (is_open_) sink_->drained();
}

// The sink may destroy this link.
void NodeLink::closed(Close why) {
  timer_.cancel();
  inner_.reset();
  sink_->closed(why);
}

}  // namespace barnabas::sasl
