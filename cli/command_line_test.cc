#include "cli/framework/command_line.h"

#include <gtest/gtest.h>

#include <map>

#include "cli/commands/config/config_verbs.h"
#include "cli/commands/group/group_verbs.h"
#include "cli/commands/node/node_verbs.h"
#include "cli/commands/quorum/quorum_verbs.h"
#include "cli/commands/records/streams.h"
#include "cli/commands/table.h"
#include "cli/commands/topic/topic_verbs.h"
#include "cli/framework/completion_words.h"

namespace barnabas::cli {
namespace {

Parsed parsed(const std::vector<std::string>& words,
              const std::map<std::string, std::string>& variables = {}) {
  return parse(
      kCommands, words,
      [&](const std::string& name) -> std::optional<std::string> {
        const auto found = variables.find(name);
        if (found == variables.end()) return std::nullopt;
        return found->second;
      },
      1'000'000'000);
}

CommandLine understood(const std::vector<std::string>& words) {
  Parsed result = parsed(words);
  EXPECT_TRUE(result.line.has_value())
      << (result.result.has_value() ? result.help : to_text(result.result.error()));
  return result.line.value_or(CommandLine{});
}

Problem refused(const std::vector<std::string>& words) {
  Parsed result = parsed(words);
  EXPECT_FALSE(result.line.has_value());
  EXPECT_FALSE(result.result.has_value()) << result.help;
  return result.result.error_or(Problem{});
}

TEST(CommandLine, TakesTopicCreateWithAllThatBelongsToIt) {
  const CommandLine line =
      understood({"topic", "create", "a", "b", "-p", "3", "-r", "2", "-c", "retention.ms=5", "-c",
                  "x=y=z", "--if-not-exists", "--validate-only"});
  EXPECT_EQ(line.path, "topic create");
  EXPECT_EQ(line.command->stored<TopicCreateOptions>().names, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(line.command->stored<TopicCreateOptions>().partitions, 3);
  EXPECT_EQ(line.command->stored<TopicCreateOptions>().replicas, 2);
  ASSERT_EQ(line.command->stored<TopicCreateOptions>().configs.size(), 2U);
  EXPECT_EQ(line.command->stored<TopicCreateOptions>().configs[1],
            std::make_pair(std::string("x"), std::string("y=z")));
  EXPECT_TRUE(line.command->stored<TopicCreateOptions>().if_not_exists);
  EXPECT_TRUE(line.command->stored<TopicCreateOptions>().validate_only);
}

TEST(CommandLine, NamesAndNumbersAreWhatTheyLookLike) {
  EXPECT_EQ(understood({"topic", "delete", "[a,b]", "[c]", "d"})
                .command->stored<TopicDeleteOptions>()
                .names,
            (std::vector<std::string>{"[a,b]", "[c]", "d"}));
  EXPECT_EQ(understood({"topic", "create", "a", "-p", "010"})
                .command->stored<TopicCreateOptions>()
                .partitions,
            10);
  EXPECT_EQ(understood({"quorum", "remove", "08"}).command->stored<QuorumOptions>().id, 8);
  EXPECT_EQ(understood({"consume", "a", "-f", "[%v]"}).command->stored<ConsumeOptions>().layout,
            "[%v]");
}

TEST(CommandLine, WatchIsForVerbsThatOnlyShow) {
  for (const auto& words :
       std::vector<std::vector<std::string>>{{"status"},
                                             {"quorum", "status"},
                                             {"topic", "list"},
                                             {"topic", "describe", "a"},
                                             {"group", "list"},
                                             {"group", "describe", "g"},
                                             {"group", "lag"},
                                             {"node", "list"},
                                             {"config", "get", "--cluster"},
                                             {"config", "describe", "--cluster"},
                                             {"config", "diff", "--cluster"}}) {
    EXPECT_FALSE(understood(words).common.watch);
    auto watched = words;
    watched.emplace_back("--watch");
    EXPECT_TRUE(understood(watched).common.watch) << words[0];
  }
  EXPECT_EQ(refused({"topic", "delete", "a", "--watch"}).exit, ExitCode::kUsage);
}

TEST(CommandLine, TakesAnAssignmentPerPartition) {
  const CommandLine line =
      understood({"topic", "create", "a", "--assign", "1=2,3", "--assign", "0=1,2"});
  EXPECT_EQ(line.command->stored<TopicCreateOptions>().assignment,
            (std::vector<std::vector<int32_t>>{{1, 2}, {2, 3}}));
}

TEST(CommandLine, TakesGlobalFlagsBeforeAndAfterTheVerb) {
  for (const auto& words :
       {std::vector<std::string>{"--format", "json", "topic", "list", "-q"},
        std::vector<std::string>{"topic", "list", "-q", "--format", "json"},
        std::vector<std::string>{"topic", "list", "--quiet", "--format=json"}}) {
    const CommandLine line = understood(words);
    EXPECT_EQ(line.path, "topic list");
    EXPECT_EQ(line.common.format, Format::kJson);
    EXPECT_TRUE(line.common.quiet);
  }
}

TEST(CommandLine, TakesConsumeAndProduce) {
  const CommandLine consume =
      understood({"consume", "board", "-o", "-10", "-n", "5", "--exit-at-end", "-f", "%k %v\\n",
                  "-X", "fetch.wait.max.ms=10", "--bootstrap", "h:1"});
  EXPECT_EQ(consume.command->stored<ConsumeOptions>().from.kind, Position::Kind::kLast);
  EXPECT_EQ(consume.command->stored<ConsumeOptions>().from.value, 10);
  EXPECT_EQ(consume.command->stored<ConsumeOptions>().limits.count, 5);
  EXPECT_TRUE(consume.command->stored<ConsumeOptions>().limits.exit_at_end);
  EXPECT_EQ(consume.command->stored<ConsumeOptions>().stream.connection.bootstrap, "h:1");
  ASSERT_EQ(consume.command->stored<ConsumeOptions>().stream.properties.size(), 1U);
  const CommandLine produce =
      understood({"produce", "board", "-k", ":", "-z", "zstd", "--acks", "1"});
  EXPECT_EQ(produce.command->stored<ProduceOptions>().key_separator, ":");
  EXPECT_EQ(produce.command->stored<ProduceOptions>().codec, "zstd");
  EXPECT_EQ(produce.command->stored<ProduceOptions>().acks, "1");
}

TEST(CommandLine, TakesTheVerbsOnTopics) {
  const CommandLine alter =
      understood({"topic", "alter", "a", "b", "-c", "retention.ms=5", "--unset", "cleanup.policy"});
  EXPECT_EQ(alter.path, "topic alter");
  EXPECT_EQ(alter.command->stored<TopicAlterOptions>().names, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(alter.command->stored<TopicAlterOptions>().configs[0].second, "5");
  EXPECT_EQ(alter.command->stored<TopicAlterOptions>().unset,
            (std::vector<std::string>{"cleanup.policy"}));
  EXPECT_EQ(understood({"topic", "add-partitions", "a", "--add", "3"})
                .command->stored<AddPartitionsOptions>()
                .more,
            3);
  EXPECT_EQ(understood({"topic", "add-partitions", "a", "-p", "6"})
                .command->stored<AddPartitionsOptions>()
                .total,
            6);
  const CommandLine trim = understood({"topic", "trim", "a:0,2", "--before", "-10", "--dry-run"});
  EXPECT_EQ(trim.command->stored<TopicTrimOptions>().topic.topic, "a");
  EXPECT_EQ(trim.command->stored<TopicTrimOptions>().topic.partitions,
            (std::vector<int32_t>{0, 2}));
  EXPECT_EQ(trim.command->stored<TopicTrimOptions>().before.kind, Position::Kind::kLast);
  EXPECT_EQ(trim.command->stored<TopicTrimOptions>().before.value, 10);
  EXPECT_TRUE(trim.command->stored<TopicTrimOptions>().dry_run);
}

TEST(CommandLine, TakesTheVerbsOnGroups) {
  EXPECT_EQ(understood({"group", "list", "--state", "Empty"})
                .command->stored<GroupListOptions>()
                .states[0],
            "Empty");
  EXPECT_EQ(understood({"group", "lag", "g"}).command->stored<GroupNames>().names[0], "g");
  const CommandLine seek = understood(
      {"group", "seek", "g", "--topic", "a", "--topic", "b:1", "--to", "-5", "--execute"});
  EXPECT_EQ(seek.command->stored<GroupSeekOptions>().group, "g");
  ASSERT_EQ(seek.command->stored<GroupSeekOptions>().topics.size(), 2U);
  EXPECT_EQ(seek.command->stored<GroupSeekOptions>().topics[1].partitions,
            (std::vector<int32_t>{1}));
  EXPECT_EQ(seek.command->stored<GroupSeekOptions>().to.kind, Position::Kind::kShift);
  EXPECT_EQ(seek.command->stored<GroupSeekOptions>().to.value, -5);
  EXPECT_TRUE(seek.command->stored<GroupSeekOptions>().execute);
  const auto to = [](const std::string& place) {
    return understood({"group", "seek", "g", "--to", place}).command->stored<GroupSeekOptions>().to;
  };
  EXPECT_EQ(to("+7").kind, Position::Kind::kShift);
  EXPECT_EQ(to("+7").value, 7);
  EXPECT_EQ(to("7").kind, Position::Kind::kOffset);
  EXPECT_EQ(to("start").kind, Position::Kind::kStart);
  EXPECT_EQ(to("@-1s").value, 999'999'000);
  EXPECT_FALSE(understood({"group", "seek", "g", "--to", "end", "--dry-run"})
                   .command->stored<GroupSeekOptions>()
                   .execute);
  EXPECT_EQ(understood({"group", "offset-delete", "g", "--topic", "t"})
                .command->stored<OffsetDeleteOptions>()
                .group,
            "g");
}

TEST(CommandLine, TakesTheVerbsOnNodesAndSettings) {
  EXPECT_EQ(understood({"node", "drain", "3"}).command->stored<NodeOptions>().node, 3);
  EXPECT_EQ(understood({"node", "drain", "3"}).common.timeout, std::chrono::minutes(1));
  EXPECT_FALSE(understood({"node", "drain", "3", "--no-wait"}).command->stored<NodeOptions>().wait);
  const CommandLine set =
      understood({"config", "set", "--topic", "t", "a=1", "b=x=y", "--unset", "c"});
  EXPECT_EQ(set.command->stored<ConfigOptions>().targets[0].kind, ConfigTarget::Kind::kTopic);
  EXPECT_EQ(set.command->stored<ConfigOptions>().changes[1].second, "x=y");
  EXPECT_EQ(set.command->stored<ConfigOptions>().unset[0], "c");
  const CommandLine told =
      understood({"config", "set", "--node", "1", "advertised=broker.lan:9093"});
  EXPECT_EQ(told.command->stored<ConfigOptions>().changes[0].first, "advertised.listeners");
  EXPECT_EQ(told.command->stored<ConfigOptions>().changes[0].second, "broker.lan:9093");
  EXPECT_EQ(understood({"config", "explain", "advertised"}).command->stored<std::string>(),
            "advertised.listeners");
  const CommandLine back = understood({"config", "set", "--node", "1", "--unset", "advertised"});
  EXPECT_EQ(back.command->stored<ConfigOptions>().unset[0], "advertised.listeners");
  const CommandLine diff = understood({"config", "diff", "--node", "1", "--node", "2"});
  ASSERT_EQ(diff.command->stored<ConfigOptions>().targets.size(), 2U);
  EXPECT_EQ(diff.command->stored<ConfigOptions>().targets[1].name, "2");
  EXPECT_EQ(
      understood({"config", "get", "--cluster", "k"}).command->stored<ConfigOptions>().keys[0],
      "k");
  EXPECT_EQ(understood({"explain", "19"}).command->stored<std::string>(), "19");
  EXPECT_EQ(understood({"explain", "-1"}).command->stored<std::string>(), "-1");
  EXPECT_EQ(understood({"completion", "zsh"}).command->stored<std::string>(), "zsh");
}

TEST(CommandLine, TakesEachForm) {
  EXPECT_EQ(understood({"topic", "list", "--format", "wide"}).common.format, Format::kWide);
  EXPECT_EQ(understood({"status", "--wide"}).common.format, Format::kWide);
  EXPECT_EQ(understood({"status", "--wide", "--format", "json"}).common.format, Format::kJson);
  EXPECT_EQ(understood({"topic", "list", "--format", "yaml"}).common.format, Format::kYaml);
  EXPECT_EQ(understood({"topic", "list", "--format", "jsonl"}).common.format, Format::kJsonl);
  EXPECT_FALSE(understood({"topic", "list", "--no-headers"}).common.headers);
}

std::vector<std::string> completed(const std::vector<std::string>& words) {
  return completion_of(kCommands, words).words;
}

TEST(Completion, KnowsVerbsFlagsAndFixedValues) {
  EXPECT_EQ(completed({"top"}), (std::vector<std::string>{"topic"}));
  EXPECT_EQ(completed({"topic", "de"}), (std::vector<std::string>{"delete", "describe"}));
  EXPECT_EQ(completed({"topic", "list", "--no"}), (std::vector<std::string>{"--no-headers"}));
  EXPECT_EQ(completed({"topic", "list", "--format", "json"}),
            (std::vector<std::string>{"json", "jsonl"}));
  EXPECT_EQ(completed({"completion", ""}), (std::vector<std::string>{"bash", "fish", "zsh"}));
  EXPECT_TRUE(completed({"nonsense", ""}).empty());
  EXPECT_TRUE(completed({}).empty());
}

TEST(Completion, KnowsWhatKindOfNameComesNext) {
  using Names = Completion::Names;
  const std::vector<std::pair<std::vector<std::string>, Names>> cases = {
      {{"topic", "describe", "a", "b"}, Names::kTopics},
      {{"consume", ""}, Names::kTopics},
      {{"consume", "board", ""}, Names::kNone},
      {{"-q", "--timeout", "5s", "group", "lag", ""}, Names::kGroups},
      {{"group", "seek", "g", "--topic", ""}, Names::kTopics},
      {{"node", "drain", ""}, Names::kNodes},
      {{"config", "get", "--node", ""}, Names::kNodes},
      {{"config", "get", "--node", "1", ""}, Names::kBrokerKeys},
      {{"config", "get", "--topic", "t", ""}, Names::kTopicKeys},
      {{"config", "explain", ""}, Names::kAllKeys},
      {{"explain", ""}, Names::kErrors},
      {{"topic", "create", ""}, Names::kNone},
      {{"quorum", "transfer", ""}, Names::kControllers},
      {{"quorum", "transfer", "--to", ""}, Names::kControllers},
  };
  for (const auto& [words, kind] : cases) {
    EXPECT_EQ(completion_of(kCommands, words).names, kind)
        << words.front() << " ... " << words.back();
  }
  EXPECT_EQ(completion_of(kCommands, {"config", "set", "--topic", "t", "reten"}).behind, "=");
  EXPECT_EQ(completion_of(kCommands, {"config", "set", "--topic", "t", "reten"}).begun, "reten");
}

TEST(CommandLine, FindsTheClusterInTheEnvironmentUnlessItIsNamed) {
  const std::map<std::string, std::string> variables = {{"BARNABAS_CONTROLLERS", "a:1, b:2"},
                                                        {"BARNABAS_BROKERS", "c:3"}};
  EXPECT_EQ(parsed({"topic", "list"}, variables).line->common.connection.controllers,
            (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_EQ(parsed({"topic", "list", "--controllers", "d:4"}, variables)
                .line->common.connection.controllers,
            (std::vector<std::string>{"d:4"}));
  EXPECT_EQ(parsed({"consume", "t"}, variables)
                .line->command->stored<ConsumeOptions>()
                .stream.connection.bootstrap,
            "c:3");
  EXPECT_EQ(parsed({"topic", "list"}).line->common.connection.controllers.size(), 3U);
}

TEST(CommandLine, GivesEachVerbATimeThatSuitsIt) {
  EXPECT_EQ(understood({"topic", "list"}).common.timeout, std::chrono::seconds(10));
  EXPECT_EQ(understood({"status"}).common.timeout, std::chrono::seconds(3));
  EXPECT_EQ(understood({"status", "--timeout", "250ms"}).common.timeout,
            std::chrono::milliseconds(250));
}

TEST(CommandLine, NamesTheVerbThatWasProbablyMeant) {
  EXPECT_EQ(refused({"stauts"}).cause, "perhaps status was meant");
  EXPECT_EQ(refused({"topic", "crate", "x"}).next, "barnabas topic create");
  EXPECT_EQ(refused({"topic", "frobnicate"}).next, "barnabas topic --help");
  EXPECT_EQ(refused({"topic", "frobnicate"}).cause, "no similar name exists");
}

TEST(CommandLine, NamesTheFlagThatWasProbablyMeant) {
  EXPECT_EQ(refused({"topic", "create", "x", "--partions", "3"}).cause,
            "perhaps --partitions was meant");
  EXPECT_EQ(refused({"topic", "list", "--fromat", "json"}).cause, "perhaps --format was meant");
}

TEST(CommandLine, RefusesWhatMakesNoSense) {
  const std::vector<std::vector<std::string>> cases = {
      {},
      {"topic"},
      {"topic", "create"},
      {"topic", "delete"},
      {"topic", "create", "x", "-p", "0"},
      {"topic", "create", "x", "-p", "many"},
      {"topic", "create", "x", "-c", "novalue"},
      {"topic", "create", "x", "--assign", "1=1"},
      {"topic", "create", "x", "--assign", "0=1", "--assign", "0=2"},
      {"topic", "create", "x", "--assign", "0=a"},
      {"topic", "create", "x", "--assign", "0=1", "-p", "1"},
      {"topic", "list", "--format", "xml"},
      {"topic", "list", "--timeout", "soon"},
      {"topic", "list", "--timeout", "0s"},
      {"topic", "list", "--controllers", "nohost"},
      {"topic", "list", "--controllers", "h:99999"},
      {"topic", "list", "--controllers", ","},
      {"produce"},
      {"produce", "t", "-z", "rar"},
      {"produce", "t", "--acks", "2"},
      {"consume", "t", "-o", "middle"},
      {"consume", "t", "-f", "%x"},
      {"consume", "t", "-n", "-3"},
      {"consume", "t", "-X", "novalue"},
      {"produce", "t", "-f", "%k%v"},
      {"produce", "t", "-f", "%k %v", "-k", ":"},
      {"produce", "t", "-H", "novalue"},
      {"topic", "alter", "t"},
      {"topic", "add-partitions", "t"},
      {"topic", "add-partitions", "t", "-p", "3", "--add", "1"},
      {"topic", "trim", "t"},
      {"topic", "trim", "t:x", "--before", "end"},
      {"topic", "trim", "t", "--before", "middle"},
      {"topic", "trim", "t", "--before", ""},
      {"group", "seek", "g"},
      {"group", "seek", "g", "--to", ""},
      {"group", "seek", "g", "--to", "there"},
      {"group", "seek", "g", "--to", "end", "--topic", ":1"},
      {"group", "seek", "g", "--to", "end", "--execute", "--dry-run"},
      {"group", "delete"},
      {"group", "offset-delete", "g"},
      {"node", "drain"},
      {"node", "drain", "one"},
      {"config", "get"},
      {"config", "get", "--topic", "a", "--topic", "b"},
      {"config", "get", "--node", "one"},
      {"config", "set", "--topic", "a"},
      {"config", "set", "--topic", "a", "novalue"},
      {"config", "diff", "--topic", "a", "--topic", "b", "--cluster"},
      {"completion", "tcsh"},
      {"explain"},
  };
  for (const auto& words : cases) {
    std::string text;
    for (const std::string& word : words) text += word + " ";
    const Parsed result = parsed(words);
    ASSERT_FALSE(result.result.has_value()) << text;
    EXPECT_EQ(result.result.error().exit, ExitCode::kUsage) << text;
    EXPECT_EQ(result.usage_exit, 2) << text;
    EXPECT_FALSE(result.result.error().came_back.empty()) << text;
    EXPECT_FALSE(result.result.error().cause.empty()) << text;
    EXPECT_FALSE(result.result.error().next.empty()) << text;
  }
}

TEST(CommandLine, AMistakeInStatusDoesNotLookLikeACluserThatIsDown) {
  EXPECT_EQ(parsed({"status", "--nonsense"}).usage_exit, 64);
  EXPECT_EQ(parsed({"--timeout", "soon", "status"}).usage_exit, 64);
  EXPECT_EQ(parsed({"quorum", "status", "--nonsense"}).usage_exit, 2);
}

TEST(CommandLine, HelpIsThatOfTheVerb) {
  EXPECT_NE(parsed({"--help"}).help.find("exit codes"), std::string::npos);
  EXPECT_NE(parsed({"topic", "create", "--help"}).help.find("--if-not-exists"), std::string::npos);
  EXPECT_NE(parsed({"group", "seek", "-h"}).help.find("Usage: barnabas group seek [OPTIONS] group"),
            std::string::npos);
}

TEST(CommandLine, QuorumVerbsNameAControllerByItsIdAlone) {
  EXPECT_EQ(understood({"quorum", "add", "4"}).command->stored<QuorumOptions>().id, 4);
  EXPECT_EQ(understood({"quorum", "add", "4"}).common.timeout, std::chrono::minutes(10));
  const CommandLine remove =
      understood({"quorum", "remove", "3", "--directory", "MDEyMzQ1Njc4OWFiY2RlZg"});
  EXPECT_EQ(remove.path, "quorum remove");
  EXPECT_EQ(remove.command->stored<QuorumOptions>().directory, "0123456789abcdef");
  EXPECT_EQ(understood({"quorum", "transfer"}).command->stored<QuorumOptions>().to, std::nullopt);
  EXPECT_EQ(understood({"quorum", "transfer", "2"}).command->stored<QuorumOptions>().to, 2);
  EXPECT_EQ(understood({"quorum", "transfer", "--to", "2"}).command->stored<QuorumOptions>().to, 2);
  EXPECT_EQ(refused({"quorum", "transfer", "2", "--to", "3"}).exit, ExitCode::kUsage);
  EXPECT_EQ(understood({"quorum", "replace", "3"}).path, "quorum replace");
}

TEST(CommandLine, ADirectoryIsTwentyTwoCharacters) {
  const Problem problem = refused({"quorum", "remove", "3", "--directory", "/data"});
  EXPECT_EQ(problem.exit, ExitCode::kUsage);
  EXPECT_NE(problem.next.find("--format wide"), std::string::npos);
}

}  // namespace
}  // namespace barnabas::cli
