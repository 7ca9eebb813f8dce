#include "controller/mirrors/changes.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <set>
#include <utility>

#include "common/probe.h"
#include "controller/decide/topics/configs.h"
#include "controller/decide/topics/create_partitions.h"
#include "controller/decide/topics/create_topics.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {
namespace {

class MirrorChanger {
 public:
  MirrorChanger(const metadata::Image& image, metadata::MirrorLink link, const Limits& limits)
      : image_(image), link_(std::move(link)), limits_(limits) {}

  MirrorChange take() { return std::move(out_); }

  void change_partitions(BrokerId broker, const proto::ChangeMirror& command) {
    std::set<metadata::TopicPartition> seen;
    for (const proto::ChangeMirror::Partition& asked : command.partitions()) {
      const metadata::TopicPartition id{Uuid::from_bytes(asked.topic_id()).value_or(Uuid()),
                                        PartitionIndex{asked.index()}};
      const metadata::PartitionImage* now = image_.partition(id);
      if (now == nullptr || !now->mirror || now->mirror->id != link_.id || now->leader != broker ||
          now->leader_epoch.value() != asked.leader_epoch() ||
          now->mirror->version != asked.next().version() || !seen.insert(id).second ||
          seen.size() > limits_.max_changes) {
        continue;
      }
      set_mirror_state(*image_.topic(id.topic), static_cast<size_t>(asked.index()),
                       changed_by_leader(*now->mirror, asked.next()), out_.decision);
    }
  }

  // S52: the first cluster that answers stays the source.
  bool pin_source(const std::string& source, const std::string& own) {
    if (link_.state != metadata::MirrorLink::State::kRunning) return false;
    if (source == own) out_.refusals.emplace_back("the source is this cluster itself");
    if (source == own || !link_.cluster_id.empty()) return source == link_.cluster_id;
    link_.cluster_id = source;
    if (!metadata::check_mirror(link_).ok()) return false;
    store_mirror(image_, link_, out_.decision);
    return true;
  }

  void follow_topics(const proto::ChangeMirror& command, Random& random) {
    proto::CreateTopicsRequest create;
    proto::CreatePartitionsRequest grow;
    proto::AlterConfigsRequest configure;
    for (const proto::ChangeMirror::Topic& asked : command.topics()) {
      const std::string name = link_.prefix + asked.name();
      const Uuid source = Uuid::from_bytes(asked.source_id()).value_or(Uuid());
      if (!sources_.emplace(name, source).second) continue;
      const metadata::TopicImage* known = image_.topic_by_name(name);
      if (known == nullptr) {
        add_new_topic(name, asked, create);
      } else if (known->is_mirrored() && known->partitions[0].mirror->id == link_.id &&
                 known->partitions[0].mirror->source_topic == source) {
        add_changes(*known, asked, grow, configure);
      }
    }
    auto created = decide_create_topics(image_, create, random, limits_);
    adopt(std::move(created.decision), created.answer.topics());
    auto grown = decide_create_partitions(image_, grow, random, limits_, /*by_mirror=*/true);
    adopt(std::move(grown.decision), grown.answer.topics());
    auto configured = decide_alter_configs(image_, configure, limits_, /*by_mirror=*/true);
    adopt(std::move(configured.decision), configured.answer.resources());
  }

  // S61: only the ACLs that this mirror has created or adopted are deleted.
  void follow_acls(const proto::ChangeMirror::Acls& asked) {
    if (!link_.acls) return;
    const std::shared_ptr<const acl::AclSet> existing = image_.acls();
    std::set<acl::Acl> wanted;
    for (const proto::AccessControlEntry& entry : asked.wanted()) {
      acl::Acl acl = acl::acl_of(entry);
      // All or none: an Allow must not take effect without the Deny that came with it.
      if (const std::string problem = problem_of(acl); !problem.empty()) {
        return out_.refusals.push_back("an ACL of the source is not valid here: " + problem);
      }
      wanted.insert(std::move(acl));
    }
    const auto is_missing = [&](const acl::Acl& acl) { return !existing->contains(acl); };
    const auto missing = static_cast<size_t>(std::ranges::count_if(wanted, is_missing));
    if (wanted.size() > metadata::kMaxMirroredAcls || existing->size() + missing > acl::kMaxAcls) {
      return out_.refusals.push_back("the source has more ACLs than this cluster can take");
    }
    for (const acl::Acl& acl : wanted) {
      if (!is_missing(acl)) continue;
      write_fields(acl, *out_.decision.add_records()->mutable_acl());
      ownership_of(acl).set_value("");
    }
    std::set<acl::Acl> owned = image_.mirror_acls(link_.name);
    INJECTED_BUG("mirror: deletes ACLs that it has not created",
                 for (const acl::Acl* acl : existing->select()) owned.insert(*acl));
    for (const acl::Acl& acl : owned) {
      if (wanted.contains(acl)) continue;
      ownership_of(acl);
      if (is_missing(acl)) continue;
      proto::AccessControlEntry& record = *out_.decision.add_records()->mutable_acl();
      write_fields(acl, record);
      record.set_removed(true);
    }
    if (std::exchange(link_.awaits_acls, false)) store_mirror(image_, link_, out_.decision);
  }

 private:
  metadata::MirrorState changed_by_leader(metadata::MirrorState state,
                                          const proto::Mirror& asked) const {
    state.is_promoted() ? record_promotion(asked, state) : follow_first_copy(asked, state);
    // A failover came before the leader reported a conflict: the log was neither cut nor continued.
    if (state.is_promoted() && state.copied_end == kNoOffset && state.epochs.empty() &&
        state.kept_end != kNoOffset && Offset{asked.copied_end()} > state.kept_end) {
      state.synced_ms = -1;
    }
    state.epochs.clear();
    for (const proto::Mirror::Epoch& epoch : asked.epochs()) {
      if (state.epochs.size() == metadata::MirrorState::kMaxEpochs) break;
      state.epochs.push_back({LeaderEpoch{epoch.local()}, LeaderEpoch{epoch.source()}});
    }
    if (state.is_promoted()) {
      state.copied_end = Offset{asked.copied_end()};
      return state;
    }
    if (state.origin == kNoOffset) state.origin = Offset{asked.origin()};
    state.synced_ms = asked.synced_ms();
    if (state.is_stopped()) return state;
    state.stop_cause = cut_utf8(asked.stop_cause(), metadata::kMaxMirrorNameBytes);
    state.stop_detail = cut_utf8(asked.stop_detail(), metadata::MirrorState::kMaxDetailBytes);
    return state;
  }

  // S110. An unclean election can move the end of the copy later.
  static void record_promotion(const proto::Mirror& asked, metadata::MirrorState& state) {
    if (state.copied_end == kNoOffset) {
      state.copied_start = Offset{asked.copied_start()};
      state.promoted_ms = asked.promoted_ms();
    }
    state.copied_start = std::min(state.copied_start, Offset{asked.copied_end()});
  }

  // S111: a first copy begins with its origin, and never begins again by itself.
  static void follow_first_copy(const proto::Mirror& asked, metadata::MirrorState& state) {
    if (state.origin != kNoOffset && !state.is_first_copy) return;
    state.origin = std::max(state.origin, Offset{asked.origin()});
    state.skipped = std::max(state.skipped, asked.skipped());
    state.is_first_copy = asked.is_first_copy();
  }

  proto::Config& ownership_of(const acl::Acl& acl) {
    return add_config(out_.decision, proto::RESOURCE_MIRROR_ACLS, link_.name,
                      metadata::owned_acl_key(acl));
  }

  void add_new_topic(const std::string& name, const proto::ChangeMirror::Topic& asked,
                     proto::CreateTopicsRequest& create) const {
    proto::NewTopic& topic = *create.add_topics();
    topic.set_name(name);
    topic.set_partitions(std::max(asked.partitions(), 0));
    topic.set_replication_factor(link_.replication_factor > 0 ? link_.replication_factor : -1);
    for (const proto::ConfigEntry& entry : asked.configs()) {
      if (metadata::is_mirrored_key(entry.key())) *topic.add_configs() = entry;
    }
  }

  static void add_changes(const metadata::TopicImage& known,
                          const proto::ChangeMirror::Topic& asked,
                          proto::CreatePartitionsRequest& grow,
                          proto::AlterConfigsRequest& configure) {
    if (asked.partitions() > std::ssize(known.partitions)) {
      proto::MorePartitions& more = *grow.add_topics();
      more.set_name(known.name);
      more.set_count(asked.partitions());
    }
    proto::ConfigResource& resource = *configure.add_resources();
    resource.set_type(proto::RESOURCE_TOPIC);
    resource.set_name(known.name);
    for (const proto::ConfigEntry& entry : asked.configs()) {
      if (!metadata::is_mirrored_key(entry.key())) continue;
      proto::ConfigChange& change = *resource.add_changes();
      change.set_key(entry.key());
      change.set_value(entry.value());
    }
  }

  // Takes the records of a topic operation. Its new partitions are mirrored from the start.
  template <class Results>
  void adopt(proto::Decision decision, const Results& results) {
    for (const auto& result : results) {
      if (result.error().code() == 0) continue;
      out_.refusals.push_back(absl::StrCat(result.name(), ": ", result.error().message()));
    }
    std::string created;
    for (proto::Record& record : *decision.mutable_records()) {
      if (record.has_topic()) created = record.topic().name();
      if (record.has_partition()) {
        const auto* known = image_.topic(metadata::uuid_of(record.partition().topic_id()));
        *record.mutable_partition()->mutable_mirror() = metadata::mirror_record(
            {.name = link_.name,
             .id = link_.id,
             .source_topic = sources_.at(known == nullptr ? created : known->name)});
      }
      *out_.decision.add_records() = std::move(record);
    }
  }

  const metadata::Image& image_;
  metadata::MirrorLink link_;
  const Limits& limits_;
  std::map<std::string, Uuid> sources_;  // by local name
  MirrorChange out_;
};

}  // namespace

MirrorChange decide_change_mirror(const metadata::Image& image, BrokerId broker,
                                  const proto::ChangeMirror& command, const std::string& cluster_id,
                                  Random& random, const Limits& limits) {
  const std::optional<metadata::MirrorLink> link = metadata::find_mirror(image, command.name());
  if (!link.has_value() || link->id.view() != command.id()) return {};
  MirrorChanger changer(image, *link, limits);
  if (command.cluster_id().empty()) {
    changer.change_partitions(broker, command);
  } else if (changer.pin_source(command.cluster_id(), cluster_id)) {
    changer.follow_topics(command, random);
    if (command.has_acls()) changer.follow_acls(command.acls());
  }
  return changer.take();
}

}  // namespace barnabas::controller
