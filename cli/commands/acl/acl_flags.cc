#include "cli/commands/acl/acl_flags.h"

namespace barnabas::cli {

AclFlags& acl_flags(Command& command, bool needs_principal) {
  auto& flags = command.store<AclFlags>();
  command.option("principal", flags.principal, "User name or principal; '*' is every user")
      .is_required = needs_principal;
  command.option("--op", flags.operation_words,
                 "read, write, create, delete, alter, describe, describe-configs, alter-configs, "
                 "cluster-action, idempotent-write or all; repeatable");
  command.option("--topic", flags.topics, "Topic name, or '*'; repeatable");
  command.option("--group", flags.groups, "Group ID, or '*'; repeatable");
  command.option("--transactional-id", flags.transactional_ids,
                 "Transactional ID, or '*'; repeatable");
  command.option("--cluster", flags.cluster, "The cluster itself");
  command.validate([&flags, needs_principal](const Input&) {
    return client::parse_acl_flags(flags, needs_principal);
  });
  return flags;
}

}  // namespace barnabas::cli
