#include "cli/commands/records/streams.h"

#include <absl/strings/str_cat.h>

#include "client/find_brokers.h"

namespace barnabas::cli {

void stream_options(Command& command, client::StreamOptions& stream) {
  command.reports_progress = true;
  command.takes_properties = true;
  command.option("topic", stream.topic, "Topic name").required();
  command.option("-p,--partition", stream.partition, "Use only this partition");
  command.validate([&](const Input& input) -> Result<void> {
    stream.connection = input.common.connection;
    stream.properties = input.common.properties;
    return {};
  });
}

void note_created_topic(const Output& output, const std::string& topic) {
  if (output.data() || output.quiet) return;
  output.note(absl::StrCat("created topic ", topic, ", which did not exist (",
                           output.name_cluster ? output.name_cluster() + "; " : "",
                           "auto.create.topics.enable)"));
}

Result<void> find_bootstrap(AdminClient& client, client::StreamOptions& stream) {
  if (!stream.connection.bootstrap.empty()) return {};
  TRY_ASSIGN(stream.connection.bootstrap, find_brokers(client));
  return {};
}

}  // namespace barnabas::cli
