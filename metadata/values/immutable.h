// An optional, immutable state. Copies are cheap and may go to other threads.
#pragma once

#include <memory>
#include <utility>

namespace barnabas::metadata {

template <class State>
class Immutable {
 public:
  Immutable() = default;
  explicit Immutable(State state) : state_(std::make_shared<const State>(std::move(state))) {}

  explicit operator bool() const { return state_ != nullptr; }
  const State& operator*() const { return *state_; }
  const State* operator->() const { return state_.get(); }

  friend bool operator==(const Immutable& a, const Immutable& b) {
    return a.state_ == b.state_ || (a && b && *a == *b);
  }

 private:
  std::shared_ptr<const State> state_;
};

}  // namespace barnabas::metadata
