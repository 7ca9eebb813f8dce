#include "controller/admin/upgrade.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "controller/admin/operations.h"
#include "metadata/feature_levels.h"

namespace barnabas::controller {
namespace {

// A controller that is silent for longer may have been restarted with another release.
constexpr Duration kLevelsTrustedFor = std::chrono::seconds(2);

void add_obstacle(const proto::NodeLevels& node, int32_t level, proto::UpgradeAnswer& answer) {
  const std::string name = absl::StrCat(node.role(), " ", node.id());
  if (node.max() == 0) {
    answer.add_obstacles(absl::StrCat(name, " is not connected: start it, or remove it with ",
                                      "barnabas quorum remove ", node.id()));
  } else if (level < node.min() || level > node.max()) {
    answer.add_obstacles(
        absl::StrCat(name, " supports levels ", node.min(), " to ", node.max(),
                     ": start it with the new release",
                     node.running() ? "" : ", or unregister it if it is permanently lost"));
  }
}

// The state of the upgrade, with the obstacles to finalizing `level`.
proto::UpgradeAnswer survey(const metadata::Image& image, const Members& members, ControllerId self,
                            int32_t level) {
  proto::UpgradeAnswer answer;
  answer.set_finalized(image.feature_level(metadata::kMetadataVersion));
  answer.set_previous(answer.finalized());
  answer.set_newest(metadata::kNewestMetadataVersion);
  answer.set_index(image.index().value());
  for (const raft::ProgressView& member : members) {
    if (member.kind == raft::MemberKind::kObserver) continue;
    proto::NodeLevels& node = *answer.add_nodes();
    node.set_role("controller");
    node.set_id(member.id.value());
    const bool is_self = member.id == self && member.kind == raft::MemberKind::kVoter;
    node.set_running(member.max_level > 0 &&
                     (is_self || member.since_contact <= kLevelsTrustedFor));
    if (!node.running()) continue;
    node.set_min(member.min_level);
    node.set_max(member.max_level);
  }
  for (const auto& [id, broker] : image.brokers()) {
    proto::NodeLevels& node = *answer.add_nodes();
    node.set_role("broker");
    node.set_id(id.value());
    node.set_running(!broker.fenced);
    const auto range = broker.features.find(metadata::kMetadataVersion);
    node.set_min(range == broker.features.end() ? 1 : range->second.first);
    node.set_max(range == broker.features.end() ? 1 : range->second.second);
  }
  if (level <= answer.finalized()) return answer;
  for (const proto::NodeLevels& node : answer.nodes()) add_obstacle(node, level, answer);
  return answer;
}

Failure check_level(const proto::UpgradeAnswer& state, int32_t level) {
  if (level < state.finalized()) {
    return {ErrorCode::kInvalidUpdateVersion,
            absl::StrCat("metadata.version is finalized at ", state.finalized(),
                         " and cannot be lowered to ", level, ".")};
  }
  if (level > state.newest()) {
    return {ErrorCode::kInvalidUpdateVersion,
            absl::StrCat("This release supports metadata.version up to ", state.newest(), ", not ",
                         level, ".")};
  }
  if (state.obstacles().empty()) return {};
  return {ErrorCode::kFeatureUpdateFailed,
          absl::StrCat("metadata.version ", level,
                       " cannot be finalized yet: ", absl::StrJoin(state.obstacles(), "; "), ".")};
}

}  // namespace

int32_t initial_level(const Members& members) {
  int32_t level = metadata::kNewestMetadataVersion;
  for (const raft::ProgressView& member : members) {
    if (member.kind == raft::MemberKind::kVoter && member.max_level > 0) {
      level = std::min(level, member.max_level);
    }
  }
  return std::max(level, metadata::kOldestMetadataVersion);
}

Failure check_new_voter(const metadata::Image& image, const Members& members, ControllerId id) {
  const int32_t level = image.feature_level(metadata::kMetadataVersion);
  for (const raft::ProgressView& member : members) {
    if (member.id != id || member.kind != raft::MemberKind::kObserver) continue;
    if (member.max_level == 0 || member.max_level >= level) continue;
    return {ErrorCode::kUnsupportedVersion,
            absl::StrCat("The cluster uses metadata.version ", level, "; controller ", id.value(),
                         " supports up to ", member.max_level, ". Start it with a newer release.")};
  }
  return {};
}

void handle_describe_upgrade(const QueryContext& context, const proto::AdminRequest& /*request*/,
                             proto::AdminAnswer& answer) {
  *answer.mutable_describe_upgrade() = survey(context.image, context.quorum.status().members,
                                              context.self, metadata::kNewestMetadataVersion);
}

proto::Decision handle_finalize_upgrade(const ChangeContext& context,
                                        const proto::AdminRequest& request,
                                        proto::AdminAnswer& answer) {
  const proto::FinalizeUpgradeRequest& wanted = request.finalize_upgrade();
  const int32_t level = wanted.level() == 0 ? metadata::kNewestMetadataVersion : wanted.level();
  const raft::Status quorum = context.quorum.status();
  DecidedOrRefused<proto::UpgradeAnswer> decided;
  decided.answer =
      survey(context.image, quorum.members, quorum.leader.value_or(kNoController), level);
  decided.failure = check_level(decided.answer, level);
  if (!decided.failure.failed() && level > decided.answer.finalized() && !wanted.validate_only()) {
    proto::FeatureLevel* record = decided.decision.add_records()->mutable_feature_level();
    record->set_name(metadata::kMetadataVersion);
    record->set_level(level);
    decided.answer.set_finalized(level);
  }
  return context.finish(std::move(decided), answer.mutable_finalize_upgrade(), answer);
}

}  // namespace barnabas::controller
