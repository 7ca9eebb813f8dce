// barnabas tls init: a CA, certificates for nodes and clients, and the clients' settings.

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include <filesystem>
#include <map>
#include <set>

#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "common/escape.h"
#include "common/status.h"
#include "common/tls/authority.h"

namespace barnabas::cli {
namespace {

struct TlsInitOptions {
  tls::CertificatePlan plan = {.directory = "tls"};
  std::vector<std::string> brokers;
  std::vector<std::string> controllers;
  std::vector<std::string> combined;
};

using NodeHosts = std::map<tls::NodeName, std::vector<std::string>>;

// Each word is a list such as "1,2" or "1@kafka1.example.com,2@10.0.0.2".
Result<void> parse_nodes(const std::vector<std::string>& words, tls::Role role, NodeHosts& nodes) {
  const std::string flag = absl::StrCat("--", tls::role_name(role));
  for (const std::string& word : words) {
    for (const absl::string_view entry : absl::StrSplit(word, ',')) {
      const size_t at = entry.find('@');
      int32_t id = -1;
      if (!absl::SimpleAtoi(entry.substr(0, at), &id) || id < 0) {
        return usage_problem(absl::StrCat(flag, " ", entry, " is not ID or ID@HOST"),
                             "a node's certificate names its node.id",
                             absl::StrCat(flag, " 1@node1.example.com"));
      }
      std::vector<std::string>& hosts = nodes[{role, id}];
      if (at != absl::string_view::npos) hosts.emplace_back(entry.substr(at + 1));
    }
  }
  return {};
}

// Without names, the command covers the certificates that exist, or else a cluster of three.
void choose_default_names(tls::CertificatePlan& plan, NodeHosts& nodes) {
  std::set<std::string> clients;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(plan.directory, error)) {
    if (entry.path().extension() != ".pem") continue;
    const std::string name = entry.path().stem();
    if (const auto node = tls::parse_node(name)) nodes.try_emplace(*node);
    if (name.starts_with("client-")) clients.insert(name.substr(name.find('-') + 1));
  }
  plan.clients.assign(clients.begin(), clients.end());
  if (!nodes.empty() || !clients.empty()) return;
  for (const int32_t id : {1, 2, 3}) {
    for (const auto role : {tls::Role::kBroker, tls::Role::kController})
      nodes.try_emplace({role, id});
  }
  plan.clients = {"admin"};
}

// Java reads a properties file as Latin-1 with \uXXXX escapes.
std::string java_property_value(const std::string& text) {
  std::string out;
  for (const char16_t unit : std::filesystem::path(text).u16string()) {
    if (unit < ' ' || unit > '~' || unit == '\\') {
      absl::StrAppendFormat(&out, "\\u%04x", static_cast<unsigned>(unit));
    } else {
      out += static_cast<char>(unit);
    }
  }
  return out;
}

// Keeps files that exist: their owner may have added settings.
absl::Status write_client_settings(const std::string& directory, const std::string& client) {
  const std::string ca = tls::ca_path(directory);
  const std::string own = tls::client_path(directory, client);
  const std::string stem = absl::StrCat(directory, "/client-", client);
  const std::map<std::string, std::string> files = {
      {stem + ".properties",
       absl::StrCat("security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=",
                    java_property_value(ca), "\nssl.keystore.type=PEM\nssl.keystore.location=",
                    java_property_value(own), "\n")},
      {stem + ".kcat.conf",
       absl::StrCat("security.protocol=SSL\nssl.ca.location=", ca,
                    "\nssl.certificate.location=", own, "\nssl.key.location=", own, "\n")}};
  for (const auto& [path, content] : files) {
    std::error_code error;
    if (!std::filesystem::exists(path, error))
      RETURN_IF_ERROR(tls::replace_file(path, content, 0600));
  }
  return absl::OkStatus();
}

void print_issued(const Output& output, const std::vector<tls::IssuedFile>& files) {
  Table table({{"FILE"}, {"STATE"}, {"SUBJECT"}, {"EXPIRES"}, {"HOSTS"}});
  std::vector<Json> objects;
  for (const auto& [path, certificate, written] : files) {
    table.add({std::filesystem::path(path).filename(), written ? "written" : "kept",
               certificate.subject, tls::format_date(certificate.not_after).substr(0, 10),
               absl::StrJoin(certificate.hosts, ",")});
    objects.push_back(Json{{"path", path},
                           {"written", written},
                           {"subject", certificate.subject},
                           {"expires_ms", certificate.not_after * 1000},
                           {"hosts", certificate.hosts}});
  }
  if (output.data()) {
    output.print_data(Json{{"certificates", objects}}, "certificates");
  } else {
    output.print(table);
  }
}

int run_tls_init(const Output& output, const tls::CertificatePlan& plan) {
  const auto files = tls::create_certificates(plan);
  absl::Status status = files.status();
  for (const std::string& client : plan.clients) {
    if (status.ok()) status = write_client_settings(plan.directory, client);
  }
  if (!status.ok()) {
    return output.fail({absl::IsInvalidArgument(status) ? ExitCode::kUsage : ExitCode::kFailed,
                        "create certificates", std::string(status.message()),
                        "a name is wrong, the directory is not writable, or its CA is incomplete",
                        "barnabas tls init --help"});
  }
  print_issued(output, *files);
  output.note(absl::StrCat(
      "The files are in ", plan.directory,
      ". Give each node ca.pem as "
      "ssl.truststore.location and its own file as ssl.keystore.location. Keep ca.key private."));
  return 0;
}

}  // namespace

void define_tls_init(Command& command) {
  auto& options = command.store<TlsInitOptions>();
  tls::CertificatePlan& plan = options.plan;
  command.option("directory", plan.directory,
                 "Where the CA and the certificates are kept (default: tls)");
  command.option("--broker", options.brokers, "Brokers, as ID or ID@HOST, separated by commas");
  command.option("--controller", options.controllers,
                 "Controllers, as ID or ID@HOST, separated by commas");
  command.option("--combined", options.combined,
                 "Nodes with process.roles=broker,controller, as ID or ID@HOST");
  command.option("--client", plan.clients, "A client, whose principal is User:CN=NAME");
  command.option("--host", plan.hosts, "A host name or address for every node, besides localhost");
  command.option("--days", plan.days, "How long certificates are valid (default: 825)")
      .range(1, 36'500);
  command.option("--renew", plan.renew, "Replace certificates that are still valid; keeps the CA");
  command.validate([&](const Input&) -> Result<void> {
    std::error_code error;
    plan.directory = std::filesystem::absolute(plan.directory, error).lexically_normal();
    if (plan.directory.size() > 1 && plan.directory.ends_with('/')) plan.directory.pop_back();
    if (error || !is_safe_text(plan.directory)) {
      return usage_problem("the directory's path is empty, or is not printable UTF-8",
                           "the path is written into settings files", "barnabas tls init ./tls");
    }
    NodeHosts nodes;
    TRY(parse_nodes(options.brokers, tls::Role::kBroker, nodes));
    TRY(parse_nodes(options.controllers, tls::Role::kController, nodes));
    TRY(parse_nodes(options.combined, tls::Role::kCombined, nodes));
    if (nodes.empty() && plan.clients.empty()) choose_default_names(plan, nodes);
    for (const auto& [node, hosts] : nodes) plan.nodes.push_back({node, hosts});
    return {};
  });
  command.run_local = [&](const Output& output) { return run_tls_init(output, plan); };
}

}  // namespace barnabas::cli
