#include "cli/commands/mirror/verify/report.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>

#include <algorithm>

#include "common/utf8.h"

namespace barnabas::cli::verify {

std::string Finding::text() const {
  constexpr std::ptrdiff_t kShown = 10;
  if (subjects.empty()) return rule.what;
  const std::ptrdiff_t shown = std::min(std::ssize(subjects), kShown);
  std::string text = absl::StrCat(rule.what, ": ",
                                  absl::StrJoin(subjects.begin(), subjects.begin() + shown, ", "));
  if (shown < count) absl::StrAppend(&text, " and ", count - shown, " more");
  return text;
}

std::string Finding::remedy_for(const std::string& mirror) const {
  return absl::StrReplaceAll(rule.remedy, {{"NAME", mirror}});
}

void Report::add(const Rule& rule, std::string subject) {
  constexpr size_t kMaxSubjectBytes = 1000;
  auto found = std::ranges::find_if(findings_, [&](const Finding& one) {
    return std::string_view(one.rule.kind) == rule.kind || one.rule.level < rule.level;
  });
  if (found == findings_.end() || found->rule.level < rule.level) {
    found = findings_.insert(found, Finding{rule});
  }
  if (subject.empty() || ++found->count > static_cast<int64_t>(Finding::kMaxSubjects)) return;
  subject.resize(cut_utf8(subject, kMaxSubjectBytes).size());
  found->subjects.push_back(std::move(subject));
}

const Finding* Report::find(std::string_view kind) const {
  const auto found =
      std::ranges::find_if(findings_, [&](const Finding& one) { return one.rule.kind == kind; });
  return found == findings_.end() ? nullptr : &*found;
}

const char* Report::verdict() const { return worst() == Level::kNote ? "equal" : name_of(worst()); }

client::ExitCode Report::exit_code() const {
  using enum client::ExitCode;
  constexpr client::ExitCode kOfLevel[] = {kOk, kOk, kPartial, kFailed, kPrecondition};
  return kOfLevel[static_cast<size_t>(worst())];
}

const char* name_of(Level level) {
  constexpr const char* kNames[] = {"note", "behind", "unknown", "different", "unsafe"};
  return kNames[static_cast<size_t>(level)];
}

client::Json findings_json(const Report& report, const std::string& mirror) {
  client::Json list = client::Json::array();
  for (const Finding& finding : report.findings()) {
    list.push_back({{"kind", finding.rule.kind},
                    {"level", name_of(finding.rule.level)},
                    {"text", finding.text()},
                    {"cause", finding.rule.cause},
                    {"remedy", finding.remedy_for(mirror)},
                    {"count", finding.count},
                    {"subjects", finding.subjects}});
  }
  return list;
}

}  // namespace barnabas::cli::verify
