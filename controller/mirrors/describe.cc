#include "controller/mirrors/describe.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "metadata/settings/schema_settings.h"

namespace barnabas::controller {
namespace {

constexpr int kMaxMirrorProblems = 100;

class ProgressSum {
 public:
  // `is_paused`: the source's end is as it was last seen.
  void add(const proto::MirroredPartition& partition, double gain, bool is_paused) {
    sum_.set_partitions(sum_.partitions() + 1);
    if (!partition.cause().empty()) sum_.set_stopped(sum_.stopped() + 1);
    sum_.set_lag_ms(std::max(sum_.lag_ms(), partition.lag_ms()));
    lacks_time_ |= partition.lag_ms() < 0;
    if (partition.source_end() < 0 || is_paused) sum_.set_unknown(sum_.unknown() + 1);
    if (partition.source_end() < 0) return;
    sum_.set_lag_records(sum_.lag_records() +
                         std::max<int64_t>(partition.source_end() - partition.end(), 0));
    gain_ += gain;
  }

  proto::MirrorProgress result() const {
    constexpr double kLongestEtaSeconds = 365 * 24 * 3600;
    proto::MirrorProgress out = sum_;
    const auto lag = static_cast<double>(sum_.lag_records());
    if (lag > 0 && out.lag_ms() == 0 && lacks_time_) out.set_lag_ms(-1);
    const bool is_known = sum_.stopped() == 0 && sum_.unknown() == 0;
    if (!is_known || (lag > 0 && !(lag < gain_ * kLongestEtaSeconds))) {
      out.set_eta_ms(-1);
    } else if (lag > 0) {
      out.set_eta_ms(static_cast<int64_t>(1000 * lag / gain_));
    }
    return out;
  }

 private:
  proto::MirrorProgress sum_;
  double gain_ = 0;
  bool lacks_time_ = false;
};

class MirrorDescriber {
 public:
  MirrorDescriber(const metadata::MirrorLink& link, const MirrorReports& reports,
                  proto::MirrorView& view)
      : link_(link), reports_(reports), view_(view) {}

  void describe(const metadata::Image& image, const proto::DescribeMirrorsRequest& request) {
    describe_settings();
    if (link_.state == metadata::MirrorLink::State::kRunning) describe_brokers(image);
    for (const metadata::TopicImage* topic : metadata::topics_of(image, link_)) {
      proto::MirroredTopic described = describe_topic(*topic, request.partitions());
      described.promoted() ? view_.set_promoted_topics(view_.promoted_topics() + 1)
                           : view_.set_mirrored_topics(view_.mirrored_topics() + 1);
      if (request.topics() || request.partitions()) *view_.add_topics() = std::move(described);
    }
    *view_.mutable_progress() = all_.result();
    describe_late_writes(image);
    if (skipped_ > 0) {
      view_.add_warnings(absl::StrCat("the source deleted ", skipped_,
                                      " records before the first copy reached them, such as in ",
                                      first_skipped_));
    }
    const metadata::TopicImage* schemas = image.topic_by_name(metadata::kSchemasTopic);
    if (schemas != nullptr && view_.mirrored_topics() > 0) {
      const metadata::Mirror& mirror = schemas->partitions[0].mirror;
      if (mirror && mirror->id == link_.id && mirror->is_promoted()) {
        view_.add_warnings(kEarlySchemasWarning);
      }
    }
  }

 private:
  void add_problem(const std::string& subject, const std::string& problem) {
    if (problem.empty() || view_.problems_size() >= kMaxMirrorProblems) return;
    view_.add_problems(subject.empty() ? problem : absl::StrCat(subject, ": ", problem));
  }

  void note_skipped(const metadata::TopicImage& topic, int32_t index, int64_t records) {
    if (skipped_ == 0 && records > 0) first_skipped_ = absl::StrCat(topic.name, "-", index);
    skipped_ += records;
  }

  void describe_settings() {
    view_.set_name(link_.name);
    view_.set_state(metadata::name_of(link_.state));
    proto::MirrorSettings& settings = *view_.mutable_settings();
    settings.set_bootstrap(link_.bootstrap);
    settings.set_source_config(link_.source_config);
    settings.set_topics(link_.topics);
    settings.set_exclude(link_.exclude);
    settings.set_groups(link_.groups);
    settings.set_prefix(link_.prefix);
    settings.set_acls(link_.acls);
    settings.set_replication_factor(link_.replication_factor);
    settings.set_throttle(link_.throttle);
    settings.set_source_cluster_id(link_.cluster_id);
  }

  void describe_brokers(const metadata::Image& image) {
    std::set<std::string> warnings;
    for (const auto& [broker, report] : reports_.of_brokers(image, link_)) {
      if (report == nullptr) continue;
      const std::string who = absl::StrCat("broker ", broker.value());
      // The other parts fail for the same reason as the connection.
      add_problem(who, report->problem());
      if (report->problem().empty()) {
        add_problem(who, report->offsets().problem());
        std::set<std::string> of_topics;
        for (const auto& note : report->offsets().problems()) of_topics.insert(note.text());
        for (const std::string& problem : of_topics) add_problem(who, problem);
        add_problem(who, report->discovery().problem());
      }
      for (const std::string& skipped : report->discovery().skipped()) add_problem("", skipped);
      warnings.insert({report->warning(), report->discovery().acl_warning()});
      if (report->has_discovery() && report->discovery().pending().empty() &&
          report->discovery().problem().empty()) {
        view_.set_discovered(true);
      }
      view_.set_bytes_per_second(view_.bytes_per_second() + report->bytes_per_second());
      view_.set_copied_groups(view_.copied_groups() + report->offsets().copied_groups());
      view_.set_local_groups(view_.local_groups() + report->offsets().local_groups());
    }
    for (const std::string& refusal : reports_.refusals(link_)) add_problem("", refusal);
    warnings.erase("");
    for (const std::string& warning : warnings) view_.add_warnings(warning);
  }

  void describe_late_writes(const metadata::Image& image) {
    int32_t unchecked = promoted_partitions_;
    for (const auto& [broker, report] : reports_.of_brokers(image, link_)) {
      if (report == nullptr) continue;
      const proto::MirrorReport::LateWrites& late = report->late_writes();
      unchecked -= std::clamp(late.checked_partitions(), 0, unchecked);
      view_.set_late_records(
          view_.late_records() +
          std::clamp<int64_t>(late.records(), 0, INT64_MAX - view_.late_records()));
      for (const std::string& problem : late.problems()) add_problem("", problem);
    }
    view_.set_unchecked_partitions(unchecked);
  }

  proto::MirroredTopic describe_topic(const metadata::TopicImage& topic, bool with_partitions) {
    proto::MirroredTopic out;
    out.set_name(topic.name);
    out.set_id(topic.id.bytes());
    const Uuid& source = topic.partitions[0].mirror->source_topic;
    if (!source.is_none()) out.set_source_id(source.bytes());
    out.set_promoted(!topic.is_mirrored());
    ProgressSum sum;
    // Partitions that were added after a promotion have no state.
    for (size_t i = 0; i < topic.partitions.size() && topic.partitions[i].mirror; ++i) {
      const metadata::PartitionImage& state = topic.partitions[i];
      const auto index = static_cast<int32_t>(i);
      const MirrorReports::Row* row = reports_.row(link_, {topic.id, PartitionIndex{index}});
      proto::MirroredPartition partition = describe_partition(state, row);
      partition.set_index(index);
      if (!state.is_mirrored()) ++promoted_partitions_;
      if (state.is_mirrored()) {
        const double gain = reports_.is_current(row, state) ? row->reported.gain() : 0;
        const bool is_paused = link_.state == metadata::MirrorLink::State::kPaused;
        sum.add(partition, gain, is_paused);
        all_.add(partition, gain, is_paused);
        note_skipped(topic, index, partition.skipped_records());
        const std::string& cause = partition.cause();
        add_problem(absl::StrCat(topic.name, "-", index, cause.empty() ? "" : " stopped, ", cause),
                    partition.problem());
      }
      if (with_partitions) *out.add_partitions() = std::move(partition);
    }
    *out.mutable_progress() = sum.result();
    return out;
  }

  proto::MirroredPartition describe_partition(const metadata::PartitionImage& state,
                                              const MirrorReports::Row* row) const {
    const metadata::MirrorState& mirror = *state.mirror;
    proto::MirroredPartition out;
    out.set_end(row == nullptr ? -1 : row->reported.end());
    out.set_source_end(row == nullptr ? -1 : row->reported.source_end());
    out.set_lag_ms(row == nullptr ? -1 : row->reported.lag_ms());
    out.set_skipped_records(mirror.skipped);
    if (mirror.is_promoted()) {
      out.set_state("promoted");
      out.set_end(mirror.copied_end.value());
      out.set_source_epoch(mirror.epochs.empty() ? -1 : mirror.epochs.back().source.value());
      out.set_synced_ms(mirror.synced_ms);
      return out;
    }
    out.set_state(mirror.is_stopped() ? "stopped" : "copying");
    out.set_cause(mirror.stop_cause);
    if (row != nullptr) out.set_open_transactions(row->reported.open_transactions());
    const bool is_current = reports_.is_current(row, state);
    if (!is_current && out.lag_ms() >= 0) {
      out.set_lag_ms(out.lag_ms() + reports_.age(*row) / std::chrono::milliseconds(1));
    }
    if (mirror.is_stopped()) {
      out.set_problem(mirror.stop_detail);
      out.set_source_end(-1);  // nothing asks the source any more
    } else if (state.leader == kNoBroker) {
      out.set_problem("it has no leader in this cluster");
    } else if (is_current) {
      out.set_problem(row->reported.problem());
    }
    return out;
  }

  const metadata::MirrorLink& link_;
  const MirrorReports& reports_;
  proto::MirrorView& view_;
  ProgressSum all_;
  int32_t promoted_partitions_ = 0;
  int64_t skipped_ = 0;
  std::string first_skipped_;
};

}  // namespace

proto::DescribeMirrorsAnswer describe_mirrors(const metadata::Image& image,
                                              const proto::DescribeMirrorsRequest& request,
                                              const MirrorReports& reports) {
  proto::DescribeMirrorsAnswer answer;
  for (const auto& [name, link] : image.mirrors()) {
    if (!request.name().empty() && request.name() != name) continue;
    MirrorDescriber(link, reports, *answer.add_mirrors()).describe(image, request);
  }
  return answer;
}

}  // namespace barnabas::controller
