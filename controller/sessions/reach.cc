#include "controller/sessions/reach.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "controller/events/record_events.h"
#include "metadata/baseline.h"
#include "metadata/default_layers.h"
#include "metadata/settings/config_keys.h"
#include "metadata/values/sickness.h"
#include "proto/session.pb.h"

namespace barnabas::controller {

Reach::Reach(ControllerId self, Ledger& ledger, Executor& loop, Conditions& conditions, Hooks hooks)
    : self_(self),
      ledger_(ledger),
      loop_(loop),
      conditions_(conditions),
      hooks_(std::move(hooks)) {}

void Reach::active(Term term) {
  const std::optional<Offer> offer = std::exchange(offer_, std::nullopt);
  if (!offer.has_value() || offer->term.next() != term) return;
  conditions_.set(Condition::kControllerTookOver, "", offer->evidence);
  shown_timer_.after(kTakeOverShownFor,
                     [this] { conditions_.set(Condition::kControllerTookOver, "", ""); });
}

void Reach::passive() {
  policy_.forget_reports();
  show_cut_off();
  shown_timer_.cancel();
  conditions_.set(Condition::kControllerTookOver, "", "");
}

void Reach::committed(Term term, const proto::HandOver& record) {
  if (record.only_reported()) return;
  policy_.handed_over(record.relapses(), loop_.now());
  if (record.to() == self_.value()) offer_ = Offer{term, evidence_of(record)};
}

void Reach::heard(BrokerId broker) {
  const Instant now = loop_.now();
  const auto [entry, is_new] = heard_.try_emplace(broker, now);
  const bool is_back = now - std::exchange(entry->second, now) > kStandbyRemembers;
  if (ledger_.is_active() || (report_timer_.pending() && !is_new && !is_back)) return;
  report_timer_.at(std::max(now, reported_at_ + kMinReportGap), [this] { report(); });
}

void Reach::closed(BrokerId broker) {
  const Instant credit = loop_.now() - (kActiveRemembers - kStandbyRemembers);
  Instant& heard = heard_.try_emplace(broker, credit).first->second;
  heard = std::max(heard, credit);
}

std::set<BrokerId> Reach::heard_within(Duration time) {
  const Instant now = loop_.now();
  std::erase_if(heard_, [&](const auto& entry) {
    return now - entry.second > kActiveRemembers ||
           ledger_.committed().broker(entry.first) == nullptr;
  });
  std::set<BrokerId> out;
  for (const auto& [broker, when] : heard_) {
    if (now - when <= time) out.insert(out.end(), broker);
  }
  return out;
}

// ---- Standby ----

void Reach::report() {
  const std::set<BrokerId> brokers = heard_within(kStandbyRemembers);
  if (brokers.empty() || ledger_.is_active() || !metadata::is_migrated(ledger_.committed())) {
    return;
  }
  reported_at_ = loop_.now();
  report_timer_.after(kReportEvery, [this] { report(); });
  const raft::Status status = node_->status();
  const bool could_lead = status.trouble.empty() && ledger_.trouble().empty();
  if (!could_lead || status.leader.value_or(self_) == self_) return;
  proto::ReachReport message;
  for (const BrokerId broker : brokers) message.add_brokers(broker.value());
  node_->send_note(*status.leader, message.SerializeAsString());
}

// ---- Active controller ----

void Reach::receive(ControllerId standby, std::string_view note) {
  proto::ReachReport message;
  if (!ledger_.is_active() || !message.ParseFromArray(note.data(), static_cast<int>(note.size()))) {
    return;
  }
  std::set<BrokerId> theirs;
  for (const int32_t id : message.brokers()) {
    if (ledger_.committed().broker(BrokerId{id}) != nullptr) theirs.insert(BrokerId{id});
  }
  std::set<BrokerId> own = heard_within(kActiveRemembers);
  own.merge(hooks_.registering());
  const Instant now = loop_.now();
  const bool is_successor = policy_.reported(standby, theirs, own, now);
  show_cut_off();
  if (policy_.needs_survey(now) && now - surveyed_at_ >= kSurveyEvery) {
    surveyed_at_ = now;
    hooks_.survey();
  }
  if (is_successor && !is_transferring_) hand_over_to(standby, theirs, own);
}

void Reach::hand_over_to(ControllerId standby, const std::set<BrokerId>& theirs,
                         const std::set<BrokerId>& own) {
  const metadata::ConfigMap settings = metadata::cluster_defaults(ledger_.working().all_configs());
  const bool only_reports = !metadata::settings_from<metadata::DemotionSettings>(settings).enabled;
  if (only_reports && has_reported_cut_) return;
  proto::Decision decision;
  proto::HandOver& record = *decision.add_records()->mutable_hand_over();
  record.set_from(self_.value());
  record.set_to(standby.value());
  record.set_reached_by_from(static_cast<int32_t>(own.size()));
  record.set_reached_by_to(static_cast<int32_t>(theirs.size()));
  for (const BrokerId broker : theirs) {
    if (!own.contains(broker)) record.add_cut_off(broker.value());
  }
  record.set_relapses(policy_.relapses(loop_.now()));
  record.set_only_reported(only_reports);
  // The transfer gives the successor every appended entry, so it need not wait for the commit.
  if (!ledger_.try_append(decision)) return;
  LOG(WARNING) << evidence_of(record)
               << (only_reports ? "; broker.demotion.enable is false" : "; handing over");
  has_reported_cut_ = only_reports;
  if (only_reports) return;
  ++hand_overs_;
  is_transferring_ = true;
  node_->transfer_leadership(standby, tasks_.guard([this, standby](const absl::Status& status) {
    is_transferring_ = false;
    if (status.ok() || !ledger_.is_active()) return;
    LOG(WARNING) << "the hand-over to controller " << standby << " failed: " << status.message();
    policy_.transfer_failed(standby, loop_.now());
  }));
}

void Reach::show_cut_off() {
  const std::set<BrokerId> brokers = policy_.cut_off(loop_.now());
  if (brokers.empty()) {
    has_reported_cut_ = false;
    return conditions_.set(Condition::kControllerCutOff, "", "");
  }
  const auto add_id = [](std::string* out, BrokerId id) { absl::StrAppend(out, id.value()); };
  conditions_.set(Condition::kControllerCutOff, "",
                  "only standbys reach broker(s) " + absl::StrJoin(brokers, ",", add_id));
  cut_off_timer_.after(2 * ReachPolicy::kMaxReportGap, [this] { show_cut_off(); });
}

}  // namespace barnabas::controller
