// Provides a controller's state to the metrics and health port, and to gRPC's health service.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/mutex.h"
#include "controller/server/controller.h"
#include "controller/server/metrics.h"
#include "monitoring/operations_port.h"
#include "raft/node/node.h"

namespace barnabas::controller {

class ControllerObservation final : public http::Observed {
 public:
  ControllerObservation(ControllerId self, std::string directory, Executor& loop)
      : self_(self), loop_(loop), metrics_(self, std::move(directory)) {}

  // Call it on the loop once the controller has started. Both arguments must outlive the port.
  void show(Controller& controller, raft::Node& node);

  std::vector<Loop> loops() override { return {{"controller", &loop_}}; }
  void capture_state() override;
  void capture_metrics() override;
  void collect(const http::MetricsQuery& query, Exposition& into) override;
  http::Health ready() override;
  http::Health startup() override;

  // On the loop.
  bool has_leader() const { return node_ != nullptr && node_->leader().has_value(); }
  bool is_active() const { return controller_ != nullptr && controller_->is_active(); }

 private:
  ControllerFacts facts();

  const ControllerId self_;
  Executor& loop_;
  Controller* controller_ = nullptr;  // on the loop
  raft::Node* node_ = nullptr;
  bool has_baseline_ = false;  // for `unclean_elections_`; on the loop

  Mutex elections_mutex_;  // the loop takes it only until it has the baseline
  UncleanElections unclean_elections_ GUARDED_BY(elections_mutex_);

  Mutex mutex_;
  ControllerFacts facts_ GUARDED_BY(mutex_);
  proto::ListReassignmentsAnswer moves_ GUARDED_BY(mutex_);
  std::optional<metadata::Image> image_ GUARDED_BY(mutex_);  // until the port's thread scans it

  // On the port's thread.
  ClusterFacts cluster_;
  ControllerMetrics metrics_;
};

}  // namespace barnabas::controller
