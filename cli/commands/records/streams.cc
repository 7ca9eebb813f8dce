#include "cli/commands/records/streams.h"

#include <absl/strings/str_cat.h>

#include "client/find_brokers.h"

namespace barnabas::cli {

void stream_options(Command& command, client::StreamOptions& stream) {
  command.reports_progress = true;
  command.takes_properties = true;
  command.option("topic", stream.topic, "Topic name").required();
  command.option("-p,--partition", stream.partition, "Use only this partition");
  command.validate([&](const Input& input) -> std::optional<Problem> {
    stream.connection = input.common.connection;
    stream.properties = input.common.properties;
    return std::nullopt;
  });
}

void note_created_topic(const Output& output, const std::string& topic) {
  if (output.data() || output.quiet) return;
  output.note(absl::StrCat("created topic ", topic, ", which did not exist (",
                           output.name_cluster ? output.name_cluster() + "; " : "",
                           "auto.create.topics.enable)"));
}

std::optional<Problem> find_bootstrap(AdminClient& client, client::StreamOptions& stream) {
  if (!stream.connection.bootstrap.empty()) return std::nullopt;
  auto found = find_brokers(client);
  if (!found.ok()) return found.problem();
  stream.connection.bootstrap = std::move(found.value());
  return std::nullopt;
}

}  // namespace barnabas::cli
