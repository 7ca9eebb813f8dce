// The options of one call of POST /api/command. A command reads those that it takes, and then
// calls begin(), which rejects all others. So a request cannot name a file or other credentials.

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "console/api/routes.h"

namespace barnabas::console {

class CommandOptions {
 public:
  CommandOptions(Call& call, std::string command) : call_(call), command_(std::move(command)) {}

  bool flag(const char* name) { return take(name) && call_.params.flag(name); }
  std::optional<std::string> text(const char* name);
  std::string required_text(const char* name);
  std::optional<int64_t> number(const char* name, int64_t min, int64_t max);
  std::vector<std::string> list(const char* name);
  std::vector<std::string> required_list(const char* name);
  void exclude(const char* name, const char* other);

  // The first wrong option, or the refusal of a change in read-only mode.
  client::Result<void> begin(bool changes);

 private:
  // Accepts the option. Returns whether the request has it.
  bool take(const char* name);

  Call& call_;
  std::string command_;
  std::set<std::string> taken_ = {"command"};
};

}  // namespace barnabas::console
