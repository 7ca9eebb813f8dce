// The operations that move partitions. controller/moves decides them.

#include "controller/admin/operations.h"
#include "controller/moves/cluster_layout.h"
#include "controller/moves/decommission.h"
#include "controller/moves/progress.h"
#include "controller/moves/reassign.h"

namespace barnabas::controller {

proto::Decision handle_alter_reassignments(const ChangeContext& context,
                                           const proto::AdminRequest& request,
                                           proto::AdminAnswer& answer) {
  return context.finish(
      decide_alter_reassignments(context.image, request.alter_reassignments(), context.limits),
      answer.mutable_alter_reassignments(), answer);
}

proto::Decision handle_decommission_brokers(const ChangeContext& context,
                                            const proto::AdminRequest& request,
                                            proto::AdminAnswer& answer) {
  return context.finish(decide_decommission(context.image, context.brokers.usage(),
                                            request.decommission_brokers(), context.limits),
                        answer.mutable_decommission_brokers(), answer);
}

void handle_list_reassignments(const QueryContext& context, const proto::AdminRequest& request,
                               proto::AdminAnswer& answer) {
  *answer.mutable_list_reassignments() =
      list_reassignments(context.image, context.brokers.usage(), request.list_reassignments());
}

void handle_plan_balance(const QueryContext& context, const proto::AdminRequest& /*request*/,
                         proto::AdminAnswer& answer) {
  auto planned = plan_cluster_balance(context.image, context.brokers.usage());
  if (planned.failure.failed()) return set_error(answer.mutable_error(), planned.failure);
  *answer.mutable_plan_balance() = std::move(planned.answer);
}

}  // namespace barnabas::controller
