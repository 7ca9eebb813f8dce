#include "broker/group/consumer/regex.h"

#include <absl/strings/str_cat.h>
#include <re2/re2.h>

#include <algorithm>
#include <chrono>

#include "broker/group/assignment/subscriptions.h"
#include "common/utf8.h"

namespace barnabas::group {
namespace {

constexpr int64_t kMaxRegexMemory = int64_t{1} << 20;
constexpr size_t kRegexErrorShown = 200;
// Bounds of the gap between two evaluations of one pattern, which is 1 ms per name that was tried.
constexpr size_t kMinRefreshGapMs = 1000;
constexpr size_t kMaxRefreshGapMs = 10'000;

// The names that may match, sorted.
std::vector<std::string> names_to_match(const Catalog& catalog, const ResolvedRegex* earlier) {
  std::vector<std::string> names;
  auto created =
      earlier == nullptr ? std::nullopt : catalog.created_since(earlier->matched_version);
  if (!created.has_value()) {
    catalog.each_topic([&](const std::string& name) { names.push_back(name); });
    return names;
  }
  names = *std::move(created);
  names.insert(names.end(), earlier->topics.begin(), earlier->topics.end());
  sort_unique(names);
  std::erase_if(names,
                [&](const std::string& name) { return !catalog.topic_by_name(name).has_value(); });
  return names;
}

}  // namespace

absl::StatusOr<ResolvedRegex> resolve_regex(const std::string& pattern, const Catalog& catalog,
                                            const ConsumerHeartbeatCommand& sender,
                                            size_t max_bytes, coordinator::Now now,
                                            const ResolvedRegex* earlier) {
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
  resolved.catalog_version = resolved.matched_version = catalog.version();
  resolved.user = sender.user;
  resolved.resolved_ms = now.wall.time_since_epoch().count();
  if (earlier != nullptr && earlier->user != sender.user) earlier = nullptr;
  resolved.topics = names_to_match(catalog, earlier);
  resolved.next_refresh =
      now.steady + std::chrono::milliseconds(
                       std::clamp(resolved.topics.size(), kMinRefreshGapMs, kMaxRefreshGapMs));
  std::erase_if(resolved.topics, [&](const std::string& name) {
    return !RE2::FullMatch(name, compiled) || (sender.may_describe && !sender.may_describe(name));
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
