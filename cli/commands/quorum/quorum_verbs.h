// The subcommands that change the controller quorum. Each requests one step from the active
// controller, and waits for it. An interrupted one can be repeated: it waits for the change in
// progress, or finds it done.

#pragma once

#include <functional>
#include <string>

#include "cli/framework/command.h"

namespace barnabas::cli {

struct QuorumOptions {
  int32_t id = -1;
  std::string directory;      // 16 bytes; empty: the only one of that id
  std::optional<int32_t> to;  // transfer; absent: whoever lacks the least
};

int quorum_status(AdminClient& client, const Output& output);

int quorum_add(AdminClient& client, const Output& output, const QuorumOptions& options,
               const Patience& patience, Milliseconds timeout);
int quorum_remove(AdminClient& client, const Output& output, const QuorumOptions& options,
                  const Patience& patience, Milliseconds timeout);
int quorum_transfer(AdminClient& client, const Output& output, const QuorumOptions& options,
                    const Patience& patience, Milliseconds timeout);
// A controller whose disk was wiped has come back under its id: adds the new one, then removes the
// old one.
int quorum_replace(AdminClient& client, const Output& output, const QuorumOptions& options,
                   const Patience& patience, Milliseconds timeout);

}  // namespace barnabas::cli
