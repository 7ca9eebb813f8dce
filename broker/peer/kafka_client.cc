#include "broker/peer/kafka_client.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "broker/peer/client_ids.h"
#include "common/buffer_scope.h"
#include "common/escape.h"
#include "common/metrics/conditions.h"
#include "common/probe.h"
#include "kafka/api_table.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/headers.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "security/sasl/client_exchange.h"
#include "security/sasl/mechanism.h"
#include "security/sasl/scram.h"

namespace barnabas::peer {

struct KafkaClient::SetUp {
  std::map<int16_t, std::pair<int16_t, int16_t>> versions;  // by API key
  Instant began;
  int16_t authenticate_version = 0;
  std::optional<sasl::ClientExchange> exchange;
};

KafkaClient::KafkaClient(Dialer dialer, Executor& loop, Channel channel, Events& events)
    : dialer_(std::move(dialer)), loop_(loop), channel_(channel), events_(events) {}

KafkaClient::~KafkaClient() { disconnect(); }

void KafkaClient::connect(const Endpoint& to) {
  disconnect();
  to_ = to;
  phase_ = Phase::kConnecting;
  link_ = dialer_.transport.dial(to_, channel_, loop_, *this);
}

void KafkaClient::disconnect() {
  timer_.cancel();
  greeting_timer_.cancel();
  must_greet_ = false;
  link_.reset();
  phase_ = Phase::kDown;
  connected_ = false;
  sent_.clear();
  held_.clear();
  set_up_.reset();
  renew_at_ = Instant::max();
}

void KafkaClient::end(Close why) {
  disconnect();
  events_.ended(why);
}

void KafkaClient::report_refusal(const std::string& why) {
  refusal_ = why;
  if (dialer_.conditions == nullptr) return;
  const std::string text = absl::StrCat("the broker at ", to_string(to_), ": ", escape_text(why));
  const bool is_new = dialer_.conditions->set_for_a_while(Condition::kReplicationImpossible,
                                                          to_string(to_), text, loop_);
  LOG_IF(WARNING, is_new) << text;
  refused_ = true;
}

void KafkaClient::clear_refusal() {
  if (!std::exchange(refused_, false)) return;
  dialer_.conditions->set(Condition::kReplicationImpossible, to_string(to_), "");
}

// ---- Calls ----

KafkaClient::Call KafkaClient::begin_call(int16_t api_key, const CallOptions& options,
                                          kafka::MessageWriter& out) {
  correlation_ = correlation_ == INT32_MAX ? 1 : correlation_ + 1;
  kafka::RequestHeader header;
  header.request_api_key = api_key;
  header.request_api_version = options.version;
  header.correlation_id = correlation_;
  header.client_id = options.client_id;
  const absl::Status written =
      header.write(out, kafka::request_header_version(api_key, options.version));
  CHECK(written.ok()) << written;
  return {{}, correlation_, kafka::response_header_version(api_key, options.version), nullptr};
}

// A broker serves no other request during a login, so the login waits for the open calls.
void KafkaClient::submit(Call call) {
  if (phase_ == Phase::kReady && loop_.now() >= renew_at_) phase_ = Phase::kDraining;
  if (phase_ == Phase::kReady) return send(std::move(call));
  held_.push_back(std::move(call));
  if (phase_ == Phase::kDraining && sent_.empty()) begin_set_up();
}

void KafkaClient::send(Call call) {
  link_->send(std::exchange(call.frame, {}));
  sent_.push_back(std::move(call));
}

void KafkaClient::greet_before(int16_t api_key, std::string_view client_id) {
  greeting_timer_.cancel();
  must_greet_ = false;
  if (!introduces_broker(api_key, client_id)) greet();
}

// No call waits for the response.
void KafkaClient::greet() {
  must_greet_ = false;
  submit(prepare<kafka::ApiVersionsResponse>(
      kafka::ApiVersionsRequest(), {.client_id = kGreetingClientId},
      [](const absl::Status&, const kafka::ApiVersionsResponse&) {}));
}

void KafkaClient::frame(Buffer bytes) {
  ByteReader in(bytes.view());
  int32_t correlation = ByteReader(bytes.view()).read_int32();
  INJECTED_BUG("broker: takes an answer to an earlier request",
               if (!sent_.empty()) correlation = sent_.front().correlation);
  if (sent_.empty() || correlation != sent_.front().correlation) {
    LOG(WARNING) << "broker " << to_ << " sent an unexpected response";
    return end(Close::kProtocol);
  }
  Call call = std::move(sent_.front());
  sent_.pop_front();
  if (phase_ == Phase::kDraining && sent_.empty()) begin_set_up();
  const BufferScope scope(bytes);  // for the records that a follower appends
  call.complete(kafka::ResponseHeader().read(in, call.header_version), in);
}

void KafkaClient::closed(Close why) {
  if (phase_ == Phase::kConnecting && why == Close::kProtocol) {
    report_refusal("the TLS handshake failed; this broker's log says why");
  }
  end(why);
}

// ---- Version negotiation and login ----

void KafkaClient::opened() {
  if (dialer_.login == nullptr && !dialer_.negotiates) return finish_set_up();
  set_up_ = std::make_unique<SetUp>();
  begin_set_up();
}

void KafkaClient::begin_set_up() {
  phase_ = Phase::kSettingUp;
  set_up_->began = loop_.now();
  timer_.after(kSetUpTimeout, [this] { end(Close::kTimeout); });
  connected_ ? shake_hands() : ask_versions();
}

// Every broker serves version 0.
void KafkaClient::ask_versions() {
  const auto answered = [this](const absl::Status& status,
                               const kafka::ApiVersionsResponse& response) {
    if (!status.ok() || response.error_code != 0) return fail_set_up("ApiVersions failed");
    for (const auto& api : response.api_keys) {
      set_up_->versions[api.api_key] = {api.min_version, api.max_version};
    }
    dialer_.login == nullptr ? finish_set_up() : shake_hands();
  };
  send(prepare<kafka::ApiVersionsResponse>(kafka::ApiVersionsRequest(), {}, answered));
}

std::optional<int16_t> KafkaClient::common_version(int16_t api_key, int16_t oldest,
                                                   int16_t newest) const {
  CHECK(set_up_ != nullptr) << "this connection has not negotiated";
  const auto found = set_up_->versions.find(api_key);
  if (found == set_up_->versions.end()) return std::nullopt;
  const int16_t version = std::min(newest, found->second.second);
  if (version < std::max(oldest, found->second.first)) return std::nullopt;
  return version;
}

void KafkaClient::shake_hands() {
  using Authenticate = kafka::SaslAuthenticateRequest;
  const auto version = common_version(Authenticate::kApiKey, 0, Authenticate::kMaxVersion);
  if (!version.has_value()) return fail_set_up("it does not serve SaslAuthenticate");
  set_up_->authenticate_version = *version;
  const sasl::Login& login = *dialer_.login;
  kafka::SaslHandshakeRequest request;
  request.mechanism = sasl::name_of(login.mechanism);
  const auto answered = [this, &login](const absl::Status& status,
                                       const kafka::SaslHandshakeResponse& response) {
    if (!status.ok() || response.error_code != 0) {
      return fail_set_up(
          absl::StrCat("its listener does not offer ", sasl::name_of(login.mechanism)));
    }
    set_up_->exchange.emplace(login.mechanism, login.user, login.password, sasl::random_text(),
                              dialer_.extensions);
    authenticate(set_up_->exchange->first_message());
  };
  send(prepare<kafka::SaslHandshakeResponse>(request, {.version = 1}, answered));
}

void KafkaClient::authenticate(const std::string& message) {
  kafka::SaslAuthenticateRequest request;
  request.auth_bytes = message;
  const auto answered = [this](const absl::Status& status,
                               const kafka::SaslAuthenticateResponse& response) {
    if (!status.ok() || response.error_code != 0) {
      if (dialer_.login->mechanism == sasl::Mechanism::kOAuthBearer) {
        return fail_set_up("it does not accept the token");
      }
      return fail_set_up(
          absl::StrCat("it does not know the user ", dialer_.login->user, " with this password"));
    }
    const auto next = set_up_->exchange->next_message(response.auth_bytes);
    if (!next.ok()) return fail_set_up(next.status().message());
    if (next->has_value()) return authenticate(**next);
    const std::chrono::milliseconds lifetime(
        std::min<int64_t>(response.session_lifetime_ms, INT32_MAX));
    renew_at_ = lifetime.count() > 0 ? set_up_->began + Duration(lifetime) / 2 : Instant::max();
    finish_set_up();
  };
  send(
      prepare<kafka::SaslAuthenticateResponse>(request, {set_up_->authenticate_version}, answered));
}

void KafkaClient::finish_set_up() {
  timer_.cancel();
  phase_ = Phase::kReady;
  clear_refusal();
  for (; !held_.empty(); held_.pop_front()) send(std::move(held_.front()));
  if (std::exchange(connected_, true)) return;
  must_greet_ = dialer_.greets;
  if (must_greet_) greeting_timer_.after(kGreetAfter, [this] { greet(); });
  events_.connected();
}

void KafkaClient::fail_set_up(absl::string_view why) {
  report_refusal(std::string(why));
  end(Close::kProtocol);
}

}  // namespace barnabas::peer
