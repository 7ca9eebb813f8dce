// Holds the metadata images, and commits decisions through Raft.
//
//   committed image: the entries that are committed and on this node's disk. Exists on every node.
//   working image:   the committed image plus this active controller's later appends. Decisions are
//                    made on it, one at a time. It is copied from the committed image when
//                    leadership begins, and dropped when leadership ends.
//
// No response reveals uncommitted state, because it is sent only after its decision has committed.
// A decision that appends nothing was made on an image that may hold uncommitted entries, so it
// waits until those have committed, and then for a read-index round (S3). If leadership ends first,
// the only outcomes are "not active" and "unknown".
//
// Single-threaded, on the controller's loop.

#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "common/executor.h"
#include "common/task_scope.h"
#include "controller/state/store_rows.h"
#include "metadata/image.h"
#include "proto/metadata.pb.h"
#include "raft/node/node.h"
#include "storage/kv/metadata_store.h"

namespace barnabas::controller {

enum class CommitResult {
  kCommitted,  // and applied here
  kNotActive,  // nothing was appended
  kBusy,       // nothing was appended: the limit of uncommitted bytes is reached
  kTooLarge,   // nothing was appended, and a retry cannot help: the entry is too large for Raft
  kInvalid,    // nothing was appended: the decision breaks an invariant
  kUnknown,    // it may or may not have been committed
};

class Ledger final : public raft::StateMachine {
 public:
  // Observes commits and leadership changes. Called on the loop.
  class Watcher {
   public:
    // `payload` is the serialized decision; empty: an entry of the Raft layer.
    virtual void committed(LogIndex index, Term term, std::string_view payload,
                           const metadata::Delta& delta) = 0;
    virtual void batch_committed() = 0;
    // A snapshot has replaced the committed image.
    virtual void replaced() = 0;
    virtual void active(Term term) = 0;
    virtual void passive() = 0;

   protected:
    ~Watcher() = default;
  };

  Ledger(storage::MetadataStore& store, Watcher& watcher, Executor& loop)
      : store_(store), watcher_(watcher), loop_(loop) {}

  // Loads the image from the store. Call this before the Raft node starts.
  absl::Status load();
  // The Raft node calls this ledger as soon as it starts, so attach it before the loop runs.
  void attach(raft::Node& node) { node_ = &node; }
  // The handler runs on a store error other than a full disk, or an entry of a newer release.
  void on_fatal(absl::AnyInvocable<void(absl::Status)> handler) { fatal_ = std::move(handler); }

  // Why applied entries cannot be written to the store; empty if they can.
  const std::string& trouble() const { return trouble_; }

  const metadata::Image& committed() const { return committed_; }
  Term committed_term() const { return committed_term_; }
  bool is_active() const { return working_.has_value(); }
  const metadata::Image& working() const { return *working_; }  // while active only
  // Marks a registered broker in the working image (BrokerImage::unheard).
  void set_unheard(BrokerId broker, bool unheard) { working_->amend(broker).unheard = unheard; }
  // The Raft index that the next decision will get.
  LogIndex next_index() const { return node_->last_index().next(); }

  // True if a decision since the last call has left work for Repair.
  bool take_unfinished() { return std::exchange(unfinished_, false); }
  void mark_unfinished() { unfinished_ = true; }

  using Done = absl::AnyInvocable<void(CommitResult)>;
  // An empty decision appends nothing (S3). `done` never runs before this call returns.
  void commit(const proto::Decision& decision, Done done);
  // For a caller that does not wait for the commit. True if working() includes the decision now.
  [[nodiscard]] bool try_append(const proto::Decision& decision);
  // When `done` says kCommitted, committed() holds everything that was committed when read()
  // was called.
  void read(Done done);

  // raft::StateMachine
  void apply(LogIndex index, Term term, std::string_view payload) override;
  void applied_batch() override;
  LogIndex applied() const override { return committed_.index(); }
  Term applied_term() const override { return committed_term_; }
  LogIndex durable_applied() const override { return store_.durable_applied(); }
  absl::Status flush() override;
  void leading(Term term) override;
  void following(Term term, std::optional<ControllerId> leader) override;
  std::string snapshot() override;
  absl::Status restore(LogIndex index, Term term, std::string_view snapshot) override;

 private:
  struct Waiting {
    LogIndex index;
    Done done;
  };

  void release_waiting();
  void store_after(Duration delay);
  absl::Status write_applied_to_store();
  void clear_store_trouble();

  storage::MetadataStore& store_;
  Watcher& watcher_;
  Executor& loop_;
  raft::Node* node_ = nullptr;
  absl::AnyInvocable<void(absl::Status)> fatal_;
  metadata::Image committed_;
  Term committed_term_{0};
  std::optional<metadata::Image> working_;
  bool unfinished_ = false;
  bool found_newer_entry_ = false;  // found an entry of a newer release; nothing more is applied
  StoreRows rows_;                  // applied, but not in the store yet
  bool storing_ = false;            // a write to the store is scheduled
  std::string trouble_;
  std::deque<Waiting> waiting_;  // by index, ascending
  TaskScope tasks_{loop_};
};

}  // namespace barnabas::controller
