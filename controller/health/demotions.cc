#include "controller/health/demotions.h"

#include <glog/logging.h>

#include <utility>

#include "controller/decide/fencing.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"

namespace barnabas::controller {

void Demotions::heartbeat(Incarnation who, const proto::Heartbeat& heartbeat) {
  if (!ledger_.is_active()) return;
  const metadata::Image& image = ledger_.working();
  const metadata::BrokerImage* broker = image.broker(who.broker);
  if (broker == nullptr || broker->epoch != who.epoch) return;
  if (heartbeat.has_health()) policy_.report(*broker, heartbeat.health(), loop_.now());
  const bool has_work = heartbeat.has_health() || !broker->sickness.empty();
  if (has_work && !timer_.pending()) timer_.after(kStepAfter, [this] { step(); });
}

void Demotions::session_expired(Incarnation who) {
  if (!ledger_.is_active()) return;
  const metadata::BrokerImage* broker = ledger_.working().broker(who.broker);
  if (broker != nullptr && broker->epoch == who.epoch) policy_.session_expired(*broker);
}

void Demotions::passive() {
  timer_.cancel();
  policy_.clear();
  enabled_at_ = LogIndex{0};
}

void Demotions::step() {
  if (!ledger_.is_active()) return;
  const metadata::Image& image = ledger_.working();
  if (std::exchange(enabled_at_, image.index()) != image.index()) {
    const metadata::ConfigMap defaults = metadata::cluster_defaults(image.all_configs());
    enabled_ = metadata::settings_from<metadata::DemotionSettings>(defaults).enabled;
  }
  for (const proto::BrokerChange& change : policy_.step(image, enabled_, loop_.now())) {
    // A later step decides again if Raft refuses.
    if (!ledger_.try_append(decide_sickness(ledger_.working(), change, limits_))) return;
    const proto::Sickness& sickness = change.sickness();
    const char* state = sickness.demoted() ? "demoted" : "sick, but not demoted";
    LOG_IF(WARNING, change.has_sickness())
        << "broker " << change.id() << " is " << (sickness.ended() ? "restored" : state) << ": "
        << sickness.evidence();
  }
}

}  // namespace barnabas::controller
