// barnabas client list and barnabas client describe.

#include <absl/strings/str_cat.h>

#include <set>

#include "cli/commands/client/client_text.h"
#include "cli/commands/table.h"
#include "cli/output/json_text.h"
#include "client/clients/ask_brokers.h"
#include "client/clients/client_json.h"
#include "client/find_brokers.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

Result<client::ClientList> ask_clients(const Context& context, const client::ClientQuery& query) {
  client::BrokerPool pool(context.common.connection, {.timeout = context.common.timeout},
                          [&] { return client::find_brokers(context.client); });
  return client::ask_for_clients(pool, query);
}

void print_clients_data(const Output& output, const client::ClientList& list, bool details) {
  std::vector<Json> rows;
  rows.reserve(list.clients.size());
  for (const client::ClientActivity& one : list.clients) {
    rows.push_back(client::packed(details ? client::client_details_json(one, list)
                                          : client::client_summary_json(one)));
  }
  Json data{{"clients", rows}};
  data.update(client::client_list_state_json(list));
  output.print_data(data, "clients");
}

// Also with --quiet and jsonl, which have no other place for the gaps. Returns the exit code.
int report_gaps(const Output& output, const client::ClientList& list) {
  if (!output.data() || output.format == Format::kJsonl) {
    for (const client::ClientListGap& gap : list.gaps) {
      output.err << "warning: " << escape_text(gap.text) << '\n';
    }
  }
  return static_cast<int>(list.is_complete() ? ExitCode::kOk : ExitCode::kPartial);
}

int run_client_list(const Context& context, const client::ClientQuery& query) {
  const Output& output = context.output;
  ASSIGN_OR_FAIL(output, const client::ClientList list, ask_clients(context, query));
  if (output.data()) {
    print_clients_data(output, list, /*details=*/false);
  } else if (output.quiet) {
    std::set<std::string> printed;
    for (const client::ClientActivity& one : list.clients) {
      const std::string& id = one.identity().client_id();
      if (printed.insert(id).second) output.out << escape_text(id) << '\n';
    }
  } else if (list.clients.empty()) {
    output.note("no client matches");
  } else {
    print_client_table(output, list);
  }
  return report_gaps(output, list);
}

int run_client_describe(const Context& context, const std::string& id, client::ClientQuery query) {
  const Output& output = context.output;
  query.client_id = id;
  query.metric_prefixes = {""};
  ASSIGN_OR_FAIL(output, const client::ClientList list, ask_clients(context, query));
  if (list.clients.empty()) return output.fail(client::no_such_client(id, list));
  if (output.data()) {
    print_clients_data(output, list, /*details=*/true);
  } else {
    print_client_details(output, list);
  }
  return report_gaps(output, list);
}

client::ClientQuery& client_query_options(Command& command) {
  auto& query = command.store<client::ClientQuery>();
  command.watchable = true;
  command.default_timeout = Milliseconds(5000);  // for each broker
  command.option("--user", query.user, "Only clients of this user, without User:");
  command.option("--host", query.host, "Only clients at this IP address");
  return query;
}

}  // namespace

void define_client_list(Command& command) {
  client::ClientQuery& query = client_query_options(command);
  command.option("--client-id", query.client_id, "Only clients with this client.id");
  command.option("-t,--topic", query.topic,
                 "Only clients that produce to or fetch from this topic");
  command.run = [&](const Context& context) { return run_client_list(context, query); };
}

void define_client_describe(Command& command) {
  auto& id = command.store<std::string>();
  command.option("client-id", id, "The client's client.id").required();
  const client::ClientQuery& query = client_query_options(command);
  command.run = [&](const Context& context) { return run_client_describe(context, id, query); };
}

}  // namespace barnabas::cli
