// The console's commands for quotas, users and ACLs.

#include "client/acls/changes.h"
#include "client/acls/decisions.h"
#include "client/admin_grpc.h"
#include "client/operations/quotas.h"
#include "client/operations/users.h"
#include "client/text/message_json.h"
#include "console/api/commands.h"

namespace barnabas::console {
namespace {

template <bool kSets>
CommandResponse quota_change(Call& call, CommandOptions& given) {
  proto::EntityQuotas change;
  const auto read_part = [&](const char* type, const char* named, const char* by_default) {
    const auto name = given.text(named);
    given.exclude(named, by_default);
    if (!given.flag(by_default) && !name.has_value()) return;
    proto::QuotaEntityPart& part = *change.add_entity();
    part.set_type(type);
    if (name.has_value()) part.set_name(*name);
  };
  read_part("user", "--user", "--default-user");
  read_part("client-id", "--client", "--default-client");
  read_part("ip", "--ip", "--default-ip");
  const auto words = given.list(kSets ? "quotas" : "keys");
  TRY(given.begin(/*changes=*/true));
  TRY(client::check_quota_entity(change));
  if (kSets) {
    client::KeyValues limits;
    TRY(client::parse_pairs("a quota", words, limits));
    TRY(client::add_quota_limits(limits, change));
  } else {
    client::add_quota_removals(words, change);
  }
  TRY(client::change_quotas(call.controllers, change));
  return respond(client::message_json(change));
}

template <bool kIsNew>
CommandResponse user_password(Call& call, CommandOptions& given) {
  const client::NewPassword user{given.required_text("name"), given.required_text("--password")};
  TRY(given.begin(/*changes=*/true));
  TRY(client::check_user_argument(user.name, kIsNew));
  TRY(client::check_password_size(user.password));
  TRY(client::set_password(call.controllers, user, kIsNew));
  return respond({{"name", user.name}});
}

CommandResponse user_delete(Call& call, CommandOptions& given) {
  const std::string name = given.required_text("name");
  TRY(given.begin(/*changes=*/true));
  TRY(client::check_user_argument(name, /*is_new=*/false));
  TRY_ASSIGN(const auto note, client::delete_user(call.controllers, name));
  return respond({{"name", name}}, {note});
}

client::AclFlags read_acl_flags(CommandOptions& given) {
  client::AclFlags flags;
  flags.principal = given.required_text("principal");
  flags.operation_words = given.list("--op");
  flags.topics = given.list("--topic");
  flags.groups = given.list("--group");
  flags.transactional_ids = given.list("--transactional-id");
  flags.cluster = given.flag("--cluster");
  return flags;
}

template <bool kAdds>
CommandResponse acl_change(Call& call, CommandOptions& given) {
  client::AclFlags flags = read_acl_flags(given);
  client::AclChange change;
  change.prefix = given.flag("--prefix");
  change.hosts = given.list("--host");
  change.deny = given.flag("--deny");
  TRY(given.begin(/*changes=*/true));
  TRY(client::parse_acl_flags(flags, /*needs_principal=*/true));
  const auto parse = kAdds ? client::parse_new_acls : client::parse_removed_acls;
  TRY(parse(flags, change));
  TRY_ASSIGN(const auto changed,
             kAdds ? client::add_acls(call.controllers, call.brokers, change)
                   : client::remove_acls(call.controllers, call.brokers, flags, change));
  return respond(client::changed_acls_json(changed), changed.notes, changed.problems);
}

CommandResponse acl_test(Call& call, CommandOptions& given) {
  client::AclFlags flags = read_acl_flags(given);
  const std::string host = given.text("--host").value_or("");
  TRY(given.begin(/*changes=*/false));
  TRY(client::parse_acl_flags(flags, /*needs_principal=*/true));
  TRY(client::check_one_action(flags));
  TRY_ASSIGN(const auto test,
             client::test_access(call.controllers, call.brokers, flags, host, /*as_node=*/false));
  return respond(client::access_test_json(test), test.notes);
}

constexpr AllowedCommand kAccessCommands[] = {
    {"quota set", quota_change<true>}, {"quota delete", quota_change<false>},
    {"user add", user_password<true>}, {"user passwd", user_password<false>},
    {"user delete", user_delete},      {"acl add", acl_change<true>},
    {"acl remove", acl_change<false>}, {"acl test", acl_test},
};

}  // namespace

std::span<const AllowedCommand> access_commands() { return kAccessCommands; }

}  // namespace barnabas::console
