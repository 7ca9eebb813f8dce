// The handlers of the operations that use AdminState.

#include "controller/admin/admin_state.h"

#include "controller/admin/operations.h"

namespace barnabas::controller {
namespace {

void replace_with_error(const Failure& failure, proto::AdminAnswer& answer) {
  if (!failure.failed()) return;
  answer.Clear();
  set_error(answer.mutable_error(), failure);
}

}  // namespace

void handle_list_events(const QueryContext& context, const proto::AdminRequest& request,
                        proto::AdminAnswer& answer) {
  replace_with_error(context.state.events.list(context.image, request.list_events(),
                                               *answer.mutable_list_events()),
                     answer);
}

void handle_backup_metadata(const QueryContext& context, const proto::AdminRequest& request,
                            proto::AdminAnswer& answer) {
  replace_with_error(context.state.backups.read(request.backup_metadata().page_token(),
                                                context.brokers.cluster_id(), context.quorum.term(),
                                                context.image, *answer.mutable_backup_metadata()),
                     answer);
}

proto::Decision handle_resume_cluster(const ChangeContext& context,
                                      const proto::AdminRequest& request,
                                      proto::AdminAnswer& answer) {
  return context.finish(decide_resume(context.image, context.state.inventories,
                                      request.resume_cluster(), context.limits),
                        answer.mutable_resume_cluster(), answer);
}

}  // namespace barnabas::controller
