#include "raft/transport/gathered_appends.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace barnabas::raft {
namespace {

size_t bytes_of(const AppendRequest& append) {
  size_t bytes = 0;
  for (const Entry& entry : append.entries) bytes += entry.payload.size();
  return bytes;
}

}  // namespace

bool GatheredAppends::is_append(const Message& message) {
  const auto* append = std::get_if<AppendRequest>(&message.body);
  return append != nullptr && !append->entries.empty();
}

bool GatheredAppends::joined(Message& message) {
  const auto found = waiting_.find(message.to);
  if (found == waiting_.end() || !is_append(message)) return false;
  Waiting& waiting = found->second;
  auto& before = std::get<AppendRequest>(waiting.message.body);
  auto& append = std::get<AppendRequest>(message.body);
  const size_t bytes = bytes_of(append);
  const bool continues = waiting.message.term == message.term &&
                         waiting.message.boot == message.boot &&
                         before.entries.back().id() == append.previous;
  if (!continues || waiting.bytes + bytes > max_bytes_) return false;
  std::move(append.entries.begin(), append.entries.end(), std::back_inserter(before.entries));
  before.commit = std::max(before.commit, append.commit);
  waiting.bytes += bytes;
  return true;
}

void GatheredAppends::hold(Message append) {
  const size_t bytes = bytes_of(std::get<AppendRequest>(append.body));
  const VoterId to = append.to;
  CHECK(waiting_.emplace(to, Waiting{std::move(append), bytes}).second);
}

std::optional<Message> GatheredAppends::take(const VoterId& to) {
  auto found = waiting_.extract(to);
  if (found.empty()) return std::nullopt;
  return std::move(found.mapped().message);
}

std::vector<Message> GatheredAppends::take_all() {
  std::vector<Message> out;
  for (auto& [to, waiting] : std::exchange(waiting_, {})) {
    out.push_back(std::move(waiting.message));
  }
  return out;
}

}  // namespace barnabas::raft
