// barnabas quota list, barnabas quota set, barnabas quota delete.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include "cli/commands/table.h"
#include "client/text/message_json.h"
#include "metadata/client_quotas.h"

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

Problem quota_misuse(std::string what) {
  return {ExitCode::kUsage, "change a quota", std::move(what),
          "a quota is a key and a number for a user, a client id or an IP address",
          "barnabas quota set --user alice producer_byte_rate=1048576"};
}

// Declares the flags that name an entity. The result holds it once the command runs.
proto::EntityQuotas& entity_options(Command& command) {
  auto& change = command.store<proto::EntityQuotas>();
  for (const EntityFlags& flags : kEntityFlags) {
    auto& name = command.store<std::optional<std::string>>();
    auto& by_default = command.store<bool>();
    command.option(flags.named, name, flags.named_help);
    command.option(flags.by_default, by_default, flags.default_help).excludes(flags.named);
    command.validate([&](const Input&) -> std::optional<Problem> {
      if (!name.has_value() && !by_default) return std::nullopt;
      proto::QuotaEntityPart& part = *change.add_entity();
      part.set_type(flags.type);
      if (name.has_value()) part.set_name(*name);
      return std::nullopt;
    });
  }
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (!change.entity().empty()) return std::nullopt;
    return quota_misuse("give --user, --client, --ip or one of their --default forms");
  });
  return change;
}

int alter_quota(const Context& context, const proto::EntityQuotas& change, const char* done) {
  proto::AdminRequest request;
  *request.mutable_alter_quotas()->add_entities() = change;
  const auto answer = context.client.call(std::move(request), "change a quota");
  if (!answer.ok()) return context.output.fail(answer.problem());
  for (const proto::AlteredQuotas& altered : answer.value().alter_quotas().entities()) {
    if (altered.error().code() != 0) {
      return context.output.fail(quota_misuse(altered.error().message()));
    }
  }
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
    proto::AdminRequest request;
    request.mutable_describe_quotas();
    const auto answer = context.client.call(std::move(request), "list quotas");
    if (!answer.ok()) return context.output.fail(answer.problem());
    if (context.output.data()) {
      context.output.print_data(client::message_json(answer.value().describe_quotas()), "entities");
    } else {
      print_quotas(context.output, answer.value().describe_quotas());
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
  command.validate([&](const Input&) -> std::optional<Problem> {
    if (limits.empty()) return quota_misuse("give at least one KEY=NUMBER");
    for (const auto& [key, text] : limits) {
      double value = 0;
      if (!absl::SimpleAtod(text, &value)) {
        return quota_misuse(absl::StrCat(key, ": '", text, "' is not a number"));
      }
      proto::QuotaValue& quota = *change.add_values();
      quota.set_key(key);
      quota.set_value(value);
    }
    return std::nullopt;
  });
  command.run = [&](const Context& context) { return alter_quota(context, change, "quota set"); };
}

void define_quota_delete(Command& command) {
  auto& change = entity_options(command);
  auto& keys = command.store<std::vector<std::string>>();
  command.option("keys", keys, "The quotas to delete (default: all of this entity)");
  command.run = [&](const Context& context) {
    for (const std::string& key : keys) change.add_values()->set_key(key);
    const bool by_address = change.entity(0).type() == metadata::kQuotaIp;
    for (size_t kind = 0; keys.empty() && kind < metadata::kQuotaKeys.size(); ++kind) {
      if ((kind == metadata::kConnectionQuota) != by_address) continue;
      change.add_values()->set_key(std::string(metadata::kQuotaKeys[kind]));
    }
    return alter_quota(context, change, "quota deleted");
  };
}

}  // namespace barnabas::cli
