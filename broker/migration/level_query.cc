#include "broker/migration/level_query.h"

#include <glog/logging.h>

#include <optional>
#include <utility>

#include "metadata/baseline.h"

namespace barnabas::broker {
namespace {

constexpr Duration kQueryEvery = std::chrono::milliseconds(100);
// Enough for a TLS handshake and a login on a busy machine.
constexpr Duration kQueryAttemptLimit = std::chrono::seconds(10);
constexpr Duration kFirstQueryWarning = std::chrono::seconds(2);
constexpr Duration kQueryWarningEvery = std::chrono::seconds(30);

}  // namespace

LevelQuery::LevelQuery(BrokerId self, const OldDirectory& directory,
                       const std::vector<Endpoint>& controllers, Transport& transport,
                       Executor& loop, Random& random, Done done)
    : transport_(transport),
      loop_(loop),
      done_(std::move(done)),
      warn_at_(loop.now() + kFirstQueryWarning) {
  proto::Register& registration = *query_.mutable_register_();
  registration.set_cluster_id(directory.cluster_id);
  registration.set_broker(self.value());
  registration.set_incarnation(Uuid::make(random).bytes());
  registration.add_directories(directory.id.bytes());
  registration.set_last_epoch(kNoBrokerEpoch.value());
  (*registration.mutable_features())[metadata::kMetadataVersion].set_min(
      metadata::kOldestMetadataVersion);
  for (const Endpoint& endpoint : controllers) attempts_[endpoint];
  for (const Endpoint& endpoint : directory.controllers) attempts_[endpoint];
  dial();
}

void LevelQuery::dial() {
  const Instant now = loop_.now();
  for (auto& [endpoint, attempt] : attempts_) {
    if (attempt.link != nullptr && now < attempt.retry_at) continue;
    ControllerLink::Owner& owner = *this;
    attempt = {std::make_unique<ControllerLink>(endpoint, transport_, loop_, owner),
               now + kQueryAttemptLimit};
  }
  if (now >= warn_at_) {
    warn_at_ = now + kQueryWarningEvery;
    LOG(WARNING) << "this broker's data is from an older release, and stays unchanged until the "
                 << "controllers have migrated. " << waits_for_;
  }
  timer_.after(kQueryEvery, [this] { dial(); });
}

void LevelQuery::link_message(ControllerLink& /*link*/, const proto::ControllerMessage& message) {
  if (message.has_refused()) return refused(message.refused());
  const auto leader = parse_endpoint(message.not_active().leader().endpoint());
  if (leader.ok()) attempts_[*leader];
}

void LevelQuery::link_closed(ControllerLink& link, Close /*why*/) {
  attempts_[link.endpoint()].retry_at = loop_.now();
}

void LevelQuery::refused(const proto::Refused& refusal) {
  const std::string& text = refusal.error().message();
  const std::optional<int32_t> level = metadata::level_in_refusal(text);
  if (level >= metadata::kOldestMetadataVersion) return finish(absl::OkStatus());
  if (!level.has_value() && !refusal.final()) {
    waits_for_ = text;
    return;
  }
  finish(absl::FailedPreconditionError(
      "the controller refuses this broker, and no data was changed: " +
      metadata::explain_refusal(text)));
}

// A link may not be destroyed from inside its event.
void LevelQuery::finish(absl::Status status) {
  for (auto& [endpoint, attempt] : attempts_) {
    if (attempt.link != nullptr) attempt.link->silence();
  }
  timer_.after(Duration::zero(),
               [this, status = std::move(status)] { std::exchange(done_, nullptr)(status); });
}

}  // namespace barnabas::broker
