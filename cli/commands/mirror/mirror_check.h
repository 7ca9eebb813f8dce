// Runs the comparison of verify/ for `mirror verify`, `create` and `promote`, and prints its
// report.

#pragma once

#include <string>
#include <vector>

#include "cli/commands/mirror/verify/channel.h"
#include "cli/commands/mirror/verify/facts.h"
#include "cli/commands/mirror/verify/report.h"
#include "cli/framework/command.h"

namespace barnabas::cli {

struct MirrorCheck {
  verify::Facts facts = {};
  verify::Report report = {};
  bool is_skipped = false;
};

// The controller's view of an existing mirror. `topics` has names in this cluster.
Result<verify::MirrorFacts> describe_for_check(const Context& context, const std::string& name,
                                               const std::vector<std::string>& topics,
                                               verify::Purpose purpose, Milliseconds timeout);

// `source` is null for a mirror that exists: a broker then reads its source. `timeout` limits each
// request. The check is repeated for a moment while a finding may pass, as during an election.
MirrorCheck run_mirror_check(const Context& context, const verify::MirrorFacts& mirror,
                             verify::Channel* source, Milliseconds timeout);

// Three lines: "LABEL: text", the cause and the remedy.
std::string finding_text(const char* label, const verify::Finding& finding,
                         const std::string& mirror);
// Whether `create` and `promote` show it as a warning.
inline bool is_warning(const verify::Finding& finding) {
  return finding.rule.level >= verify::Level::kUnknown;
}
// To stderr, as a warning or a note. Lag is left out.
void note_finding(const Output& output, const verify::Finding& finding, const std::string& mirror);

}  // namespace barnabas::cli
