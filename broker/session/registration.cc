#include "broker/session/registration.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include "broker/session/session_errors.h"
#include "common/status.h"
#include "metadata/baseline.h"
#include "metadata/feature_levels.h"
#include "metadata/recovery.h"
#include "metadata/tiered_store.h"

namespace barnabas::broker {

using kafka::ErrorCode;

proto::BrokerMessage Registration::introduction(const metadata::Image& image) const {
  proto::BrokerMessage message;
  if (has_epoch()) {
    proto::Attach& attach = *message.mutable_attach();
    attach.set_cluster_id(cluster_id_);
    attach.set_broker(options_.self.value());
    attach.set_incarnation(options_.incarnation.bytes());
    attach.set_epoch(epoch_.value());
    const metadata::Tenure seen = image.history().newest();
    if (!seen.id.is_none()) metadata::write_tenure(seen, *attach.mutable_seen());
    return message;
  }
  proto::Register& registration = *message.mutable_register_();
  registration.set_cluster_id(cluster_id_);
  registration.set_broker(options_.self.value());
  registration.set_incarnation(options_.incarnation.bytes());
  for (const metadata::ListenerAddress& listener : listeners_) {
    proto::Listener& out = *registration.add_listeners();
    out.set_name(listener.name);
    out.set_host(listener.host);
    out.set_port(listener.port);
    out.set_protocol(listener.protocol);
  }
  registration.set_rack(options_.rack);
  registration.set_host_name(options_.host_name);
  options_.directories(registration);
  registration.set_software(options_.software);
  if (inventory_wanted_ && options_.inventory != nullptr) {
    options_.inventory(*registration.mutable_inventory());
  }
  proto::FeatureRange range;
  range.set_min(metadata::kOldestMetadataVersion);
  range.set_max(metadata::kNewestMetadataVersion);
  (*registration.mutable_features())[metadata::kMetadataVersion] = range;
  if (options_.has_tiered_store) {
    (*registration.mutable_features())[metadata::kTieredStorageFeature].set_max(1);
  }
  return message;
}

absl::Status Registration::check(const proto::Registered& registered, const Endpoint& from) const {
  const BrokerEpoch epoch{registered.epoch()};
  if (has_epoch() && epoch != epoch_) {
    return absl::AbortedError(absl::StrCat("registered as epoch ", epoch_.value(),
                                           ", attached as epoch ", epoch.value(),
                                           ": this incarnation was replaced"));
  }
  proto::Register stored;
  options_.directories(stored);
  if (metadata::predates_recovery(epoch, BrokerEpoch{stored.last_epoch()})) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the controller at ", to_string(from),
        " has metadata from before barnabas quorum recover. Stop it and empty its directory"));
  }
  return absl::OkStatus();
}

absl::Status Registration::accept(const proto::Registered& registered, const Endpoint& from) {
  const BrokerEpoch epoch{registered.epoch()};
  set_rolled_back("");
  if (options_.conditions != nullptr) {
    options_.conditions->set(Condition::kNodeLoginFailing, "session", "");
  }
  LOG(INFO) << (has_epoch() ? "attached to" : "registered with") << " the active controller at "
            << from << " as epoch " << epoch;
  if (has_epoch()) return absl::OkStatus();
  cluster_id_ = registered.cluster_id();
  RETURN_IF_ERROR(events_.registered(cluster_id_, epoch));
  epoch_ = epoch;
  registered_at_ = LogIndex{registered.index()};
  return absl::OkStatus();
}

absl::Status Registration::refused(const proto::Refused& refused) {
  const ErrorCode error = error_of(refused.error());
  if (refused.final() || is_final(error, has_epoch())) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the controller refuses this broker: ", std::string(kafka::error_name(error)), " ",
        refused.error().code(), ": ", metadata::explain_refusal(refused.error().message())));
  }
  set_rolled_back(error == ErrorCode::kOffsetOutOfRange ? refused.error().message() : "");
  if (!rollback_advice_.empty()) return absl::OkStatus();
  inventory_wanted_ = refused.wants_inventory();
  if (error == ErrorCode::kClusterAuthorizationFailed && options_.conditions != nullptr) {
    const std::string text = "the controller refuses this broker: " + refused.error().message();
    const bool is_new =
        options_.conditions->set_for_a_while(Condition::kNodeLoginFailing, "session", text, loop_);
    LOG_IF(WARNING, is_new) << text;
  }
  LOG_EVERY_N(INFO, 50) << "the controller does not register this broker yet: "
                        << kafka::error_name(error) << ": " << refused.error().message();
  return absl::OkStatus();  // the controller closes the link, and the search goes on
}

// S63. An empty `detail` ends the state.
void Registration::set_rolled_back(const std::string& detail) {
  const bool was = !rollback_advice_.empty();
  if (!was && detail.empty()) return;
  const ConditionType& type = type_of(Condition::kMetadataRolledBack);
  // `barnabas doctor` takes the detail from this text.
  rollback_advice_ =
      detail.empty() ? "" : absl::StrCat(type.name, ": ", detail, ". To fix it, ", type.fix);
  LOG_IF(ERROR, !was) << "this broker does not follow the controllers: " << rollback_advice_;
  if (options_.conditions != nullptr) {
    options_.conditions->set(Condition::kMetadataRolledBack, "", detail);
  }
}

void Registration::set_caught_up() {
  if (!std::exchange(caught_up_, true)) events_.caught_up();
}

}  // namespace barnabas::broker
