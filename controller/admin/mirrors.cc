// The handlers of the operations on mirrors.
#include "controller/admin/operations.h"
#include "controller/mirrors/describe.h"
#include "controller/mirrors/links.h"
#include "controller/mirrors/promotion.h"

namespace barnabas::controller {

proto::Decision handle_create_mirror(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  return context.finish(
      decide_create_mirror(context.image, request.create_mirror(), context.brokers.cluster_id(),
                           context.random, context.limits),
      answer.mutable_create_mirror(), answer);
}

proto::Decision handle_alter_mirror(const ChangeContext& context,
                                    const proto::AdminRequest& request,
                                    proto::AdminAnswer& answer) {
  return context.finish(decide_alter_mirror(context.image, request.alter_mirror(), context.limits),
                        answer.mutable_alter_mirror(), answer);
}

proto::Decision handle_promote_mirror(const ChangeContext& context,
                                      const proto::AdminRequest& request,
                                      proto::AdminAnswer& answer) {
  return context.finish(decide_promotion(context.image, request.promote_mirror(),
                                         context.brokers.mirrors(), context.next, context.limits),
                        answer.mutable_promote_mirror(), answer);
}

proto::Decision handle_failover_mirror(const ChangeContext& context,
                                       const proto::AdminRequest& request,
                                       proto::AdminAnswer& answer) {
  return context.finish(decide_failover(context.image, request.failover_mirror(),
                                        context.brokers.mirrors(), context.limits),
                        answer.mutable_failover_mirror(), answer);
}

proto::Decision handle_delete_mirror(const ChangeContext& context,
                                     const proto::AdminRequest& request,
                                     proto::AdminAnswer& answer) {
  return context.finish(decide_delete_mirror(context.image, request.delete_mirror()),
                        answer.mutable_delete_mirror(), answer);
}

void handle_describe_mirrors(const QueryContext& context, const proto::AdminRequest& request,
                             proto::AdminAnswer& answer) {
  const proto::DescribeMirrorsRequest& asked = request.describe_mirrors();
  if (!asked.name().empty() && !metadata::find_mirror(context.image, asked.name())) {
    return set_error(answer.mutable_error(), unknown_mirror(asked.name()));
  }
  *answer.mutable_describe_mirrors() =
      describe_mirrors(context.image, asked, context.brokers.mirrors());
}

}  // namespace barnabas::controller
