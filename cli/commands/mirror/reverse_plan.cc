#include "cli/commands/mirror/reverse_plan.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/output/problem_text.h"
#include "client/kafka_admin/transaction_port.h"
#include "client/operations/mirrors.h"
#include "client/operations/settings.h"
#include "client/operations/topics.h"
#include "client/text/words.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

class ReversePlanner {
 public:
  ReversePlanner(const proto::MirrorView& promoted, AdminClient& client, ClusterPort& brokers)
      : promoted_(promoted),
        client_(client),
        brokers_(brokers),
        tried_("reverse mirror " + promoted.name()) {}

  Result<ReversePlan> plan() {
    for (const auto step : {&ReversePlanner::check_promoted, &ReversePlanner::match_topics,
                            &ReversePlanner::read_offsets, &ReversePlanner::check_transactions}) {
      TRY((this->*step)());
    }
    for (const proto::MirroredTopic* copy : copies_) {
      TRY(add_topic(*copy));
    }
    TRY(find_offsets_to_rewind());
    plan_.request.set_name(promoted_.name());
    proto::MirrorSettings& settings = *plan_.request.mutable_settings();
    settings.set_topics(promoted_.settings().topics());
    settings.set_exclude(promoted_.settings().exclude());
    settings.set_groups(promoted_.settings().groups());
    settings.set_acls(promoted_.settings().acls());
    return plan_;
  }

 private:
  Problem refuse(std::string why, std::string cause, std::string next) const {
    return {ExitCode::kPrecondition, tried_, std::move(why), std::move(cause), std::move(next)};
  }

  Result<void> check_promoted() {
    const std::string& name = promoted_.name();
    TRY_ASSIGN(const auto cluster, client_.describe_cluster(tried_));
    const std::string& source = promoted_.settings().source_cluster_id();
    if (source != cluster.cluster_id()) {
      return refuse(absl::StrCat("the other cluster's mirror has the source '", source,
                                 "', but this cluster is '", cluster.cluster_id(), "'"),
                    "reverse runs on the old source, and --from names the cluster that promoted",
                    "check --bootstrap and --from");
    }
    if (promoted_.state() != "promoted") {
      return refuse(absl::StrCat("the other cluster's mirror is ", promoted_.state()),
                    "only a mirror that is promoted as a whole can be reversed",
                    absl::StrCat("on the other cluster: barnabas mirror promote ", name,
                                 "   or   barnabas mirror failover ", name));
    }
    if (!promoted_.settings().prefix().empty()) {
      return refuse("the other cluster's mirror has the prefix " + promoted_.settings().prefix(),
                    "a reversal needs the same topic names in both clusters",
                    "barnabas mirror create copies the topics under their new names");
    }
    for (const proto::MirroredTopic& topic : promoted_.topics()) {
      if (client::has_recorded_ends(topic)) continue;
      return refuse(absl::StrCat("the other cluster has not recorded where its copy of ",
                                 topic.name(), " ends"),
                    "a partition of that topic has no leader there",
                    "on the other cluster: barnabas status");
    }
    return {};
  }

  Result<void> match_topics() {
    std::map<std::string, proto::TopicView> local;
    TRY(client::for_each_topic(client_, /*partitions=*/false,
                               [&](const auto& topic) { local[topic.name()] = topic; }));
    for (const proto::MirroredTopic& copy : promoted_.topics()) {
      const auto found = local.find(copy.name());
      if (found == local.end()) {
        const auto seen = brokers_.partitions({copy.name()});
        if (!seen && seen.error().exit != ExitCode::kNotFound) return seen.error();
        continue;  // no ACL hides it, so the new mirror creates it
      }
      const proto::TopicView& own = found->second;
      if (own.id() != copy.source_id()) {
        plan_.warnings.push_back(absl::StrCat("topic ", copy.name(),
                                              " is not the one that the other cluster copied; it "
                                              "is not mirrored until you delete it"));
        continue;
      }
      if (own.partition_count() != copy.partitions_size()) {
        return refuse(
            absl::StrCat("topic ", copy.name(), " has ", own.partition_count(),
                         " partitions here, but the other cluster copied ", copy.partitions_size()),
            "partitions were added here after the last copy",
            absl::StrCat("save the records that you need, then: barnabas topic delete ",
                         copy.name(), "; the reversed mirror copies it again"));
      }
      const auto has_no_known_end = [](const auto& one) { return one.synced_ms() < 0; };
      if (std::ranges::any_of(copy.partitions(), has_no_known_end)) {
        return refuse(absl::StrCat("the other cluster does not know where its copy of ",
                                   copy.name(), " ends"),
                      "it failed over after a quorum recovery, or after the conflict of a reversal",
                      absl::StrCat("save the records that you need, then: barnabas topic delete ",
                                   copy.name(), "; the reversed mirror copies it again"));
      }
      copies_.push_back(&copy);
    }
    return {};
  }

  Result<void> read_offsets() {
    std::set<TopicPartition> partitions;
    for (const proto::MirroredTopic* copy : copies_) {
      for (const auto& one : copy->partitions()) partitions.insert({copy->name(), one.index()});
    }
    for (const auto& [time, out] : {std::pair(kAtStart, &starts_), std::pair(kAtEnd, &ends_)}) {
      TRY_ASSIGN(auto offsets, brokers_.offsets_at(partitions, time));
      *out = std::move(offsets);
      for (const TopicPartition& one : partitions) {
        const OffsetAnswer& found = (*out)[one];
        if (found.code == ErrorCode::kNone && found.offset >= 0) continue;
        return problem_of(
            found.code == ErrorCode::kNone ? ErrorCode::kLeaderNotAvailable : found.code,
            absl::StrCat(one.topic, "-", one.partition, " reports no offsets"), tried_, one.topic);
      }
    }
    return {};
  }

  // The coordinator would still commit such a transaction, although its records are gone. One that
  // begins later makes the log longer than was confirmed.
  Result<void> check_transactions() {
    std::set<TopicPartition> partitions;
    for (const auto& [one, end] : ends_) partitions.insert(one);
    TRY_ASSIGN(const auto found, brokers_.transactions().producers(partitions, std::nullopt));
    for (const auto& [one, state] : found) {
      const std::string name = absl::StrCat(one.topic, "-", one.partition);
      if (state.code != ErrorCode::kNone) {
        return problem_of(state.code, name + " reports no producers", tried_, one.topic);
      }
      const auto is_open = [](const auto& producer) { return producer.transaction_start >= 0; };
      if (std::ranges::none_of(state.producers, is_open)) continue;
      return refuse("a transaction is open in " + name,
                    "its producer could commit it after its records are truncated",
                    "barnabas txn list, then: barnabas txn abort ID");
    }
    return {};
  }

  // The other cluster's records take those offsets, and the group has not read them.
  Result<void> find_offsets_to_rewind() {
    std::map<TopicPartition, int64_t> limits;
    for (const ReversedPartition& one : plan_.partitions) {
      if (one.end > one.copied_end) limits[one.partition] = one.copied_end;
    }
    if (limits.empty()) return {};
    TRY_ASSIGN(const auto groups, brokers_.list_groups());
    std::set<std::string> names;
    for (const client::GroupListing& group : groups) {
      if (group.type != "share") names.insert(group.id);
    }
    TRY_ASSIGN(const auto committed, brokers_.committed_by_group(names));
    TRY(check_members({names.begin(), names.end()}, limits));
    for (const auto& [group, offsets] : committed) {
      for (const auto& [one, at] : offsets) {
        const auto limit = limits.find(one);
        if (limit != limits.end() && at.offset > limit->second) plan_.rewound[group].insert(*limit);
      }
    }
    if (!plan_.rewound.empty()) {
      plan_.warnings.push_back(
          absl::StrCat("the offsets of ", counted(std::ssize(plan_.rewound), "group", "groups"),
                       " point into the truncated records, and go back to the end of the copy"));
    }
    return {};
  }

  // A member may have read further than it has committed.
  Result<void> check_members(const std::vector<std::string>& names,
                             const std::map<TopicPartition, int64_t>& truncated) {
    TRY_ASSIGN(const auto groups, brokers_.describe_groups(names));
    for (const client::GroupView& group : groups) {
      if (exit_of(group.code) == ExitCode::kUnauthorised) {
        return problem_of(group.code, "group " + group.id, tried_, "");
      }
      for (const client::GroupMember& member : group.members) {
        for (const TopicPartition& one : member.assigned) {
          if (!truncated.contains(one)) continue;
          return refuse(
              absl::StrCat("group ", group.id, " consumes ", one.topic, "-", one.partition),
              "it could commit an offset in the truncated records, and skip those that "
              "replace them",
              "stop the group's consumers, and run this again");
        }
      }
    }
    return {};
  }

  Result<bool> is_compacted(const std::string& topic) const {
    std::string unused;
    TRY_ASSIGN(
        const auto settings,
        client::settings_of(client_, nullptr, {client::ConfigTarget::Kind::kTopic, topic}, unused));
    return std::ranges::any_of(settings, [](const client::Setting& setting) {
      return setting.key == "cleanup.policy" && absl::StrContains(setting.value, "compact");
    });
  }

  Result<void> add_topic(const proto::MirroredTopic& copy) {
    const auto is_ahead = [&](const proto::MirroredPartition& one) {
      return ends_.at({copy.name(), one.index()}).offset > one.end();
    };
    TRY_ASSIGN(const bool compacted, std::ranges::any_of(copy.partitions(), is_ahead)
                                         ? is_compacted(copy.name())
                                         : false);
    proto::ReversedTopic& topic = *plan_.request.add_reversed();
    topic.set_id(copy.source_id());
    topic.set_source_id(copy.id());
    for (const proto::MirroredPartition& one : copy.partitions()) {
      const TopicPartition id{copy.name(), one.index()};
      ReversedPartition own{id, starts_.at(id).offset, ends_.at(id).offset, one.end()};
      // Compaction may have removed earlier values in favour of the records that are truncated.
      own.emptied = (compacted && is_ahead(one)) || own.start > own.copied_end;
      proto::ReversedTopic::Partition& cut = *topic.add_partitions();
      cut.set_kept_end(own.kept_end());
      cut.set_kept_epoch(one.source_epoch());
      cut.set_confirmed_end(own.end);
      cut.set_synced_ms(one.synced_ms());
      plan_.partitions.push_back(std::move(own));
    }
    return {};
  }

  const proto::MirrorView& promoted_;
  AdminClient& client_;
  ClusterPort& brokers_;
  const std::string tried_;
  std::vector<const proto::MirroredTopic*> copies_;  // of this cluster's topics
  std::map<TopicPartition, OffsetAnswer> starts_, ends_;
  ReversePlan plan_;
};

}  // namespace

int64_t ReversedPartition::truncated_records() const {
  return std::max<int64_t>(end - std::max(start, copied_end), 0);
}

Result<ReversePlan> plan_reversal(const proto::MirrorView& promoted, AdminClient& client,
                                  ClusterPort& brokers) {
  return ReversePlanner(promoted, client, brokers).plan();
}

}  // namespace barnabas::cli
