#include "controller/server/observation.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace barnabas::controller {

void ControllerObservation::show(Controller& controller, raft::Node& node) {
  controller_ = &controller;
  node_ = &node;
  capture_state();
}

void ControllerObservation::capture_state() {
  if (controller_ == nullptr) return;
  ControllerFacts facts;
  facts.started = true;
  facts.active = controller_->is_active();
  facts.sessions = static_cast<int64_t>(controller_->attached_brokers());
  facts.hand_overs = controller_->reach().hand_overs();
  facts.cut_off_brokers = static_cast<int64_t>(controller_->reach().cut_off_brokers());
  if (!has_baseline_) {
    has_baseline_ = controller_->committed_image().index() > LogIndex{0};
    MutexLock lock(elections_mutex_);
    unclean_elections_.update(controller_->committed_image());
  }
  facts.last_backup = controller_->last_backup();
  facts.quorum = node_->status();
  if (facts.quorum.trouble.empty()) facts.quorum.trouble = controller_->store_trouble();
  MutexLock lock(mutex_);
  facts_ = std::move(facts);
}

void ControllerObservation::capture_metrics() {
  if (controller_ == nullptr) return;
  proto::ListReassignmentsAnswer moves = controller_->move_totals();
  MutexLock lock(mutex_);
  moves_ = std::move(moves);
  image_ = controller_->committed_image();
}

ControllerFacts ControllerObservation::facts() {
  MutexLock lock(mutex_);
  return facts_;
}

void ControllerObservation::collect(const http::MetricsQuery&, Exposition& into) {
  ControllerFacts all = facts();
  std::optional<metadata::Image> image;
  {
    MutexLock lock(mutex_);
    all.moves = moves_;
    image.swap(image_);
  }
  if (image.has_value()) cluster_ = collect_cluster_facts(*image);
  all.cluster = cluster_;
  {
    MutexLock lock(elections_mutex_);
    if (image.has_value()) unclean_elections_.update(*image);
    all.unclean_elections = unclean_elections_.count();
  }
  metrics_.collect(all, system_clock().now(), into);
}

http::Health ControllerObservation::ready() {
  const ControllerFacts now = facts();
  http::Health health;
  health.note("role", "controller");
  health.note("node", std::to_string(self_.value()));
  health.note("cluster", now.quorum.cluster_id);
  health.note("quorum", now.quorum.role);
  if (now.quorum.cluster_id.empty()) {
    health.fail(
        "the cluster has not formed: it needs every controller of controller.quorum.voters to be "
        "running");
  } else if (now.quorum.role == "observer") {
    health.fail(absl::StrCat(
        "it is not a voter: barnabas quorum add ", self_.value(),
        " makes it one, or, after its disk was wiped, barnabas quorum replace ", self_.value()));
  } else if (!now.quorum.leader.has_value()) {
    health.fail(
        "no leader of the quorum is known: a majority of the controllers must run and reach "
        "each other");
  }
  if (!now.quorum.trouble.empty()) health.note("trouble", now.quorum.trouble);
  return health;
}

http::Health ControllerObservation::startup() {
  http::Health health;
  health.note("role", "controller");
  health.note("node", std::to_string(self_.value()));
  if (!facts().started) health.fail("reading the log and the store");
  return health;
}

}  // namespace barnabas::controller
