#include "cli/kafka_tools/groups/consumer_groups.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cli/kafka_tools/groups/groups.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr char kConsumerGroupsPurpose[] =
    "List, describe and delete consumer groups, and reset their offsets.";

std::vector<Flag> group_flags() {
  return with_reset_flags({
      {"list", Takes::kNothing, "List all groups"},
      {"describe", Takes::kNothing, "Show a group's offsets and lag, or its --members or --state"},
      {"delete", Takes::kNothing, "Delete empty groups"},
      {"reset-offsets", Takes::kNothing, "Reset the offsets of an inactive group"},
      {"delete-offsets", Takes::kNothing, "Delete a group's offsets for the given topics"},
      {"group", Takes::kValues, "Group ID; repeatable"},
      {"all-groups", Takes::kNothing, "Apply to all groups"},
      {"topic", Takes::kValues, "Topic, or topic:0,1 for some partitions"},
      {"all-topics", Takes::kNothing, "All topics with committed offsets"},
      {"members", Takes::kNothing, "Show members (with --describe)"},
      {"offsets", Takes::kNothing, "Show offsets and lag (with --describe; default)"},
      {"state", Takes::kMaybe, "Show group states; with --list, a value filters by state"},
      {"type", Takes::kMaybe, "Show group types (with --list)"},
      {"verbose", Takes::kNothing, "Show more columns"},
      {"timeout", Takes::kValue, "Timeout in milliseconds (default: 30000)"},
      {"dry-run", Takes::kNothing, "Only show what --reset-offsets would do (default)"},
      {"validate-regex", Takes::kValue, "Check that a regular expression is valid"},
  });
}

Result<void> list(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(auto groups, list_groups(cluster));
  const bool states = arguments.has("state"), types = arguments.has("type");
  const auto wanted = [](const std::optional<std::string>& words, const std::string& value) {
    if (words.value_or("").empty()) return true;
    for (const absl::string_view word : absl::StrSplit(*words, ',', absl::SkipWhitespace())) {
      if (absl::AsciiStrToLower(absl::StripAsciiWhitespace(word)) == absl::AsciiStrToLower(value)) {
        return true;
      }
    }
    return false;
  };
  std::erase_if(groups, [&](const client::GroupListing& group) {
    return !wanted(arguments.value("state"), group.state) ||
           !wanted(arguments.value("type"), group.type);
  });
  size_t width = 15;
  for (const client::GroupListing& group : groups)
    width = std::max(width, escape_text(group.id).size());
  const auto row = [&](const std::string& name, const std::string& type, const std::string& state) {
    streams.out << pad(name, width + 10);
    if (types) streams.out << ' ' << pad(type, 20);
    if (states) streams.out << ' ' << pad(state, 20);
    streams.out << '\n';
  };
  if (states || types) row("GROUP", "TYPE", "STATE");
  for (const client::GroupListing& group : groups) {
    if (states || types) {
      row(group.id, group.type, group.state);
    } else {
      streams.out << escape_text(group.id) << '\n';
    }
  }
  return {};
}

Result<void> remove(WireCluster& cluster, const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto names, meant_groups(cluster, arguments));
  std::vector<std::string> deleted;
  std::map<std::string, std::string> failed;
  TRY_ASSIGN(auto codes, cluster.delete_groups(names));
  for (const std::string& name : names) {
    if (const auto code = codes[name]; code == ErrorCode::kNone) {
      deleted.push_back(absl::StrCat("'", escape_text(name), "'"));
    } else {
      // Kafka's own tool speaks an older version, without the broker's sentence.
      failed[name] = exception(code, std::nullopt);
    }
  }
  print_deletions("consumer", deleted, failed, streams.out);
  return {};
}

std::string wrong_filters(const Arguments& arguments) {
  std::string wrong = wrong_filter(arguments.value("state"), "state", "states",
                                   {"PreparingRebalance", "CompletingRebalance", "Stable", "Dead",
                                    "Empty", "Assigning", "Reconciling"});
  if (!wrong.empty()) return wrong;
  return wrong_filter(arguments.value("type"), "types", "types", {"Classic", "Consumer"});
}

std::string contradiction(const Arguments& arguments) {
  for (const auto& [one, other] : {std::pair("group", "all-groups"), std::pair("group", "list"),
                                   std::pair("topic", "list"), std::pair("topic", "describe")}) {
    if (!arguments.has(one) || !arguments.has(other)) continue;
    return absl::StrCat("Option \"[", one, "]\" can't be used with option \"[", other, "]\"");
  }
  if (arguments.has("list")) return wrong_filters(arguments);
  const bool groups = arguments.has("group") || arguments.has("all-groups");
  if (arguments.has("describe") && !groups) {
    return "Option [describe] takes one of these options: [all-groups], [group]";
  }
  if (arguments.has("delete") && !groups) {
    return "Option [delete] takes one of these options: [all-groups], [group]";
  }
  if (arguments.has("delete") && arguments.has("topic")) {
    return "The consumer does not support topic-specific offset deletion from a consumer group "
           "with --delete: use --delete-offsets";
  }
  if (arguments.has("delete-offsets") && !(arguments.has("group") && arguments.has("topic"))) {
    return "Option [delete-offsets] takes the following options: [group], [topic]";
  }
  if (!arguments.has("reset-offsets")) return "";
  if (!groups) return "Option [reset-offsets] takes one of these options: [all-groups], [group]";
  if (arguments.has("dry-run") && arguments.has("execute")) {
    return "Option [reset-offsets] only accepts one of [dry-run] and [execute]";
  }
  if (!arguments.has("topic") && !arguments.has("all-topics") && !arguments.has("from-file")) {
    return "One of the reset scopes should be defined: --all-topics, --topic, or --from-file";
  }
  return wrong_reset_target(arguments);
}

}  // namespace

Result<std::vector<std::string>> meant_groups(WireCluster& cluster, const Arguments& arguments) {
  std::vector<std::string> out;
  if (!arguments.has("all-groups")) {
    for (const std::string& name : arguments.values("group")) {
      if (std::find(out.begin(), out.end(), name) == out.end()) out.push_back(name);
    }
    return out;
  }
  TRY_ASSIGN(const auto groups, list_groups(cluster));
  for (const client::GroupListing& group : groups) out.push_back(group.id);
  return out;
}

std::string wrong_filter(const std::optional<std::string>& text, const char* filter,
                         const char* words, const std::vector<std::string>& known) {
  const std::string all = text.value_or("");
  for (const absl::string_view word : absl::StrSplit(all, ',', absl::SkipWhitespace())) {
    const bool is_known = std::any_of(known.begin(), known.end(), [&](const std::string& each) {
      return absl::EqualsIgnoreCase(each, absl::StripAsciiWhitespace(word));
    });
    if (is_known) continue;
    return absl::StrCat("Invalid ", filter, " list '", all, "'. Valid ", words,
                        " are: ", absl::StrJoin(known, ", "));
  }
  return "";
}

std::vector<Flag> with_reset_flags(std::vector<Flag> flags) {
  const std::vector<Flag> reset = {
      {"execute", Takes::kNothing, "Commit the new offsets"},
      {"export", Takes::kNothing, "Print the offsets as CSV"},
      {"to-earliest", Takes::kNothing, "Reset to the earliest offset"},
      {"to-latest", Takes::kNothing, "Reset to the latest offset"},
      {"to-current", Takes::kNothing, "Reset to the current offset"},
      {"to-offset", Takes::kValue, "Reset to this offset"},
      {"shift-by", Takes::kValue, "Shift the offset by this number, which may be negative"},
      {"to-datetime", Takes::kValue, "Reset to the first record since YYYY-MM-DDTHH:mm:SS.sss"},
      {"by-duration", Takes::kValue, "Reset to the first record of the last PnDTnHnMnS"},
      {"from-file", Takes::kValue, "Reset to the offsets in a CSV file"},
  };
  flags.insert(flags.end(), reset.begin(), reset.end());
  return with_common(std::move(flags));
}

std::string wrong_reset_target(const Arguments& arguments) {
  if (arguments.count({"to-earliest", "to-latest", "to-current", "to-offset", "shift-by",
                       "to-datetime", "by-duration", "from-file"}) != 1) {
    return "Option [reset-offsets] takes exactly one of: --to-earliest, --to-latest, --to-current, "
           "--to-offset, --shift-by, --to-datetime, --by-duration, --from-file";
  }
  return "";
}

void print_deletions(const char* kind, const std::vector<std::string>& deleted,
                     const std::map<std::string, std::string>& failed, std::ostream& out) {
  const std::string names = absl::StrJoin(deleted, ", ");
  if (failed.empty()) {
    out << "Deletion of requested " << kind << " groups (" << names << ") was successful.\n";
    return;
  }
  out << "\nError: Deletion of some " << kind << " groups failed:\n";
  for (const auto& [name, why] : failed) {
    out << "* Group '" << escape_text(name) << "' could not be deleted due to: " << escape_text(why)
        << '\n';
  }
  if (deleted.empty()) return;
  out << "\nThese " << kind << " groups were deleted successfully: " << names
      << (std::string_view(kind) == "streams" ? ".\n" : "\n");
}

int consumer_groups(const std::vector<std::string>& words, Streams streams) {
  Invocation call(kConsumerGroupsPurpose, group_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (const auto pattern = call.value("validate-regex")) {
    const RE2 compiled(*pattern, RE2::Quiet);
    streams.out << "The regular expression `" << *pattern << "` is "
                << (compiled.ok() ? "valid" : "invalid: " + compiled.error()) << ".\n";
    return compiled.ok() ? 0 : 1;
  }
  if (call.count({"list", "describe", "delete", "reset-offsets", "delete-offsets"}) != 1) {
    return call.misuse(
        "Command must include exactly one action: --list, --describe, --delete, "
        "--reset-offsets, --delete-offsets");
  }
  if (!call.has("bootstrap-server")) return call.missing("bootstrap-server");
  if (const std::string wrong = contradiction(call); !wrong.empty()) return call.misuse(wrong);
  const auto patience = call.number_or("timeout", 30'000);
  if (!patience) return call.misuse(message_of(patience.error()));
  const auto cluster = find_cluster(call, std::chrono::milliseconds(*patience));
  Result<void> outcome = without_value(cluster);
  if (outcome) {
    if (call.has("list")) outcome = list(**cluster, call, streams);
    if (call.has("describe")) outcome = describe_groups(**cluster, call, streams);
    if (call.has("delete")) outcome = remove(**cluster, call, streams);
    if (call.has("reset-offsets")) outcome = reset_offsets(**cluster, call, streams);
    if (call.has("delete-offsets")) {
      outcome = delete_group_offsets(**cluster, call.value_or("group", ""), call.values("topic"),
                                     streams);
    }
  }
  if (outcome) return 0;
  if (!error_text(outcome).empty()) {
    (call.has("export") ? streams.err : streams.out)
        << "\nError: Executing consumer group command failed due to " << message_of(outcome.error())
        << '\n';
  }
  // Kafka's own tool leaves with 0 here; scripts that look at the exit code want to know.
  return 1;
}

}  // namespace barnabas::cli::kafka_tools
