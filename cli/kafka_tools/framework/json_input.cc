#include "cli/kafka_tools/framework/json_input.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>

#include "cli/framework/text_input.h"
#include "cli/kafka_tools/framework/offsets_csv.h"
#include "common/escape.h"
#include "common/topic_names.h"

namespace barnabas::cli::kafka_tools {
namespace {

using JsonValue = nlohmann::json;

constexpr int kMaxJsonDepth = 32;
constexpr double kLargestExactDouble = 0x1p53;

// `at` is a byte position in `text`.
Problem json_error(std::string_view text, size_t at, const std::string& cause) {
  const std::string_view before = text.substr(0, at);
  return input_error(
      absl::StrCat("line ", 1 + std::count(before.begin(), before.end(), '\n'), ": ", cause));
}

struct JsonDocument {
  JsonValue root;
  std::vector<size_t> entry_positions;  // of the elements of the list
};

Result<void> parse_document(const std::string& text, JsonDocument& document,
                            const char* list = "partitions") {
  using Event = JsonValue::parse_event_t;
  std::istringstream in(text);
  const auto position = [&] {
    return static_cast<size_t>(in.rdbuf()->pubseekoff(0, std::ios::cur, std::ios::in)) - 1;
  };
  Result<void> outcome;
  std::vector<std::set<std::string>> keys(kMaxJsonDepth + 2);  // of the open object at each depth
  bool in_list = false;
  const auto observe = [&](int depth, Event event, const JsonValue& value) {
    if (depth > kMaxJsonDepth) {
      if (outcome) outcome = json_error(text, position(), "the JSON is nested too deeply");
      return false;
    }
    const auto level = static_cast<size_t>(depth);
    if (event == Event::object_start) keys[level + 1].clear();
    if (event == Event::key) {
      if (depth == 1) in_list = value == list;
      if (!keys[level].insert(value.get<std::string>()).second && outcome.has_value()) {
        outcome = json_error(text, position(), value.dump() + " appears twice in one object");
      }
    } else if (depth == 2 && in_list && event != Event::object_end && event != Event::array_end) {
      document.entry_positions.push_back(position());
    }
    return true;
  };
  try {
    document.root = JsonValue::parse(in, observe, /*allow_exceptions=*/true,
                                     /*ignore_comments=*/true);
  } catch (const JsonValue::parse_error& error) {
    const std::string_view message = error.what();  // "[...] parse error at line 1, column 2: ..."
    return input_error(escape_text(message.substr(message.find("line "))));
  } catch (const JsonValue::exception&) {
    return json_error(text, position(), "a number is too large");
  }
  return outcome;
}

std::optional<int64_t> json_integer(const JsonValue& value) {
  if (value.is_string()) return parse_whole_number(value.get<std::string>());
  if (value.is_number_integer()) return parse_whole_number(value.dump());
  if (!value.is_number_float()) return std::nullopt;
  const auto number = value.get<double>();
  if (std::abs(number) >= kLargestExactDouble || number != std::floor(number)) return std::nullopt;
  return static_cast<int64_t>(number);
}

Result<NamedPartition> parse_entry(const JsonValue& entry, bool with_offsets) {
  const auto wrong = [&](const char* key, const char* expected) {
    if (!entry.contains(key)) {
      return input_error(absl::StrCat("the entry has no \"", key, "\""));
    }
    return input_error(absl::StrCat("\"", key, "\" is ", escape_text(entry[key].dump()),
                                    ", but must be ", expected));
  };
  if (!entry.is_object()) return input_error("the entry is not an object");
  const JsonValue topic = entry.value("topic", JsonValue());
  if (!topic.is_string()) return wrong("topic", "a name in quotes");
  const auto partition = json_integer(entry.value("partition", JsonValue()));
  if (!partition.has_value() || *partition < 0 || *partition > INT32_MAX) {
    return wrong("partition", "a number from 0 to 2147483647");
  }
  NamedPartition named{{topic.get<std::string>(), static_cast<int32_t>(*partition)}};
  absl::StripAsciiWhitespace(&named.id.topic);
  if (!is_topic_name(named.id.topic)) return wrong("topic", kTopicNameRule);
  if (!with_offsets) return named;
  const auto offset = json_integer(entry.value("offset", JsonValue()));
  if (!offset.has_value()) return wrong("offset", "a whole number");
  named.offset = *offset;
  return named;
}

Result<std::vector<int32_t>> parse_replicas(const JsonValue& entry) {
  const JsonValue list = entry.value("replicas", JsonValue());
  if (!list.is_array() || list.empty()) {
    return input_error(R"("replicas" must list at least one broker ID)");
  }
  std::vector<int32_t> out;
  std::set<int64_t> seen;
  for (const JsonValue& value : list) {
    const auto id = json_integer(value);
    if (!id.has_value() || *id < 0 || *id > INT32_MAX) {
      return input_error(value.dump() + " is not a broker ID");
    }
    if (!seen.insert(*id).second) {
      return input_error(absl::StrCat("broker ", *id, " is listed twice"));
    }
    out.push_back(static_cast<int32_t>(*id));
  }
  return out;
}

Problem in_json_file(const std::string& file, const Problem& problem) {
  return input_error(absl::StrCat(file, ", ", message_of(problem)));
}

}  // namespace

Result<std::vector<NamedPartition>> parse_partitions(const std::string& text, bool with_offsets) {
  JsonDocument document{};
  TRY(parse_document(text, document));
  const JsonValue& root = document.root;
  const auto wrong = [&](size_t at, const std::string& cause) {
    return json_error(
        text, at == std::string::npos ? 0 : at,
        absl::StrCat(cause, R"(; expected {"partitions": [{"topic": "t", )", R"("partition": 0)",
                     with_offsets ? R"(, "offset": 5)" : "", R"(}], "version": 1})"));
  };
  if (!root.is_object() || !root.contains("partitions") || !root["partitions"].is_array()) {
    return wrong(text.find("\"partitions\""), "there is no list \"partitions\"");
  }
  if (root.contains("version") && json_integer(root["version"]) != 1) {
    return wrong(text.find("\"version\""), "\"version\" is " + root["version"].dump());
  }
  std::vector<NamedPartition> out;
  std::set<TopicPartition> seen;
  for (const JsonValue& entry : root["partitions"]) {
    const size_t at = document.entry_positions.at(out.size());
    auto named = parse_entry(entry, with_offsets);
    if (!named) return wrong(at, message_of(named.error()));
    if (!seen.insert(named->id).second) {
      return json_error(
          text, at, absl::StrCat(named->id.topic, "-", named->id.partition, " is listed twice"));
    }
    out.push_back(*std::move(named));
  }
  return out;
}

Result<std::vector<NamedPartition>> read_partitions(const std::string& file, bool with_offsets) {
  TRY_ASSIGN(const auto text, as_result(read_text_file(file, kSlashComments)));
  auto partitions = parse_partitions(text, with_offsets);
  if (partitions) return partitions;
  return in_json_file(file, partitions.error());
}

Result<AssignmentFile> read_assignments(const std::string& file) {
  TRY_ASSIGN(const auto text, as_result(read_text_file(file, kSlashComments)));
  const auto partitions = parse_partitions(text, /*with_offsets=*/false);
  if (!partitions) return in_json_file(file, partitions.error());
  JsonDocument document{};
  TRY(parse_document(text, document));
  AssignmentFile out;
  for (size_t i = 0; i < partitions->size(); ++i) {
    auto replicas = parse_replicas(document.root["partitions"][i]);
    if (!replicas) {
      return in_json_file(
          file, json_error(text, document.entry_positions.at(i), message_of(replicas.error())));
    }
    const TopicPartition& id = (*partitions)[i].id;
    out.replicas[id] = *std::move(replicas);
    std::vector<std::string> paths;
    for (const JsonValue& path : document.root["partitions"][i].value("log_dirs", JsonValue())) {
      paths.push_back(path.is_string() ? path.get<std::string>() : path.dump());
    }
    if (paths != std::vector<std::string>(paths.size(), kAnyLogDir)) out.log_dirs[id] = paths;
  }
  return out;
}

Result<std::set<std::string>> read_topic_names(const std::string& file) {
  TRY_ASSIGN(const auto text, as_result(read_text_file(file, kSlashComments)));
  JsonDocument document{};
  if (Result<void> outcome = parse_document(text, document, "topics"); !outcome) {
    return in_json_file(file, outcome.error());
  }
  const Problem malformed =
      in_json_file(file, input_error(R"(expected {"topics": [{"topic": "t"}], "version": 1})"));
  const JsonValue& root = document.root;
  if (!root.is_object() || !root.value("topics", JsonValue()).is_array()) return malformed;
  std::set<std::string> out;
  for (size_t i = 0; i < root["topics"].size(); ++i) {
    const JsonValue& entry = root["topics"][i];
    if (!entry.is_object() || !entry.value("topic", JsonValue()).is_string()) return malformed;
    std::string name = entry["topic"].get<std::string>();
    absl::StripAsciiWhitespace(&name);
    if (!is_topic_name(name)) {
      return in_json_file(file, json_error(text, document.entry_positions.at(i),
                                           absl::StrCat("\"topic\" is \"", escape_text(name),
                                                        "\", but must be ", kTopicNameRule)));
    }
    out.insert(std::move(name));
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
