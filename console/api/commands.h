// The shared parts of POST /api/command. commands.cc describes the call.

#pragma once

#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "console/api/command_options.h"

namespace barnabas::console {

using CommandResponse = client::Result<std::string>;
using Notes = std::vector<std::string>;

struct AllowedCommand {
  const char* name;
  CommandResponse (*run)(Call& call, CommandOptions& given);
};

std::span<const AllowedCommand> placement_commands();  // moves, balance and nodes
std::span<const AllowedCommand> access_commands();     // quotas, users and ACLs

// The first problem, if there is one. Empty notes are left out.
CommandResponse respond(Json result, const Notes& notes = {},
                        std::vector<client::Problem> problems = {});

template <class Items, class Check>
std::vector<client::Problem> problems_of(const Items& items, Check check) {
  std::vector<client::Problem> problems;
  for (const auto& item : items) {
    if (const client::Result<void> result = std::invoke(check, item); !result) {
      problems.push_back(result.error());
    }
  }
  return problems;
}

}  // namespace barnabas::console
