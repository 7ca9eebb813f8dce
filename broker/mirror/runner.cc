#include "broker/mirror/runner.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <tuple>

#include "common/escape.h"
#include "common/utf8.h"

namespace barnabas::mirror {

using metadata::MirrorLink;

Runner::Runner(const BrokerParts& broker, Executor& loop, Conditions& conditions,
               const MirrorLink& link)
    : conditions_(conditions), context_{broker, loop, link}, ticked_at_(loop.now()) {
  restart_source();
}

Runner::~Runner() {
  for (const Condition condition :
       {Condition::kMirrorFailing, Condition::kMirrorStopped, Condition::kMirrorUnverified,
        Condition::kMirrorAclsDiffer, Condition::kMirrorLateWrite, Condition::kSchemaIdsCollide}) {
    conditions_.set(condition, context_.link.name, "");
  }
}

void Runner::set_link(const MirrorLink& link) {
  const auto way_to_source = [](const MirrorLink& of) {
    return std::tie(of.state, of.bootstrap, of.source_config, of.cluster_id);
  };
  const MirrorLink before = std::exchange(context_.link, link);
  if (way_to_source(before) != way_to_source(link)) restart_source();
  if (before.promotion != link.promotion) copier_.promotion_begins();
}

void Runner::update(const std::vector<metadata::TopicPartition>& ids) {
  copier_.update(ids);
  context_.with_image([&](const metadata::Image& image) {
    for (const metadata::TopicPartition& id : ids) late_writes_.update(image, id);
  });
}

void Runner::update_all() {
  copier_.update_all();
  context_.with_image([&](const metadata::Image& image) {
    late_writes_.drop_others(image);
    for (const metadata::TopicPartition& id : image.partitions_of(context_.self())) {
      late_writes_.update(image, id);
    }
  });
}

void Runner::restart_source() {
  copier_.drop_source();
  late_writes_.drop_source();
  discovery_.reset();
  groups_.reset();
  context_.source.reset();
  if (context_.link.state != MirrorLink::State::kRunning) return;
  discovery_.emplace(context_);
  groups_.emplace(context_);
  open_source();
}

void Runner::open_source() {
  context_.source =
      std::make_unique<Source>(context_.link, context_.broker.open, context_.loop, [this] {
        copier_.find_leaders();
        refresh_source();
      });
}

void Runner::refresh_source() {
  late_writes_.tick();
  if (!discovery_.has_value() || !groups_.has_value()) return;
  discovery_->tick();
  groups_->tick();
}

CopyTotals Runner::tick() {
  proto::BrokerMessage message;
  proto::MirrorReport& report = *message.mutable_mirror_report();
  report.set_name(context_.link.name);
  report.set_id(context_.link.id.bytes());
  report.set_promotion(context_.link.promotion);
  const bool is_promoted = context_.link.state == MirrorLink::State::kPromoted;
  if (is_promoted && context_.source == nullptr && !late_writes_.is_idle()) open_source();
  if (context_.source != nullptr) context_.source->tick();
  if (discovery_.has_value() && groups_.has_value()) {
    report.set_problem(readable_utf8(context_.source->problem()));
    if (discovery_->report().has_value()) *report.mutable_discovery() = *discovery_->report();
    *report.mutable_offsets() = groups_->report();
  }
  refresh_source();
  CopyTotals totals = copier_.tick(report);
  *report.mutable_late_writes() = late_writes_.summary().report;
  totals.late_records = report.late_writes().records();
  const Instant now = context_.loop.now();
  const std::chrono::duration<double> elapsed = now - std::exchange(ticked_at_, now);
  const int64_t bytes = totals.bytes - std::exchange(ticked_bytes_, totals.bytes);
  if (elapsed.count() > 0) {
    report.set_bytes_per_second(static_cast<int64_t>(static_cast<double>(bytes) / elapsed.count()));
  }
  raise_conditions(report, totals);
  context_.broker.send(std::move(message));
  return totals;
}

void Runner::raise_conditions(const proto::MirrorReport& report, const CopyTotals& totals) {
  const std::string& name = context_.link.name;
  const auto raise = [&](Condition condition, const std::string& detail) {
    conditions_.set(condition, name, detail.empty() ? "" : absl::StrCat(name, ": ", detail));
  };
  const proto::MirrorReport::Discovery& discovery = report.discovery();
  std::string problem;
  for (const std::string& one :
       {report.problem(), totals.first_problem, discovery.problem(), report.offsets().problem(),
        report.offsets().problems().empty() ? "" : report.offsets().problems(0).text(),
        discovery.skipped().empty() ? "" : discovery.skipped(0),
        discovery.pending().empty() ? "" : discovery.pending(0) + " differs from the source's"}) {
    if (problem.empty() && context_.link.state == MirrorLink::State::kRunning) problem = one;
  }
  const Instant now = context_.loop.now();
  failing_since_ = problem.empty() ? std::nullopt : std::optional(failing_since_.value_or(now));
  const bool is_failing = now - failing_since_.value_or(now) >= kFailingAfter;
  const bool was_failing = std::exchange(is_failing_, is_failing);
  LOG_IF(WARNING, is_failing && !was_failing) << "mirror " << name << ": " << escape_text(problem);
  raise(Condition::kMirrorFailing, is_failing ? problem : "");
  raise(Condition::kMirrorStopped,
        totals.stopped > 1 ? absl::StrCat(totals.first_stop, " and ", totals.stopped - 1, " more")
                           : totals.first_stop);
  raise(Condition::kMirrorUnverified, report.warning());
  raise(Condition::kMirrorLateWrite, late_writes_.summary().late);
  raise(Condition::kSchemaIdsCollide, late_writes_.summary().collision);
  raise(Condition::kMirrorAclsDiffer, discovery.acl_warning());
}

}  // namespace barnabas::mirror
