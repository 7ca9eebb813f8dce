// barnabas topic elect.

#include <absl/strings/str_cat.h>

#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/output/json_text.h"
#include "cli/output/tally.h"
#include "kafka/errors.h"

namespace barnabas::cli {
namespace {

struct ElectOptions {
  TopicChoice topic;
  bool all = false;
  bool unclean = false;
};

Result<proto::ElectLeadersRequest> election_request(AdminClient& client,
                                                    const ElectOptions& options,
                                                    const std::string& tried) {
  proto::ElectLeadersRequest request;
  request.set_type(options.unclean ? proto::ElectLeadersRequest::UNCLEAN
                                   : proto::ElectLeadersRequest::PREFERRED);
  request.set_all(options.all);
  if (options.all) return request;
  proto::TopicPartitions& topic = *request.add_topics();
  topic.set_name(options.topic.topic);
  for (const int32_t index : options.topic.partitions) topic.add_partitions(index);
  if (!options.topic.partitions.empty()) return request;

  TRY_ASSIGN(const auto response,
             client.describe_topics({topic.name()}, /*partitions=*/false, tried));
  for (const proto::TopicView& view : response.topics()) {
    if (error_of(view) != ErrorCode::kNone) {
      return problem_of(error_of(view), view.error().message(), tried, topic.name());
    }
    for (int32_t index = 0; index < view.partition_count(); ++index) topic.add_partitions(index);
  }
  return request;
}

int topic_elect(AdminClient& client, const Output& output, const ElectOptions& options) {
  const std::string tried = "elect leaders";
  ASSIGN_OR_FAIL(output, const auto election, election_request(client, options, tried));
  proto::AdminRequest request;
  *request.mutable_elect_leaders() = election;
  ASSIGN_OR_FAIL(output, const auto response, client.call(std::move(request), tried));

  Tally tally(output);
  Table table({{"topic"}, {"partition", Align::kRight}, {"leader", Align::kRight}});
  std::vector<Json> rows;
  for (const proto::ElectedLeader& one : response.elect_leaders().partitions()) {
    if (error_of(one) == ErrorCode::kElectionNotNeeded) continue;
    if (error_of(one) != ErrorCode::kNone) {
      tally.failed(problem_of(error_of(one), one.error().message(),
                              absl::StrCat("elect a leader of ", one.topic(), ":", one.partition()),
                              one.topic()));
      continue;
    }
    tally.done();
    table.add({one.topic(), absl::StrCat(one.partition()), absl::StrCat(one.leader())});
    rows.push_back(client::packed(
        Json{{"topic", one.topic()}, {"partition", one.partition()}, {"leader", one.leader()}}));
  }
  if (output.data()) {
    output.print_data(Json{{"partitions", rows}}, "partitions");
  } else if (!output.quiet && !rows.empty()) {
    output.print(table);
  }
  if (rows.empty() && tally.failures() == 0) output.note("no partition needs an election");
  return tally.exit();
}

}  // namespace

void define_topic_elect(Command& command) {
  auto& options = command.store<ElectOptions>();
  auto& topic = command.store<std::string>();
  command.option("topic", topic, "TOPIC or TOPIC:PARTITION,...");
  command.option("--all", options.all, "Every partition of every topic");
  command.option("--unclean", options.unclean,
                 "Elect a running replica of each leaderless partition, even if it may lack "
                 "acknowledged records");
  command.destroys([&](const Context&) {
    return options.unclean ? "may elect replicas that lack acknowledged records" : "";
  });
  command.validate([&](const Input&) -> Result<void> {
    if (topic.empty() != options.all) {
      return usage_problem("name either a topic or --all", "an election needs its partitions",
                           "barnabas topic elect orders:0");
    }
    return options.all ? Result<void>() : parse_choice(topic, options.topic);
  });
  command.run = [&](const Context& context) {
    return topic_elect(context.client, context.output, options);
  };
}

}  // namespace barnabas::cli
