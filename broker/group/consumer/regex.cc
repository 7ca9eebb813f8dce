#include "broker/group/consumer/regex.h"

#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <chrono>

#include "common/utf8.h"

namespace barnabas::group {
namespace {

constexpr int64_t kMaxRegexMemory = int64_t{1} << 20;
constexpr size_t kRegexErrorShown = 200;
// Bounds of the gap between two evaluations of one pattern, which is 1 ms per topic in the cluster.
constexpr size_t kMinRefreshGapMs = 1000;
constexpr size_t kMaxRefreshGapMs = 10'000;

}  // namespace

absl::StatusOr<ResolvedRegex> resolve_regex(const std::string& pattern, const Catalog& catalog,
                                            const TopicFilter& may_describe, size_t max_bytes,
                                            coordinator::Now now) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(kMaxRegexMemory);
  const RE2 compiled(pattern, options);
  if (!compiled.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("SubscribedTopicRegex is not a valid regular expression (RE2 syntax): ",
                     readable_utf8(cut_utf8(compiled.error(), kRegexErrorShown)), "."));
  }
  if (compiled.ProgramSize() > kMaxRegexProgramSize) {
    return absl::InvalidArgumentError(absl::StrCat(
        "SubscribedTopicRegex is too complex: it compiles to ", compiled.ProgramSize(),
        " instructions and the limit is ", kMaxRegexProgramSize, ". Name the topics instead."));
  }

  ResolvedRegex resolved;
  resolved.catalog_version = catalog.version();
  resolved.resolved_ms = now.wall.time_since_epoch().count();
  catalog.each_topic([&](const std::string& name) { resolved.topics.push_back(name); });
  resolved.next_refresh =
      now.steady + std::chrono::milliseconds(
                       std::clamp(resolved.topics.size(), kMinRefreshGapMs, kMaxRefreshGapMs));
  std::erase_if(resolved.topics, [&](const std::string& name) {
    return !RE2::FullMatch(name, compiled) || (may_describe && !may_describe(name));
  });
  resolved.topics.shrink_to_fit();

  size_t bytes = 0;
  for (const std::string& name : resolved.topics) bytes += name.size() + 2;
  if (bytes > max_bytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("SubscribedTopicRegex matches ", resolved.topics.size(),
                     " topics, too many for max.message.bytes of __consumer_offsets."));
  }
  return resolved;
}

}  // namespace barnabas::group
