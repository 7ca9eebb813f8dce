// Decides which folders of the store `tier restore` turns into which topics. It changes nothing.

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/commands/tier/stored_topics.h"
#include "cli/framework/command.h"

namespace barnabas::cli {

inline constexpr char kRestoreTried[] = "restore topics";

struct RestoreOptions {
  std::vector<std::string> topics;  // by their names in the store; empty: all
  std::string owner;
  std::string prefix;
  std::optional<int32_t> replication_factor;
  client::KeyValues configs;
  bool dry_run = false;
};

struct PlannedRestore {
  StoredTopic stored;
  proto::NewTopic topic;
  bool exists = false;  // an earlier run has created it from the same folder
  int64_t lacking = 0;  // offsets that the store has, and that earlier run did not import
  Result<void> result;
  std::vector<std::string> warnings;
};

struct RestorePlan {
  std::vector<PlannedRestore> topics;        // by name
  std::vector<std::string> skipped_folders;  // no manifest names their topic
  std::vector<std::string> warnings;
};

Result<RestorePlan> plan_restore(const Context& context, tier::Store& store,
                                 const RestoreOptions& options);

// "2026-11-20T14:00:05Z"
std::string written_text(int64_t ms);

}  // namespace barnabas::cli
