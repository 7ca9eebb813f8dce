#include "raft/node/node_storage.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "common/probe.h"
#include "common/status.h"

namespace barnabas::raft {
namespace {

constexpr int64_t kSegmentBytes = int64_t{8} << 20;

class Recovery {
 public:
  Recovery(const Options& options, storage::Disk& disk, Executor& loop, StateMachine& machine)
      : options_(options), disk_(disk), loop_(loop), machine_(machine) {}

  absl::StatusOr<NodeStorage> run() {
    RETURN_IF_ERROR(disk_.make_directories(options_.directory));
    RETURN_IF_ERROR(open_votes());
    ASSIGN_OR_RETURN(out_.snapshots, SnapshotStore::open(disk_, loop_, path("snapshots")));
    if (is_install_marker(out_.record.last_round)) {
      const absl::Status dropped = drop_log();
      if (out_.wanted.has_value()) return wait_for_state(dropped);
      RETURN_IF_ERROR(dropped);
    }
    RETURN_IF_ERROR(open_log());
    const absl::Status complete = find_state();
    if (out_.wanted.has_value()) return wait_for_state(complete);
    RETURN_IF_ERROR(complete);
    out_.record.last_round = out_.log->round();
    RETURN_IF_ERROR(out_.votes->write_and_wait(out_.record));
    out_.recovered = {out_.record.hard, shape_, machine_.applied(), out_.snapshots->latest(),
                      configurations()};
    return std::move(out_);
  }

 private:
  std::string path(std::string_view name) const {
    return absl::StrCat(options_.directory, "/", std::string(name));
  }

  absl::Status open_votes() {
    VoteFile::Found found;
    ASSIGN_OR_RETURN(out_.votes, VoteFile::open(disk_, path("vote"), found));
    const VoterId self{options_.self, options_.directory_id};
    out_.record.self = self;
    if (found.record.has_value()) {
      out_.record = *std::move(found.record);
      if (out_.record.self != self) {
        return absl::FailedPreconditionError(absl::StrCat(
            "the vote file ", path("vote"), " belongs to controller ", out_.record.self.id.value(),
            " with directory id ", out_.record.self.directory.text(), ", this is controller ",
            self.id.value(), " with directory id ", self.directory.text(),
            ". Usual cause: a data directory copied from another node"));
      }
    } else if (disk_.exists(path("log")) || !options_.cluster_id.empty()) {
      const bool has_log = disk_.exists(path("log"));
      return absl::DataLossError(absl::StrCat(
          has_log ? path("log") : "the cluster " + options_.cluster_id, " is there but ",
          path("vote"), " is not: it is not known what this node ",
          "voted for. Usual cause: files that were removed, or put back in part, by hand. This "
          "node does not vote; give it an empty directory and add it as a new voter (barnabas "
          "quorum replace)"));
    }
    if (found.slot_damaged && out_.record.formation == FormationState::kFormed) {
      LOG(WARNING) << "one of the two slots of the vote file " << path("vote")
                   << " is damaged: it may have held the last vote. Usual cause: a power cut while "
                   << "it was written, or a failing device. This node votes only together with all "
                   << "others until a leader has completed its log: start the stopped ones";
      out_.record.hard.abstaining = true;
    }
    ++out_.record.boot;
    return out_.votes->write_and_wait(out_.record);
  }

  absl::Status open_log() {
    const SyncedRound claimed =
        is_install_marker(out_.record.last_round) ? SyncedRound() : out_.record.last_round;
    ASSIGN_OR_RETURN(LogScan scan, scan_log(disk_, path("log"), claimed));
    if (scan.bytes_behind_end) {
      LOG(WARNING) << "the Raft log in " << path("log") << " ends in a torn tail, at entry "
                   << scan.end << ". It may have been acknowledged: this node votes only with all "
                   << "others until a leader has completed its log";
      RETURN_IF_ERROR(abstain());
    }
    auto log = LogStore::open(disk_, loop_, path("log"), std::move(scan), kSegmentBytes);
    if (absl::IsDataLoss(log.status())) RETURN_IF_ERROR(abstain());
    ASSIGN_OR_RETURN(out_.log, std::move(log));
    shape_ = out_.log->shape();
    return absl::OkStatus();
  }

  // Must be durable before the truncation: afterwards the log looks intact to the next start.
  absl::Status abstain() {
    if (out_.record.formation != FormationState::kFormed) return absl::OkStatus();
    INJECTED_BUG("raft: a cut tail is forgotten", return absl::OkStatus());
    out_.record.hard.abstaining = true;
    return out_.votes->write_and_wait(out_.record);
  }

  absl::Status find_state() {
    RETURN_IF_ERROR(find_base());
    RETURN_IF_ERROR(finish_install());
    return reconcile_state_machine();
  }

  // Reports state that only another voter can supply. Any snapshot that reaches `at_least` will do.
  absl::Status missing(LogIndex at_least, const absl::Status& why) {
    const bool others = others_vote();
    if (others) out_.wanted = at_least;
    return {why.code(),
            absl::StrCat(why.message(),
                         others ? ". It requests a snapshot from the other voters, and stays out "
                                  "of the quorum until then: start the stopped ones"
                                : ". No other voter has one: restore the removed files")};
  }

  bool others_vote() const {
    std::set<VoterId> voters(out_.record.founding.voters.begin(),
                             out_.record.founding.voters.end());
    for (const auto* later :
         {&out_.record.configuration.configuration, &out_.record.hard.remembered.voters}) {
      for (const auto& [voter, endpoint] : later->voters) voters.insert(voter);
    }
    voters.erase({options_.self, options_.directory_id});
    return !voters.empty();
  }

  absl::StatusOr<NodeStorage> wait_for_state(const absl::Status& why) {
    LOG(WARNING) << why;
    out_.why_wanted = std::string(why.message());
    if (is_install_marker(out_.record.last_round)) {
      shape_.base.index = shape_.last = *out_.wanted;  // the log as it will be after the install
    } else {
      out_.record.last_round = out_.log->round();
    }
    RETURN_IF_ERROR(out_.votes->write_and_wait(out_.record));
    out_.recovered = {out_.record.hard, shape_, LogIndex{0}, std::nullopt, {}};
    return std::move(out_);
  }

  // An empty log does not record the term of its base entry. Take it from the applied state or the
  // snapshot that ends there.
  absl::Status find_base() {
    if (shape_.last > shape_.base.index || shape_.base.index.value() == 0) return absl::OkStatus();
    if (machine_.applied() == shape_.base.index) {
      shape_.base.term = machine_.applied_term();
      return absl::OkStatus();
    }
    const auto snapshot = out_.snapshots->latest();
    if (!snapshot.has_value() || snapshot->last.index < shape_.base.index) {
      return missing(shape_.base.index,
                     absl::DataLossError(absl::StrCat(
                         "the Raft log in ", path("log"), " starts after entry ",
                         shape_.base.index.value(), ", but no snapshot of it is in ",
                         path("snapshots"), ". Usual cause: files that were removed by hand")));
    }
    if (snapshot->last.index == shape_.base.index) shape_.base = snapshot->last;
    return absl::OkStatus();
  }

  // Collects configurations from the log, the vote file (saved at compaction) and the snapshot.
  std::vector<ConfigurationAt> configurations() const {
    std::vector<ConfigurationAt> found = out_.log->configurations();
    found.push_back(out_.record.configuration);
    if (const auto snapshot = out_.snapshots->latest()) found.push_back(snapshot->configuration);
    std::erase_if(found, [this](const ConfigurationAt& at) {
      return at.index.value() == 0 || at.index > shape_.last;
    });
    std::sort(found.begin(), found.end(),
              [](const auto& one, const auto& other) { return one.index < other.index; });
    return found;
  }

  bool log_holds(const EntryId& id) const {
    const LogView view(shape_, *out_.log);
    return view.matches(id) || id.index < shape_.base.index;
  }

  LogIndex switched_to() const { return LogIndex{out_.record.last_round.begin.value() - 1}; }

  // Deletes the remains of the old log after an interrupted snapshot installation.
  absl::Status drop_log() {
    const auto snapshot = out_.snapshots->latest();
    if (!snapshot.has_value() || snapshot->last.index.next() < out_.record.last_round.begin) {
      return missing(switched_to(),
                     absl::DataLossError(absl::StrCat(
                         "the Raft log in ", path("log"),
                         " was being replaced by a snapshot that ends with entry ",
                         switched_to().value(), ", which is not in ", path("snapshots"),
                         " or is damaged. Usual cause: a failing device")));
    }
    if (!disk_.exists(path("log"))) return absl::OkStatus();
    RETURN_IF_ERROR(disk_.remove_directory(path("log")));
    return disk_.sync_and_wait({{}, {options_.directory}});
  }

  // If the log lacks the newest snapshot's last entry, a crash interrupted its installation.
  absl::Status finish_install() {
    const auto snapshot = out_.snapshots->latest();
    if (!snapshot.has_value() || log_holds(snapshot->last)) return absl::OkStatus();
    const absl::StatusOr<std::string> loaded = out_.snapshots->load(snapshot->last);
    if (absl::IsDataLoss(loaded.status()) && is_install_marker(out_.record.last_round)) {
      return missing(switched_to(), loaded.status());
    }
    // The installation had not begun and nothing was acknowledged, so the leader sends it again.
    if (absl::IsDataLoss(loaded.status())) {
      LOG(ERROR) << loaded.status() << ". The leader sends another one";
      RETURN_IF_ERROR(find_base());  // the log may continue from an older snapshot
      return finish_install();
    }
    if (!loaded.ok()) return loaded.status();
    const std::string& content = *loaded;
    out_.record.last_round = install_marker(snapshot->last.index);
    if (snapshot->configuration.index > out_.record.configuration.index) {
      out_.record.configuration = snapshot->configuration;  // snapshots can be lost
    }
    RETURN_IF_ERROR(out_.votes->write_and_wait(out_.record));
    RETURN_IF_ERROR(machine_.restore(snapshot->last.index, snapshot->last.term, content));
    RETURN_IF_ERROR(machine_.flush());
    RETURN_IF_ERROR(out_.log->restart_behind(snapshot->last));
    shape_ = out_.log->shape();
    return absl::OkStatus();
  }

  // S4: rebuilds applied state that is outside the log or belongs to a different log.
  absl::Status reconcile_state_machine() {
    const LogIndex applied = machine_.applied();
    const bool inside = applied >= shape_.base.index && applied <= shape_.last;
    if (inside && (applied.value() == 0 || log_holds({applied, machine_.applied_term()}))) {
      LOG_IF(WARNING, applied.value() == 0 && shape_.last.value() > 0)
          << "the applied state is empty, and the Raft log in " << path("log") << " holds entries "
          << "1 to " << shape_.last << ". Usual cause: a store that was damaged or removed. It is "
          << "rebuilt from the log";
      return absl::OkStatus();
    }
    LOG(WARNING) << "the applied state ends at entry " << applied << " of term "
                 << machine_.applied_term() << ", which is not in the Raft log (entries "
                 << shape_.base.index.next() << " to " << shape_.last
                 << "). Usual cause: a store that was damaged or removed, or a log that lost its "
                 << "tail. It is rebuilt from the snapshot and the log";
    for (auto snapshot = out_.snapshots->latest();
         snapshot.has_value() && snapshot->last.index >= shape_.base.index;
         snapshot = out_.snapshots->latest()) {
      const absl::StatusOr<std::string> content = out_.snapshots->load(snapshot->last);
      if (content.ok()) {
        return machine_.restore(snapshot->last.index, snapshot->last.term, *content);
      }
      if (!absl::IsDataLoss(content.status())) return content.status();
      LOG(ERROR) << content.status() << ". Trying an older one";
    }
    if (shape_.base.index.value() == 0) return machine_.restore(LogIndex{0}, Term{0}, "");
    return missing(shape_.base.index, absl::DataLossError(absl::StrCat(
                                          "the applied state ends at ", applied.value(),
                                          ", the Raft log starts after ", shape_.base.index.value(),
                                          ", and no intact snapshot covers the gap. Usual cause: "
                                          "files that were removed by hand, or a failing device")));
  }

  const Options& options_;
  storage::Disk& disk_;
  Executor& loop_;
  StateMachine& machine_;
  NodeStorage out_;
  LogShape shape_;
};

}  // namespace

absl::StatusOr<NodeStorage> recover_storage(const Options& options, storage::Disk& disk,
                                            Executor& loop, StateMachine& machine) {
  return Recovery(options, disk, loop, machine).run();
}

}  // namespace barnabas::raft
