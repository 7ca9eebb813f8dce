#include "raft/node/identity_checks.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>

namespace barnabas::raft {
namespace {

// Several elections long.
constexpr Duration kAloneFor = std::chrono::seconds(5);

uint64_t session_salt(const Clock& clock) {
  return static_cast<uint64_t>(clock.wall().time_since_epoch().count()) << 1;
}

}  // namespace

IdentityChecks::IdentityChecks(const Options& options, const Clock& clock, Random& random,
                               const CoreDriver& driver, const Persistence& persistence)
    : options_(options),
      clock_(clock),
      driver_(driver),
      persistence_(persistence),
      // Never 0, and differs between starts even if the random numbers repeat.
      session_((random.fork("session")->next() + session_salt(clock)) | 1) {}

void IdentityChecks::recovered() {
  const LogShape& log = persistence_.recovered().log;
  const HardState& hard = persistence_.record().hard;
  found_ = {persistence_.record().self,
            {persistence_.record().boot, session_},
            log.terms.empty() ? std::max(hard.term, log.base.term)
                              : std::max(hard.term, log.terms.back().term),
            log.last,
            hard.abstaining};
}

// Detects a directory of another cluster: a majority of the configured peers agree on a different
// cluster id while this node's cluster has no leader. A few reassigned addresses are not enough.
absl::Status IdentityChecks::check_foreign_cluster(ControllerId who, const std::string& cluster) {
  const absl::Status wrong = absl::FailedPreconditionError(
      absl::StrCat("the directory ", options_.directory, " belongs to cluster ",
                   persistence_.record().founding.cluster_id, ", but controller ", who.value(),
                   " belongs to cluster ", cluster,
                   "; usual cause: log.dirs or controller.quorum.voters of another cluster in the "
                   "configuration. "
                   "Correct it, or give this controller an empty directory"));
  LOG_EVERY_N(ERROR, 20) << wrong.message();
  if (!driver_.running() || driver_.core().leader().has_value()) {
    strangers_.clear();
    return absl::OkStatus();
  }
  const Instant now = clock_.now();
  Stranger& stranger = strangers_.try_emplace(who, Stranger{cluster, now}).first->second;
  if (stranger.cluster != cluster) stranger = {cluster, now};
  const auto agree = std::count_if(strangers_.begin(), strangers_.end(), [&](const auto& entry) {
    return entry.second.cluster == cluster && now - entry.second.since >= kAloneFor;
  });
  return 2 * static_cast<size_t>(agree) > options_.peers.size() ? wrong : absl::OkStatus();
}

void IdentityChecks::remember(const Message& message, const std::vector<Acquaintance>& memories) {
  for (const Acquaintance& news : memories) acquaintances_.learned(news);
  acquaintances_.spoke(message.from, message.term);
  if (driver_.core().role() != Role::kLeader || message.term != driver_.core().term()) return;
  if (const auto* reply = std::get_if<AppendReply>(&message.body)) {
    if (reply->accepted) acquaintances_.acknowledged(message.from, reply->match, message.term);
  } else if (const auto* beat = std::get_if<HeartbeatReply>(&message.body)) {
    acquaintances_.acknowledged(message.from, beat->match, message.term);
  }
}

// The leader attaches its records of the voters to heartbeats, so that they survive its failure.
// This is rate-limited, because reads cause many heartbeats.
std::vector<Acquaintance> IdentityChecks::records_to_attach(const Message& message) {
  const auto* beat = std::get_if<Heartbeat>(&message.body);
  if (beat == nullptr || beat->round == 0) return {};
  if (driver_.core().role() != Role::kLeader || driver_.core().term() != message.term) return {};
  Instant& told = memories_told_[message.to.id];
  if (clock_.now() - told < options_.heartbeat / 2) return {};
  told = clock_.now();
  // The leader's own log counts toward commitment, so it gets a record too.
  const VoterId self{options_.self, options_.directory_id};
  if (acquaintances_.heard(self, {persistence_.record().boot, session_})) {
    acquaintances_.acknowledged(self, driver_.core().log().durable(), message.term);
  }
  std::vector<Acquaintance> out;
  for (const auto& [voter, endpoint] : driver_.core().configuration().voters) {
    if (const auto remembered = acquaintances_.of(voter)) out.push_back({voter, *remembered});
  }
  return out;
}

}  // namespace barnabas::raft
