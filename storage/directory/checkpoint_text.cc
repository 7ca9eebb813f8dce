#include "storage/directory/checkpoint_text.h"

#include <absl/status/status.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <utility>
#include <vector>

#include "common/status.h"

namespace barnabas::storage {
namespace {

using Lines = std::vector<absl::string_view>;

// Strips the newlines. The last line must have one too, which detects a truncated file.
absl::StatusOr<Lines> lines_of(std::string_view text) {
  Lines lines = absl::StrSplit(absl::string_view(text.data(), text.size()), '\n');
  if (lines.size() < 2 || !lines.back().empty()) {
    return absl::DataLossError("the text does not end with a whole line");
  }
  lines.pop_back();
  return lines;
}

absl::Status unexpected(absl::string_view line) {
  return absl::DataLossError(absl::StrCat("unexpected line \"", line, "\""));
}

}  // namespace

std::string offset_checkpoint_text(const OffsetCheckpoint& checkpoint) {
  std::string text = absl::StrCat("0\n", checkpoint.size(), "\n");
  for (const auto& [partition, offset] : checkpoint) {
    absl::StrAppend(&text, partition.first, " ", partition.second, " ", offset.value(), "\n");
  }
  return text;
}

absl::StatusOr<OffsetCheckpoint> parse_offset_checkpoint(std::string_view text) {
  ASSIGN_OR_RETURN(const Lines lines, lines_of(text));
  size_t count = 0;
  if (lines[0] != "0") return unexpected(lines[0]);
  if (lines.size() < 2 || !absl::SimpleAtoi(lines[1], &count) || count != lines.size() - 2) {
    return absl::DataLossError("the number of entries is not the number of lines");
  }
  OffsetCheckpoint checkpoint;
  for (size_t i = 2; i < lines.size(); ++i) {
    const Lines fields = absl::StrSplit(lines[i], ' ');
    int32_t partition = -1;
    int64_t offset = -1;
    if (fields.size() != 3 || fields[0].empty() || !absl::SimpleAtoi(fields[1], &partition) ||
        !absl::SimpleAtoi(fields[2], &offset) || partition < 0 || offset < 0) {
      return unexpected(lines[i]);
    }
    if (!checkpoint.try_emplace({std::string(fields[0]), partition}, Offset{offset}).second) {
      return unexpected(lines[i]);
    }
  }
  return checkpoint;
}

std::string topic_checkpoint_text(const TopicCheckpoint& topics) {
  std::string text = "0\n";
  for (const auto& [name, topic] : topics) {
    absl::StrAppend(&text, name, " ", topic.id.text());
    for (const int32_t partition : topic.sole_replicas) absl::StrAppend(&text, " ", partition);
    text += '\n';
  }
  return text;
}

absl::StatusOr<TopicCheckpoint> parse_topic_checkpoint(std::string_view text) {
  ASSIGN_OR_RETURN(const Lines lines, lines_of(text));
  if (lines[0] != "0") return unexpected(lines[0]);
  TopicCheckpoint topics;
  for (size_t i = 1; i < lines.size(); ++i) {
    const Lines fields = absl::StrSplit(lines[i], ' ');
    if (fields.size() < 2 || fields[0].empty()) return unexpected(lines[i]);
    const absl::StatusOr<Uuid> id = Uuid::parse(std::string(fields[1]));
    const auto [topic, is_new] = topics.try_emplace(std::string(fields[0]));
    if (!id.ok() || !is_new) return unexpected(lines[i]);
    topic->second.id = *id;
    for (size_t field = 2; field < fields.size(); ++field) {
      int32_t partition = -1;
      if (!absl::SimpleAtoi(fields[field], &partition) || partition < 0) {
        return unexpected(lines[i]);
      }
      topic->second.sole_replicas.insert(partition);
    }
  }
  return topics;
}

std::string properties_text(const Properties& properties) {
  std::string text;
  for (const auto& [key, value] : properties) absl::StrAppend(&text, key, "=", value, "\n");
  return text;
}

absl::StatusOr<Properties> parse_properties(std::string_view text) {
  ASSIGN_OR_RETURN(const Lines lines, lines_of(text));
  Properties properties;
  for (const absl::string_view line : lines) {
    if (line.empty() || line.front() == '#') continue;
    const std::pair<std::string, std::string> pair = absl::StrSplit(line, absl::MaxSplits('=', 1));
    if (line.find('=') == absl::string_view::npos || !properties.insert(pair).second) {
      return unexpected(line);
    }
  }
  return properties;
}

std::string clean_stop_text(BrokerEpoch epoch) {
  return absl::StrCat("{\"version\":0,\"brokerEpoch\":", epoch.value(), "}");
}

absl::StatusOr<BrokerEpoch> parse_clean_stop(std::string_view text) {
  absl::string_view rest(text.data(), text.size());
  int64_t epoch = 0;
  if (!absl::ConsumePrefix(&rest, "{\"version\":0,\"brokerEpoch\":") ||
      !absl::ConsumeSuffix(&rest, "}") || !absl::SimpleAtoi(rest, &epoch)) {
    return absl::DataLossError("no clean-stop marker of version 0");
  }
  return BrokerEpoch{epoch};
}

std::string partition_metadata_text(const Uuid& topic_id) {
  return absl::StrCat("version: 0\ntopic_id: ", topic_id.text(), "\n");
}

absl::StatusOr<Uuid> parse_partition_metadata(std::string_view text) {
  absl::string_view rest(text.data(), text.size());
  // Kafka writes no newline after the last line.
  absl::ConsumeSuffix(&rest, "\n");
  if (!absl::ConsumePrefix(&rest, "version: 0\ntopic_id: ")) {
    return absl::DataLossError("no partition.metadata of version 0");
  }
  return Uuid::parse(std::string_view(rest.data(), rest.size()));
}

std::string broker_epoch_text(BrokerEpoch epoch) {
  return absl::StrCat("0\n", epoch.value(), "\n");
}

absl::StatusOr<BrokerEpoch> parse_broker_epoch(std::string_view text) {
  ASSIGN_OR_RETURN(const Lines lines, lines_of(text));
  int64_t epoch = 0;
  if (lines.size() != 2 || lines[0] != "0" || !absl::SimpleAtoi(lines[1], &epoch)) {
    return absl::DataLossError("no broker epoch of version 0");
  }
  return BrokerEpoch{epoch};
}

std::string controllers_text(const std::vector<Endpoint>& controllers) {
  std::string text = "0\n";
  for (const Endpoint& controller : controllers)
    absl::StrAppend(&text, to_string(controller), "\n");
  return text;
}

absl::StatusOr<std::vector<Endpoint>> parse_controllers(std::string_view text) {
  ASSIGN_OR_RETURN(const Lines lines, lines_of(text));
  if (lines.empty() || lines[0] != "0") {
    return absl::DataLossError("no list of controllers of version 0");
  }
  std::vector<Endpoint> controllers;
  for (size_t i = 1; i < lines.size(); ++i) {
    ASSIGN_OR_RETURN(Endpoint controller, parse_endpoint(std::string(lines[i])));
    controllers.push_back(std::move(controller));
  }
  return controllers;
}

}  // namespace barnabas::storage
