// Compares the offsets of the partitions, and the sampled records.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kStopped{"partitions_stopped", Level::kUnsafe, "these partitions have stopped",
                        "the source's log no longer continues the copy",
                        "see \"Stopped partitions\" in docs/guide/mirror.md"};
constexpr Rule kRecordsDiffer{
    "records_differ", Level::kUnsafe, "the clusters have different records at these offsets",
    "the source has truncated or recreated the partition, or a copy is damaged",
    "delete the topic here, and a running mirror copies it again"};
constexpr Rule kCopyAhead{"copy_ahead",
                          Level::kUnsafe,
                          "these copies end beyond the source",
                          "the source has lost records, or has just elected a leader",
                          "if it lasts, delete the topic here, and the mirror copies it again",
                          true};
constexpr Rule kOldestMissing{"oldest_records_missing", Level::kDifferent,
                              "these copies lack the source's oldest records",
                              "this cluster had deleted them before it became the copy",
                              "if you need them, delete the topic here, and it is copied again"};
constexpr Rule kOriginalGone{
    "source_topics_gone", Level::kDifferent, "the source has deleted or recreated these topics",
    "a mirror keeps its copy of a deleted topic",
    "delete the copy, or keep it: barnabas mirror failover NAME --topic T"};
constexpr Rule kPausedLag{"paused_lag", Level::kDifferent, "the paused mirror lacks records of",
                          "the source has taken records since the pause",
                          "barnabas mirror resume NAME"};
constexpr Rule kLag{"lag", Level::kBehind, "these partitions have records that are not copied yet",
                    "producers still write to the source, or the first copy is under way",
                    "none; promote waits for them. barnabas mirror status NAME shows the ETA"};
constexpr Rule kNotCreated{"not_created", Level::kBehind,
                           "these topics or some of their partitions are not created here yet",
                           "the mirror looks for new ones every few seconds",
                           "if it lasts, barnabas mirror status NAME names the cause"};
constexpr Rule kSourceOffsetsUnknown{"source_offsets_unknown",
                                     Level::kUnknown,
                                     "these partitions report no offsets in the source",
                                     "they have no leader, or their leader does not respond",
                                     "check the source's brokers, and run this again",
                                     true};
constexpr Rule kOffsetsUnknown{"offsets_unknown",
                               Level::kUnknown,
                               "these partitions report no offsets here",
                               "they have no leader, or this machine cannot reach it",
                               "barnabas status",
                               true};
constexpr Rule kSourceDeniesRead{"source_denies_read", Level::kUnknown,
                                 "the source denies Read on these topics",
                                 "the user of --source-config lacks ACLs in the source",
                                 "grant Read there, or --exclude the topics"};
constexpr Rule kDeniedHere{"topics_denied", Level::kUnknown,
                           "your user may not read these topics here, so they were not compared",
                           "the comparison runs with your permissions in this cluster",
                           "run it as a user with Read and DescribeConfigs on the topics"};
constexpr Rule kRecordsUnknown{"records_unknown", Level::kUnknown,
                               "no records could be compared in these topics",
                               "a fetch has failed, or the batches are too large or cannot be read",
                               "check the brokers of both clusters, and run this again"};
constexpr Rule kLateWrites{
    "late_writes", Level::kDifferent, "the source has records that these promoted partitions lack",
    "a producer still writes to the source, or a failover left them there",
    "see \"The source took writes after a promotion\" in docs/guide/runbooks.md"};
constexpr Rule kSourceGrew{
    "source_grew", Level::kUnknown, "the source has grown since the promotion of these partitions",
    "its new records are late writes, or were copied back from this cluster",
    "barnabas mirror status NAME tells them apart within seconds, unless the mirror is paused"};
constexpr Rule kCopiedEndUnknown{"copied_end_unknown",
                                 Level::kUnknown,
                                 "the end of the copy is not recorded yet for",
                                 "a partition's leader records it just after the promotion",
                                 "barnabas status",
                                 true};

bool is_paused(const Facts& facts) {
  return facts.mirror.link.state == metadata::MirrorLink::State::kPaused;
}

// This cluster was asked first, and a source's offsets only grow, so lag never looks like a fault.
void compare_range(const Facts& facts, const std::string& name, const PartitionFacts& source,
                   const PartitionFacts& here, Report& report) {
  if (here.end > source.end) {
    return report.add(kCopyAhead,
                      absl::StrCat(name, " (", here.end, " here, ", source.end, " in the source)"));
  }
  if (here.start > source.start) {
    report.add(kOldestMissing,
               absl::StrCat(name, " (offsets ", source.start, " to ", here.start - 1, ")"));
  }
  const int64_t lag = source.end - std::max(here.end, source.start);
  if (lag <= 0) return;
  report.compared.lag_records += std::min(lag, INT64_MAX - report.compared.lag_records);
  report.add(is_paused(facts) ? kPausedLag : kLag, absl::StrCat(name, " (", lag, ")"));
}

// The source may have gained partitions since the promotion, or have created the topic again.
void compare_promoted(const Facts& facts, const std::string& topic, Report& report) {
  const auto found = facts.source.topics.find(topic);
  if (found == facts.source.topics.end()) return;
  // A registry also writes records that hold no schema, so compare_schemas() compares the ids.
  if (facts.name_here(topic) == metadata::kSchemasTopic) return;
  const std::vector<int64_t>& ends = facts.mirror.copies.at(topic).ends;
  const TopicFacts* copy = facts.copy(topic);
  const bool is_replaced = facts.original(topic) == nullptr;
  for (int32_t i = 0; i < std::ssize(found->second.partitions); ++i) {
    const PartitionFacts source = partition_of(&found->second, i), here = partition_of(copy, i);
    const std::string name = partition_name(facts.name_here(topic), i);
    const int64_t copied = i < std::ssize(ends) ? ends[static_cast<size_t>(i)] : 0;
    if (!source.is_known()) {
      if (is_replaced) report.add(kSourceOffsetsUnknown, partition_name(topic, i));
      continue;
    }
    if (copied < 0) {
      report.add(kCopiedEndUnknown, name);
      continue;
    }
    const int64_t from = std::max(is_replaced ? 0 : copied, source.start);
    if (source.end <= from) continue;
    // Only a partition with records of its own can have had them copied back.
    const bool has_none = copy != nullptr && (i >= std::ssize(copy->partitions) ||
                                              (here.is_known() && here.end <= copied));
    report.add(has_none ? kLateWrites : kSourceGrew,
               absl::StrCat(name, " (offsets ", from, " to ", source.end - 1, ")"));
  }
}

void compare_partitions(const Facts& facts, const std::string& topic, Report& report) {
  const TopicFacts& original = *facts.original(topic);
  const TopicFacts* copy = facts.copy(topic);
  const auto mirrored = facts.mirror.copies.find(topic);
  if (original.partitions.empty()) report.add(kSourceOffsetsUnknown, topic);
  for (int32_t i = 0; i < std::ssize(original.partitions); ++i) {
    const PartitionFacts source = partition_of(&original, i), here = partition_of(copy, i);
    if (!source.is_known()) {
      report.add(kSourceOffsetsUnknown, partition_name(topic, i));
      continue;
    }
    if (copy == nullptr || i >= std::ssize(copy->partitions)) continue;
    const std::string name = partition_name(facts.name_here(topic), i);
    if (!here.is_known()) {
      report.add(kOffsetsUnknown, name);
      continue;
    }
    ++report.compared.partitions;
    if (facts.is_moving(topic) && !mirrored->second.stopped.contains(i)) {
      compare_range(facts, name, source, here, report);
    }
  }
}

void compare_topic(const Facts& facts, const std::string& topic, Report& report) {
  const std::string name = facts.name_here(topic);
  const TopicFacts* original = facts.original(topic);
  const TopicFacts* copy = facts.copy(topic);
  const auto mirrored = facts.mirror.copies.find(topic);
  const bool has_copy = mirrored != facts.mirror.copies.end();
  if (has_copy) {
    for (const auto& [index, cause] : mirrored->second.stopped) {
      report.add(kStopped, absl::StrCat(partition_name(name, index), " (", cause, ")"));
    }
  }
  if (facts.source.denied_topics.contains(topic) ||
      (original != nullptr && original->records == Sight::kDenied)) {
    report.add(kSourceDeniesRead, topic);
  } else if (original == nullptr && facts.is_moving(topic)) {
    report.add(kOriginalGone, topic);
  }
  if (!facts.is_moving(topic)) compare_promoted(facts, topic, report);
  if (original == nullptr) return;
  compare_partitions(facts, topic, report);
  if (facts.mirror.purpose == Purpose::kCreate) return;
  if (!has_copy || (copy != nullptr && copy->partitions.size() < original->partitions.size())) {
    if (facts.is_moving(topic)) report.add(is_paused(facts) ? kPausedLag : kNotCreated, name);
  }
  if (!has_copy || !facts.here.result) return;
  if (facts.here.denied_topics.contains(name) || (copy && copy->records == Sight::kDenied)) {
    report.add(kDeniedHere, name);
  } else if (copy == nullptr) {
    report.add(kOffsetsUnknown, name);
  } else if (copy->records == Sight::kFailed || original->records == Sight::kFailed) {
    report.add(kRecordsUnknown, name);
  }
}

// Returns the first offset that differs, and counts the equal records before it. Each cluster
// compacts on its own, so only the offsets that both logs have are compared.
std::optional<int64_t> first_difference(const Sample& sample, int64_t& equal) {
  for (const auto& [offset, digest] : sample.source) {
    const auto here = sample.here.find(offset);
    if (here == sample.here.end()) continue;
    if (here->second != digest) return offset;
    ++equal;
  }
  return std::nullopt;
}

}  // namespace

void compare_logs(const Facts& facts, Report& report) {
  for (const std::string& topic : facts.topics) compare_topic(facts, topic, report);
  std::set<std::pair<std::string, int32_t>> sampled;
  for (const Sample& sample : facts.samples) {
    int64_t equal = 0;
    if (const auto offset = first_difference(sample, equal)) {
      const std::string name = partition_name(facts.name_here(sample.topic), sample.partition);
      report.add(kRecordsDiffer, absl::StrCat(name, " at ", *offset));
    }
    report.compared.sampled_records += equal;
    if (equal > 0) sampled.emplace(sample.topic, sample.partition);
  }
  report.compared.sampled_partitions = std::ssize(sampled);
}

}  // namespace barnabas::cli::verify
