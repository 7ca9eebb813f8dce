// barnabas acl add, barnabas acl remove.

#include "cli/commands/acl/acl_flags.h"
#include "cli/commands/table.h"
#include "cli/output/tally.h"
#include "client/acls/changes.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

constexpr Milliseconds kBrokerSettingsTimeout{2000};

client::AclChange& change_flags(Command& command) {
  auto& change = command.store<client::AclChange>();
  command.option("--prefix", change.prefix, "Treat the names as prefixes");
  command.option("--host", change.hosts, "Client address or network (default: any); repeatable");
  command.option("--deny", change.deny, "A Deny, which overrides every Allow");
  command
      .option("--producer", change.producer,
              "Write, describe and create on topics; write and describe on transactional IDs")
      .excludes("--deny");
  command.option("--consumer", change.consumer, "Read and describe on topics; read on groups")
      .excludes("--deny");
  command.option("--force", change.force, "Make the change even if it stops replication");
  command.broker_timeout = kBrokerSettingsTimeout;
  return change;
}

int print_changed(const Output& output, const Result<client::ChangedAcls>& changed) {
  if (!changed) return output.fail(changed.error());
  Tally tally(output);
  for (const Problem& problem : changed.value().problems) tally.failed(problem);
  for (const auto& [outcome, one] : changed.value().acls) {
    tally.done();
    if (output.data() || output.quiet) continue;
    output.out << outcome << ": " << escape_text(to_string(one)) << '\n';
  }
  if (output.data()) output.print_data(client::changed_acls_json(changed.value()), "acls");
  for (const std::string& note : changed.value().notes) output.note(note);
  return tally.exit();
}

}  // namespace

void define_acl_add(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/true);
  client::AclChange& change = change_flags(command);
  command.validate([&](const Input&) { return client::parse_new_acls(flags, change); });
  command.run = [&](const Context& context) {
    return print_changed(context.output, client::add_acls(context.client, context.brokers, change));
  };
}

void define_acl_remove(Command& command) {
  const AclFlags& flags = acl_flags(command, /*needs_principal=*/true);
  client::AclChange& change = change_flags(command);
  command.option("--all", change.all, "Every ACL of the principal, Allow and Deny");
  command.validate([&](const Input&) { return client::parse_removed_acls(flags, change); });
  command.run = [&](const Context& context) {
    return print_changed(context.output,
                         client::remove_acls(context.client, context.brokers, flags, change));
  };
}

}  // namespace barnabas::cli
