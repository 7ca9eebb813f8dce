// Decides whether each group will continue in this cluster where it has stopped in the source.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "cli/commands/mirror/verify/patterns.h"
#include "client/kafka_admin/broker_pool.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::cli::verify {
namespace {

constexpr Rule kCoordinatorDown{
    "coordinator_down",
    Level::kUnsafe,
    "a group coordinator is down",
    "its groups are in no listing, so their offsets are missing or old in this cluster",
    "start the broker that leads that partition of __consumer_offsets, and run this again",
    true};
constexpr Rule kGroupsDenied{
    "groups_denied", Level::kUnsafe, "the source denies access to groups",
    "the mirror's user lacks Describe on them, so their offsets are not copied, and their "
    "consumers would start by auto.offset.reset",
    "grant Describe on the groups in the source. If no group moves, use --groups '^$'"};
constexpr Rule kGroupsUnmatched{
    "groups_unmatched", Level::kUnsafe, "--groups matches no group, so no offset is copied",
    "it is one regular expression that must match whole names, and not a list",
    "correct --groups, such as 'a|b'. If no group moves, use --groups '^$'"};
constexpr Rule kOffsetsMissing{
    "offsets_missing", Level::kUnsafe, "these groups have unread records, and no offset here",
    "the mirror copies no offsets while a group has members in this cluster",
    "stop the group's consumers here, wait for barnabas mirror verify NAME, and start them again"};
constexpr Rule kOffsetsAhead{
    "offsets_ahead",
    Level::kUnsafe,
    "these groups would skip records",
    "an operator has set a later offset here, and the mirror does not lower it",
    "barnabas group seek sets the source's offset",
    true};
constexpr Rule kRewindBlocked{
    "rewind_not_copied", Level::kUnsafe,
    "these groups were rewound in the source, and would skip records here", kOffsetsMissing.cause,
    kOffsetsMissing.remedy};
constexpr Rule kUnreadDeleted{"unread_records_missing",
                              Level::kUnsafe,
                              "these groups have unread records below the copy's log start",
                              "this cluster had deleted those records before it became the copy",
                              "let the groups read them in the source, or delete the topic here",
                              true};
constexpr Rule kOffsetsKept{
    "offsets_not_copied", Level::kDifferent,
    "the offsets of these groups were not copied, so they will repeat records",
    "the mirror copies no offsets while a group has members in this cluster",
    "stop the group's consumers here until its offsets are copied, or accept the repeats"};
constexpr Rule kConsumedHere{
    "consumed_here", Level::kDifferent, "these groups are further here than in the source",
    "their consumers have run in this cluster, and the mirror does not lower their offsets",
    "none if they have moved here. If they have skipped records: barnabas group seek"};
constexpr Rule kOffsetsPaused{"offsets_paused", Level::kDifferent,
                              "these groups have older offsets here",
                              "a paused mirror copies no offsets", "barnabas mirror resume NAME"};
constexpr Rule kOffsetsBehind{
    "offsets_behind", Level::kBehind, "these groups' latest offsets are not copied yet",
    "the mirror copies offsets every few seconds", "none; promote copies them once more"};
constexpr Rule kGroupsFiltered{
    "groups_filtered", Level::kUnknown, "the source may have more groups than it shows",
    "without Describe on the cluster, it lists only the groups that the mirror's user may describe",
    "grant Describe on the cluster in the source, or list the names in --groups, such as 'a|b'"};
constexpr Rule kCoordinatorsUnknown{"coordinators_unknown", Level::kUnknown,
                                    "the source does not show whether all its coordinators run",
                                    "the mirror's user may describe only some groups",
                                    "grant Describe on the topic __consumer_offsets in the source"};
constexpr Rule kNamedGroupsMissing{"named_groups_missing", Level::kUnknown,
                                   "the source does not list these groups, which --groups names",
                                   "the name is misspelt, or the group's offsets have expired",
                                   "correct --groups"};
constexpr Rule kGroupsUnknown{"groups_unknown", Level::kUnknown,
                              "the offsets of these groups could not be compared",
                              "a request has failed, or your user may not describe them here",
                              "run this again, as a user with Describe on the groups and topics"};
constexpr Rule kLocalGroupsUnknown{
    "local_groups_unknown", Level::kUnknown,
    "these groups consume here, so their offsets are not copied, and they could not be compared",
    "a request has failed, or your user may not describe them here",
    "check them with barnabas group describe"};
constexpr Rule kGroupsLeftOut{"groups_left_out", Level::kNote,
                              "these groups read the topics in the source, and are not selected",
                              "--groups does not match them, so their offsets are not copied",
                              "if they move too: barnabas mirror set NAME --groups PATTERN"};
constexpr Rule kTopicsWithoutOffsets{
    "topics_without_offsets", Level::kNote, "no group offset is copied for these topics",
    "no selected group that the source shows has an offset in them",
    "none if no group reads them. A group without offsets starts by auto.offset.reset"};

class GroupComparison {
 public:
  GroupComparison(const Facts& facts, Report& report)
      : facts_(facts),
        link_(facts.mirror.link),
        listing_(facts.source.listing),
        selection_(link_),
        report_(report) {}

  void run() {
    const auto names = listed_names(link_.groups);
    if (!names.has_value() || !names->empty()) {
      check_coordinators();
      check_listing(names);
    }
    for (const auto& [name, group] : facts_.groups) {
      if (selection_.has_group(name)) {
        compare_group(name, group);
      } else if (group.has_offsets) {
        report_.add(kGroupsLeftOut, name);
      }
    }
    for (const std::string& topic : facts_.topics) {
      if (facts_.is_moving(topic) && !facts_.topics_with_offsets.contains(topic) &&
          topic != metadata::kSchemasTopic) {
        report_.add(kTopicsWithoutOffsets, facts_.name_here(topic));
      }
    }
  }

 private:
  void check_coordinators() {
    for (const auto* lines : {&listing_.leaderless, &listing_.failures}) {
      for (const std::string& line : *lines) report_.add(kCoordinatorDown, line + " in the source");
    }
    // This machine may be unable to reach a broker that runs, so a failed listing proves nothing.
    for (const std::string& line : facts_.here.listing.leaderless) {
      report_.add(kCoordinatorDown, line + " in this cluster");
    }
  }

  // A registry reads _schemas without a group's offsets.
  bool lacks_readers() const {
    const auto needs_reader = [&](const std::string& topic) {
      return facts_.is_moving(topic) && topic != metadata::kSchemasTopic;
    };
    return std::ranges::any_of(facts_.topics, needs_reader) &&
           std::ranges::none_of(facts_.groups, [&](const auto& group) {
             return group.second.has_offsets && selection_.has_group(group.first);
           });
  }

  void check_listing(const std::optional<std::set<std::string>>& names) {
    for (const std::string& name : listing_.denied) report_.add(kGroupsDenied, name);
    if (!listing_.leaderless.empty() || !listing_.failures.empty()) return;
    const bool is_complete = facts_.sees_all_source_groups() || names.has_value();
    const bool has_match = std::ranges::any_of(
        listing_.groups, [&](const auto& group) { return selection_.has_group(group.first); });
    if (!is_complete && listing_.denies_unlisted && lacks_readers()) {
      return report_.add(kGroupsDenied, "it shows no selected group that reads the topics");
    }
    if (!has_match && !selects_all(link_.groups) && listing_.denied.empty()) {
      return report_.add(kGroupsUnmatched, quote_pattern(link_.groups));
    }
    if (!is_complete) {
      report_.add(kGroupsFiltered);
    } else if (!listing_.knows_coordinators) {
      report_.add(kCoordinatorsUnknown);
    }
    for (const std::string& name : names.value_or(std::set<std::string>())) {
      if (listing_.groups.contains(name) || listing_.denied.contains(name)) continue;
      report_.add(kNamedGroupsMissing, name);
    }
  }

  void compare_group(const std::string& name, const GroupFacts& group) {
    if (const kafka::ErrorCode error = group.source_error; error != kafka::ErrorCode::kNone) {
      if (client::exit_of(error) == client::ExitCode::kUnauthorised) {
        return report_.add(kGroupsDenied, name);
      }
      const std::string subject = absl::StrCat(name, " (", client::code_text(error), ")");
      if (!client::is_transient_error(error)) return report_.add(kGroupsUnknown, subject);
      return report_.add(kCoordinatorDown, "that of " + subject + " in the source");
    }
    if (!group.has_offsets) return;
    ++report_.compared.groups;
    if (facts_.mirror.purpose == Purpose::kCreate) return;
    const auto listed = facts_.here.listing.groups.find(name);
    const ListedGroup here =
        listed == facts_.here.listing.groups.end() ? ListedGroup() : listed->second;
    if (group.is_unknown_here) {
      report_.add(here.has_members ? kLocalGroupsUnknown : kGroupsUnknown, name);
    }
    // One example of each kind, so that a large group does not hide the others.
    std::set<const Rule*> reported;
    for (const Position& position : group.unsettled) {
      const Rule* rule = judge(here, position);
      if (rule == nullptr || !reported.insert(rule).second) continue;
      const std::string topic = facts_.name_here(facts_.topics[position.topic]);
      report_.add(*rule, absl::StrCat(name, " (", partition_name(topic, position.partition), ": ",
                                      position.here < 0 ? "none" : absl::StrCat(position.here),
                                      " here, ", position.source, " in the source)"));
    }
  }

  // nullptr if the group continues at the same record in both clusters.
  const Rule* judge(const ListedGroup& group, const Position& at) const {
    const std::string& topic = facts_.topics[at.topic];
    const PartitionFacts source = partition_of(facts_.original(topic), at.partition);
    const PartitionFacts copy = partition_of(facts_.copy(topic), at.partition);
    // Any number can be committed, and the mirror limits it to the log.
    const auto within_source = [&](int64_t offset) {
      return source.is_known() ? std::max(source.start, std::min(offset, source.end)) : offset;
    };
    const int64_t next = within_source(at.source);
    const bool has_unread = !source.is_known() || next < source.end;
    if (source.is_known() && has_unread && next < copy.start) return &kUnreadDeleted;
    if (at.here > std::max({next, at.source, copy.start})) {
      if (at.is_copied) return group.has_members ? &kRewindBlocked : pending_copy();
      const bool has_consumed = group.has_had_members || group.is_share || at.has_epoch;
      return has_consumed ? &kConsumedHere : &kOffsetsAhead;
    }
    // Below the log start, a consumer would reset its position instead.
    if (at.here >= next || (at.here == at.source && at.here >= copy.start)) return nullptr;
    if (group.has_members) return at.here < 0 && has_unread ? &kOffsetsMissing : &kOffsetsKept;
    return pending_copy();
  }

  const Rule* pending_copy() const {
    return link_.state == metadata::MirrorLink::State::kPaused ? &kOffsetsPaused : &kOffsetsBehind;
  }

  const Facts& facts_;
  const metadata::MirrorLink& link_;
  const GroupListing& listing_;
  const metadata::MirrorSelection selection_;
  Report& report_;
};

}  // namespace

void compare_groups(const Facts& facts, Report& report) {
  // The groups of a promoted topic have moved on.
  if (std::ranges::any_of(facts.topics, [&](const auto& one) { return facts.is_moving(one); })) {
    GroupComparison(facts, report).run();
  }
}

}  // namespace barnabas::cli::verify
