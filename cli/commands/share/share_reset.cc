// barnabas share reset, barnabas share delete.

#include <absl/strings/str_cat.h>

#include "cli/commands/group/group_facts.h"
#include "cli/commands/share/share_context.h"
#include "cli/commands/table.h"
#include "cli/framework/places.h"
#include "cli/output/tally.h"
#include "common/escape.h"

namespace barnabas::cli {
namespace {

struct ShareResetOptions {
  std::string group;
  std::vector<TopicChoice> topics;  // empty: all that the group has
  Position to;
  bool execute = false;
};

int share_reset(const Context& context, const ShareResetOptions& options) {
  const Output& output = context.output;
  const std::string tried = absl::StrCat("reset share group ", options.group);
  ShareContext shares(context);
  const auto offsets = shares.offsets(options.group);
  if (!offsets.ok()) return output.fail(offsets.problem());
  std::set<TopicPartition> wanted;
  std::map<TopicPartition, int64_t> from;
  for (const auto& [id, partition] : offsets.value()) {
    wanted.insert(id);
    if (partition.start_offset >= 0) from[id] = partition.start_offset;
  }
  if (!options.topics.empty()) {
    auto expanded = expand(shares.cluster, options.topics, tried);
    if (!expanded.ok()) return output.fail(expanded.problem());
    wanted = std::move(expanded.value());
  }
  if (wanted.empty()) {
    return output.fail({ExitCode::kNotFound, tried,
                        absl::StrCat("share group ", options.group, " has no partitions"),
                        "it does not exist, or has not subscribed to an existing topic",
                        absl::StrCat("barnabas share reset ", shell_quote(options.group),
                                     " --topic NAME --to ...")});
  }
  auto plan = places_of(shares.cluster, wanted, options.to, from);
  if (!plan.ok()) return output.fail(plan.problem());
  std::map<TopicPartition, int64_t> starts;
  for (auto& [id, place] : plan.value()) {
    // A shift must not count from the end because the start offset could not be read.
    const auto known = offsets.value().find(id);
    if (options.to.kind == Position::Kind::kShift && known != offsets.value().end() &&
        known->second.code != 0) {
      place = {.code = known->second.code};
    }
    if (place.code == 0) starts[id] = place.offset;
  }
  std::map<TopicPartition, client::ShareError> errors;
  if (options.execute && !starts.empty()) {
    auto done = shares.admin.reset(options.group, starts);
    if (!done.ok()) return output.fail(share_problem(done.problem(), options.group));
    errors = std::move(done.value());
  }
  Tally tally(output);
  std::vector<std::string> rows;
  Table table({{"topic"},
               {"partition", Align::kRight},
               {"from", Align::kRight},
               {"to", Align::kRight},
               {"lag then", Align::kRight}});
  for (const auto& [id, place] : plan.value()) {
    const int64_t before = from.contains(id) ? from.at(id) : kUnknown;
    const int code = place.code != 0 ? place.code : errors[id].code;
    JsonObject object;
    object.add("topic", id.topic).add("partition", id.partition);
    add_number(object, "from", before);
    add_number(object, "to", place.offset);
    rows.push_back(object.add("error_code", code).text());
    table.add({id.topic, absl::StrCat(id.partition), number_text(before), number_text(place.offset),
               code == 0 ? absl::StrCat(place.end - place.offset) : client::code_text(code)});
    if (code == 0) {
      tally.done();
    } else {
      tally.failed(client::problem_of(code, errors[id].message,
                                      absl::StrCat(tried, " on ", id.topic, ":", id.partition),
                                      id.topic));
    }
  }
  if (output.data()) {
    output.print_data(JsonObject()
                          .add("group", options.group)
                          .add("executed", options.execute)
                          .add_json("offsets", json_list(rows))
                          .text(),
                      "offsets");
  } else if (!output.quiet) {
    output.print(table);
  }
  if (!options.execute) {
    output.note(
        "nothing was changed; --execute does it, and discards delivery counts and pending dead "
        "letters");
  }
  return tally.exit();
}

int share_delete(const Context& context, const std::string& group,
                 const std::vector<std::string>& topics) {
  const Output& output = context.output;
  const std::string tried = absl::StrCat("delete share group ", group);
  ShareContext shares(context);
  std::vector<std::string> deleted;
  Tally tally(output);
  if (topics.empty()) {
    // DeleteGroups would also delete a consumer group with this id.
    if (const auto view = shares.describe(group, tried); !view.ok()) {
      return output.fail(view.problem());
    }
    auto codes = shares.cluster.delete_groups({group});
    if (!codes.ok()) return output.fail(codes.problem());
    if (const int code = codes.value()[group]; code != 0) {
      return output.fail(share_problem(client::problem_of(code, "", tried, group), group));
    }
  } else {
    const auto errors = shares.admin.delete_offsets(group, {topics.begin(), topics.end()});
    if (!errors.ok()) return output.fail(share_problem(errors.problem(), group));
    for (const auto& [topic, error] : errors.value()) {
      if (error.code == 0) {
        tally.done();
        deleted.push_back(topic);
      } else {
        tally.failed(client::problem_of(
            error.code, error.message,
            absl::StrCat("delete the offsets of share group ", group, " in ", topic), topic));
      }
    }
  }
  if (output.data()) {
    output.print_data(JsonObject()
                          .add("group", group)
                          .add("deleted", topics.empty())
                          .add_json("topics", json_strings(deleted))
                          .text());
  } else if (!output.quiet) {
    if (topics.empty()) output.out << "deleted share group " << escape_text(group) << '\n';
    for (const std::string& topic : deleted) {
      output.out << "deleted the offsets of share group " << escape_text(group) << " in "
                 << escape_text(topic) << '\n';
    }
  }
  return tally.exit();
}

}  // namespace

void define_share_reset(Command& command) {
  auto& options = command.store<ShareResetOptions>();
  auto& to = command.store<std::string>();
  command.option("group", options.group, "Share group ID; it must have no members").required();
  topics_option(command, options.topics,
                "TOPIC or TOPIC:PARTITION,... (default: all of the group)");
  command
      .option("--to", to,
              "New start offset: start, end, 1200, @2026-11-20T14:00, @-5m, or a shift such as -10")
      .required();
  command.option("--execute", options.execute, "Set the new start offsets");
  command.option("--dry-run", command.store<bool>(), "Only show the new start offsets (default)")
      .excludes("--execute");
  command.validate([&](const Input& input) -> std::optional<Problem> {
    return parse_place("--to", to, input.now_ms, true, options.to);
  });
  command.run = [&](const Context& context) { return share_reset(context, options); };
}

void define_share_delete(Command& command) {
  auto& group = command.store<std::string>();
  auto& topics = command.store<std::vector<std::string>>();
  command.option("group", group, "Share group ID; it must have no members").required();
  command.option("--topic", topics, "Delete only the group's state in this topic; repeatable");
  command.destroys(
      [&](const Context&) { return "deletes what share group " + group + " has acknowledged"; });
  command.run = [&](const Context& context) { return share_delete(context, group, topics); };
}

}  // namespace barnabas::cli
