// kafka-acls: adds, removes and lists ACLs.

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/kafka_tools/acl_requests.h"
#include "common/escape.h"
#include "security/acl/roles.h"

namespace barnabas::cli::kafka_tools {
namespace {

// A resource on the command line, with the ACLs that the other flags give it.
struct AclTarget {
  acl::Resource resource;
  std::string name;
  acl::Pattern pattern;
  std::set<acl::Acl> acls = {};

  acl::Filter filter() const { return {.resource = resource, .name = name, .pattern = pattern}; }
};

// "TRANSACTIONAL_ID"
std::string java_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (!out.empty() && absl::ascii_isupper(byte)) out += '_';
    out += absl::ascii_toupper(byte);
  }
  return out;
}

template <class Named>
std::string pattern_text(const Named& named) {
  return absl::StrCat("ResourcePattern(resourceType=", java_name(name_of(named.resource)),
                      ", name=", escape_text(named.name),
                      ", patternType=", java_name(name_of(named.pattern)), ")");
}

std::string entry_text(const acl::Acl& acl) {
  return absl::StrCat("(principal=", escape_text(acl.principal), ", host=", escape_text(acl.host),
                      ", operation=", java_name(name_of(acl.operation)),
                      ", permissionType=", java_name(name_of(acl.effect)), ")");
}

std::string entry_lines(const std::set<acl::Acl>& acls) {
  std::string out;
  for (const acl::Acl& one : acls) absl::StrAppend(&out, "\t", entry_text(one), "\n");
  return out;
}

std::vector<std::string> trimmed_values(const Arguments& arguments, const std::string& flag) {
  std::vector<std::string> out = arguments.values(flag);
  for (std::string& value : out) absl::StripAsciiWhitespace(&value);
  return out;
}

// Why the flags contradict each other; empty if they do not.
std::string acl_flags_problem(const Arguments& arguments) {
  const auto has = [&](const char* flag) { return arguments.has(flag); };
  if (!has("bootstrap-server")) return "Missing required argument \"[bootstrap-server]\"";
  if (int{has("add")} + int{has("remove")} + int{has("list")} != 1) {
    return "Command must include exactly one action: --list, --add, --remove.";
  }
  const std::map<std::string, std::vector<const char*>> excluded = {
      {"list",
       {"producer", "consumer", "allow-host", "allow-principal", "deny-host", "deny-principal"}},
      {"producer", {"operation", "deny-principal", "deny-host"}},
      {"consumer", {"operation", "deny-principal", "deny-host"}}};
  for (const auto& [flag, others] : excluded) {
    for (const char* other : others) {
      if (!arguments.has(flag) || !has(other)) continue;
      return absl::StrCat("Option \"[", flag, "]\" can't be used with option \"[", other, "]\"");
    }
  }
  if (has("principal") && !has("list")) return "--principal needs --list";
  if (has("producer") && !has("topic")) return "--producer needs a --topic";
  if (has("idempotent") && !has("producer")) return "--idempotent needs --producer";
  if (has("consumer") && (!has("topic") || !has("group") ||
                          (!has("producer") && (has("cluster") || has("transactional-id"))))) {
    return "--consumer needs a --topic and a --group, and takes no --cluster or --transactional-id";
  }
  for (const char* flag : {"allow-principal", "deny-principal", "principal"}) {
    for (const std::string& principal : arguments.values(flag)) {
      if (absl::StrContains(principal, ':')) continue;
      return absl::StrCat("--", flag, " takes TYPE:NAME, as in User:", escape_text(principal));
    }
  }
  return "";
}

Result<void> add_entries(const Arguments& arguments, AclTarget& target) {
  const bool producer = arguments.has("producer");
  const bool consumer = arguments.has("consumer");
  std::set<acl::Operation> operations = acl::role_operations(target.resource, producer, consumer);
  if (arguments.has("idempotent") && target.resource == acl::Resource::kCluster) {
    operations.insert(acl::Operation::kIdempotentWrite);
  }
  const std::vector<acl::Operation> valid = acl::operations_of(target.resource);
  for (const std::string& word : trimmed_values(arguments, "operation")) {
    const auto operation = acl::from_name<acl::Operation>(word);
    if (operation != acl::Operation::kAll && std::ranges::find(valid, operation) == valid.end()) {
      std::string names;
      for (const acl::Operation one : valid) absl::StrAppend(&names, java_name(name_of(one)), ", ");
      return input_error(absl::StrCat("ResourceType ", java_name(name_of(target.resource)),
                                      " only supports operations [", names, "ALL]"));
    }
    operations.insert(operation);
  }
  if (!producer && !consumer && operations.empty()) operations.insert(acl::Operation::kAll);
  for (const acl::Effect effect : {acl::Effect::kAllow, acl::Effect::kDeny}) {
    const std::string flag = effect == acl::Effect::kAllow ? "allow-" : "deny-";
    std::vector<std::string> hosts = trimmed_values(arguments, flag + "host");
    if (hosts.empty()) hosts = {"*"};
    for (const std::string& principal : trimmed_values(arguments, flag + "principal")) {
      for (const std::string& host : hosts) {
        for (const acl::Operation operation : operations) {
          target.acls.insert(
              {target.resource, target.name, target.pattern, principal, host, operation, effect});
        }
      }
    }
  }
  return {};
}

Result<std::vector<AclTarget>> acl_targets(const Arguments& arguments) {
  const auto pattern =
      acl::from_name<acl::Pattern>(arguments.value_or("resource-pattern-type", "literal"));
  if (pattern == acl::Pattern::kUnknown ||
      (arguments.has("add") && pattern < acl::Pattern::kLiteral)) {
    return input_error(
        "--resource-pattern-type is literal or prefixed; with --list and --remove also any or "
        "match");
  }
  std::vector<AclTarget> out;
  for (const auto& [flag, resource] :
       {std::pair("topic", acl::Resource::kTopic), std::pair("group", acl::Resource::kGroup),
        std::pair("transactional-id", acl::Resource::kTransactionalId),
        std::pair("delegation-token", acl::Resource::kDelegationToken),
        std::pair("user-principal", acl::Resource::kUser)}) {
    for (const std::string& name : trimmed_values(arguments, flag)) {
      out.push_back({resource, name, pattern});
    }
  }
  const bool role = arguments.has("producer") || arguments.has("consumer");
  if (arguments.has("idempotent") ||
      (arguments.has("cluster") && pattern == acl::Pattern::kLiteral)) {
    out.push_back(
        {acl::Resource::kCluster, std::string(acl::kClusterName), acl::Pattern::kLiteral});
  }
  if (arguments.has("list")) return out;
  // A role ignores resources that it does not use. Left in, --remove would delete all their ACLs.
  std::erase_if(out, [&](const AclTarget& target) {
    if (target.resource == acl::Resource::kCluster) return role && !arguments.has("idempotent");
    return role && acl::role_operations(target.resource, arguments.has("producer"),
                                        arguments.has("consumer"))
                       .empty();
  });
  if (out.empty()) {
    return input_error(
        "Name at least one resource: --topic, --group, --cluster or --transactional-id");
  }
  for (AclTarget& target : out) {
    TRY(add_entries(arguments, target));
    if (arguments.has("add") && target.acls.empty()) {
      return input_error("--add needs --allow-principal or --deny-principal");
    }
  }
  return out;
}

Result<void> run_add_acls(WireCluster& cluster, const std::vector<AclTarget>& targets,
                          Streams streams) {
  for (const AclTarget& target : targets) {
    TRY_ASSIGN(const std::set<acl::Acl> existing, describe_acls(cluster, target.filter()));
    std::set<acl::Acl> missing;
    for (const acl::Acl& one : target.acls) {
      if (!existing.contains(one)) {
        missing.insert(one);
        continue;
      }
      streams.out << "Acl (pattern=" << pattern_text(one) << ", entry=" << entry_text(one)
                  << ") already exists.\n";
    }
    if (missing.empty()) continue;
    streams.out << "Adding ACLs for resource `" << pattern_text(target) << "`: \n "
                << entry_lines(missing) << '\n';
    TRY(create_acls(cluster, missing));
  }
  return {};
}

Result<void> run_remove_acls(WireCluster& cluster, const std::vector<AclTarget>& targets,
                             bool force, Streams streams) {
  for (const AclTarget& target : targets) {
    if (!force) {
      streams.out << "Are you sure you want to "
                  << (target.acls.empty() ? "delete all ACLs for"
                                          : "remove ACLs: \n " + entry_lines(target.acls) + " from")
                  << " resource filter `" << pattern_text(target) << "`? (y/n)" << std::endl;
      std::string reply;
      if (!std::getline(streams.in, reply)) {
        return tool_error("the question was not answered; scripts need --force");
      }
      if (!absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(reply), "y")) continue;
    }
    std::vector<acl::Filter> filters;
    for (const acl::Acl& one : target.acls) {
      filters.push_back({one.resource, one.name, one.pattern, one.principal, one.host,
                         one.operation, one.effect});
    }
    if (filters.empty()) filters.push_back(target.filter());
    TRY(delete_acls(cluster, filters));
  }
  return {};
}

void print_current_acls(const std::set<acl::Acl>& acls, const std::string* principal,
                        Streams streams) {
  std::map<std::string, std::set<acl::Acl>> by_resource;
  for (const acl::Acl& one : acls) {
    if (principal == nullptr || one.principal == *principal)
      by_resource[pattern_text(one)].insert(one);
  }
  for (const auto& [resource, entries] : by_resource) {
    streams.out << "Current ACLs for resource `" << resource << "`:\n"
                << entry_lines(entries) << '\n';
  }
}

Result<void> run_list_acls(WireCluster& cluster, const std::vector<AclTarget>& targets,
                           const std::vector<std::string>& principals, Streams streams) {
  std::vector<acl::Filter> filters(targets.empty() ? 1 : 0);
  for (const AclTarget& target : targets) filters.push_back(target.filter());
  std::set<acl::Acl> acls;
  for (const acl::Filter& filter : filters) {
    TRY_ASSIGN(std::set<acl::Acl> found, describe_acls(cluster, filter));
    acls.merge(found);
  }
  if (principals.empty()) print_current_acls(acls, nullptr, streams);
  for (const std::string& principal : principals) {
    streams.out << "ACLs for principal `" << escape_text(principal) << "`\n";
    print_current_acls(acls, &principal, streams);
  }
  return {};
}

Result<void> run_acls(const Arguments& arguments, const std::vector<AclTarget>& targets,
                      Streams streams) {
  TRY_ASSIGN(const std::unique_ptr<WireCluster> cluster, find_cluster(arguments));
  if (arguments.has("add")) return run_add_acls(*cluster, targets, streams);
  if (arguments.has("remove")) {
    return run_remove_acls(*cluster, targets, arguments.has("force"), streams);
  }
  return run_list_acls(*cluster, targets, trimmed_values(arguments, "principal"), streams);
}

}  // namespace

int acls(const std::vector<std::string>& words, Streams streams) {
  const std::vector<Flag> flags = with_common({
      {"add", Takes::kNothing, "Add ACLs"},
      {"remove", Takes::kNothing, "Remove ACLs; without a principal, all of the resource"},
      {"list", Takes::kNothing, "List ACLs"},
      {"topic", Takes::kValues, "Topic name, or *"},
      {"group", Takes::kValues, "Group ID, or *"},
      {"cluster", Takes::kNothing, "The cluster"},
      {"transactional-id", Takes::kValues, "Transactional ID, or *"},
      {"delegation-token", Takes::kValues, "Delegation token ID, or *"},
      {"user-principal", Takes::kValues, "A user as the resource"},
      {"resource-pattern-type", Takes::kValue, "literal (default), prefixed, any or match"},
      {"operation", Takes::kValues, "Read, Write, Describe, ... (default: All)"},
      {"allow-principal", Takes::kValues, "Principal to allow, as User:NAME"},
      {"deny-principal", Takes::kValues, "Principal to deny; overrides every Allow"},
      {"allow-host", Takes::kValues, "Client address of --allow-principal (default: *)"},
      {"deny-host", Takes::kValues, "Client address of --deny-principal (default: *)"},
      {"principal", Takes::kValues, "With --list: only this principal's ACLs"},
      {"producer", Takes::kNothing, "The operations that a producer needs"},
      {"consumer", Takes::kNothing, "The operations that a consumer needs"},
      {"idempotent", Takes::kNothing, "With --producer: also IdempotentWrite on the cluster"},
      {"force", Takes::kNothing, "Remove without asking"},
      {"bootstrap-controller", Takes::kValue, "Controllers as HOST:PORT,..., instead of brokers"},
  });
  Invocation call("Add, remove or list ACLs.", flags, streams);
  if (const auto code = call.read(words)) return *code;
  if (const std::string problem = acl_flags_problem(call); !problem.empty()) {
    return call.misuse(problem);
  }
  const auto targets = acl_targets(call);
  if (!targets) return call.misuse(message_of(targets.error()));
  const Result<void> outcome = run_acls(call, *targets, streams);
  if (outcome) return 0;
  streams.out << "Error while executing ACL command: " << escape_text(message_of(outcome.error()))
              << '\n';
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
