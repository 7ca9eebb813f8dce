// The CSV files of kafka-consumer-groups --reset-offsets --export and --from-file.
//
// A row is topic,partition,offset or group,topic,partition,offset. On export, a name that a
// spreadsheet would run as a formula gets a leading apostrophe, and control characters other than
// line feeds become \xNN. Import reverses both.

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cli/kafka_tools/framework/problems.h"
#include "client/kafka_admin/cluster_port.h"

namespace barnabas::cli::kafka_tools {

using Offsets = std::map<client::TopicPartition, int64_t>;

struct ResetPlan {
  // Rows without a group are under nullopt.
  std::map<std::optional<std::string>, Offsets> rows;

  // The rows of this group, and those without a group.
  Offsets offsets_of(const std::string& group) const;
};

// A group or topic name as one field.
std::string csv_name(std::string_view name);

// `text` has LF line endings. An error begins with "line N: ".
Result<ResetPlan> parse_reset_plan(std::string_view text);
Result<ResetPlan> read_reset_plan(const std::string& file);

inline constexpr char kTopicNameRule[] =
    "a name of 1 to 249 ASCII letters, digits, '.', '_' and '-'";

// A decimal integer, also with blanks around it or as a spreadsheet formats it: 12.0, 12.00.
// "1.000" is rejected, because it may mean one or a thousand.
std::optional<int64_t> parse_whole_number(std::string_view text);

}  // namespace barnabas::cli::kafka_tools
