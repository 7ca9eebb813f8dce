#include "controller/state/ledger.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>
#include <google/protobuf/arena.h>

#include <memory>

#include "common/probe.h"
#include "common/status.h"
#include "controller/decide/rules/partition_invariants.h"
#include "metadata/newer_records.h"
#include "metadata/records.h"
#include "storage/disk/error_policy.h"

namespace barnabas::controller {

namespace {

// Entries that are applied within this time share one write to the store.
constexpr Duration kStoreDelay = std::chrono::milliseconds(10);
// The retry interval while the store's disk is full.
constexpr Duration kStoreAgain = std::chrono::milliseconds(1000);

// Raft may refuse a request synchronously. This defers the callback until the call has returned.
class Completion {
 public:
  Completion(Ledger::Done done, Executor& loop) : done_(std::move(done)), loop_(loop) {}
  void left() { inside_ = false; }
  void complete(CommitResult commit_result) {
    if (!inside_) return done_(commit_result);
    loop_.post([done = std::move(done_), commit_result]() mutable { done(commit_result); });
  }

 private:
  Ledger::Done done_;
  Executor& loop_;
  bool inside_ = true;
};

CommitResult commit_result_of(const absl::Status& status) {
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return CommitResult::kCommitted;
    case absl::StatusCode::kUnavailable:
      return CommitResult::kNotActive;
    case absl::StatusCode::kResourceExhausted:
      return CommitResult::kBusy;
    case absl::StatusCode::kInvalidArgument:
      return CommitResult::kTooLarge;
    default:
      return CommitResult::kUnknown;
  }
}

}  // namespace

absl::Status Ledger::load() {
  ASSIGN_OR_RETURN(committed_, load_image(store_));
  committed_term_ = store_.applied_term();
  return absl::OkStatus();
}

void Ledger::commit(const proto::Decision& decision, Done done) {
  CHECK(is_active()) << "a decision of a controller that is not active";
  if (decision.records().empty()) {
    INJECTED_BUG("controller: answers before what it saw is committed", {
      loop_.post([done = std::move(done)]() mutable { done(CommitResult::kCommitted); });
      return;
    });
    waiting_.push_back({node_->last_index(), std::move(done)});
    release_waiting();
    return;
  }
  if (!check_decision(*working_, decision)) {
    loop_.post([done = std::move(done)]() mutable { done(CommitResult::kInvalid); });
    return;
  }
  const LogIndex index = next_index();
  auto once = std::make_shared<Completion>(std::move(done), loop_);
  node_->propose(metadata::serialize(decision), [once](absl::StatusOr<LogIndex> result) {
    once->complete(commit_result_of(result.status()));
  });
  once->left();
  if (node_->last_index() < index) {  // `done` reports the refusal
    reached("controller: a decision was refused by the quorum");
    return;
  }
  CHECK_EQ(node_->last_index().value(), index.value())
      << "one decision is one entry (S1), and nobody else appends";
  working_->apply(index, decision);
  if (decision.has_unfinished()) unfinished_ = true;
}

bool Ledger::try_append(const proto::Decision& decision) {
  if (decision.records().empty()) return true;
  const LogIndex index = next_index();
  commit(decision, [](CommitResult) {});
  return is_active() && working_->index() >= index;
}

void Ledger::read(Done done) {
  auto once = std::make_shared<Completion>(std::move(done), loop_);
  node_->read_index([once](const absl::Status& status) {
    const CommitResult commit_result = commit_result_of(status);
    once->complete(commit_result == CommitResult::kUnknown ? CommitResult::kNotActive
                                                           : commit_result);
  });
  once->left();
}

void Ledger::release_waiting() {
  while (!waiting_.empty() && waiting_.front().index <= committed_.index()) {
    Done done = std::move(waiting_.front().done);
    waiting_.pop_front();
    read(std::move(done));
  }
}

void Ledger::apply(LogIndex index, Term term, std::string_view payload) {
  if (found_newer_entry_) return;
  if (payload.empty()) {
    committed_term_ = term;
    committed_.advance_to(index);
    watcher_.committed(index, term, payload, {});
    return;
  }
  google::protobuf::Arena arena;
  const proto::Decision* decision = metadata::parse_decision(payload, arena);
  CHECK(decision != nullptr) << "entry " << index << " is not a valid decision";
  if (const absl::Status newer = metadata::check_supported(decision->records()); !newer.ok()) {
    found_newer_entry_ = true;
    CHECK(fatal_) << newer;
    return fatal_(newer);
  }
  committed_term_ = term;
  rows_.before(committed_, *decision);
  const metadata::Delta delta = committed_.apply(index, *decision);
  rows_.after(committed_, *decision, delta);
  watcher_.committed(index, term, payload, delta);
}

// Waiting requests come first. The store may lag, because the Raft log still has the entries (S4).
void Ledger::applied_batch() {
  if (is_active()) release_waiting();
  watcher_.batch_committed();
  store_after(kStoreDelay);
}

void Ledger::store_after(Duration delay) {
  if (storing_) return;
  storing_ = true;
  tasks_.after(delay, [this] {
    storing_ = false;
    write_applied_to_store().IgnoreError();  // on error it has scheduled a retry or called fatal_
  });
}

absl::Status Ledger::write_applied_to_store() {
  if (committed_.index() <= store_.applied()) return absl::OkStatus();
  absl::Status status = store_.apply(rows_.made(committed_), committed_.index(), committed_term_);
  if (status.ok()) {
    rows_.clear();
    clear_store_trouble();
    return status;
  }
  absl::Status why = annotate(status, "the metadata store cannot be written");
  if (storage::action_of(status) == storage::DiskAction::kWaitForSpace) {
    if (trouble_.empty()) {
      LOG(ERROR) << why
                 << ". Usual cause: a full disk. This controller continues from memory and its "
                 << "log, and retries until there is space; free some";
    }
    trouble_ = absl::StrCat("no disk space: ", why.message());
    store_after(kStoreAgain);
    return why;
  }
  LOG(ERROR) << why;
  if (fatal_) fatal_(why);
  return why;
}

void Ledger::clear_store_trouble() {
  if (trouble_.empty()) return;
  reached("controller: the store had no space for a while");
  trouble_.clear();
  LOG(INFO) << "the metadata store has space again; it holds everything up to entry "
            << store_.applied();
}

absl::Status Ledger::flush() {
  RETURN_IF_ERROR(write_applied_to_store());
  return store_.flush();
}

void Ledger::leading(Term term) {
  if (found_newer_entry_) return;
  working_ = committed_;
  LOG(INFO) << "active controller of term " << term << ", metadata index " << committed_.index();
  watcher_.active(term);
}

void Ledger::following(Term term, std::optional<ControllerId>) {
  if (!is_active()) return;
  LOG(INFO) << "no longer the active controller; the term is " << term << " now";
  working_.reset();
  std::deque<Waiting> waiting = std::exchange(waiting_, {});
  watcher_.passive();
  for (Waiting& one : waiting) one.done(CommitResult::kNotActive);
}

std::string Ledger::snapshot() { return committed_.serialized(committed_term_); }

absl::Status Ledger::restore(LogIndex index, Term term, std::string_view snapshot) {
  proto::Image image;
  if (!image.ParseFromArray(snapshot.data(), static_cast<int>(snapshot.size()))) {
    return absl::DataLossError("a metadata snapshot cannot be read");
  }
  RETURN_IF_ERROR(metadata::check_supported(image.records()));
  image.set_index(index.value());
  metadata::Image restored = metadata::Image::from_proto(image);
  RETURN_IF_ERROR(store_.replace(rows_of(restored), index, term));
  committed_ = std::move(restored);
  committed_term_ = term;
  rows_.clear();
  clear_store_trouble();
  watcher_.replaced();
  return absl::OkStatus();
}

}  // namespace barnabas::controller
