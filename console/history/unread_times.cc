#include "console/history/unread_times.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "console/history/permissions.h"

namespace barnabas::console {

std::optional<FirstUnread> read_first_unread(client::BrokerPool& pool, const UnreadRange& range,
                                             client::TimeReads& reads) {
  const int64_t bytes_before = reads.bytes;
  const int open_before = reads.open_transactions;
  std::map<client::TopicPartition, std::set<int64_t>> wanted;
  wanted[range.partition].insert(range.from);
  auto read = client::read_record_times(pool, std::move(wanted), reads);
  if (!read) return std::nullopt;
  const client::PartitionTimes& found = read.value()[range.partition];
  FirstUnread first;
  first.fetched_bytes = reads.bytes - bytes_before;
  first.hidden = range.end - range.from - found.hidden.visible(range.from, range.end);
  if (const auto time = found.times.find(range.from); time != found.times.end()) {
    first.time_ms = time->second;
    first.is_final = reads.open_transactions == open_before;
  }
  return first;
}

bool add_viewed_ages(client::BrokerPool& pool, LagTimer& timer,
                     std::span<client::PartitionLag* const> lags, int64_t now_ms) {
  std::set<std::string> topics;
  for (const client::PartitionLag* lag : lags) topics.insert(lag->partition.topic);
  const std::map<std::string, Uuid> readable =
      topics_that_allow(pool, acl::Operation::kRead, topics);
  std::vector<SampledLag> timed;
  for (const client::PartitionLag* lag : lags) {
    SampledLag& one = timed.emplace_back();
    one.records = lag->lag;
    const auto topic = readable.find(lag->partition.topic);
    one.lists_all = topic != readable.end();
    if (one.lists_all) {
      one.unread.push_back(
          UnreadRange{lag->partition, topic->second, lag->end - lag->lag, lag->end});
    }
  }
  client::TimeReads reads;
  timer.add_ages(timed,
                 [&](const UnreadRange& range) { return read_first_unread(pool, range, reads); },
                 now_ms, {.bytes = kFetchBytesPerView, .lookups = lags.size()});
  bool has_all = true;
  for (size_t i = 0; i < lags.size(); ++i) {
    lags[i]->lag = timed[i].records;
    if (timed[i].age_ms >= 0) lags[i]->lag_ms = timed[i].age_ms;
    has_all = has_all && timed[i].age_ms >= 0;
  }
  return has_all;
}

}  // namespace barnabas::console
