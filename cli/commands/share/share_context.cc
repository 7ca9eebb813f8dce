#include "cli/commands/share/share_context.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "client/find_brokers.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli {

ShareContext::ShareContext(const Context& context)
    : cluster(context.common.connection,
              {.timeout = context.common.timeout,
               .failover = std::chrono::seconds(4),
               .per_request = true},
              [&controllers = context.client] { return client::find_brokers(controllers); }) {}

Result<client::ShareGroupView> ShareContext::describe(const std::string& group,
                                                      const std::string& tried) {
  auto views = admin.describe({group});
  if (!views.ok()) return views.problem();
  client::ShareGroupView& view = views.value().front();
  if (view.code == 0) return std::move(view);
  return share_problem(client::problem_of(view.code, view.message, tried, group), group);
}

Result<client::ShareOffsets> ShareContext::offsets(const std::string& group) {
  auto found = admin.offsets({group});
  if (!found.ok()) return share_problem(found.problem(), group);
  return std::move(found.value()[group]);
}

Problem share_problem(Problem problem, const std::string& group) {
  switch (static_cast<kafka::ErrorCode>(problem.error_code)) {
    case kafka::ErrorCode::kGroupIdNotFound:
      problem.cause = "no share group has this id, or a consumer group uses it";
      problem.next = "barnabas share list";
      break;
    case kafka::ErrorCode::kNonEmptyGroup:
      problem.cause = "the group has members";
      problem.next =
          absl::StrCat("stop them; barnabas share describe ", shell_quote(group), " lists them");
      break;
    case kafka::ErrorCode::kUnsupportedVersion:
      problem.cause = "the cluster has not enabled share groups";
      problem.next = "barnabas upgrade status";
      break;
    default:
      break;
  }
  return problem;
}

}  // namespace barnabas::cli
