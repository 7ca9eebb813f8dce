#include "broker/health/peer_probe.h"

#include <algorithm>
#include <string>
#include <utility>

#include "kafka/messages/durable_report.h"

namespace barnabas::health {
namespace {

// A tagged field of DurableReport that no broker reads.
constexpr uint32_t kProbePaddingTag = 15079;

}  // namespace

PeerProbe::PeerProbe(Identity self, Identity other, Endpoint at, const peer::Dialer& dialer,
                     Executor& loop)
    : self_(self),
      other_(other),
      at_(std::move(at)),
      loop_(loop),
      client_(dialer, loop, Channel::kReport, *this),
      retry_at_(loop.now()) {}

void PeerProbe::tick(Duration pause) {
  const Instant now = loop_.now();
  Duration waiting = now - waiting_since_.value_or(now);
  if (responses_ == 0 && waiting - pause < kFirstResponse) waiting = Duration::zero();
  window_.sample(std::exchange(took_, std::nullopt), waiting, pause);
  if (waiting_since_.has_value()) waiting_since_ = std::min(*waiting_since_ + pause, now);
  if (sent_at_.has_value() && now - *sent_at_ >= kReconnectAfter + pause) {
    client_.disconnect();
    sent_at_.reset();
  }
}

bool PeerProbe::probe() {
  const Instant now = loop_.now();
  if (is_connecting_ || sent_at_.has_value() || now < retry_at_) return false;
  if (!waiting_since_.has_value()) waiting_since_ = now;
  if (client_.is_connected()) {
    send();
  } else {
    is_connecting_ = true;
    client_.connect(at_);
  }
  return true;
}

void PeerProbe::connected() {
  is_connecting_ = false;
  send();
}

void PeerProbe::ended(Close why) {
  const bool has_failed_to_connect = std::exchange(is_connecting_, false);
  sent_at_.reset();
  if (why == Close::kProtocol) {
    retry_at_ = loop_.now() + refusals_.next();
  } else if (has_failed_to_connect && why != Close::kTimeout) {
    retry_at_ = loop_.now() + kRetryConnection;
  }
}

void PeerProbe::send() {
  kafka::DurableReportRequest request;
  request.broker_id = self_.broker.value();
  request.broker_epoch = self_.epoch.value();
  // Only a response advances the count, so a padded probe that is lost is repeated with padding.
  const std::string padding(responses_ % kPadEvery == kPadEvery - 1 ? kPaddingBytes : 0, '\0');
  if (!padding.empty()) request.unknown_tags.add({kProbePaddingTag, padding});
  sent_at_ = loop_.now();
  const auto answered = [this, sent = loop_.now()](const absl::Status& status,
                                                   const kafka::DurableReportResponse& response) {
    const Instant now = loop_.now();
    sent_at_.reset();
    // The peer would refuse this broker's fetches too.
    if (!status.ok() || response.error_code != 0) {
      retry_at_ = now + refusals_.next();
      return;
    }
    refusals_.reset();
    const Instant begun = std::exchange(waiting_since_, std::nullopt).value_or(sent);
    took_ = now - (responses_++ > 0 ? begun : sent);
  };
  peer::CallOptions options{.client_id = "barnabas-replica"};
  options.expected_bytes += padding.size();
  client_.call<kafka::DurableReportResponse>(request, options, answered);
}

}  // namespace barnabas::health
