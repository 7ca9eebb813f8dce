#include "broker/api/producer_ids.h"

#include <optional>
#include <utility>

#include "common/refusals.h"

namespace barnabas::api {

ProducerId ProducerIds::take_id() {
  const ProducerId id = present_.first;
  present_.first = id.next();
  if (--present_.count == 0) present_ = std::exchange(following_, {});
  return id;
}

void ProducerIds::answer(Waiting waiting, absl::StatusOr<ProducerId> id) {
  waiting.loop->post(
      [done = std::move(waiting.done), id = std::move(id)]() mutable { done(std::move(id)); });
}

void ProducerIds::next(Executor& loop, Done done) {
  absl::StatusOr<ProducerId> id = absl::UnavailableError("too many requests wait for producer ids");
  std::optional<Waiting> asker = Waiting{&loop, std::move(done)};
  {
    MutexLock lock(mutex_);
    if (present_.count > 0) {
      id = take_id();
    } else if (waiting_.size() < kMaxWaiting) {
      waiting_.push_back(*std::exchange(asker, std::nullopt));
    } else {
      note_refusal(SharedLimit::kProducerIdWaiters);
    }
  }
  if (asker.has_value()) answer(*std::move(asker), std::move(id));
  refill();
}

void ProducerIds::refill() {
  {
    MutexLock lock(mutex_);
    if (following_.count > 0 || std::exchange(asked_, true)) return;
  }
  session_.allocate_producer_ids(
      [this](absl::StatusOr<broker::ProducerIdBlock> block) { arrived(std::move(block)); });
}

void ProducerIds::arrived(absl::StatusOr<broker::ProducerIdBlock> block) {
  std::deque<std::pair<Waiting, absl::StatusOr<ProducerId>>> answers;
  {
    MutexLock lock(mutex_);
    if (!block.ok()) {
      for (Waiting& waiting : waiting_) answers.emplace_back(std::move(waiting), block.status());
      waiting_.clear();
    } else {
      (present_.count == 0 ? present_ : following_) = *block;
      while (!waiting_.empty() && present_.count > 0) {
        answers.emplace_back(std::move(waiting_.front()), take_id());
        waiting_.pop_front();
      }
    }
    asked_ = false;
  }
  for (auto& [waiting, id] : answers) answer(std::move(waiting), std::move(id));
  if (block.ok()) refill();
}

}  // namespace barnabas::api
