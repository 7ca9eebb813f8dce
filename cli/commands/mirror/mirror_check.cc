#include "cli/commands/mirror/mirror_check.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/mirror/verify/compare.h"
#include "cli/commands/mirror/verify/gather.h"
#include "client/find_brokers.h"
#include "client/operations/mirrors.h"
#include "common/escape.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

metadata::MirrorLink link_of_view(const proto::MirrorView& view) {
  using State = metadata::MirrorLink::State;
  const proto::MirrorSettings& settings = view.settings();
  metadata::MirrorLink link{.name = view.name(),
                            .source_config = settings.source_config(),
                            .topics = settings.topics(),
                            .exclude = settings.exclude(),
                            .groups = settings.groups(),
                            .prefix = settings.prefix(),
                            .acls = settings.acls()};
  for (const State state : {State::kPaused, State::kPromoted}) {
    if (view.state() == metadata::name_of(state)) link.state = state;
  }
  return link;
}

verify::Copy copy_of_view(const proto::MirroredTopic& topic) {
  verify::Copy copy{topic.promoted(), Uuid::from_bytes(topic.source_id()).value_or(Uuid()), {}, {}};
  for (const proto::MirroredPartition& one : topic.partitions()) {
    if (topic.promoted()) copy.ends.push_back(one.end());
    if (one.index() == 0) {
      copy.end = one.end();
      copy.problem = one.problem();
    }
    if (!one.cause().empty()) copy.stopped[one.index()] = one.cause();
  }
  return copy;
}

}  // namespace

Result<verify::MirrorFacts> describe_for_check(const Context& context, const std::string& name,
                                               const std::vector<std::string>& topics,
                                               verify::Purpose purpose, Milliseconds timeout) {
  TRY_ASSIGN(
      const auto views,
      client::describe_mirrors(context.client, name, client::MirrorDetail::kPartitions, timeout));
  const proto::MirrorView& view = views.front();
  verify::MirrorFacts mirror;
  mirror.purpose = purpose;
  mirror.link = link_of_view(view);
  mirror.problems.assign(view.problems().begin(), view.problems().end());
  mirror.warnings.assign(view.warnings().begin(), view.warnings().end());
  mirror.local_groups = view.local_groups();
  std::set<std::string> unknown(topics.begin(), topics.end());
  for (const proto::MirroredTopic& topic : view.topics()) {
    const std::string original = topic.name().substr(
        topic.name().starts_with(mirror.link.prefix) ? mirror.link.prefix.size() : 0);
    mirror.copies[original] = copy_of_view(topic);
    if (unknown.erase(topic.name()) > 0) mirror.chosen.insert(original);
  }
  if (unknown.empty()) return mirror;
  Problem problem = client::problem_of(
      ErrorCode::kUnknownTopicOrPartition,
      absl::StrCat("Mirror '", name, "' has no topic '", *unknown.begin(), "'."),
      (purpose == verify::Purpose::kPromote ? "promote mirror " : "verify mirror ") + name, "");
  problem.cause = "--topic takes the name in this cluster, with the mirror's prefix";
  problem.next = "barnabas mirror status " + name;
  return problem;
}

MirrorCheck run_mirror_check(const Context& context, const verify::MirrorFacts& mirror,
                             verify::Channel* source, Milliseconds timeout) {
  constexpr Milliseconds kSettleWithin{2000};
  constexpr Milliseconds kPause{400};
  const auto may_pass = [](const verify::Finding& finding) { return finding.rule.may_pass; };
  client::BrokerPool brokers(context.common.connection, {.timeout = timeout, .per_request = true},
                             [&] { return client::find_brokers(context.client); });
  verify::DirectChannel here(brokers);
  verify::RelayChannel relay(brokers, mirror.link.name);
  const Milliseconds until = context.patience.now() + std::min(timeout, kSettleWithin);
  for (;; context.patience.wait(kPause)) {
    MirrorCheck check{verify::gather(mirror, source == nullptr ? relay : *source, here), {}};
    check.report = verify::compare(check.facts);
    if (std::ranges::none_of(check.report.findings(), may_pass) ||
        context.patience.now() >= until) {
      return check;
    }
  }
}

std::string finding_text(const char* label, const verify::Finding& finding,
                         const std::string& mirror) {
  return absl::StrCat(label, ": ", escape_text(finding.text()), "\n  cause:  ", finding.rule.cause,
                      "\n  remedy: ", escape_text(finding.remedy_for(mirror)));
}

void note_finding(const Output& output, const verify::Finding& finding, const std::string& mirror) {
  if (finding.rule.level == verify::Level::kBehind) return;
  output.note(finding_text(is_warning(finding) ? "warning" : "note", finding, mirror));
}

}  // namespace barnabas::cli
