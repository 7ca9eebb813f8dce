#include "controller/admin/operations.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <functional>
#include <map>
#include <string_view>

#include "controller/admin/admin_state.h"
#include "controller/admin/describe.h"
#include "controller/decide/elect_leaders.h"
#include "controller/decide/retire_broker.h"
#include "controller/decide/topics/configs.h"
#include "controller/decide/topics/create_partitions.h"
#include "controller/decide/topics/create_topics.h"
#include "controller/decide/topics/delete_topics.h"
#include "controller/decide/topics/tiers.h"
#include "controller/recovery/newer_settings.h"
#include "metadata/rules/internal_topics.h"

namespace barnabas::controller {
namespace {

// Each mention of a name gets a whole description, so a small request could fill the memory.
constexpr int kMaxMentions = 8;

template <class Entries, class NameOf>
bool refuse_repeats(const Entries& entries, NameOf name_of, proto::AdminAnswer& answer) {
  std::map<std::string_view, int> mentions;
  for (const auto& entry : entries) {
    if (++mentions[name_of(entry)] <= kMaxMentions) continue;
    set_error(answer.mutable_error(), ErrorCode::kInvalidRequest,
              absl::StrCat("A request may have the same name at most ", kMaxMentions, " times."));
    return true;
  }
  return false;
}

}  // namespace

const Operation* find_operation(const proto::AdminRequest& request) {
  for (const Operation& operation : kOperations) {
    if (operation.kind != request.kind_case()) continue;
    CHECK((operation.change == nullptr) != (operation.query == nullptr));
    return &operation;
  }
  return nullptr;
}

proto::Decision handle_create_topics(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  return context.finish(
      decide_create_topics(context.image, request.create_topics(), context.random, context.limits),
      answer.mutable_create_topics());
}

proto::Decision handle_restore_topics(const ChangeContext& context,
                                      const proto::AdminRequest& request,
                                      proto::AdminAnswer& answer) {
  return context.finish(decide_restore_topics(context.image, request.restore_topics(),
                                              context.random, context.limits),
                        answer.mutable_restore_topics(), answer);
}

proto::Decision handle_delete_topics(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  auto decided = decide_delete_topics(context.image, request.delete_topics(), context.limits,
                                      context.state.clock);
  for (const proto::DeletedTopic& topic : decided.answer.topics()) {
    const std::string warning = metadata::deletion_warning(topic.name());
    LOG_IF(WARNING, topic.error().code() == 0 && !warning.empty()) << warning;
  }
  return context.finish(std::move(decided), answer.mutable_delete_topics());
}

proto::Decision handle_alter_configs(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  auto decided = decide_alter_configs(context.image, request.alter_configs(), context.limits);
  note_corrections(context.image, request.alter_configs(), decided);
  return context.finish(std::move(decided), answer.mutable_alter_configs());
}

proto::Decision handle_create_partitions(const ChangeContext& context,
                                         const proto::AdminRequest& request,
                                         proto::AdminAnswer& answer) {
  return context.finish(decide_create_partitions(context.image, request.create_partitions(),
                                                 context.random, context.limits),
                        answer.mutable_create_partitions());
}

proto::Decision handle_elect_leaders(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  return context.finish(
      decide_elect_leaders(context.image, request.elect_leaders(), context.limits),
      answer.mutable_elect_leaders());
}

proto::Decision handle_unregister_broker(const ChangeContext& context,
                                         const proto::AdminRequest& request,
                                         proto::AdminAnswer& answer) {
  return context.finish(decide_unregister_broker(context.image, request.unregister_broker()),
                        answer.mutable_unregister_broker(), answer);
}

proto::Decision handle_drain_broker(const ChangeContext& context,
                                    const proto::AdminRequest& request,
                                    proto::AdminAnswer& answer) {
  return context.finish(decide_drain_broker(context.image, request.drain_broker(), context.limits),
                        answer.mutable_drain_broker(), answer);
}

void handle_describe_topics(const QueryContext& context, const proto::AdminRequest& request,
                            proto::AdminAnswer& answer) {
  const proto::DescribeTopicsRequest& asked = request.describe_topics();
  if (refuse_repeats(asked.names(), std::identity(), answer)) return;
  if (!is_topics_page_token(asked.page_token())) {
    return set_error(answer.mutable_error(), ErrorCode::kInvalidRequest,
                     "page_token was not issued by this cluster.");
  }
  *answer.mutable_describe_topics() = describe_topics(context.image, asked, context.visible_topics);
}

void handle_describe_cluster(const QueryContext& context, const proto::AdminRequest& /*request*/,
                             proto::AdminAnswer& answer) {
  *answer.mutable_describe_cluster() =
      describe_cluster(context.image, context.brokers.cluster_id(), context.self,
                       [&](Incarnation who) { return context.brokers.view(who); });
}

void handle_describe_configs(const QueryContext& context, const proto::AdminRequest& request,
                             proto::AdminAnswer& answer) {
  const auto name_of = std::mem_fn(&proto::ConfigResource::name);
  if (refuse_repeats(request.describe_configs().resources(), name_of, answer)) return;
  *answer.mutable_describe_configs() = describe_configs(context.image, request.describe_configs());
}

}  // namespace barnabas::controller
