// What tests of verbs stand on: controllers and brokers of plain data, both streams caught, and
// golden files under cli/commands/testdata.

#pragma once

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "cli/commands/table.h"
#include "cli/framework/client_names.h"
#include "cli/framework/command_line.h"
#include "cli/output/output.h"
#include "client/testing/fake_disks.h"
#include "client/testing/fake_transactions.h"

namespace barnabas::cli {

using client::Controller;

inline int code(ExitCode exit) { return static_cast<int>(exit); }

// A cluster's brokers as data. Codes that are set are answered; what is written is remembered.
class FakeBrokers final : public ClusterPort {
 public:
  struct Log {
    int64_t start = 0;
    int64_t end = 0;
    std::map<int64_t, int64_t> times;  // of records, by offset
    ErrorCode code = ErrorCode::kNone;
    client::HiddenOffsets hidden = {};
    int64_t local_start = 0;
  };

  client::TransactionPort& transactions() override { return coordinators; }
  client::DiskPort& directories() override { return volumes; }

  Result<std::map<std::string, std::vector<int32_t>>> partitions(
      const std::set<std::string>& topics) override {
    TRY(result);
    std::map<std::string, std::vector<int32_t>> found;
    for (const auto& [one, log] : logs) {
      if (topics.count(one.topic) != 0) found[one.topic].push_back(one.partition);
    }
    for (const std::string& topic : topics) {
      if (found.count(topic) == 0)
        return problem_of(ErrorCode::kUnknownTopicOrPartition, "", "ask for partitions", topic);
    }
    return found;
  }
  Result<std::vector<GroupListing>> list_groups() override {
    TRY(result);
    std::vector<GroupListing> out;
    for (const auto& [name, group] : groups) {
      out.push_back({name, group.state, group.protocol_type, group.type, group.coordinator.id});
    }
    return out;
  }
  Result<std::vector<GroupView>> describe_groups(const std::vector<std::string>& names) override {
    TRY(result);
    std::vector<GroupView> out;
    for (const std::string& name : names) {
      const auto found = groups.find(name);
      GroupView& view = out.emplace_back();
      if (found != groups.end()) {
        view = found->second;
      } else {
        view.code = ErrorCode::kGroupIdNotFound;
      }
      view.id = name;
    }
    return out;
  }
  Result<std::map<TopicPartition, CommittedOffset>> committed(const std::string& group) override {
    TRY(result);
    return offsets_of[group];
  }
  Result<client::OffsetsByGroup> committed_by_group(const std::set<std::string>& names) override {
    TRY(result);
    client::OffsetsByGroup out;
    for (const std::string& name : names) out[name] = offsets_of[name];
    return out;
  }
  Result<std::map<TopicPartition, ErrorCode>> commit(
      const std::string& group, const std::map<TopicPartition, int64_t>& offsets) override {
    std::map<TopicPartition, ErrorCode> codes;
    for (const auto& [one, offset] : offsets) {
      codes[one] = write_code;
      if (write_code == ErrorCode::kNone) offsets_of[group][one].offset = offset;
    }
    return codes;
  }
  Result<std::map<std::string, ErrorCode>> delete_groups(
      const std::vector<std::string>& names) override {
    TRY(result);
    std::map<std::string, ErrorCode> codes;
    for (const std::string& name : names) {
      const auto found = groups.find(name);
      codes[name] = found == groups.end()           ? ErrorCode::kGroupIdNotFound
                    : found->second.members.empty() ? ErrorCode::kNone
                                                    : ErrorCode::kNonEmptyGroup;
    }
    return codes;
  }
  Result<std::map<TopicPartition, ErrorCode>> delete_offsets(
      const std::string& group, const std::set<TopicPartition>& partitions) override {
    std::map<TopicPartition, ErrorCode> codes;
    for (const TopicPartition& one : partitions) {
      codes[one] = write_code;
      if (write_code == ErrorCode::kNone) offsets_of[group].erase(one);
    }
    return codes;
  }
  Result<std::map<TopicPartition, OffsetAnswer>> offsets(
      const std::map<TopicPartition, int64_t>& at) override {
    TRY(result);
    std::map<TopicPartition, OffsetAnswer> out;
    for (const auto& [one, time] : at) {
      const auto log = logs.find(one);
      if (log == logs.end()) {
        out[one].code = ErrorCode::kUnknownTopicOrPartition;
      } else if (log->second.code != ErrorCode::kNone) {
        out[one].code = log->second.code;
      } else if (time == kAtStart) {
        out[one].offset = log->second.start;
      } else if (time == kAtLocalStart) {
        out[one].offset = log->second.local_start;
      } else if (time == kAtEnd) {
        out[one].offset = log->second.end;
      } else {
        for (const auto& [offset, made] : log->second.times) {
          if (made >= time) {
            out[one].offset = offset;
            break;
          }
        }
      }
    }
    return out;
  }
  Result<client::RecordTimes> record_times(
      std::map<TopicPartition, std::set<int64_t>> at) override {
    client::RecordTimes out;
    for (const auto& [one, offsets] : at) {
      out[one].hidden = logs[one].hidden;
      for (const int64_t offset : offsets) {
        const auto record = logs[one].times.lower_bound(offset);
        if (record != logs[one].times.end()) out[one].times[offset] = record->second;
      }
    }
    return out;
  }
  Result<std::map<TopicPartition, OffsetAnswer>> delete_records(
      const std::map<TopicPartition, int64_t>& before) override {
    std::map<TopicPartition, OffsetAnswer> out;
    for (const auto& [one, offset] : before) {
      out[one] = {offset, write_code};
      if (write_code == ErrorCode::kNone) logs[one].start = offset;
    }
    return out;
  }
  Result<client::ReplicaRecords> read_replica(int32_t node, const TopicPartition& /*partition*/,
                                              int64_t offset) override {
    TRY(result);
    return replica(node, offset);
  }
  Result<LogDirs> log_dirs(const std::set<std::string>& /*topics*/) override {
    TRY(result);
    return disks;
  }
  Result<std::vector<ConfigValue>> node_config(int32_t /*node*/) override {
    TRY(result);
    return node_values;
  }

  std::map<std::string, GroupView> groups;
  std::map<std::string, std::map<TopicPartition, CommittedOffset>> offsets_of;
  std::map<TopicPartition, Log> logs;
  client::FakeTransactions coordinators;
  client::FakeDisks volumes;
  LogDirs disks;
  std::function<client::ReplicaRecords(int32_t node, int64_t offset)> replica;
  std::vector<ConfigValue> node_values;
  Result<void> result;  // of everything
  ErrorCode write_code = ErrorCode::kNone;
};

class VerbTest : public testing::Test {
 protected:
  using Kind = proto::AdminRequest::KindCase;

  void given(Kind kind, const std::string& text) {
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &answers[kind]));
  }
  Output output(Format format = Format::kTable, bool quiet = false) {
    return Output{out, err, format, quiet, false, 0};
  }
  // Parses and runs a command line against the fakes. Returns the exit code.
  int run(const std::vector<std::string>& words) {
    const Parsed parsed =
        parse(kCommands, words, [](const std::string&) { return std::nullopt; }, 0);
    if (!parsed.result) return output().fail(parsed.result.error());
    const CommandLine& line = parsed.line.value();
    return line.command->run(
        {client, brokers, output(line.common.format, line.common.quiet), line.common, patience, 0});
  }
  // stdout, stderr and the exit code of `verb` as a table, as a wide one, and as JSON, which has to
  // be what cli/commands/testdata/NAME.txt says. BARNABAS_REWRITE_GOLDEN=1, from the root of the
  // checkout, writes the file anew.
  void expect_golden(const std::string& name, const std::function<int(const Output&)>& verb) {
    std::string said;
    for (const auto& [format, title] :
         {std::pair(Format::kTable, "table"), std::pair(Format::kWide, "wide"),
          std::pair(Format::kJson, "json")}) {
      out.str("");
      err.str("");
      const int exit = verb(output(format));
      said += std::string("---- ") + title + ", exit " + std::to_string(exit) + "\n" + out.str();
      if (!err.str().empty()) said += "---- stderr\n" + err.str();
    }
    compare(said, name + ".txt");
  }
  // What has been said so far, both streams.
  void expect_said(const std::string& file) const { compare(out.str() + err.str(), file); }

  // Answers by the kind of request, and remembers the last one; `on` may change answers first.
  class FakeController final : public Controller {
   public:
    explicit FakeController(VerbTest& test) : test_(test) {}
    Reply call(const proto::AdminRequest& request, Milliseconds /*patience*/) override {
      test_.last = request;
      test_.asked[request.kind_case()] += 1;
      if (test_.on) test_.on(request);
      const auto found = test_.answers.find(request.kind_case());
      if (found == test_.answers.end()) return {Outcome::kRefused, {}, ""};
      return {Outcome::kAnswered, found->second, ""};
    }

   private:
    VerbTest& test_;
  };

  std::map<Kind, proto::AdminAnswer> answers;
  std::map<Kind, int> asked;
  std::function<void(const proto::AdminRequest&)> on;
  proto::AdminRequest last;
  Milliseconds now{0};
  const Patience patience{[this] { return now; }, [this](Milliseconds time) { now += time; }};
  AdminClient client{{"a:1"},
                     [this](const std::string&) { return std::make_unique<FakeController>(*this); },
                     patience,
                     "0123456789abcdef",
                     Milliseconds(1000)};
  FakeBrokers brokers;
  std::ostringstream out;
  std::ostringstream err;

 private:
  static void compare(const std::string& said, const std::string& file) {
    const std::string path = "cli/commands/testdata/" + file;
    if (std::getenv("BARNABAS_REWRITE_GOLDEN") != nullptr) std::ofstream(path) << said;
    std::ifstream in(path);
    std::stringstream wanted;
    wanted << in.rdbuf();
    EXPECT_EQ(said, wanted.str()) << path;
  }
};

}  // namespace barnabas::cli
