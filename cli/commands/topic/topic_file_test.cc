#include "cli/commands/topic/topic_file.h"

#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::cli {
namespace {

constexpr char kSampleTopics[] = R"(x-base: &base {a: 1, b: 2}
topics:
  - name: "007"
    partitions: 3
    configs:
      <<: *base
      b: [x, y]
      c: ""
---
topics: [{name: "null", replication_factor: 2}]
)";

TEST(TopicFile, JsonMayHaveSurrogatePairs) {
  const TopicFile file =
      parse_topic_file(R"({"topics": [{"name": "t", "configs": {"a": "\ud83d\udcb0"}}]})");
  ASSERT_EQ(file.errors, std::vector<std::string>());
  EXPECT_EQ(file.topics.at(0).configs.at("a"), "\U0001f4b0");
}

TEST(TopicFile, ReadsMergesListsAndDocumentsAndItsOwnOutput) {
  const TopicFile file = parse_topic_file(kSampleTopics);
  ASSERT_EQ(file.errors, std::vector<std::string>());
  const std::string json = topics_json(file.topics);
  EXPECT_EQ(json,
            R"({"topics":[{"name":"007","partitions":3,"configs":{"a":"1","b":"x,y","c":""}},)"
            R"({"name":"null","replication_factor":2,"configs":{}}]})");
  EXPECT_EQ(topics_json(parse_topic_file(json).topics), json);
  EXPECT_EQ(topics_json(parse_topic_file(topics_yaml(file.topics)).topics), json);
}

TEST(TopicFile, NamesTheLineAndCauseOfEachMistake) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "line 1: the file has no 'topics:'"},
      {"topics:\n", "line 1: 'topics' must be a list"},
      {"- name: a", "line 1: expected 'topics:'"},
      {"topic: []", "did you mean topics?"},
      {"topics:\n- a", "line 2: a topic must be a map"},
      {"topics:\n- partitions: 1", "line 2: the topic needs a 'name'"},
      {"topics:\n- name: a\n  name: b", "line 3: 'name' is given twice"},
      {"topics:\n- name: a.b\n- name: a_b", "line 3: topic 'a_b' has the same name"},
      {"topics:\n- name: a\n  partitions: 1,000", "line 3: partitions must be a positive integer"},
      {"topics:\n- name: a\n  configs:\n    retention.ms:\n",
       "line 4: 'retention.ms' needs a value"},
      {"topics:\n- name: a\n  configs: [a=1]", "line 3: 'configs' must be a map"},
      {"topics:\n- &self {name: a, <<: *self}", "cannot refer to itself"},
      {"topics:\n\t- name: a\n\t  partitions: 1", "line 2: indent with spaces"},
      {"topics:\n- name:\xc2\xa0x", "line 2: replace the no-break space"},
      {"```yaml\ntopics: []\n```", "line 1: remove the Markdown"},
      {"// mine\n{\"topics\": []}", "line 1: a comment starts with #"},
      {"topics: [", "invalid YAML"},
      {"{topics: []},\n", "invalid YAML"}};
  for (const auto& [text, expected] : cases) {
    const TopicFile file = parse_topic_file(text);
    ASSERT_FALSE(file.errors.empty()) << text;
    EXPECT_NE(file.errors.front().find(expected), std::string::npos) << file.errors.front();
  }
}

TEST(TopicFile, AMutatedFileIsRejectedOrRoundTrips) {
  constexpr std::string_view kCharacters = " \n\t:-,[]{}&*<#'\"!|>?%a1\xff";
  const auto random = seeded_random(1);
  int accepted = 0;
  for (int round = 0; round < 2000; ++round) {
    std::string text = kSampleTopics;
    for (uint64_t edits = 1 + random->below(3); edits > 0; --edits) {
      text[random->below(text.size())] = kCharacters[random->below(kCharacters.size())];
    }
    const TopicFile file = parse_topic_file(text);
    if (!file.errors.empty()) continue;
    ++accepted;
    const std::string json = topics_json(file.topics);
    EXPECT_EQ(topics_json(parse_topic_file(json).topics), json) << text;
  }
  EXPECT_GT(accepted, 0);
}

}  // namespace
}  // namespace barnabas::cli
