#include "broker/share/delivery/state_writer.h"

#include <glog/logging.h>

#include <algorithm>

namespace barnabas::share {

void StateWriter::add(const std::vector<StateBatch>& changes) {
  for (const StateBatch& batch : changes) changes_.push_back({request(), batch});
}

StateWriter::WriteId StateWriter::request() {
  wanted_ = true;
  return next_;
}

bool StateWriter::confirm(Instant since) {
  if (confirmed_at_ >= since) return true;
  if (in_flight_.empty() || in_flight_.rbegin()->second < since) request();
  return false;
}

std::optional<Instant> StateWriter::due() const {
  if (!wanted_ || in_flight_.size() >= kMaxInFlight) return std::nullopt;
  return retry_at_;
}

std::optional<StateWriter::Write> StateWriter::take(int64_t start, Instant now) {
  if (due().value_or(Instant::max()) > now) return std::nullopt;
  wanted_ = false;
  std::vector<StateBatch> batches;
  for (const Change& change : changes_) {
    if (change.batch.end > start) batches.push_back(change.batch);
  }
  StoredState merged(start);
  merged.merge(start, batches);
  in_flight_.emplace(next_, now);
  return Write{next_++, merged.start(), merged.batches()};
}

std::vector<StateBatch> StateWriter::succeeded(WriteId id) {
  const auto write = in_flight_.extract(id);
  CHECK(!write.empty()) << "write " << id << " is not in flight";
  confirmed_at_ = std::max(confirmed_at_, write.mapped());
  stored_ = std::max(stored_, id);
  backoff_.reset();
  retry_at_ = Instant::min();
  std::vector<StateBatch> durable;
  for (; !changes_.empty() && changes_.front().first_write <= id; changes_.pop_front()) {
    durable.push_back(changes_.front().batch);
  }
  return durable;
}

void StateWriter::failed(WriteId id, Instant now) {
  CHECK_EQ(in_flight_.erase(id), 1u) << "write " << id << " is not in flight";
  if (id < stored_) return;
  wanted_ = true;
  retry_at_ = now + backoff_.next();
}

}  // namespace barnabas::share
