#include "controller/migration/migration_gate.h"

#include <glog/logging.h>

#include <format>
#include <utility>

#include "metadata/baseline.h"

namespace barnabas::controller {
namespace {

// Below it, controllers served nodes whose login was missing or wrong.
constexpr int32_t kFirstLevelWithLogins = 8;

}  // namespace

MigrationGate::MigrationGate(const metadata::Image& image, ControllerId self,
                             Duration session_timeout, Instant now)
    : self_(self),
      session_timeout_(session_timeout),
      had_logins_(image.feature_level(metadata::kMetadataVersion) >= kFirstLevelWithLogins),
      failed_login_until_(now) {
  CHECK(metadata::needs_migration(image));
  for (const auto& [id, broker] : image.brokers()) brokers_[id] = {now + session_timeout_};
}

void MigrationGate::broker_called(BrokerId broker, int32_t max_level, Instant now) {
  const auto found = brokers_.find(broker);
  if (found == brokers_.end()) return;
  const bool is_old = max_level < metadata::kOldestMetadataVersion;
  found->second = {is_old ? now + session_timeout_ : now, is_old};
}

void MigrationGate::login_failed(std::string detail, Instant now) {
  if (had_logins_) return;
  failed_login_ = std::move(detail);
  failed_login_until_ = now + session_timeout_;
}

MigrationGate::Verdict MigrationGate::check(std::span<const raft::ProgressView> members,
                                            Instant now) const {
  Verdict verdict;
  for (const raft::ProgressView& member : members) {
    if (member.kind != raft::MemberKind::kVoter) continue;
    if (member.id != self_ && (member.max_level == 0 || member.since_contact > kVoterTrustedFor)) {
      verdict.obstacles.push_back(
          std::format("controller {0} is not connected (start it or, if its data is lost, run "
                      "barnabas quorum remove {0})",
                      member.id.value()));
    } else if (member.min_level < metadata::kOldestMetadataVersion) {
      verdict.obstacles.push_back(
          std::format("controller {} runs an older release", member.id.value()));
      verdict.older_voter = member.id;
    }
  }
  for (const auto& [id, awaited] : brokers_) {
    if (now >= awaited.until) continue;
    verdict.obstacles.push_back(std::format(
        "broker {} {}", id.value(), awaited.is_old ? "runs an older release" : "may still run"));
  }
  if (now < failed_login_until_) verdict.obstacles.push_back(failed_login_);
  return verdict;
}

}  // namespace barnabas::controller
