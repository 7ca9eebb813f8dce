#include "raft/node/membership_changes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace barnabas::raft {
namespace {

// A transfer fails if no new leader is known within this many election timeouts.
constexpr int kTransferTimeouts = 3;

}  // namespace

bool MembershipChanges::refuses_change(Changed& done) {
  if (!leadership_.is_leading()) {
    done(absl::UnavailableError("not the leader"));
    return true;
  }
  if (!change_.has_value()) return false;
  done(absl::FailedPreconditionError("another voter change is in progress"));
  return true;
}

void MembershipChanges::add_voter(ControllerId id, Changed done) {
  if (refuses_change(done)) return;
  const std::optional<Voter> observer = directory_.observer(id);
  if (!observer.has_value()) {
    const auto& voters = driver_.core().configuration().voters;
    const bool votes = std::any_of(voters.begin(), voters.end(),
                                   [id](const auto& voter) { return voter.first.id == id; });
    done(votes ? absl::AlreadyExistsError(
                     absl::StrCat("controller ", id.value(), " is already a voter"))
               : absl::NotFoundError(
                     absl::StrCat("no controller ", id.value(),
                                  " has contacted the leader recently: is it running, and does its "
                                  "controller.quorum.voters name the current voters?")));
    return;
  }
  change_ = Change{std::move(done), std::nullopt};
  driver_.feed(VoterAdded{{id, observer->directory}, observer->endpoint});
}

void MembershipChanges::remove_voter(ControllerId id, std::optional<Uuid> directory, Changed done) {
  if (refuses_change(done)) return;
  std::vector<VoterId> meant;
  for (const auto& [voter, endpoint] : driver_.core().configuration().voters) {
    if (voter.id == id && directory.value_or(voter.directory) == voter.directory) {
      meant.push_back(voter);
    }
  }
  if (meant.empty()) {
    done(absl::NotFoundError(absl::StrCat("controller ", id.value(), " is not a voter")));
  } else if (meant.size() > 1) {
    done(absl::FailedPreconditionError(absl::StrCat(
        "controller ", id.value(), " votes with two directories, ", meant[0].directory.text(),
        " and ", meant[1].directory.text(), ": name the one to remove")));
  } else {
    change_ = Change{std::move(done), std::nullopt};
    driver_.feed(VoterRemoved{meant[0]});
  }
}

void MembershipChanges::transfer_leadership(std::optional<ControllerId> to, Changed done) {
  if (!leadership_.is_leading()) {
    done(absl::UnavailableError("not the leader"));
    return;
  }
  if (transfer_.has_value()) {
    done(absl::FailedPreconditionError("a leadership transfer is already in progress"));
    return;
  }
  TransferAsked asked;
  if (to.has_value()) {
    for (const auto& [voter, endpoint] : driver_.core().configuration().voters) {
      const bool better = !asked.to.has_value() || voter == directory_.voter(*to);
      if (voter.id == *to && better) asked.to = voter;
    }
    if (!asked.to.has_value()) {
      done(absl::NotFoundError(absl::StrCat("controller ", to->value(), " is not a voter")));
      return;
    }
  }
  transfer_ = std::move(done);
  transfer_timer_.after(options_.election_timeout_max * kTransferTimeouts, [this] {
    answer_transfer(absl::DeadlineExceededError("no other controller became the leader in time"));
    driver_.run_deferred();
  });
  driver_.feed(asked);
}

void MembershipChanges::changed(const absl::StatusOr<LogIndex>& result) {
  if (!change_.has_value()) return;
  if (result.ok()) {
    change_->index = *result;
  } else {
    answer_change(result.status());
  }
}

void MembershipChanges::applied(LogIndex last) {
  if (change_.has_value() && change_->index.has_value() && *change_->index <= last) {
    answer_change(absl::OkStatus());
  }
}

void MembershipChanges::leadership_ended() {
  if (change_.has_value() && change_->index.has_value()) {
    answer_change(
        absl::AbortedError("leadership ended while the change was in flight; the list of voters "
                           "shows whether it took effect"));
  } else {
    answer_change(absl::UnavailableError("leadership ended before anything was changed"));
  }
}

// Callbacks must not run inside a step. Without a core there are no steps.
void MembershipChanges::answer(Changed done, const absl::Status& status) {
  if (!driver_.running()) {
    done(status);
    return;
  }
  driver_.defer([done = std::move(done), status]() mutable { done(status); });
}

void MembershipChanges::answer_change(const absl::Status& status) {
  if (!change_.has_value()) return;
  Changed done = std::move(change_->done);
  change_.reset();
  answer(std::move(done), status);
}

void MembershipChanges::answer_transfer(const absl::Status& status) {
  if (!transfer_.has_value()) return;
  transfer_timer_.cancel();
  Changed done = *std::move(transfer_);
  transfer_.reset();
  answer(std::move(done), status);
}

}  // namespace barnabas::raft
