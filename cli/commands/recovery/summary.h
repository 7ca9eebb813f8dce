// Describes backed-up metadata for the backup and recover commands.

#pragma once

#include <absl/strings/str_cat.h>

#include <string>

#include "cli/output/json_text.h"
#include "cli/output/output.h"
#include "controller/recovery/backup.h"

namespace barnabas::cli {

inline Json summary_json(const controller::Backup& backup) {
  return {{"cluster_id", backup.cluster_id},
          {"term", backup.term.value()},
          {"index", std::to_string(backup.image.index().value())},
          {"brokers", backup.image.brokers().size()},
          {"topics", backup.image.topics_by_name().size()},
          {"partitions", backup.image.partition_count()}};
}

inline std::string summary_text(const controller::Backup& backup) {
  const metadata::Image& image = backup.image;
  return absl::StrCat(
      "cluster ", escape_text(backup.cluster_id), ", term ", backup.term.value(), ", index ",
      image.index().value(), ": ", counted(std::ssize(image.brokers()), "broker", "brokers"), ", ",
      counted(std::ssize(image.topics_by_name()), "topic", "topics"), ", ",
      counted(static_cast<int64_t>(image.partition_count()), "partition", "partitions"));
}

}  // namespace barnabas::cli
