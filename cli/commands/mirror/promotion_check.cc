#include "cli/commands/mirror/promotion_check.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>

#include "common/escape.h"

namespace barnabas::cli {

std::optional<PromotionCheck::Objection> PromotionCheck::objection() {
  if (valid_until_.has_value() && context_.patience.now() < *valid_until_) return last_;
  const bool is_first = !valid_until_.has_value();
  Result<MirrorCheck> check = compare_();
  const Milliseconds now = context_.patience.now();
  valid_until_ = now + kRetryAfter;
  if (!check) {
    // A promotion that has begun outlasts an election of the controllers.
    return last_ = Objection{check.error(), !is_first && check.error().exit == ExitCode::kTimedOut};
  }
  report_ = std::move(check.value().report);
  last_ = judge();
  if (last_.has_value()) {
    objecting_since_ = objecting_since_.value_or(now);
    last_->may_pass = last_->may_pass && now - *objecting_since_ < kGrace;
    return last_;
  }
  objecting_since_.reset();
  for (const verify::Finding& finding : report_.findings()) {
    if (force_ || !finding.rule.delays_promotion) continue;
    return last_ = Objection{
               {ExitCode::kTimedOut, "promote mirror " + name_, escape_text(finding.text()),
                finding.rule.cause, finding.remedy_for(name_)},
               true};
  }
  const verify::Facts& facts = check.value().facts;
  const Result<void>& seen = facts.source.result;
  if (check.value().is_skipped) {
    valid_until_ = now;
  } else if (!facts.here.result) {
    valid_until_ = Milliseconds::max();  // each further attempt would cost a timeout
  } else if (seen || seen.error().exit == ExitCode::kUnauthorised ||
             seen.error().exit == ExitCode::kPrecondition) {
    valid_until_ = now + kValidFor;  // otherwise soon: the source may return, and end the wait
  }
  for (const verify::Finding& finding : report_.findings()) {
    // Programs parse stderr after a failure.
    if (!context_.output.data() && shown_.insert(finding.text()).second) {
      note_finding(context_.output, finding, name_);
    }
  }
  return std::nullopt;
}

std::optional<PromotionCheck::Objection> PromotionCheck::judge() {
  if (force_ || report_.worst() != verify::Level::kUnsafe) return std::nullopt;
  std::vector<std::string> texts, causes, remedies;
  bool may_pass = true;
  for (const verify::Finding& finding : report_.findings()) {
    if (finding.rule.level != verify::Level::kUnsafe) continue;
    texts.push_back(escape_text(finding.text()));
    causes.emplace_back(finding.rule.cause);
    remedies.push_back(finding.remedy_for(name_));
    may_pass = may_pass && finding.rule.may_pass;
  }
  remedies.push_back(absl::StrCat("barnabas mirror verify ", name_,
                                  " shows all findings; --force promotes in spite of them"));
  constexpr char kNextLine[] = "\n             ";
  return Objection{
      {ExitCode::kPrecondition, "promote mirror " + name_, absl::StrJoin(texts, kNextLine),
       absl::StrJoin(causes, kNextLine), absl::StrJoin(remedies, kNextLine)},
      may_pass};
}

std::vector<std::string> PromotionCheck::warnings() const {
  std::vector<std::string> texts;
  for (const verify::Finding& finding : report_.findings()) {
    if (is_warning(finding)) texts.push_back(finding.text());
  }
  return texts;
}

Result<MirrorCheck> compare_for_promotion(const Context& context, const std::string& name,
                                          const std::vector<std::string>& topics) {
  const Milliseconds limit = std::min(context.common.timeout, Milliseconds(10'000));
  TRY_ASSIGN(const verify::MirrorFacts mirror,
             describe_for_check(context, name, topics, verify::Purpose::kPromote, limit));
  const auto is_promoted = [&](const std::string& topic) {
    return mirror.copies.at(topic).is_promoted;
  };
  const auto has_stopped = [&](const auto& copy) {
    return !copy.second.stopped.empty() &&
           (mirror.chosen.empty() || mirror.chosen.contains(copy.first));
  };
  // The controller refuses these promotions, or has nothing to do.
  if (mirror.link.state != metadata::MirrorLink::State::kRunning ||
      (!mirror.chosen.empty() && std::ranges::all_of(mirror.chosen, is_promoted)) ||
      std::ranges::any_of(mirror.copies, has_stopped)) {
    return MirrorCheck{.is_skipped = true};
  }
  return run_mirror_check(context, mirror, nullptr, limit);
}

}  // namespace barnabas::cli
