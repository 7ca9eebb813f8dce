// kafka-groups: lists groups of all types.

#include <absl/strings/ascii.h>

#include <algorithm>
#include <array>

#include "cli/kafka_tools/framework/setting.h"
#include "cli/kafka_tools/share/share_tools.h"
#include "common/escape.h"

namespace barnabas::cli::kafka_tools {
namespace {

std::vector<Flag> all_groups_flags() {
  return with_common({
      {"list", Takes::kNothing, "List the groups"},
      {"group-type", Takes::kValue, "Only this type: classic, consumer, share or streams"},
      {"protocol", Takes::kValue, "Only this protocol type"},
      {"consumer", Takes::kNothing, "Only consumer groups, of either protocol"},
      {"share", Takes::kNothing, "Only share groups"},
      {"streams", Takes::kNothing, "Only streams groups"},
  });
}

std::string all_groups_misuse(const Arguments& arguments) {
  if (!arguments.has("bootstrap-server")) return "Missing required option(s) [bootstrap-server]";
  if (!arguments.has("list")) return "Command must include exactly one action: --list.";
  const std::string type = absl::AsciiStrToLower(arguments.value_or("group-type", "classic"));
  if (type != "classic" && type != "consumer" && type != "share" && type != "streams") {
    return "--group-type must be a valid group type.";
  }
  const std::array filters = {arguments.has("consumer"), arguments.has("share"),
                              arguments.has("streams"),
                              arguments.has("group-type") || arguments.has("protocol")};
  if (std::ranges::count(filters, true) <= 1) return "";
  return "Options --consumer, --share and --streams can't be used with another filter.";
}

bool is_listed(const Arguments& arguments, const std::string& type, const std::string& protocol) {
  if (arguments.has("consumer")) return protocol == "consumer" || protocol.empty();
  if (arguments.has("share")) return type == "share";
  if (arguments.has("streams")) return type == "streams";
  return type == absl::AsciiStrToLower(arguments.value_or("group-type", type)) &&
         protocol == arguments.value_or("protocol", protocol);
}

Result<void> print_all_groups(const Arguments& arguments, Streams streams) {
  TRY_ASSIGN(const auto cluster, find_cluster(arguments));
  TRY_ASSIGN(const auto groups, cluster->list_groups());
  std::vector<std::array<std::string, 3>> rows;
  size_t width = 20;
  for (const client::GroupListing& group : groups) {
    std::string type = absl::AsciiStrToLower(group.type);
    if (!is_listed(arguments, type, group.protocol_type)) continue;
    if (!type.empty()) type[0] = absl::ascii_toupper(static_cast<unsigned char>(type[0]));
    rows.push_back({group.id, type, group.protocol_type});
    for (const std::string& cell : rows.back()) width = std::max(width, escape_text(cell).size());
  }
  std::ranges::sort(rows);
  streams.out << pad("GROUP", width) << ' ' << pad("TYPE", width) << ' ' << pad("PROTOCOL", width)
              << '\n';
  for (const auto& row : rows) {
    for (const std::string& cell : row) streams.out << pad(cell, width) << ' ';
    streams.out << '\n';
  }
  return {};
}

}  // namespace

int list_all_groups(const std::vector<std::string>& words, Streams streams) {
  Invocation call("List groups of all types.", all_groups_flags(), streams);
  if (const auto code = call.read(words)) return *code;
  if (const std::string wrong = all_groups_misuse(call); !wrong.empty()) return call.misuse(wrong);
  return exit_code(print_all_groups(call, streams), streams.out,
                   "Error while executing groups command : ");
}

}  // namespace barnabas::cli::kafka_tools
