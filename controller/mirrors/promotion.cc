#include "controller/mirrors/promotion.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <map>
#include <set>

#include "common/probe.h"
#include "common/topic_names.h"
#include "controller/mirrors/describe.h"
#include "metadata/settings/schema_settings.h"

namespace barnabas::controller {
namespace {

using metadata::MirrorLink;
using metadata::TopicImage;

constexpr int kMaxListed = 10;

// The topics of a request that are still mirrored.
struct Chosen {
  MirrorLink link{};
  bool is_whole = false;
  std::vector<const TopicImage*> topics{};
};

template <class Request>
Failure choose_topics(const metadata::Image& image, const Request& request, Chosen& out) {
  const std::optional<MirrorLink> link = metadata::find_mirror(image, request.name());
  if (!link.has_value()) return unknown_mirror(request.name());
  out = {*link, request.topics().empty(), {}};
  std::set<std::string> named(request.topics().begin(), request.topics().end());
  for (const TopicImage* topic : metadata::topics_of(image, *link)) {
    const bool is_named = named.erase(topic->name) > 0;
    if (topic->is_mirrored() && (out.is_whole || is_named)) out.topics.push_back(topic);
  }
  if (named.empty()) return {};
  return {ErrorCode::kUnknownTopicOrPartition,
          absl::StrCat("Mirror '", link->name, "' has no topic '",
                       named.begin()->substr(0, kMaxTopicNameLength), "'.")};
}

// Promotes as many topics as fit, and leaves those in `chosen`. Returns whether that was all.
bool promote_topics(const metadata::Image& image, Chosen& chosen, const Limits& limits,
                    proto::Decision& decision) {
  size_t count = 0;
  for (const TopicImage* topic : chosen.topics) {
    const auto records = static_cast<size_t>(decision.records_size());
    if (count > 0 && records + topic->partitions.size() > limits.max_changes) break;
    ++count;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionImage& now = topic->partitions[i];
      metadata::MirrorState next = *now.mirror;
      next.promoted_epoch = now.leader_epoch.next();
      // The log may hold this cluster's own records already, so no reversal may rely on its end.
      if (next.stop_cause == metadata::kMetadataRecovered ||
          next.stop_cause == metadata::kReverseConflict) {
        next.synced_ms = -1;
      }
      next.stop_cause.clear();
      next.stop_detail.clear();
      end_leader_epoch(now, set_mirror_state(*topic, i, std::move(next), decision));
    }
  }
  const bool is_done = count == chosen.topics.size();
  chosen.topics.resize(count);
  if (!is_done) return false;
  chosen.link.promotion = 0;
  if (chosen.is_whole) chosen.link.state = MirrorLink::State::kPromoted;
  store_mirror(image, chosen.link, decision);
  return true;
}

// Call it before the decision is applied.
template <class Answer>
void warn_of_early_schemas(const metadata::Image& image, const Chosen& chosen, Answer& answer) {
  const TopicImage* schemas = image.topic_by_name(metadata::kSchemasTopic);
  if (chosen.is_whole || absl::c_count(chosen.topics, schemas) == 0) return;
  const auto mirrored = absl::c_count_if(metadata::topics_of(image, chosen.link),
                                         [](const TopicImage* one) { return one->is_mirrored(); });
  if (mirrored > std::ssize(chosen.topics)) answer.add_warnings(kEarlySchemasWarning);
}

// Finds what a promotion waits for, or why it cannot happen.
class Readiness {
 public:
  Readiness(const metadata::Image& image, const Chosen& chosen, const MirrorReports& reports,
            proto::PromoteMirrorAnswer& answer)
      : image_(image), chosen_(chosen), reports_(reports), answer_(answer) {
    for (const TopicImage* topic : chosen.topics) names_[topic->id.bytes()] = topic->name;
  }

  Failure check() {
    bool is_discovered = false;
    for (const auto& [broker, report] : reports_.of_brokers(image_, chosen_.link)) {
      const std::string who = absl::StrCat("broker ", broker.value());
      if (report == nullptr) {
        wait(who + " has not reported");
        continue;
      }
      if (!report->problem().empty()) note(absl::StrCat(who, ": ", report->problem()));
      check_offsets(who, report->offsets());
      if (report->discovery().promotion() != chosen_.link.promotion) continue;
      is_discovered = true;
      check_discovery(report->discovery());
    }
    if (!is_discovered) wait("the search for new topics and partitions");
    for (const TopicImage* topic : chosen_.topics) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) check_partition(*topic, i);
    }
    if (!waits_) answer_.clear_waiting_for();
    return failure_;
  }

  bool waits() const { return waits_; }

 private:
  void note(std::string why) {
    if (answer_.waiting_for_size() < kMaxListed) answer_.add_waiting_for(std::move(why));
  }
  void wait(std::string why) {
    waits_ = true;
    note(std::move(why));
  }
  bool is_chosen(const std::string& name) const {
    const TopicImage* topic = image_.topic_by_name(name);
    return topic != nullptr && names_.contains(topic->id.bytes());
  }
  void add_active_group(const std::string& group) {
    if (answer_.active_groups_size() < kMaxListed &&
        absl::c_count(answer_.active_groups(), group) == 0) {
      answer_.add_active_groups(group);
    }
  }

  void check_partition(const TopicImage& topic, size_t index) {
    const metadata::PartitionImage& state = topic.partitions[index];
    const auto place = [&] { return absl::StrCat(topic.name, "-", index); };
    if (state.mirror->is_stopped()) {
      const char* const advice = state.mirror->stop_cause == metadata::kSourceOvertook
                                     ? "To accept that loss: barnabas mirror resume --skip-deleted"
                                     : "Only a failover accepts an incomplete copy.";
      failure_ = {ErrorCode::kPolicyViolation,
                  absl::StrCat(place(), " has stopped (", state.mirror->stop_cause,
                               "): ", state.mirror->stop_detail, ". ", advice)};
      return;
    }
    const MirrorReports::Row* row =
        reports_.row(chosen_.link, {topic.id, PartitionIndex{static_cast<int32_t>(index)}});
    if (!reports_.is_current(row, state) || row->promotion != chosen_.link.promotion) {
      wait(place() + (state.leader == kNoBroker ? ": no leader" : ": not checked yet"));
    } else if (!row->reported.waiting_for().empty()) {
      INJECTED_BUG("mirror: promotes with lag", return);
      wait(absl::StrCat(place(), ": ", row->reported.waiting_for()));
    }
  }

  void check_discovery(const proto::MirrorReport::Discovery& discovery) {
    if (!discovery.problem().empty()) wait(discovery.problem());
    if (discovery.more_pending()) wait("many topics differ from the source's");
    for (const std::string& name : discovery.pending()) {
      if (chosen_.is_whole || is_chosen(name)) {
        wait(absl::StrCat(name, ": its partitions, settings or ACLs differ from the source's"));
      }
    }
    if (!chosen_.is_whole || discovery.skipped().empty()) return;
    failure_ = {ErrorCode::kPolicyViolation,
                absl::StrCat("The mirror lacks a topic of the source: ", discovery.skipped(0),
                             ". Correct that, or exclude the topic.")};
  }

  void check_offsets(const std::string& who, const proto::MirrorReport::Offsets& offsets) {
    INJECTED_BUG("mirror: promotes before the offsets are copied", return);
    if (offsets.promotion() != chosen_.link.promotion ||
        offsets.coordinator_epochs() != metadata::coordinator_epochs(image_)) {
      return wait(who + " copies the group offsets");
    }
    if (!offsets.problem().empty()) wait(absl::StrCat(who, ": ", offsets.problem()));
    // S112: only the chosen topics count.
    std::map<std::string, std::string> problems;
    for (const auto& note : offsets.problems()) problems[note.topic_id()] = note.text();
    for (const std::string& id : offsets.capped()) {
      if (!names_.contains(id)) continue;
      problems.try_emplace(id, "a group's offset in the source is beyond the end of the copy");
      wait(absl::StrCat(names_.at(id), ": ", problems.at(id)));
    }
    if (chosen_.is_whole) {
      for (const std::string& group : offsets.active_groups()) add_active_group(group);
    }
    for (const auto& note : offsets.active()) {
      if (names_.contains(note.topic_id())) add_active_group(note.text());
    }
  }

  const metadata::Image& image_;
  const Chosen& chosen_;
  const MirrorReports& reports_;
  proto::PromoteMirrorAnswer& answer_;
  std::map<std::string, std::string> names_;  // of the chosen topics, by id
  Failure failure_;
  bool waits_ = false;
};

}  // namespace

DecidedOrRefused<proto::PromoteMirrorAnswer> decide_promotion(
    const metadata::Image& image, const proto::PromoteMirrorRequest& request,
    const MirrorReports& reports, LogIndex next, const Limits& limits) {
  DecidedOrRefused<proto::PromoteMirrorAnswer> out;
  Chosen chosen;
  out.failure = choose_topics(image, request, chosen);
  if (out.failure.failed()) return out;
  MirrorLink& link = chosen.link;
  if (link.state == MirrorLink::State::kPromoted || (!chosen.is_whole && chosen.topics.empty())) {
    out.answer.set_done(true);
  } else if (link.state == MirrorLink::State::kPaused) {
    out.failure = {ErrorCode::kPolicyViolation,
                   absl::StrCat("Mirror '", link.name, "' is paused. Resume it first.")};
  } else if (request.promotion() == 0 ||
             (!chosen.is_whole && link.promotion < request.promotion())) {
    link.promotion = next.value();
    store_mirror(image, link, out.decision);
    out.answer.set_promotion(link.promotion);
    out.answer.add_waiting_for("the brokers check the source");
  } else if (chosen.is_whole && request.promotion() != link.promotion) {
    out.failure = {ErrorCode::kInvalidUpdateVersion,
                   "Another change of the mirror has ended this promotion. Begin it again."};
  } else {
    out.answer.set_promotion(link.promotion);
    Readiness readiness(image, chosen, reports, out.answer);
    out.failure = readiness.check();
    if (out.failure.failed() || readiness.waits()) return out;
    out.answer.set_done(promote_topics(image, chosen, limits, out.decision));
    out.answer.set_topics(static_cast<int32_t>(chosen.topics.size()));
    warn_of_early_schemas(image, chosen, out.answer);
  }
  return out;
}

DecidedOrRefused<proto::FailoverMirrorAnswer> decide_failover(
    const metadata::Image& image, const proto::FailoverMirrorRequest& request,
    const MirrorReports& reports, const Limits& limits) {
  DecidedOrRefused<proto::FailoverMirrorAnswer> out;
  Chosen chosen;
  out.failure = choose_topics(image, request, chosen);
  if (out.failure.failed()) return out;
  proto::FailoverMirrorAnswer& answer = out.answer;
  answer.set_done(promote_topics(image, chosen, limits, out.decision));
  answer.set_topics(static_cast<int32_t>(chosen.topics.size()));
  warn_of_early_schemas(image, chosen, answer);
  for (const TopicImage* topic : chosen.topics) {
    for (int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      const MirrorReports::Row* row = reports.row(chosen.link, {topic->id, PartitionIndex{i}});
      if (row == nullptr || row->reported.source_end() < 0 ||
          topic->partitions[static_cast<size_t>(i)].mirror->is_stopped()) {
        answer.set_unknown_partitions(answer.unknown_partitions() + 1);
      }
      if (row == nullptr) continue;
      answer.set_missing_records(
          answer.missing_records() +
          std::max<int64_t>(row->reported.source_end() - row->reported.end(), 0));
      answer.set_open_transactions(answer.open_transactions() + row->reported.open_transactions());
    }
  }
  return out;
}

}  // namespace barnabas::controller
