#include "cli/commands/mirror/verify/compare.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/patterns.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kClusterUnseen{
    "cluster_unseen", Level::kUnknown, "this cluster's brokers were not asked",
    "this machine cannot reach their Kafka ports, or cannot log in there",
    "run the command where the brokers can be reached, or pass --bootstrap"};
constexpr Rule kSourceUnseen{"source_unseen", Level::kUnknown,
                             "nothing was compared with the source",
                             "a broker reads the source for this command, and cannot reach it",
                             "barnabas mirror status NAME"};
constexpr Rule kLocalGroupsUnseen{
    "local_groups", Level::kDifferent, "offsets are not copied for groups that consume here",
    "the mirror leaves a group alone while it has members in this cluster",
    "barnabas group list; check each active group with barnabas group describe"};
constexpr Rule kMirrorProblem{"mirror_problem", Level::kDifferent, "the mirror reports problems",
                              "the brokers cannot copy something, or the source has changed",
                              "barnabas mirror status NAME --partitions"};
constexpr Rule kMirrorWarning{"mirror_warning", Level::kNote, "the mirror reports warnings",
                              "a guarantee is weaker with this source or these settings",
                              "barnabas mirror status NAME"};
constexpr Rule kNoTopics{
    "no_topics", Level::kUnsafe, "no topic of the source is selected and visible to this user",
    "--topics is one regular expression that must match whole names, and the source hides the "
    "topics that the mirror's user may not describe",
    "correct --topics, such as 'a|b', or grant Read and DescribeConfigs in the source"};
constexpr Rule kExcludeUnmatched{
    "exclude_unmatched", Level::kUnsafe, "--exclude matches no topic, so it keeps nothing out",
    "it is one regular expression that must match whole names, and not a list",
    "correct --exclude, such as 'a|b', and delete the copies that it should have kept out"};
constexpr Rule kExcludeIdle{"exclude_idle", Level::kNote, "--exclude matches no visible topic yet",
                            "it is a regular expression that must match whole names",
                            "check the pattern if it should exclude an existing topic"};
constexpr Rule kNamedTopicsMissing{
    "named_topics_missing", Level::kUnknown,
    "the source does not show these topics, which a pattern names",
    "the name is misspelt, the topic was deleted, or the mirror's user may not describe the topic",
    "correct the pattern, or grant Read and DescribeConfigs in the source"};
constexpr Rule kTopicsFiltered{
    "topics_filtered", Level::kUnknown, "the source may have more topics than it shows",
    "it lists only the topics that the mirror's user may describe",
    "grant Describe on all topics in the source, or list the names in --topics, such as 'a|b'"};
constexpr Rule kTopicsTaken{"topics_taken", Level::kDifferent,
                            "these topics exist here already, and are not mirrored",
                            "a mirror does not copy into a topic that it has not created",
                            "delete them here, or use --exclude or --prefix"};
constexpr Rule kTooFewBrokers{"too_few_brokers", Level::kDifferent,
                              "the mirror cannot create its topics",
                              "each replica of a partition needs its own running broker",
                              "lower --replication-factor, or start more brokers"};

bool matches_a_source_topic(const Facts& facts, const std::string& pattern) {
  const metadata::MirrorSelection selection({.topics = pattern});
  return std::ranges::any_of(facts.source.topics,
                             [&](const auto& topic) { return selection.has_topic(topic.first); });
}

// A pattern such as '.*-tmp' guards against future topics, so it may match none today.
void compare_exclusion(const Facts& facts, Report& report) {
  const std::string& pattern = facts.mirror.link.exclude;
  if (pattern.empty()) return;
  std::set<std::string> absent = listed_names(pattern).value_or(std::set<std::string>());
  std::erase_if(absent, [&](const std::string& name) {
    return name.starts_with("_") || facts.source.topics.contains(name) ||
           facts.source.denied_topics.contains(name) || facts.mirror.copies.contains(name);
  });
  if (matches_a_source_topic(facts, pattern)) {
    for (const std::string& name : absent) report.add(kNamedTopicsMissing, name);
    return;
  }
  const std::string meant = with_bars_for_commas(pattern);
  // The source may have deleted an excluded topic since the mirror was created.
  const auto is_wrong = [&](const std::string& name) {
    return facts.mirror.purpose == Purpose::kCreate ||
           name.find_first_of(", ") != std::string::npos ||
           std::ranges::any_of(
               facts.topics, [&](const std::string& topic) { return is_misspelling(name, topic); });
  };
  if (std::ranges::any_of(absent, is_wrong) ||
      (!meant.empty() && matches_a_source_topic(facts, meant))) {
    return report.add(kExcludeUnmatched, quote_pattern(pattern));
  }
  for (const std::string& name : absent) report.add(kNamedTopicsMissing, name);
  if (absent.empty()) report.add(kExcludeIdle, quote_pattern(pattern));
}

void compare_destination(const Facts& facts, Report& report) {
  const MirrorFacts& mirror = facts.mirror;
  for (const std::string& topic : facts.topics) {
    const std::string name = facts.name_here(topic);
    if (mirror.own_topics.contains(name)) report.add(kTopicsTaken, name);
  }
  if (facts.here.result && mirror.link.replication_factor > facts.here.running_brokers) {
    report.add(kTooFewBrokers, absl::StrCat("replication factor ", mirror.link.replication_factor,
                                            ", running brokers ", facts.here.running_brokers));
  }
}

void add_unseen(const Facts& facts, Report& report) {
  if (!facts.here.result) report.add(kClusterUnseen, facts.here.result.error().came_back);
  if (facts.source.result) return;
  report.add(kSourceUnseen, facts.source.result.error().came_back);
  if (facts.mirror.local_groups == 0) return;
  report.add(kLocalGroupsUnseen);
  const metadata::MirrorSelection selection(facts.mirror.link);
  for (const auto& [name, group] : facts.here.listing.groups) {
    if (group.has_members && selection.has_group(name)) report.add(kLocalGroupsUnseen, name);
  }
}

// Leaves out the lines about the mirror's other topics, which begin with the topic's name.
void add_mirror_reports(const Facts& facts, Report& report) {
  const MirrorFacts& mirror = facts.mirror;
  const auto is_about_another_topic = [&](const std::string& line) {
    const std::string first = line.substr(0, line.find_first_of(" :"));
    const std::string name = first.substr(0, first.rfind('-'));
    if (mirror.chosen.empty() || !name.starts_with(mirror.link.prefix)) return false;
    const std::string topic = name.substr(mirror.link.prefix.size());
    return mirror.copies.contains(topic) && !mirror.chosen.contains(topic);
  };
  for (const std::string& problem : mirror.problems) {
    if (!is_about_another_topic(problem)) report.add(kMirrorProblem, problem);
  }
  for (const std::string& warning : mirror.warnings) report.add(kMirrorWarning, warning);
}

}  // namespace

void compare_selection(const Facts& facts, Report& report) {
  const MirrorFacts& mirror = facts.mirror;
  const std::string& pattern = mirror.link.topics;
  if (mirror.purpose == Purpose::kCreate) compare_destination(facts, report);
  if (!mirror.chosen.empty() || mirror.link.state == metadata::MirrorLink::State::kPromoted) return;
  if (mirror.copies.empty() && facts.topics.empty()) {
    return report.add(kNoTopics, pattern.empty() ? "" : "--topics " + quote_pattern(pattern));
  }
  if (facts.topics.empty()) return;  // each has been promoted already
  compare_exclusion(facts, report);
  const auto names = listed_names(pattern);
  if (!names.has_value() && facts.source.denies_unlisted_topics) report.add(kTopicsFiltered);
  for (const std::string& name : names.value_or(std::set<std::string>())) {
    if (!facts.source.topics.contains(name) && !mirror.copies.contains(name)) {
      report.add(kNamedTopicsMissing, name);
    }
  }
}

Report compare(const Facts& facts) {
  Report report;
  add_unseen(facts, report);
  // A promotion waits for these problems, and names them.
  if (facts.mirror.purpose == Purpose::kVerify) add_mirror_reports(facts, report);
  if (!facts.source.result) return report;
  compare_selection(facts, report);
  if (facts.topics.empty()) return report;
  report.compared.topics = std::ssize(facts.topics);
  for (const auto part :
       {compare_logs, compare_settings, compare_groups, compare_schemas, compare_acls}) {
    part(facts, report);
  }
  return report;
}

}  // namespace barnabas::cli::verify
