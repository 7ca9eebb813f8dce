#include "broker/clients/account.h"

#include <algorithm>
#include <utility>

#include "kafka/api_table.h"
#include "kafka/errors.h"

namespace barnabas::clients {
namespace {

// The entry that `matches`, or else a new one, which replaces the least recent of `limit` entries.
template <class Entry, class Matches>
Entry& recent_entry(std::vector<Entry>& entries, size_t limit, const Entry& fresh,
                    Matches matches) {
  const auto found = std::ranges::find_if(entries, matches);
  if (found != entries.end()) return *found;
  if (entries.size() < limit) return entries.emplace_back(fresh);
  return *std::ranges::min_element(entries, {}, &Entry::last) = fresh;
}

}  // namespace

Account::Account(Identity of, Instant now) : identity(std::move(of)), window_began_(now) {
  activity_.first = activity_.last = activity_.recent_since = now;
}

// Windows follow each other without gaps, so an idle one counts as time without requests.
void Account::begin_window(Instant now) {
  const int64_t passed = (now - window_began_) / kClientWindow;
  window_began_ += passed * kClientWindow;
  activity_.recent_since = window_began_ - kClientWindow;
  for (Tally& tally : activity_.counters) tally.roll(passed == 1);
  for (ErrorSeen& error : activity_.errors) error.count.roll(passed == 1);
  for (TopicUse& topic : activity_.topics) {
    topic.produced.roll(passed == 1);
    topic.fetched.roll(passed == 1);
  }
}

void Account::connected(std::string_view listener, Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  activity_.listener = listener;
  activity_.counters[kConnections].add(1);
}

void Account::answered(int16_t api_key, size_t bytes_in, size_t bytes_out, int16_t error,
                       Duration took, Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  activity_.last = now;
  std::array<Tally, kCounters>& counters = activity_.counters;
  counters[kRequests].add(1);
  counters[kBytesIn].add(static_cast<int64_t>(bytes_in));
  counters[kBytesOut].add(static_cast<int64_t>(bytes_out));
  const auto key = static_cast<kafka::ApiKey>(api_key);
  if (key == kafka::ApiKey::kProduce) {
    counters[kProduceRequests].add(1);
    counters[kProduceTimeUs].add(took.count());
  } else if (key == kafka::ApiKey::kFetch || key == kafka::ApiKey::kShareFetch) {
    counters[kFetchRequests].add(1);
  }
  // MEMBER_ID_REQUIRED is the first step of every classic join.
  if (error == 0 || error == static_cast<int16_t>(kafka::ErrorCode::kMemberIdRequired)) return;
  counters[kErrors].add(1);
  ErrorSeen& seen = recent_entry(
      activity_.errors, kMaxClientErrors, ErrorSeen{api_key, error},
      [&](const ErrorSeen& one) { return one.api_key == api_key && one.code == error; });
  seen.count.add(1);
  seen.last = now;
}

void Account::throttled(int32_t throttle_ms, Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  activity_.counters[kThrottleMs].add(throttle_ms);
}

TopicUse& Account::use_of(const Uuid& topic, Instant now) {
  roll(now);
  TopicUse& use = recent_entry(activity_.topics, kMaxClientTopics, TopicUse{topic},
                               [&](const TopicUse& one) { return one.id == topic; });
  use.last = now;
  return use;
}

void Account::produced(const Uuid& topic, int32_t records, size_t bytes, Instant now) {
  const MutexLock lock(mutex_);
  use_of(topic, now).produced.add(static_cast<int64_t>(bytes));
  activity_.counters[kBatches].add(1);
  activity_.counters[kRecords].add(std::max(records, 0));
  activity_.counters[kBatchBytes].add(static_cast<int64_t>(bytes));
}

void Account::fetched(const Uuid& topic, size_t bytes, Instant now) {
  const MutexLock lock(mutex_);
  use_of(topic, now).fetched.add(static_cast<int64_t>(bytes));
}

void Account::used_group(std::string_view group, bool joins, Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  if (joins) activity_.counters[kGroupJoins].add(1);
  std::vector<std::string>& groups = activity_.groups;
  if (!groups.empty() && groups.back() == group) return;
  std::string name = kept_text(group);
  std::erase(groups, name);
  if (groups.size() == kMaxClientGroups) groups.erase(groups.begin());
  groups.push_back(std::move(name));
}

Activity Account::activity(Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  return activity_;
}

int64_t Account::recent_bytes(Instant now) {
  const MutexLock lock(mutex_);
  roll(now);
  return activity_.counters[kBytesIn].recent() + activity_.counters[kBytesOut].recent();
}

}  // namespace barnabas::clients
