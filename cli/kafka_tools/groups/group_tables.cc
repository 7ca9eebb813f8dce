#include "cli/kafka_tools/groups/group_tables.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <utility>

#include "common/escape.h"

namespace barnabas::cli::kafka_tools {

void print_group_table(std::ostream& out, const std::vector<GroupColumn>& columns, GroupRows rows,
                       bool verbose) {
  std::vector<std::string> titles;
  std::vector<size_t> shown;  // indexes of columns
  std::vector<size_t> widths;
  for (size_t i = 0; i < columns.size(); ++i) {
    titles.emplace_back(columns[i].title);
    widths.push_back(columns[i].width);
    for (const auto& row : rows) widths[i] = std::max(widths[i], escape_text(row[i]).size());
    if (verbose || !columns[i].verbose_only) shown.push_back(i);
  }
  rows.insert(rows.begin(), std::move(titles));
  for (const auto& row : rows) {
    for (const size_t i : shown) {
      const bool is_last = i == shown.back();
      out << pad(row[i], is_last ? columns[i].width : widths[i]) << (is_last ? '\n' : ' ');
    }
  }
}

std::set<std::string> wanted_states(const Arguments& arguments) {
  std::set<std::string> states;
  const std::string text = arguments.value_or("state", "");
  for (const absl::string_view word : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    states.insert(absl::AsciiStrToLower(absl::StripAsciiWhitespace(word)));
  }
  return states;
}

void print_group_list(std::ostream& out, const std::vector<client::GroupListing>& groups,
                      const Arguments& arguments) {
  if (!arguments.has("state")) {
    for (const client::GroupListing& group : groups) out << escape_text(group.id) << '\n';
    return;
  }
  const std::set<std::string> states = wanted_states(arguments);
  GroupRows rows;
  for (const client::GroupListing& group : groups) {
    if (!states.empty() && !states.contains(absl::AsciiStrToLower(group.state))) continue;
    rows.push_back({group.id, group.state});
  }
  print_group_table(out, {{"GROUP", 15}, {"STATE", 0}}, std::move(rows));
}

}  // namespace barnabas::cli::kafka_tools
