// ListDeletedTopics, UndeleteTopic and PurgeTopics.

#include "controller/admin/admin_state.h"
#include "controller/admin/operations.h"
#include "controller/decide/topics/delete_topics.h"
#include "controller/decide/topics/trash.h"
#include "metadata/rules/trash.h"

namespace barnabas::controller {

void handle_list_deleted_topics(const QueryContext& context, const proto::AdminRequest& /*request*/,
                                proto::AdminAnswer& answer) {
  proto::ListDeletedTopicsAnswer& list = *answer.mutable_list_deleted_topics();
  for (const metadata::TrashedTopic* trashed : metadata::trashed_topics(context.image)) {
    const metadata::TopicImage& topic = trashed->topic;
    proto::DeletedTopicView& view = *list.add_topics();
    view.set_name(topic.name);
    view.set_id(topic.id.bytes());
    view.set_partitions(static_cast<int32_t>(topic.partitions.size()));
    view.set_lost_partitions(
        static_cast<int32_t>(metadata::count_lost_partitions(context.image, topic)));
    view.set_deleted_ms(trashed->deleted_ms);
    view.set_kept_until_ms(trashed->expires_ms());
  }
}

proto::Decision handle_undelete_topic(const ChangeContext& context,
                                      const proto::AdminRequest& request,
                                      proto::AdminAnswer& answer) {
  return context.finish(decide_undelete_topic(context.image, request.undelete_topic(),
                                              context.limits, context.state.clock),
                        answer.mutable_undelete_topic(), answer);
}

proto::Decision handle_purge_topics(const ChangeContext& context,
                                    const proto::AdminRequest& request,
                                    proto::AdminAnswer& answer) {
  const Failure forbidden = check_deletion_enabled(context.image, context.limits);
  return context.finish(decide_purge_topics(context.image, request.purge_topics(), forbidden),
                        answer.mutable_purge_topics());
}

}  // namespace barnabas::controller
