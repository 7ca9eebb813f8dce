// The parts that both ends of a link with a node login share (node_login.h).

#pragma once

#include <optional>
#include <string>

#include "common/timer.h"
#include "security/sasl/grant.h"
#include "security/sasl/node_login.h"

namespace barnabas::sasl {

class NodeLink : public Link, protected LinkSink {
 public:
  enum class Reply : char {
    kChallenge = 'C',
    kAccepted = 'A',  // with the mechanism's last message
    kRefused = 'R',   // with a reason; the link ends
  };

  NodeLink(const NodeLoginOptions& options, Executor& loop) : options_(options), loop_(loop) {}
  ~NodeLink() override;

  void start(LinkSink& sink) override { sink_ = &sink; }
  // Only once the link is open.
  bool send(BufferChain frame) override;
  void mute(bool muted) override;
  void close() override;
  Endpoint local() const override { return inner_ == nullptr ? Endpoint{} : inner_->local(); }
  Endpoint peer() const override { return peer_; }
  Principal principal() const override { return principal_; }

 protected:
  virtual void login_frame(std::string_view frame) = 0;
  void send_text(std::string text) { inner_->send({Buffer::own(std::move(text))}); }
  void finish_login();
  // Finishes without a login. That is a condition as long as the link lives.
  void tolerate(const std::string& why);

  void frame(Buffer bytes) final;
  void drained() final;
  void closed(Close why) override;

  const NodeLoginOptions& options_;
  Executor& loop_;
  LinkSink* sink_ = nullptr;
  Endpoint peer_;
  Principal principal_;
  Grant grant_;
  Timer timer_{loop_};
  bool is_open_ = false;
  LinkPtr inner_;  // null after the end

 private:
  std::string subject() const;

  bool is_tolerated_ = false;
};

}  // namespace barnabas::sasl
