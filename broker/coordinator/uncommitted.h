// A shard's appends that are not yet known to be committed, and the responses that wait for them.
//
// Appends commit in order, so one queue is enough: a response that depends on several appends waits
// for the newest of them.

#pragma once

#include <absl/functional/any_invocable.h>
#include <glog/logging.h>

#include <deque>
#include <utility>
#include <vector>

#include "broker/coordinator/effects.h"

namespace barnabas::coordinator {

template <class Effects>
class Uncommitted {
 public:
  using Answer = coordinator::Answer<typename Effects::Result>;
  // Applies the append to the committed state. Runs when the append commits.
  using Apply = absl::AnyInvocable<void(Now now, Effects& effects)>;

  AppendId append(std::vector<LogRecord> records, WallTime at, Apply apply, Effects& effects);
  // The id that the next append will have.
  AppendId next() const { return next_; }
  bool waits(AppendId id) const { return !queue_.empty() && id >= queue_.front().id; }
  // Responds when `after` commits, or at once if it is committed already.
  void answer_after(AppendId after, Answer answer, Effects& effects);
  // Commits `id` and all earlier appends. False: `id` is unknown, as after a reload.
  bool commit_through(AppendId id, Now now, Effects& effects);
  // Forgets all appends. Returns the responses that waited for them.
  std::vector<Answer> drop();
  // Forgets the newest append, which never reached the log, and frees its id. Returns its answers.
  std::vector<Answer> retract(AppendId id);
  bool knows(AppendId id) const { return waits(id) && id < next_; }
  size_t size() const { return queue_.size(); }

 private:
  struct Waiting {
    AppendId id = 0;
    Apply apply;
    std::vector<Answer> answers;
  };
  std::deque<Waiting> queue_;  // ids without gaps
  AppendId next_ = 1;
};

template <class Effects>
AppendId Uncommitted<Effects>::append(std::vector<LogRecord> records, WallTime at, Apply apply,
                                      Effects& effects) {
  const AppendId id = next_++;
  queue_.push_back({id, std::move(apply), {}});
  effects.appends.push_back({id, at, std::move(records)});
  return id;
}

template <class Effects>
void Uncommitted<Effects>::answer_after(AppendId after, Answer answer, Effects& effects) {
  if (!waits(after)) {
    effects.answers.push_back(std::move(answer));
    return;
  }
  CHECK_LT(after, next_) << "a response waits for an append that does not exist";
  queue_[after - queue_.front().id].answers.push_back(std::move(answer));
}

template <class Effects>
bool Uncommitted<Effects>::commit_through(AppendId id, Now now, Effects& effects) {
  if (!knows(id)) return false;
  while (waits(id) && queue_.front().id <= id) {
    Waiting done = std::move(queue_.front());
    queue_.pop_front();
    done.apply(now, effects);
    for (Answer& answer : done.answers) effects.answers.push_back(std::move(answer));
  }
  return true;
}

template <class Effects>
auto Uncommitted<Effects>::drop() -> std::vector<Answer> {
  std::vector<Answer> answers;
  for (Waiting& waiting : queue_) {
    for (Answer& answer : waiting.answers) answers.push_back(std::move(answer));
  }
  queue_.clear();
  return answers;
}

template <class Effects>
auto Uncommitted<Effects>::retract(AppendId id) -> std::vector<Answer> {
  CHECK(!queue_.empty() && queue_.back().id == id) << "only the newest append can be retracted";
  std::vector<Answer> answers = std::move(queue_.back().answers);
  queue_.pop_back();
  --next_;
  return answers;
}

}  // namespace barnabas::coordinator
