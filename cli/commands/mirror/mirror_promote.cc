// barnabas mirror promote and failover: both make mirrored topics writable.

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

#include "cli/commands/mirror/mirror_options.h"
#include "cli/commands/mirror/promotion_check.h"
#include "cli/commands/table.h"
#include "cli/framework/confirm.h"
#include "cli/framework/interrupts.h"
#include "cli/output/duration.h"
#include "cli/output/json_text.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

using TopicList = std::vector<std::string>;

bool is_chosen_topic(const TopicList& chosen, const proto::MirroredTopic& topic) {
  return chosen.empty() || std::ranges::count(chosen, topic.name()) > 0;
}

// A leader refuses writes until it learns of the promotion, and producers do not retry that error.
// It then records the end of the copy. Adds a warning if one has not done so in time.
void await_writable(const Context& context, const std::string& name, const TopicList& chosen,
                    std::vector<std::string>& warnings) {
  const auto is_writable = [&](const proto::MirrorView& view) {
    return std::ranges::all_of(view.topics(), [&](const proto::MirroredTopic& topic) {
      return !is_chosen_topic(chosen, topic) || client::has_recorded_ends(topic);
    });
  };
  const auto mirror =
      await_mirror(context, name, MirrorDetail::kPartitions, Milliseconds(5000), is_writable);
  if (mirror.has_value() && is_writable(*mirror)) return;
  warnings.emplace_back("some leaders have not confirmed the promotion yet; see barnabas status");
}

std::string local_groups_warning(int64_t groups) {
  return absl::StrCat("the offsets of ", counted(groups, "group", "groups"),
                      " were not copied, because they consume in this cluster; check them with "
                      "barnabas group describe");
}

class MirrorPromotion {
 public:
  MirrorPromotion(const Context& context, const std::string& name, const TopicList& topics,
                  bool force)
      : context_(context),
        name_(name),
        topics_(topics),
        tried_("promote mirror " + name),
        check_(context, name, force,
               [this] { return compare_for_promotion(context_, name_, topics_); }) {}

  int run() {
    if (const auto result = repeat_until_done(); !result) {
      // The promotion that replaced this one must go on.
      const bool is_replaced = result.error().error_code == ErrorCode::kInvalidUpdateVersion;
      if (promotion_ != 0 && !is_replaced) cancel();
      return context_.output.fail(result.error());
    }
    std::vector<std::string> warnings = answer_warnings_;
    if (!active_groups_.empty()) {
      warnings.push_back("these groups still have members in the source: " +
                         absl::StrJoin(active_groups_, ", "));
    }
    await_writable(context_, name_, topics_, warnings);
    std::vector<std::string> all_warnings = check_.warnings();
    all_warnings.insert(all_warnings.end(), warnings.begin(), warnings.end());
    context_.output.succeed(
        {{"name", name_},
         {"topics", promoted_},
         {"active_groups", active_groups_},
         {"warnings", all_warnings},
         {"findings", check_.findings()}},
        absl::StrCat("promoted ", counted(promoted_, "topic", "topics"), " of mirror ", name_));
    context_.output.note(
        "this cannot fence the source's writers: records written there from now on are not copied");
    // The check has printed its own before the promotion, except for programs.
    print_mirror_warnings(context_.output, context_.output.data() ? all_warnings : warnings);
    return 0;
  }

 private:
  static constexpr Milliseconds kInterval{500};
  static constexpr Milliseconds kShortestRequest{1000};
  static constexpr Milliseconds kLongestRequest{10'000};  // an interrupt is seen between requests

  Result<void> repeat_until_done() {
    // --timeout begins after the first check, which may wait for a broker that cannot be reached.
    std::optional<PromotionCheck::Objection> objection = check_.objection();
    const Milliseconds deadline = context_.patience.now() + context_.common.timeout;
    for (;; objection = check_.objection()) {
      if (interrupted()) return unfinished(ExitCode::kFailed, "interrupted");
      if (objection.has_value()) {
        if (!objection->may_pass || context_.patience.now() >= deadline) return objection->problem;
        show_waiting(
            objection->problem.came_back.substr(0, objection->problem.came_back.find('\n')));
        context_.patience.wait(kInterval);
        continue;
      }
      proto::AdminRequest request;
      proto::PromoteMirrorRequest& promote = *request.mutable_promote_mirror();
      promote.set_name(name_);
      promote.mutable_topics()->Add(topics_.begin(), topics_.end());
      promote.set_promotion(promotion_);
      const auto answer = client::call_for_mirror(
          context_.client, std::move(request), name_, tried_,
          std::clamp(deadline - context_.patience.now(), kShortestRequest, kLongestRequest));
      if (answer) {
        take(answer.value().promote_mirror());
        if (answer.value().promote_mirror().done()) return {};
      } else if (promotion_ == 0 || answer.error().exit != ExitCode::kTimedOut) {
        return answer.error();
      } else {
        show_waiting("an active controller");
      }
      if (context_.patience.now() >= deadline) {
        return unfinished(ExitCode::kTimedOut,
                          "not done within " + text_of(context_.common.timeout));
      }
      context_.patience.wait(kInterval);
    }
  }

  void take(const proto::PromoteMirrorAnswer& answer) {
    promotion_ = answer.promotion();
    promoted_ += answer.topics();
    answer_warnings_.insert(answer_warnings_.end(), answer.warnings().begin(),
                            answer.warnings().end());
    active_groups_ = {answer.active_groups().begin(), answer.active_groups().end()};
    if (!answer.waiting_for().empty()) show_waiting(absl::StrJoin(answer.waiting_for(), "; "));
  }

  void show_waiting(const std::string& reasons) {
    // Programs parse stderr after a failure.
    if (reasons != waiting_for_ && !context_.output.data()) {
      context_.output.note("waiting for: " + escape_text(reasons));
    }
    waiting_for_ = reasons;
  }

  Problem unfinished(ExitCode exit, const std::string& why) const {
    return {exit, tried_, absl::StrCat(why, "; waiting for: ", waiting_for_),
            "the source still takes writes or cannot be reached, or the copy lags; topics that are "
            "not promoted stay mirrored",
            absl::StrCat("barnabas mirror status ", name_,
                         "; stop the source's clients, and run this again. If the source is lost: "
                         "barnabas mirror failover ",
                         name_)};
  }

  // Any change of the mirror ends its promotion, so that the brokers stop checking.
  void cancel() const {
    proto::AdminRequest request;
    request.mutable_alter_mirror()->set_name(name_);
    static_cast<void>(
        context_.client.call(std::move(request), "end the promotion", 3 * kShortestRequest));
  }

  const Context& context_;
  const std::string& name_;
  const TopicList& topics_;
  const std::string tried_;
  PromotionCheck check_;
  int64_t promotion_ = 0;
  int64_t promoted_ = 0;
  std::string waiting_for_;
  std::set<std::string> active_groups_;
  std::vector<std::string> answer_warnings_;
};

struct FailoverOptions {
  TopicList topics;
  bool dry_run = false;
  bool yes = false;
};

struct FailoverLoss {
  int64_t topics = 0;
  int64_t missing_records = 0;
  int64_t unknown_partitions = 0;
  int64_t open_transactions = 0;

  std::string text() const {
    return absl::StrCat(counted(missing_records, "record", "records"), " known to be missing, ",
                        counted(unknown_partitions, "partition", "partitions"),
                        " with an unknown end in the source, ",
                        counted(open_transactions, "open transaction", "open transactions"));
  }
};

struct FailoverPreview {
  FailoverLoss loss;
  std::vector<std::string> warnings;  // such as topics that were never copied
  Json partitions = Json::array();
  Table table{{{"partition"},
               {"end", Align::kRight},
               {"source end", Align::kRight},
               {"missing", Align::kRight},
               {"lag time", Align::kRight},
               {"open transactions", Align::kRight},
               {"note"}}};

  void add(const proto::MirroredTopic& topic) {
    ++loss.topics;
    for (const proto::MirroredPartition& one : topic.partitions()) {
      const int64_t missing = client::lag_records_of(one);
      loss.missing_records += std::max<int64_t>(missing, 0);
      loss.unknown_partitions += missing < 0 ? 1 : 0;
      loss.open_transactions += one.open_transactions();
      Json row{{"topic", topic.name()}, {"missing_records", number_or_null(missing)}};
      row.update(client::mirrored_partition_json(one));
      partitions.push_back(client::packed(row));
      table.add({absl::StrCat(topic.name(), ":", one.index()), number_text(one.end()),
                 number_text(one.source_end()), missing < 0 ? "unknown" : absl::StrCat(missing),
                 age_text(one.lag_ms()), absl::StrCat(one.open_transactions()), one.cause()});
    }
  }
};

Result<FailoverPreview> preview_failover(AdminClient& client, const std::string& name,
                                         const TopicList& chosen) {
  TRY_ASSIGN(const auto mirrors, client::describe_mirrors(client, name, MirrorDetail::kPartitions));
  const proto::MirrorView& mirror = mirrors.front();
  FailoverPreview preview;
  preview.warnings.assign(mirror.problems().begin(), mirror.problems().end());
  if (mirror.state() == "paused") {
    preview.warnings.emplace_back(
        "the mirror is paused, so the source's ends are those at the pause");
  }
  if (mirror.local_groups() > 0)
    preview.warnings.push_back(local_groups_warning(mirror.local_groups()));
  std::set<std::string> unknown(chosen.begin(), chosen.end());
  for (const proto::MirroredTopic& topic : mirror.topics()) {
    unknown.erase(topic.name());
    if (!topic.promoted() && is_chosen_topic(chosen, topic)) preview.add(topic);
  }
  if (unknown.empty()) return preview;
  return Problem{ExitCode::kNotFound, "fail over mirror " + name,
                 absl::StrCat("Mirror '", name, "' has no topic '", *unknown.begin(), "'."),
                 "--topic takes the name in this cluster, with the mirror's prefix",
                 "barnabas mirror status " + name};
}

Result<FailoverLoss> send_failover(AdminClient& client, const std::string& name,
                                   const TopicList& topics, std::vector<std::string>& warnings) {
  proto::AdminRequest request;
  request.mutable_failover_mirror()->set_name(name);
  request.mutable_failover_mirror()->mutable_topics()->Add(topics.begin(), topics.end());
  for (FailoverLoss loss;;) {
    TRY_ASSIGN(const auto answer,
               client::call_for_mirror(client, request, name, "fail over mirror " + name));
    const proto::FailoverMirrorAnswer& step = answer.failover_mirror();
    loss.topics += step.topics();
    loss.missing_records += step.missing_records();
    loss.unknown_partitions += step.unknown_partitions();
    loss.open_transactions += step.open_transactions();
    warnings.insert(warnings.end(), step.warnings().begin(), step.warnings().end());
    if (step.done()) return loss;
  }
}

int mirror_failover(const Context& context, const std::string& name,
                    const FailoverOptions& options) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const auto preview,
                 preview_failover(context.client, name, options.topics));
  FailoverLoss loss = preview.loss;
  if (!output.data() && !output.quiet && loss.topics > 0) output.print(preview.table);
  std::vector<std::string> warnings = preview.warnings;
  warnings.emplace_back(
      "records that the source took after it was last reached may be missing too, and open "
      "transactions are aborted");
  if (!options.dry_run) {
    if (!options.yes) {
      if (!output.data()) print_mirror_warnings(output, warnings);
      TRY_OR_FAIL(output,
                  confirm(output, absl::StrCat("fail over mirror ", name, " with ", loss.text())));
    }
    ASSIGN_OR_FAIL(output, loss, send_failover(context.client, name, options.topics, warnings));
    await_writable(context, name, options.topics, warnings);
  }
  output.succeed({{"name", name},
                  {"dry_run", options.dry_run},
                  {"topics", loss.topics},
                  {"missing_records", loss.missing_records},
                  {"unknown_partitions", loss.unknown_partitions},
                  {"open_transactions", loss.open_transactions},
                  {"partitions", preview.partitions},
                  {"warnings", warnings}},
                 absl::StrCat(options.dry_run ? "would fail over " : "failed over ",
                              counted(loss.topics, "topic", "topics"), " of mirror ", name, ": ",
                              loss.text()));
  print_mirror_warnings(output, warnings);
  return 0;
}

}  // namespace

void define_mirror_promote(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& topics = command.store<TopicList>();
  auto& force = command.store<bool>();
  command.default_timeout = std::chrono::minutes(5);
  command.reports_progress = true;
  command.option("-t,--topic", topics, "Promote only this topic; repeatable");
  command.option("--force", force, "Promote even if mirror verify finds it unsafe");
  command.run = [&](const Context& context) {
    watch_interrupts();
    return MirrorPromotion(context, name, topics, force).run();
  };
}

void define_mirror_failover(Command& command) {
  const std::string& name = mirror_name_option(command);
  auto& options = command.store<FailoverOptions>();
  command.reports_progress = true;
  command.option("-t,--topic", options.topics, "Fail over only this topic; repeatable");
  command.option("--dry-run", options.dry_run, "Show what is missing, and change nothing");
  command.option("-y,--yes", options.yes, "Do not ask for confirmation");
  command.run = [&](const Context& context) { return mirror_failover(context, name, options); };
}

}  // namespace barnabas::cli
