#include "broker/mirror/group_sync.h"

#include <absl/strings/str_cat.h>

#include <array>

#include "broker/group/coordinator.h"
#include "common/escape.h"
#include "common/probe.h"
#include "common/topic_names.h"
#include "common/utf8.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/offset_fetch.h"

namespace barnabas::mirror {
namespace {

constexpr size_t kMaxGroupIdBytes = INT16_MAX;

bool is_group_gone(int16_t error_code) {
  return error_code == static_cast<int16_t>(kafka::ErrorCode::kGroupIdNotFound);
}

std::string about_group(const std::string& name, const std::string& problem) {
  constexpr size_t kShown = 100;
  return absl::StrCat("group ", escape_text(cut_utf8(name, kShown)), ": ", problem);
}

}  // namespace

GroupSync::GroupSync(Context& context)
    : context_(context), peers_([&context](const Endpoint& to) {
        return std::make_unique<Connection>(context.broker.peers, nullptr, context.loop, to, "");
      }) {}

// ---- Rounds ----

void GroupSync::tick() {
  if (!context_.can_reach_source() || context_.link.cluster_id.empty() ||
      !rounds_.begin(context_.link.promotion != 0, context_.loop.now())) {
    return;
  }
  next_.Clear();
  next_.set_promotion(context_.link.promotion);
  context_.with_image([&](const metadata::Image& image) {
    next_.set_coordinator_epochs(metadata::coordinator_epochs(image));
  });
  began_ = context_.loop.clock().wall();
  const Duration retention = context_.broker.services.options.settings->offsets_retention;
  renew_before_ms_ =
      began_.time_since_epoch().count() - retention / 2 / std::chrono::milliseconds(1);
  selection_.emplace(context_.link);
  stage_ = 0;
  next_stage();
}

void GroupSync::next_stage() {
  constexpr std::array kStages = {&GroupSync::find_groups, &GroupSync::check_topics,
                                  &GroupSync::find_source_ends, &GroupSync::commit_groups};
  if (stage_ == kStages.size()) return finish();
  open_calls_ = 1;
  (this->*kStages[stage_++])();
  call_ended();
}

void GroupSync::call_ended() {
  if (--open_calls_ == 0) next_stage();
}

// The round goes on for the other groups.
void GroupSync::fail(const std::string& problem) {
  if (next_.problem().empty()) next_.set_problem("group offsets: " + readable_utf8(problem));
}

// S112
void GroupSync::fail(const Uuid& topic, const std::string& problem) {
  INJECTED_BUG("mirror: a promotion waits for the offsets of all topics", return fail(problem));
  capped_.insert(topic);
  if (!failed_.insert(topic).second || next_.problems_size() >= kMaxTopicNotes) return;
  proto::MirrorReport::TopicNote& note = *next_.add_problems();
  note.set_topic_id(topic.bytes());
  note.set_text("group offsets: " + readable_utf8(problem));
}

void GroupSync::finish() {
  if (next_.problem().empty() && capped_.empty() && next_.local_groups() == 0) {
    context_.broker.services.groups.offsets_renewed(context_.link.id, began_);
  }
  for (const Uuid& topic : std::exchange(capped_, {})) next_.add_capped(topic.bytes());
  failed_.clear();
  topic_ids_.clear();
  groups_.clear();
  copies_.clear();
  report_ = next_;
  rounds_.end(next_.problem().empty() && next_.problems().empty(), context_.loop.now());
}

// ---- The source ----

void GroupSync::find_groups() {
  context_.source->describe(std::vector<std::string>(),
                            awaited([this](const absl::StatusOr<SourceView>& view) {
                              if (!view.ok()) return fail(std::string(view.status().message()));
                              for (const auto& [id, broker] : view->brokers) list_groups(broker);
                            }));
}

void GroupSync::list_groups(const Endpoint& broker) {
  const auto listed = [this, broker](const absl::Status& status,
                                     const kafka::ListGroupsResponse& response) {
    if (!status.ok()) return fail(std::string(status.message()));
    if (response.error_code != 0) return fail(responds(response.error_code));
    for (const auto& one : response.groups) {
      const std::string name(one.group_id);
      if (name.size() > kMaxGroupIdBytes || !selection_->has_group(name) ||
          !is_coordinated_here(name)) {
        continue;
      }
      if (groups_.size() == kMaxGroups) {
        return fail(absl::StrCat("one broker copies at most ", kMaxGroups, " groups"));
      }
      const bool is_share = one.protocol_type == "share";
      const bool has_members = !one.group_state.empty() && one.group_state != "Empty";
      if (!groups_.try_emplace(name, Group{is_share, has_members}).second) continue;
      is_share ? fetch_share_offsets(broker, name) : fetch_offsets(broker, name);
    }
  };
  context_.source->shared(broker).call<kafka::ListGroupsRequest>(
      {0, 5}, [](int16_t) { return kafka::ListGroupsRequest(); }, awaited(listed));
}

bool GroupSync::is_coordinated_here(const std::string& group) {
  group::Coordinator& groups = context_.broker.services.groups;
  const coordinator::Place place = groups.locate(group);
  if (place.error == kafka::ErrorCode::kNone) return place.leader == context_.self();
  if (!place.topic_exists && next_.problem().empty()) {
    groups.offsets_topic().create(context_.loop, [] {});
  }
  fail("a group has no coordinator in this cluster yet");
  return false;
}

void GroupSync::fetch_offsets(const Endpoint& broker, const std::string& group) {
  constexpr int16_t kFirstWithStable = 7;
  const auto make = [group, is_last = context_.link.promotion != 0](int16_t version) {
    kafka::OffsetFetchRequest request;
    request.group_id = group;
    request.topics.reset();
    // A transaction may have committed its records, and not yet its offsets.
    request.require_stable = is_last && version >= kFirstWithStable;
    return request;
  };
  const auto fetched = [this, group](const absl::Status& status,
                                     const kafka::OffsetFetchResponse& response) {
    if (!status.ok()) return fail(std::string(status.message()));
    if (is_group_gone(response.error_code)) return;
    if (response.error_code != 0) return fail(about_group(group, responds(response.error_code)));
    for (const auto& topic : response.topics) {
      for (const auto& one : topic.partitions) {
        add_offset(group, topic.name,
                   {one.partition_index, one.committed_offset, one.committed_leader_epoch,
                    std::string(one.metadata.value_or(""))},
                   one.error_code);
      }
    }
  };
  context_.source->shared(broker).call<kafka::OffsetFetchRequest>({2, kFirstWithStable}, make,
                                                                  awaited(fetched));
}

void GroupSync::fetch_share_offsets(const Endpoint& broker, const std::string& group) {
  const auto make = [group](int16_t) {
    kafka::DescribeShareGroupOffsetsRequest request;
    request.groups.emplace_back().group_id = group;
    request.groups.back().topics.reset();
    return request;
  };
  const auto fetched = [this, group](const absl::Status& status,
                                     const kafka::DescribeShareGroupOffsetsResponse& response) {
    if (!status.ok()) return fail(std::string(status.message()));
    for (const auto& described : response.groups) {
      if (is_group_gone(described.error_code)) continue;
      if (described.error_code != 0)
        return fail(about_group(group, responds(described.error_code)));
      for (const auto& topic : described.topics) {
        for (const auto& one : topic.partitions) {
          add_offset(group, topic.topic_name, {one.partition_index, one.start_offset, -1, ""},
                     one.error_code);
        }
      }
    }
  };
  context_.source->shared(broker).call<kafka::DescribeShareGroupOffsetsRequest>({0, 1}, make,
                                                                                awaited(fetched));
}

void GroupSync::add_offset(const std::string& group, std::string_view topic,
                           group::FetchedOffset offset, int16_t error_code) {
  Uuid id;
  context_.with_image([&](const metadata::Image& image) {
    const metadata::TopicImage* local =
        image.topic_by_name(context_.link.prefix + std::string(topic));
    if (local != nullptr && local->is_mirrored() &&
        local->partitions[0].mirror->id == context_.link.id) {
      id = local->id;
    }
  });
  if (id.is_none()) return;
  if (error_code != 0) return fail(id, about_group(group, responds(error_code)));
  if (offset.offset < 0 || offset.partition < 0) return;
  const Place place{std::string(topic), offset.partition};
  topic_ids_[place.first] = id;
  groups_.at(group).offsets.emplace(place, std::move(offset));
}

// The offsets are by name, so they may belong to a topic that has replaced the mirrored one.
void GroupSync::check_topics() {
  std::erase_if(groups_, [](const auto& group) { return group.second.offsets.empty(); });
  std::set<Uuid> noted;
  for (const auto& [name, group] : groups_) {
    if (!group.has_members) continue;
    if (next_.active_groups_size() < kMaxReportedGroups) {
      next_.add_active_groups(readable_utf8(cut_utf8(name, metadata::kMaxMirrorTextBytes)));
    }
    if (next_.promotion() == 0) continue;
    for (const Uuid& topic : topics_of(group)) {
      if (next_.active_size() >= kMaxTopicNotes || !noted.insert(topic).second) continue;
      proto::MirrorReport::TopicNote& note = *next_.add_active();
      note.set_topic_id(topic.bytes());
      note.set_text(readable_utf8(cut_utf8(name, kMaxTopicNameLength)));
    }
  }
  std::vector<std::string> topics;
  topics.reserve(topic_ids_.size());
  for (const auto& [name, id] : topic_ids_) topics.push_back(name);
  if (topics.empty()) return;
  context_.source->describe(
      std::move(topics), awaited([this](const absl::StatusOr<SourceView>& view) {
        view.ok() ? find_ends(*view) : fail(std::string(view.status().message()));
      }));
}

std::set<Uuid> GroupSync::topics_of(const Group& group) const {
  std::set<Uuid> topics;
  for (const auto& [place, offset] : group.offsets) topics.insert(topic_ids_.at(place.first));
  return topics;
}

void GroupSync::count(const std::string& name, kafka::ErrorCode error,
                      const std::set<Uuid>& topics) {
  using enum kafka::ErrorCode;
  if (error == kNone) {
    next_.set_copied_groups(next_.copied_groups() + 1);
  } else if (error == kUnknownMemberId || error == kNonEmptyGroup) {
    next_.set_local_groups(next_.local_groups() + 1);
  } else {
    const std::string problem =
        about_group(name, "this cluster responds " + std::string(kafka::error_name(error)));
    for (const Uuid& topic : topics) fail(topic, problem);
  }
}

}  // namespace barnabas::mirror
