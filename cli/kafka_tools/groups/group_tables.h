// Tables of kafka-share-groups and kafka-streams-groups.

#pragma once

#include <ostream>
#include <set>
#include <string>
#include <vector>

#include "cli/kafka_tools/framework/setting.h"

namespace barnabas::cli::kafka_tools {

// A column is as wide as its widest cell, and at least `width`. The last is padded only to `width`.
struct GroupColumn {
  const char* title;
  size_t width;
  bool verbose_only = false;
};
using GroupRows = std::vector<std::vector<std::string>>;

void print_group_table(std::ostream& out, const std::vector<GroupColumn>& columns, GroupRows rows,
                       bool verbose = false);

// The words of --state, in lower case.
std::set<std::string> wanted_states(const Arguments& arguments);
// For --list: the ids, or with --state a table of the groups in those states.
void print_group_list(std::ostream& out, const std::vector<client::GroupListing>& groups,
                      const Arguments& arguments);

}  // namespace barnabas::cli::kafka_tools
