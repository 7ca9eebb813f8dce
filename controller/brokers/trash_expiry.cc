#include "controller/brokers/trash_expiry.h"

#include <glog/logging.h>

#include <optional>
#include <utility>

#include "controller/decide/topics/trash.h"

namespace barnabas::controller {

void TrashExpiry::watch() {
  if (timer_.pending() || ledger_.committed().trash().empty()) return;
  timer_.after(kCheckEvery, [this] { check(); });
}

void TrashExpiry::passive() {
  timer_.cancel();
  watched_since_.clear();
}

void TrashExpiry::check() {
  if (!ledger_.is_active()) return;
  const metadata::Image& image = ledger_.working();
  const Instant now = checked_.now();
  const std::optional<WallTime> wall = checked_.expiry_time();
  const auto before = std::exchange(watched_since_, {});
  proto::Decision decision;
  for (const auto& [id, trashed] : image.trash()) {
    const auto known = before.find({id, trashed.index});
    const Instant since = known == before.end() ? now : known->second;
    watched_since_[{id, trashed.index}] = since;
    const bool is_past = trashed.clock_confirmed && wall.has_value() &&
                         wall->time_since_epoch().count() >= trashed.expires_ms();
    if (!is_past && now - since < trashed.grace) continue;
    LOG(INFO) << "purging the deleted topic " << trashed.topic.name << " (" << id
              << "): its grace period is over";
    add_purge(image, trashed, decision);
  }
  // The next check repeats a decision that Raft has refused.
  if (!decision.records().empty()) ledger_.commit(decision, [](CommitResult) {});
  if (ledger_.is_active()) watch();
}

}  // namespace barnabas::controller
