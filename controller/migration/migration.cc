#include "controller/migration/migration.h"

#include <absl/strings/str_join.h>
#include <glog/logging.h>

#include <algorithm>

#include "metadata/baseline.h"

namespace barnabas::controller {
namespace {

constexpr Duration kMigrationCheckEvery = std::chrono::milliseconds(50);
// Most migrations after a full stop are over before the first warning.
constexpr Duration kFirstMigrationWarning = std::chrono::seconds(2);
constexpr Duration kMigrationWarningEvery = std::chrono::seconds(30);

}  // namespace

void Migration::attach(raft::Node& node) {
  node_ = &node;
  if (metadata::is_migrated(ledger_.committed())) return;
  warning_timer_.after(kFirstMigrationWarning, [this] { warn(); });
}

void Migration::warn() {
  if (metadata::is_migrated(ledger_.committed())) return;
  LOG_IF(WARNING, metadata::needs_migration(ledger_.committed())) << describe();
  warning_timer_.after(kMigrationWarningEvery, [this] { warn(); });
}

void Migration::begin(std::function<void()> migrated) {
  migrated_ = std::move(migrated);
  gate_.emplace(ledger_.committed(), self_, session_timeout_, loop_.now());
  check_timer_.after(Duration::zero(), [this] { check(); });
}

void Migration::passive() {
  check_timer_.cancel();
  gate_.reset();
}

void Migration::broker_called(const proto::BrokerMessage& opening) {
  // A broker that does not list the feature is of the first release.
  int32_t max_level = 1;
  if (opening.has_register_()) {
    const proto::Register& command = opening.register_();
    if (command.cluster_id() != node_->status().cluster_id) return;
    // A query for the level has no maximum (broker/migration).
    const auto range = command.features().find(metadata::kMetadataVersion);
    if (range != command.features().end()) {
      max_level = std::max(range->second.min(), range->second.max());
    }
    return gate_->broker_called(BrokerId{command.broker()}, max_level, loop_.now());
  }
  const metadata::BrokerImage* broker =
      ledger_.committed().broker(BrokerId{opening.attach().broker()});
  if (broker == nullptr || broker->incarnation.view() != opening.attach().incarnation()) return;
  const auto range = broker->features.find(metadata::kMetadataVersion);
  if (range != broker->features.end()) max_level = range->second.second;
  gate_->broker_called(broker->id, max_level, loop_.now());
}

std::string Migration::describe() const {
  std::string text =
      metadata::describe_ways_up(ledger_.committed().feature_level(metadata::kMetadataVersion));
  if (!is_pending()) return text;
  const MigrationGate::Verdict verdict = gate_->check(node_->status().members, loop_.now());
  if (verdict.obstacles.empty()) return "The metadata is being migrated. Retry in a moment";
  return text + ". The migration waits, because " + absl::StrJoin(verdict.obstacles, "; ");
}

void Migration::check() {
  if (metadata::is_migrated(ledger_.committed())) {
    LOG(INFO) << "the metadata has migrated to metadata.version "
              << metadata::kOldestMetadataVersion;
    gate_.reset();
    return migrated_();
  }
  check_timer_.after(kMigrationCheckEvery, [this] { check(); });
  if (metadata::is_migrated(ledger_.working()) || is_handing_over_) return;
  const MigrationGate::Verdict verdict = gate_->check(node_->status().members, loop_.now());
  if (verdict.older_voter.has_value()) {
    is_handing_over_ = true;
    node_->transfer_leadership(verdict.older_voter, tasks_.guard([this](const absl::Status&) {
      is_handing_over_ = false;
    }));
  } else if (verdict.obstacles.empty()) {
    proto::Decision decision;
    *decision.add_records() = metadata::migration_record();
    ledger_.commit(decision, [](CommitResult) {});  // if Raft refuses it, the next check retries
  }
}

}  // namespace barnabas::controller
