#include "broker/network/login_transport.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/escape.h"
#include "common/mutex.h"
#include "common/sasl/client_exchange.h"
#include "common/sasl/mechanism.h"
#include "common/sasl/scram.h"
#include "common/status.h"
#include "kafka/api_table.h"
#include "kafka/messages/headers.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "kafka/wire/message_writer.h"

namespace barnabas::network {

// The brokers that have lately refused the login. Thread-safe.
class LoginTransport::Refusals : public std::enable_shared_from_this<Refusals> {
 public:
  explicit Refusals(std::shared_ptr<Conditions> conditions) : conditions_(std::move(conditions)) {}

  void add(const Endpoint& by, const std::string& why, Executor& loop) {
    const std::string text =
        absl::StrCat("the login at ", to_string(by), " failed: ", escape_text(why));
    const MutexLock lock(mutex_);
    LOG_IF(WARNING, !latest_.contains(by)) << text;
    latest_[by] = ++count_;
    conditions_->set(Condition::kReplicationImpossible, to_string(by), text);
    // Nobody may dial that address again.
    loop.after(kRefusalShownFor,
               [self = shared_from_this(), by, number = count_] { self->clear(by, number); });
  }

  // Unless a later refusal than `number` has come.
  void clear(const Endpoint& by, uint64_t number = UINT64_MAX) {
    const MutexLock lock(mutex_);
    const auto found = latest_.find(by);
    if (found == latest_.end() || found->second > number) return;
    latest_.erase(found);
    conditions_->set(Condition::kReplicationImpossible, to_string(by), "");
  }

 private:
  const std::shared_ptr<Conditions> conditions_;
  Mutex mutex_;
  std::map<Endpoint, uint64_t> latest_ GUARDED_BY(mutex_);
  uint64_t count_ GUARDED_BY(mutex_) = 0;
};

//   connecting -> handshake -> authenticate -> serving
//                     ^---------------------------'  a request, when the session is old
class LoginTransport::LoginLink final : public Link, private LinkSink {
 public:
  LoginLink(LoginTransport& owner, Endpoint to, Channel channel, Executor& loop, LinkSink& sink)
      : login_(owner.login_),
        refusals_(owner.refusals_),
        to_(std::move(to)),
        loop_(loop),
        sink_(sink),
        inner_(owner.inner_.dial(to_, channel, loop, *this)) {}
  ~LoginLink() override { loop_.cancel(timer_); }

  void start(LinkSink& /*sink*/) override { LOG(FATAL) << "a dialled link has its sink"; }

  bool send(BufferChain request) override {
    if (inner_ == nullptr) return true;
    // A login between two requests could not be told from their responses.
    if (phase_ == Phase::kServing && unanswered_ == 0 && loop_.now() >= renew_at_) begin_login();
    ++unanswered_;
    if (phase_ == Phase::kServing) return inner_->send(std::move(request));
    held_.push_back(std::move(request));
    return true;
  }
  void mute(bool muted) override {
    if (inner_ != nullptr) inner_->mute(muted);
  }
  void close() override {
    if (inner_ != nullptr) inner_->close();
  }
  Endpoint local() const override { return inner_ == nullptr ? Endpoint{} : inner_->local(); }
  Endpoint peer() const override { return to_; }

 private:
  enum class Phase { kConnecting, kHandshake, kAuthenticate, kServing };
  static constexpr int16_t kVersion = 1;  // of both APIs; the first with session lifetimes

  void opened() override { begin_login(); }
  void drained() override { sink_.drained(); }
  void closed(Close why) override {
    if (phase_ == Phase::kConnecting && why == Close::kProtocol) {
      refusals_->add(to_, "the TLS handshake failed; this broker's log says why", loop_);
    }
    end(why);
  }

  void frame(Buffer bytes) override {
    if (phase_ == Phase::kServing) {
      unanswered_ -= std::min<size_t>(unanswered_, 1);
      return sink_.frame(std::move(bytes));
    }
    const absl::Status status =
        phase_ == Phase::kHandshake ? take_handshake(bytes) : take_authenticate(bytes);
    if (!status.ok()) {
      refusals_->add(to_, std::string(status.message()), loop_);
      return end(Close::kProtocol);
    }
    if (phase_ == Phase::kServing) logged_in();
  }

  void begin_login() {
    phase_ = Phase::kHandshake;
    began_ = loop_.now();
    timer_ = loop_.after(kLoginTimeout, [this] { end(Close::kTimeout); });
    kafka::SaslHandshakeRequest request;
    request.mechanism = sasl::name_of(*login_.mechanism);
    send_step(request);
  }

  absl::Status take_handshake(const Buffer& bytes) {
    ASSIGN_OR_RETURN(const auto response, read_step<kafka::SaslHandshakeResponse>(bytes));
    if (response.error_code != 0) {
      return absl::UnauthenticatedError(
          absl::StrCat("its listener does not offer ", sasl::name_of(*login_.mechanism)));
    }
    phase_ = Phase::kAuthenticate;
    exchange_.emplace(*login_.mechanism, login_.username, login_.password, sasl::random_text());
    send_message(exchange_->first_message());
    return absl::OkStatus();
  }

  absl::Status take_authenticate(const Buffer& bytes) {
    CHECK(exchange_.has_value());
    ASSIGN_OR_RETURN(const auto response, read_step<kafka::SaslAuthenticateResponse>(bytes));
    if (response.error_code != 0) {
      return absl::UnauthenticatedError(
          absl::StrCat("it does not know the user ", login_.username, " with this password"));
    }
    ASSIGN_OR_RETURN(const auto next, exchange_->next_message(response.auth_bytes));
    if (next.has_value()) {
      send_message(*next);
      return absl::OkStatus();
    }
    const std::chrono::milliseconds lifetime(
        std::min<int64_t>(response.session_lifetime_ms, INT32_MAX));
    renew_at_ = lifetime.count() > 0 ? began_ + lifetime / 2 : Instant::max();
    phase_ = Phase::kServing;
    return absl::OkStatus();
  }

  void logged_in() {
    loop_.cancel(std::exchange(timer_, 0));
    refusals_->clear(to_);
    for (BufferChain& request : std::exchange(held_, {})) inner_->send(std::move(request));
    if (!std::exchange(was_open_, true)) sink_.opened();
  }

  // The sink may destroy this link.
  void end(Close why) {
    loop_.cancel(std::exchange(timer_, 0));
    inner_.reset();
    sink_.closed(why);
  }

  void send_message(const std::string& message) {
    kafka::SaslAuthenticateRequest request;
    request.auth_bytes = message;
    send_step(request);
  }

  template <class Request>
  void send_step(const Request& request) {
    kafka::RequestHeader header;
    header.request_api_key = Request::kApiKey;
    header.request_api_version = kVersion;
    header.correlation_id = --correlation_;
    kafka::MessageWriter out;
    absl::Status status =
        header.write(out, kafka::request_header_version(Request::kApiKey, kVersion));
    if (status.ok()) status = request.write(out, kVersion);
    CHECK(status.ok()) << status;
    inner_->send({Buffer::own(flatten(out.finish()))});  // the writer may borrow from `request`
  }

  // The response borrows from `bytes`.
  template <class Response>
  absl::StatusOr<Response> read_step(const Buffer& bytes) const {
    ByteReader in(bytes.view());
    kafka::ResponseHeader header;
    Response response;
    RETURN_IF_ERROR(header.read(in, kafka::response_header_version(Response::kApiKey, kVersion)));
    if (header.correlation_id != correlation_) {
      return absl::DataLossError("it answered a request that was not sent");
    }
    RETURN_IF_ERROR(response.read(in, kVersion));
    return response;
  }

  const sasl::ClientSettings& login_;
  const std::shared_ptr<Refusals> refusals_;
  const Endpoint to_;
  Executor& loop_;
  LinkSink& sink_;
  Phase phase_ = Phase::kConnecting;
  bool was_open_ = false;
  int32_t correlation_ = 0;  // negative, unlike those of the link's user
  std::optional<sasl::ClientExchange> exchange_;
  Instant began_;
  Instant renew_at_;
  TimerId timer_ = 0;
  size_t unanswered_ = 0;          // requests of the link's user
  std::vector<BufferChain> held_;  // of those, the ones that wait for the login
  LinkPtr inner_;                  // null after the end
};

LoginTransport::LoginTransport(Transport& inner, sasl::ClientSettings login,
                               std::shared_ptr<Conditions> conditions)
    : inner_(inner),
      login_(std::move(login)),
      refusals_(std::make_shared<Refusals>(std::move(conditions))) {
  CHECK(login_.mechanism.has_value() && login_.mechanism != sasl::Mechanism::kOAuthBearer);
}

LinkPtr LoginTransport::dial(const Endpoint& to, Channel channel, Executor& loop, LinkSink& sink) {
  if (channel == Channel::kController) return inner_.dial(to, channel, loop, sink);
  return std::make_unique<LoginLink>(*this, to, channel, loop, sink);
}

}  // namespace barnabas::network
