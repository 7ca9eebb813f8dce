#include "controller/server/hand_over.h"

#include <glog/logging.h>

#include <memory>
#include <optional>
#include <utility>

#include "common/probe.h"

namespace barnabas::controller {
namespace {

constexpr Duration kLimit = std::chrono::milliseconds(300);

}  // namespace

void hand_over(raft::Node& node, Executor& loop, Task ready_to_end) {
  if (!node.is_leading()) return loop.post(std::move(ready_to_end));
  // Both the transfer's result and the timeout call this. Only the first call posts the task.
  const auto end = [&loop, task = std::make_shared<Task>(std::move(ready_to_end))] {
    if (*task != nullptr) loop.post(std::exchange(*task, nullptr));
  };
  loop.after(kLimit, end);
  node.transfer_leadership(std::nullopt, [end](const absl::Status& status) {
    LOG(INFO) << "transferring leadership: " << (status.ok() ? "done" : status.ToString());
    if (status.ok()) reached("controller: leadership was handed over before the end");
    end();
  });
}

}  // namespace barnabas::controller
