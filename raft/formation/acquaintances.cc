#include "raft/formation/acquaintances.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace barnabas::raft {
namespace {

// Limits the number of tracked directories. Replacing more disks than this without a restart clears
// the records, which loses a warning but breaks no safety rule.
constexpr size_t kMost = 256;

bool same_process(const Life& one, const Life& other) {
  return one.boot == other.boot &&
         (one.session == other.session || one.session == 0 || other.session == 0);
}

}  // namespace

void Words::add(const Words& other) {
  term = std::max(term, other.term);
  if (other.acknowledged_in > acknowledged_in) {
    acknowledged_in = other.acknowledged_in;
    acknowledged = other.acknowledged;
  } else if (other.acknowledged_in == acknowledged_in) {
    acknowledged = std::max(acknowledged, other.acknowledged);
  }
}

bool PeerRecords::heard(const VoterId& from, const Life& life) {
  const auto found = known_.find(from);
  if (found == known_.end()) {
    if (known_.size() >= kMost) known_.clear();
    known_[from].life = life;
    return true;
  }
  Recollection& known = found->second;
  if (life.boot < known.life.boot) return false;
  if (life.boot == known.life.boot) return same_process(life, known.life);
  known.life = life;
  known.before.add(known.since);
  known.since = Words();
  return true;
}

void PeerRecords::spoke(const VoterId& from, Term term) {
  const auto found = known_.find(from);
  if (found != known_.end()) found->second.since.add({term, {}, {}});
}

void PeerRecords::acknowledged(const VoterId& from, LogIndex match, Term term) {
  const auto found = known_.find(from);
  if (found != known_.end()) found->second.since.add({term, match, term});
}

void PeerRecords::learned(const Acquaintance& news) {
  const Recollection& said = news.remembered;
  const bool newest = heard(news.voter, said.life);
  Recollection& known = known_[news.voter];
  known.before.add(said.before);
  if (newest) {
    known.since.add(said.since);
  } else if (said.life.boot < known.life.boot) {
    known.before.add(said.since);
  }
}

std::optional<Recollection> PeerRecords::of(const VoterId& voter) const {
  const auto found = known_.find(voter);
  if (found == known_.end()) return std::nullopt;
  return found->second;
}

absl::Status contradiction(const FoundAtStart& found, const VoterId& from,
                           const Recollection& remembered) {
  std::string what;
  // If this process is newer than the recorded one, the whole record predates this start.
  Words before = remembered.before;
  if (remembered.life.boot < found.life.boot) before.add(remembered.since);
  if (remembered.life.boot > found.life.boot) {
    what = absl::StrCat("it has seen start ", remembered.life.boot,
                        " of this directory, and this is start ", found.life.boot);
  } else if (remembered.life.boot == found.life.boot &&
             !same_process(remembered.life, found.life)) {
    what = absl::StrCat("it has seen another process with start ", found.life.boot,
                        " of this directory");
  } else if (found.abstaining) {
    return absl::OkStatus();
  } else if (before.term > found.term) {
    what = absl::StrCat("this node has sent messages in term ", before.term.value(),
                        ", and the disk has no term above ", found.term.value());
  } else if (before.acknowledged_in == found.term && before.acknowledged > found.last) {
    what = absl::StrCat("this node has acknowledged entry ", before.acknowledged.value(),
                        " in term ", found.term.value(), ", and the log on the disk ends with ",
                        found.last.value());
  } else {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrCat(
      "the disk of controller ", found.self.id.value(), " (directory id ",
      found.self.directory.text(), ") is not the one that controller ", from.id.value(),
      " knows: ", what,
      ". Usual cause: an older copy of the disk was restored, or two processes run on copies of "
      "one directory. This node stays out of the quorum, because it may have lost votes or "
      "acknowledged entries. Stop the other process, if there is one; if there is none, give this "
      "node an empty directory and replace it (barnabas quorum replace)"));
}

}  // namespace barnabas::raft
