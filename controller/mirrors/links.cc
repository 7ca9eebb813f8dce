#include "controller/mirrors/links.h"

#include <absl/strings/str_cat.h>

#include <set>

#include "common/probe.h"
#include "controller/decide/topics/topic_name.h"
#include "metadata/default_layers.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {
namespace {

using metadata::Image;
using metadata::MirrorLink;
using metadata::MirrorState;
using metadata::PartitionImage;
using metadata::TopicImage;

ChangedMirror refuse_change(Failure failure) { return {{}, std::move(failure)}; }

Failure check_settings(const MirrorLink& link) {
  const absl::Status status = metadata::check_mirror(link);
  if (status.ok()) return {};
  return {ErrorCode::kInvalidRequest, absl::StrCat(status.message(), ".")};
}

// The new mirror has not created them, so it must not delete them.
void disown_acls(const Image& image, const std::string& name, proto::Decision& decision) {
  for (const auto& [key, unused] :
       metadata::configs_of(image.all_configs(), metadata::ResourceType::kMirrorAcls, name)) {
    add_config(decision, proto::RESOURCE_MIRROR_ACLS, name, key);
  }
}

// S113: the source has copied these ACLs from here, so one that it lacks was revoked there. A Deny
// is never adopted, nor is an Allow that may serve this cluster's other topics.
void adopt_acls(const Image& image, const MirrorLink& link, const std::set<Uuid>& reversed_ids,
                proto::Decision& decision) {
  INJECTED_BUG("mirror: a reversal keeps revoked ACLs", return);
  std::set<std::string> reversed, others;
  for (const auto& [name, id] : image.topics_by_name()) {
    if (!is_internal_topic(name)) (reversed_ids.contains(id) ? reversed : others).insert(name);
  }
  const metadata::MirrorSelection selection(link);
  const auto is_for_the_mirror = [&](const acl::Acl& acl) {
    const bool is_one_name = acl.pattern == acl::Pattern::kLiteral && acl.name != acl::kWildcard;
    if (acl.resource == acl::Resource::kTopic) {
      // A topic that was deleted here is copied again.
      return !metadata::covers_a_topic(acl, others) &&
             (selection.copy_of(acl, reversed).has_value() ||
              (is_one_name && selection.has_topic(acl.name)));
    }
    return selection.copy_of(acl, reversed).has_value() &&
           (others.empty() ||
            (acl.resource == acl::Resource::kGroup && is_one_name && !link.groups.empty()));
  };
  const std::shared_ptr<const acl::AclSet> existing = image.acls();
  for (const acl::Acl* acl : existing->select({.effect = acl::Effect::kAllow})) {
    if (!is_for_the_mirror(*acl)) continue;
    add_config(decision, proto::RESOURCE_MIRROR_ACLS, link.name, metadata::owned_acl_key(*acl))
        .set_value("");
  }
}

Failure check_new_mirror(const Image& image, const MirrorLink& link, bool is_reversal,
                         const std::string& cluster_id) {
  if (Failure failure = check_settings(link); failure.failed()) return failure;
  if (link.cluster_id == cluster_id) {
    return {ErrorCode::kInvalidRequest, "The source is this cluster itself."};
  }
  if (is_reversal && (link.cluster_id.empty() || !link.prefix.empty())) {
    return {ErrorCode::kInvalidRequest, "A reversal needs the source's cluster id, and no prefix."};
  }
  const std::optional<MirrorLink> known = metadata::find_mirror(image, link.name);
  if (known.has_value() && !(is_reversal && known->state == MirrorLink::State::kPromoted)) {
    return {ErrorCode::kDuplicateResource,
            absl::StrCat("Mirror '", link.name, "' already exists.")};
  }
  if (!known.has_value() && image.mirrors().size() >= metadata::kMaxMirrors) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("A cluster has at most ", metadata::kMaxMirrors, " mirrors.")};
  }
  return {};
}

// Like an unclean election of the present leader, which cuts its log. The followers then may.
void allow_truncation(const PartitionImage& now, proto::PartitionChange& change) {
  change.set_lineage(now.lineage.next().value());
  change.set_recovering(true);
  metadata::set_brokers({now.leader}, change.mutable_in_sync());
  change.mutable_eligible();
  change.mutable_last_known_eligible();
  change.mutable_unconfirmed();
}

Failure reverse_topic(const TopicImage& topic, const proto::ReversedTopic& asked,
                      const MirrorLink& link, proto::Decision& decision) {
  const auto refuse = [&](const char* why) -> Failure {
    return {ErrorCode::kInvalidRequest, absl::StrCat("Topic '", topic.name, "' ", why, ".")};
  };
  const Uuid source = Uuid::from_bytes(asked.source_id()).value_or(Uuid());
  if (source.is_none()) return refuse("needs the id of its source");
  if (is_internal_topic(topic.name)) return refuse("is internal");
  if (topic.is_mirrored()) return refuse("is mirrored already");
  if (topic.partitions[0].tier) return refuse("is tiered. Delete it, and it is copied again");
  if (static_cast<size_t>(asked.partitions_size()) != topic.partitions.size()) {
    return refuse("has another number of partitions");
  }
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const PartitionImage& now = topic.partitions[i];
    const proto::ReversedTopic::Partition& cut = asked.partitions(static_cast<int>(i));
    if (cut.kept_end() < 0 || cut.confirmed_end() < 0) return refuse("has a negative offset");
    if (now.leader == kNoBroker) return refuse("has a partition without a leader");
    if (now.has_move()) return refuse("is being moved");
    proto::PartitionChange& change =
        set_mirror_state(topic, i,
                         {.name = link.name,
                          .id = link.id,
                          .source_topic = source,
                          .version = -1,
                          .origin = cut.kept_end() == 0 ? kNoOffset : Offset{0},
                          .synced_ms = cut.synced_ms(),
                          .first_epoch = now.leader_epoch.next(),
                          .kept_end = Offset{cut.kept_end()},
                          .kept_epoch = LeaderEpoch{cut.kept_epoch()},
                          .confirmed_end = Offset{cut.confirmed_end()}},
                         decision);
    end_leader_epoch(now, change);
    if (cut.confirmed_end() > cut.kept_end()) allow_truncation(now, change);
  }
  return {};
}

void restart_partitions(const TopicImage& topic, bool skip_deleted, size_t most_records,
                        proto::Decision& decision) {
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (static_cast<size_t>(decision.records_size()) >= most_records) return;
    const PartitionImage& now = topic.partitions[i];
    if (!now.is_mirrored() || !now.mirror->is_stopped()) continue;
    MirrorState next = *now.mirror;
    if (skip_deleted && next.stop_cause == metadata::kSourceOvertook) {
      next.origin = kNoOffset;
      next.epochs.clear();
    }
    next.stop_cause.clear();
    next.stop_detail.clear();
    set_mirror_state(topic, i, std::move(next), decision);
  }
}

}  // namespace

ChangedMirror decide_create_mirror(const Image& image, const proto::CreateMirrorRequest& request,
                                   const std::string& cluster_id, Random& random,
                                   const Limits& limits) {
  const proto::MirrorSettings& settings = request.settings();
  MirrorLink link{.name = request.name(),
                  .id = Uuid::make(random),
                  .bootstrap = settings.bootstrap(),
                  .source_config = settings.source_config(),
                  .topics = settings.topics(),
                  .exclude = settings.exclude(),
                  .groups = settings.groups(),
                  .prefix = settings.prefix(),
                  .acls = settings.acls(),
                  .replication_factor = settings.replication_factor(),
                  .throttle = settings.throttle(),
                  .cluster_id = settings.source_cluster_id()};
  ChangedMirror out;
  out.failure = check_new_mirror(image, link, !request.reversed().empty(), cluster_id);
  if (out.failure.failed()) return out;
  std::set<Uuid> seen;
  for (const proto::ReversedTopic& asked : request.reversed()) {
    const TopicImage* topic = image.topic(Uuid::from_bytes(asked.id()).value_or(Uuid()));
    if (topic == nullptr || !seen.insert(topic->id).second) {
      return refuse_change({ErrorCode::kUnknownTopicId, "A topic id is unknown, or named twice."});
    }
    if (Failure failure = reverse_topic(*topic, asked, link, out.decision); failure.failed()) {
      return refuse_change(std::move(failure));
    }
    if (static_cast<size_t>(out.decision.records_size()) > limits.max_changes) {
      return refuse_change(
          {ErrorCode::kPolicyViolation,
           absl::StrCat("A reversal takes at most ", limits.max_changes, " partitions.")});
    }
  }
  disown_acls(image, link.name, out.decision);
  link.awaits_acls = link.acls && !seen.empty();
  if (link.awaits_acls) adopt_acls(image, link, seen, out.decision);
  store_mirror(image, link, out.decision);
  if (request.validate_only()) out.decision.Clear();
  return out;
}

ChangedMirror decide_alter_mirror(const Image& image, const proto::AlterMirrorRequest& request,
                                  const Limits& limits) {
  std::optional<MirrorLink> link = metadata::find_mirror(image, request.name());
  if (!link.has_value()) return refuse_change(unknown_mirror(request.name()));
  if (link->state == MirrorLink::State::kPromoted) {
    return refuse_change(
        {ErrorCode::kInvalidRequest,
         absl::StrCat("Mirror '", link->name, "' is promoted, and no longer copies.")});
  }
  if (request.has_paused()) {
    link->state = request.paused() ? MirrorLink::State::kPaused : MirrorLink::State::kRunning;
  }
  if (request.has_throttle()) link->throttle = request.throttle();
  if (request.has_bootstrap()) link->bootstrap = request.bootstrap();
  if (request.has_source_config()) link->source_config = request.source_config();
  if (request.has_topics()) link->topics = request.topics();
  if (request.has_exclude()) link->exclude = request.exclude();
  if (request.has_groups()) link->groups = request.groups();
  if (request.has_acls()) link->acls = request.acls();
  link->promotion = 0;
  ChangedMirror out;
  out.failure = check_settings(*link);
  if (out.failure.failed()) return out;
  store_mirror(image, *link, out.decision);
  if (request.skip_deleted() || (request.has_paused() && !request.paused())) {
    for (const TopicImage* topic : metadata::topics_of(image, *link)) {
      restart_partitions(*topic, request.skip_deleted(), limits.max_changes, out.decision);
    }
  }
  return out;
}

ChangedMirror decide_delete_mirror(const Image& image, const proto::DeleteMirrorRequest& request) {
  const std::optional<MirrorLink> link = metadata::find_mirror(image, request.name());
  if (!link.has_value()) return refuse_change(unknown_mirror(request.name()));
  for (const TopicImage* topic : metadata::topics_of(image, *link)) {
    if (topic->is_mirrored()) {
      return refuse_change(
          {ErrorCode::kPolicyViolation,
           absl::StrCat("Mirror '", link->name, "' still copies the topic '", topic->name,
                        "'. Promote its topics, fail over, or delete them.")});
    }
    for (const PartitionImage& partition : topic->partitions) {
      if (!partition.mirror || partition.mirror->copied_end != kNoOffset) continue;
      return refuse_change({ErrorCode::kLeaderNotAvailable,
                            absl::StrCat("A leader of the topic '", topic->name,
                                         "' has not recorded where the copy ends. Try again.")});
    }
  }
  ChangedMirror out;
  disown_acls(image, link->name, out.decision);
  for (const auto& [key, unused] :
       metadata::configs_of(image.all_configs(), metadata::ResourceType::kMirror, link->name)) {
    add_config(out.decision, proto::RESOURCE_MIRROR, link->name, key);
  }
  return out;
}

}  // namespace barnabas::controller
