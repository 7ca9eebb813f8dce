// barnabas quota list, barnabas quota set, barnabas quota delete.

#include <absl/strings/str_format.h>

#include "cli/commands/table.h"
#include "client/operations/quotas.h"
#include "client/text/message_json.h"
#include "metadata/rules/client_quotas.h"

namespace barnabas::cli {
namespace {

struct EntityFlags {
  const char* type;
  const char* named;
  const char* named_help;
  const char* by_default;
  const char* default_help;
};
constexpr EntityFlags kEntityFlags[] = {
    {metadata::kQuotaUser, "--user", "User name, without User:", "--default-user",
     "Each user without a quota of their own"},
    {metadata::kQuotaClientId, "--client", "The clients' client.id", "--default-client",
     "Each client.id without a quota of its own"},
    {metadata::kQuotaIp, "--ip", "Client IP address", "--default-ip",
     "Each address without a quota of its own"},
};

// Declares the flags that name an entity. The result holds it once the command runs.
proto::EntityQuotas& entity_options(Command& command) {
  auto& change = command.store<proto::EntityQuotas>();
  for (const EntityFlags& flags : kEntityFlags) {
    auto& name = command.store<std::optional<std::string>>();
    auto& by_default = command.store<bool>();
    command.option(flags.named, name, flags.named_help);
    command.option(flags.by_default, by_default, flags.default_help).excludes(flags.named);
    command.validate([&](const Input&) -> Result<void> {
      if (!name.has_value() && !by_default) return {};
      proto::QuotaEntityPart& part = *change.add_entity();
      part.set_type(flags.type);
      if (name.has_value()) part.set_name(*name);
      return {};
    });
  }
  command.validate(
      [&](const Input&) -> Result<void> { return client::check_quota_entity(change); });
  return change;
}

int alter_quota(const Context& context, const proto::EntityQuotas& change, const char* done) {
  TRY_OR_FAIL(context.output, client::change_quotas(context.client, change));
  if (context.output.data()) {
    context.output.print_data(client::message_json(change), "values");
  } else if (!context.output.quiet) {
    context.output.out << done << '\n';
  }
  return 0;
}

void print_quotas(const Output& output, const proto::DescribeQuotasAnswer& quotas) {
  if (quotas.entities().empty()) return output.note("no quotas are set");
  Table table({{"user"}, {"client"}, {"ip"}, {"quota"}, {"limit", Align::kRight}});
  for (const proto::EntityQuotas& entity : quotas.entities()) {
    std::map<std::string, std::string> names;
    for (const proto::QuotaEntityPart& part : entity.entity()) {
      names[part.type()] = part.has_name() ? part.name() : "(default)";
    }
    for (const proto::QuotaValue& quota : entity.values()) {
      table.add({names[metadata::kQuotaUser], names[metadata::kQuotaClientId],
                 names[metadata::kQuotaIp], quota.key(), absl::StrFormat("%.15g", quota.value())});
    }
  }
  output.print(table);
}

}  // namespace

void define_quota_list(Command& command) {
  command.watchable = true;
  command.run = [](const Context& context) {
    ASSIGN_OR_FAIL(context.output, const auto answer, client::describe_quotas(context.client));
    if (context.output.data()) {
      context.output.print_data(client::message_json(answer), "entities");
    } else {
      print_quotas(context.output, answer);
    }
    return 0;
  };
}

void define_quota_set(Command& command) {
  auto& change = entity_options(command);
  auto& limits = command.store<std::vector<std::pair<std::string, std::string>>>();
  command.pairs("quotas", "a quota", limits,
                "KEY=NUMBER: producer_byte_rate, consumer_byte_rate, request_percentage, "
                "controller_mutation_rate or connection_creation_rate");
  command.validate(
      [&](const Input&) -> Result<void> { return client::add_quota_limits(limits, change); });
  command.run = [&](const Context& context) { return alter_quota(context, change, "quota set"); };
}

void define_quota_delete(Command& command) {
  auto& change = entity_options(command);
  auto& keys = command.store<std::vector<std::string>>();
  command.option("keys", keys, "The quotas to delete (default: all of this entity)");
  command.run = [&](const Context& context) {
    client::add_quota_removals(keys, change);
    return alter_quota(context, change, "quota deleted");
  };
}

}  // namespace barnabas::cli
