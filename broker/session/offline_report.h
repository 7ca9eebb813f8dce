// The replicas that this broker cannot serve. Every heartbeat repeats them, so that a new active
// controller learns of them too.

#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "broker/session/session_options.h"
#include "common/task_scope.h"

namespace barnabas::broker {

class OfflineReport {
 public:
  // `changed` runs on the loop, once for all the changes that are queued.
  OfflineReport(const SessionOptions& options, Executor& loop, std::function<void()> changed)
      : options_(options), changed_(std::move(changed)), tasks_(loop) {}

  // ---- Thread-safe ----
  void add(const metadata::TopicPartition& id, const std::string& why);
  void remove(const metadata::TopicPartition& id);

  // ---- On the loop ----
  // `own`: the image has reached this broker's own registration.
  void image_changed(const metadata::Image& image, const metadata::Delta& delta, bool own);
  // Also updates the broker's conditions.
  void add_to(proto::Heartbeat& heartbeat, const metadata::Image& image) const;

 private:
  void report_soon();
  std::string describe(const metadata::Image& image, bool only_replicas) const;

  const SessionOptions& options_;
  const std::function<void()> changed_;
  std::map<metadata::TopicPartition, std::string> reasons_;
  bool is_report_queued_ = false;
  TaskScope tasks_;
};

}  // namespace barnabas::broker
