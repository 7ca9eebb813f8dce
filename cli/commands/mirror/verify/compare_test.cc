#include "cli/commands/mirror/verify/compare.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "cli/commands/mirror/verify/patterns.h"
#include "cli/commands/mirror/verify/schema_log.h"
#include "metadata/settings/source_settings.h"

namespace barnabas::cli::verify {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

// A sound mirror of the topic orders, which the group billing reads.
class MirrorComparisonTest : public testing::Test {
 protected:
  MirrorComparisonTest() {
    for (ClusterFacts* cluster : {&facts.source, &facts.here}) {
      TopicFacts& topic = cluster->topics["orders"];
      topic.partitions = {{1, 10, 100}};
      topic.settings_sight = Sight::kSeen;
      topic.settings = metadata::translate_source_settings({{"retention.ms", "5"}})->values;
      cluster->running_brokers = 1;
      cluster->listing.groups["billing"] = {};
      cluster->listing.knows_coordinators = true;
      cluster->acls.sight = Sight::kSeen;
      cluster->acls.is_enforced = false;
    }
    facts.mirror.copies["orders"] = {};
    facts.groups["billing"].has_offsets = true;
    facts.topics_with_offsets = {"orders"};
  }

  Report report() {
    facts.topics = compared_topics(facts);
    return compare(facts);
  }
  // "LEVEL KIND" of each finding above a note.
  std::vector<std::string> found() {
    std::vector<std::string> lines;
    const Report compared = report();
    for (const Finding& one : compared.findings()) {
      if (one.rule.level == Level::kNote) continue;
      lines.push_back(std::string(name_of(one.rule.level)) + " " + one.rule.kind);
    }
    return lines;
  }
  std::string text_of(const char* kind) {
    const Report compared = report();
    return compared.find(kind) == nullptr ? "" : compared.find(kind)->text();
  }

  TopicFacts& original() { return facts.source.topics["orders"]; }
  TopicFacts& copy() { return facts.here.topics["orders"]; }
  void set_offsets(int64_t source, int64_t here) {
    facts.groups["billing"].unsettled = {{0, 0, source, here, false}};
  }
  void hide_groups() {
    facts.source.listing.groups.clear();
    facts.groups.clear();
    facts.topics_with_offsets.clear();
  }
  void enforce(std::vector<acl::Acl> source, std::vector<acl::Acl> here) {
    facts.source.acls = {Sight::kSeen, true, std::move(source), {}};
    facts.here.acls = {Sight::kSeen, true, std::move(here), {}, false};
  }
  static acl::Acl reads(const std::string& user, const std::string& topic = "orders",
                        acl::Pattern pattern = acl::Pattern::kLiteral) {
    return {acl::Resource::kTopic, topic, pattern, "User:" + user, "*", acl::Operation::kRead};
  }
  // Both clusters have their own registry.
  void add_schema(ClusterFacts& cluster, int32_t id, const std::string& subject, size_t hash) {
    facts.mirror.link.topics = "orders";
    cluster.topics["_schemas"];
    cluster.schemas.by_id[{"", id}] = {{subject}, hash, hash};
  }

  Facts facts;
};

TEST_F(MirrorComparisonTest, ASoundMirrorIsEqual) {
  EXPECT_THAT(report().findings(), IsEmpty());
  EXPECT_STREQ(report().verdict(), "equal");
  EXPECT_EQ(report().compared.partitions, 1);
  EXPECT_EQ(report().compared.groups, 1);
}

TEST_F(MirrorComparisonTest, LagIsNoFaultUnlessTheMirrorIsPaused) {
  copy().partitions[0].end = 70;
  set_offsets(90, 60);
  EXPECT_THAT(found(), ElementsAre("behind lag", "behind offsets_behind"));
  EXPECT_EQ(report().exit_code(), client::ExitCode::kOk);
  EXPECT_EQ(report().compared.lag_records, 30);
  facts.mirror.link.state = metadata::MirrorLink::State::kPaused;
  EXPECT_THAT(found(), ElementsAre("different paused_lag", "different offsets_paused"));
  EXPECT_EQ(report().exit_code(), client::ExitCode::kFailed);
}

// The copy shows an earlier state of a source whose offsets only grow.
TEST_F(MirrorComparisonTest, NoEarlierStateOfTheSourceIsWorseThanBehind) {
  std::mt19937 random(7);
  const auto up_to = [&](int64_t limit) { return static_cast<int64_t>(random()) % (limit + 1); };
  for (int round = 0; round < 2000; ++round) {
    const int64_t source_end = up_to(20), source_start = up_to(source_end);
    const int64_t end = up_to(source_end), start = up_to(std::min(end, source_start));
    const int64_t committed = up_to(25);
    original().partitions = {{1, source_start, source_end}};
    copy().partitions = {{1, start, end}};
    facts.here.listing.groups["billing"].has_had_members = up_to(1) == 0;
    set_offsets(committed, up_to(3) == 0 ? -1 : std::clamp(up_to(committed), start, end));
    ASSERT_LE(report().worst(), Level::kBehind) << round << testing::PrintToString(found());
  }
}

TEST_F(MirrorComparisonTest, AFactThatIsMissingIsNeverEqual) {
  const Facts sound = facts;
  const std::vector<std::function<void()>> losses = {
      [&] { facts.source.result = client::Problem{}; },
      [&] { facts.here.result = client::Problem{}; },
      [&] { original().partitions[0].end = -1; },
      [&] { copy().partitions[0].start = -1; },
      [&] { original().partitions.clear(); },
      [&] { facts.here.topics.clear(); },
      [&] { original().records = Sight::kFailed; },
      [&] { original().records = Sight::kDenied; },
      [&] { copy().records = Sight::kDenied; },
      [&] { original().settings_sight = Sight::kDenied; },
      [&] { copy().settings_sight = Sight::kFailed; },
      [&] { facts.source.denies_unlisted_topics = true; },
      [&] { facts.source.listing.knows_coordinators = false; },
      [&] { facts.groups["billing"].source_error = kafka::ErrorCode::kUnknownServerError; },
      [&] { facts.groups["billing"].is_unknown_here = true; },
      [&] { facts.source.acls = {}; },
      [&] { facts.mirror.link.groups = "billing|audti"; },
      [&] { facts.mirror.link.topics = "orders|paymetns"; }};
  for (size_t i = 0; i < losses.size(); ++i) {
    facts = sound;
    losses[i]();
    EXPECT_EQ(report().exit_code(), client::ExitCode::kPartial)
        << i << testing::PrintToString(found());
  }
}

TEST_F(MirrorComparisonTest, RecordsAreComparedAtTheOffsetsThatBothLogsHave) {
  facts.samples = {
      {"orders", 0, 90, 100, {{90, 1}, {91, 2}, {93, 4}}, {{91, 2}, {92, 3}, {93, 4}}}};
  EXPECT_THAT(found(), IsEmpty());
  EXPECT_EQ(report().compared.sampled_records, 2);
  facts.samples[0].here[93] = 5;
  EXPECT_THAT(found(), ElementsAre("unsafe records_differ"));
  EXPECT_THAT(text_of("records_differ"), HasSubstr("orders-0 at 93"));
}

TEST_F(MirrorComparisonTest, ACopyMustNotEndBeyondItsSourceOrLackUnreadRecords) {
  copy().partitions[0].end = 101;
  EXPECT_THAT(found(), ElementsAre("unsafe copy_ahead"));
  copy().partitions[0] = {1, 50, 100};
  EXPECT_THAT(found(), ElementsAre("different oldest_records_missing"));
  set_offsets(40, 50);
  EXPECT_THAT(found(),
              ElementsAre("unsafe unread_records_missing", "different oldest_records_missing"));
}

TEST_F(MirrorComparisonTest, AGroupThatWouldSkipIsUnsafeAndOneThatWouldRepeatIsNot) {
  ListedGroup& here = facts.here.listing.groups["billing"];
  set_offsets(40, 90);
  EXPECT_THAT(found(), ElementsAre("unsafe offsets_ahead"));
  EXPECT_THAT(text_of("offsets_ahead"), HasSubstr("billing (orders-0: 90 here, 40 in the source)"));
  here.has_had_members = true;  // its consumers have moved first
  EXPECT_THAT(found(), ElementsAre("different consumed_here"));

  here.has_members = true;
  set_offsets(40, -1);
  EXPECT_THAT(found(), ElementsAre("unsafe offsets_missing"));
  set_offsets(40, 20);
  EXPECT_THAT(found(), ElementsAre("different offsets_not_copied"));
  for (const auto& [beyond_the_log, limited] : {std::pair(500, 100), std::pair(3, 10)}) {
    set_offsets(beyond_the_log, limited);
    EXPECT_THAT(found(), IsEmpty());
  }
}

TEST_F(MirrorComparisonTest, AFilteredListingIsUnknownAndAnEmptyOneIsDenied) {
  enforce({}, {});
  facts.source.acls.sight = Sight::kDenied;
  facts.source.listing.denies_unlisted = true;
  EXPECT_THAT(found(), ElementsAre("unknown groups_filtered", "unknown source_denies_acls"));
  facts.mirror.link.groups = "billing";
  EXPECT_THAT(found(), ElementsAre("unknown source_denies_acls"));

  facts.mirror.link.groups = "";
  hide_groups();
  EXPECT_THAT(found(), ElementsAre("unsafe groups_denied", "unknown source_denies_acls"));
  EXPECT_THAT(text_of("topics_without_offsets"), HasSubstr("orders"));
  facts.mirror.link.groups = "^$";
  EXPECT_THAT(found(), ElementsAre("unknown source_denies_acls"));
}

TEST_F(MirrorComparisonTest, ACoordinatorThatIsDownIsUnsafeAndMayReturn) {
  facts.source.listing.leaderless = {"__consumer_offsets-3"};
  facts.mirror.link.groups = "of-that-coordinator";
  EXPECT_THAT(found(), ElementsAre("unsafe coordinator_down"));
  EXPECT_TRUE(report().findings()[0].rule.may_pass);
}

TEST_F(MirrorComparisonTest, APatternThatMatchesNothingIsUnsafeUnlessItIsAGuard) {
  metadata::MirrorLink& link = facts.mirror.link;
  link.groups = "billing,audit";
  EXPECT_THAT(text_of("groups_unmatched"), HasSubstr("is 'billing|audit' meant?"));
  link.groups = ".*";
  hide_groups();
  EXPECT_THAT(found(), IsEmpty());

  for (const char* mistake : {"orders,patients", "ord.*,pat.*", "odrers"}) {
    link.exclude = mistake;
    EXPECT_THAT(found(), ElementsAre("unsafe exclude_unmatched")) << mistake;
  }
  link.exclude = ".*-tmp";
  EXPECT_THAT(found(), IsEmpty());

  link.topics = "odrers";
  facts.mirror.copies.clear();
  EXPECT_THAT(found(), ElementsAre("unsafe no_topics"));
}

TEST_F(MirrorComparisonTest, OnlyTheChosenTopicsCount) {
  facts.mirror.copies["other"].stopped[0] = "source_truncated";
  facts.mirror.problems = {"other-0 stopped, source_truncated: at 4"};
  EXPECT_EQ(report().worst(), Level::kUnsafe);
  facts.mirror.chosen = {"orders"};
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(MirrorComparisonTest, SettingsAreComparedAfterTheirTranslation) {
  original().settings["delete.retention.ms"] = "-1";
  EXPECT_THAT(found(), ElementsAre("behind settings_behind"));
  copy().settings["delete.retention.ms"] = "9223372036854775807";
  EXPECT_THAT(found(), IsEmpty());
  original().settings["min.insync.replicas"] = "2";
  original().own_keys = {"min.insync.replicas"};
  EXPECT_THAT(found(), ElementsAre("different settings_not_copied"));
  copy().settings["min.insync.replicas"] = "2";
  EXPECT_THAT(found(), IsEmpty());
}

TEST_F(MirrorComparisonTest, ADryRunNamesWhatWouldKeepTopicsFromBeingCreated) {
  facts.mirror = {
      .purpose = Purpose::kCreate, .link = {.replication_factor = 3}, .own_topics = {"orders"}};
  original().settings["cleanup.policy"] = "archive";
  EXPECT_THAT(found(), UnorderedElementsAre("different too_few_brokers", "different topics_taken",
                                            "different settings_refused"));
}

TEST_F(MirrorComparisonTest, ACollisionOfSchemaIdsIsUnsafeIfTheTopicsUseTheId) {
  add_schema(facts.source, 2, "com.shop.Payment", 1);
  add_schema(facts.here, 2, "stock-value", 1);
  EXPECT_THAT(found(), IsEmpty());
  add_schema(facts.here, 2, "stock-value", 9);
  EXPECT_THAT(found(), ElementsAre("different schema_ids_collide"));
  original().schema_ids = {2};
  EXPECT_THAT(text_of("schema_ids_misread"),
              HasSubstr("2 (com.shop.Payment in the source, stock-value here)"));
  facts.source.schemas.sight = Sight::kFailed;
  EXPECT_THAT(found(), ElementsAre("unknown schemas_unknown"));
}

TEST_F(MirrorComparisonTest, AnIdThatIsMissingHereIsUnsafeOnceTheRegistryHasMoved) {
  add_schema(facts.source, 3, "orders-value", 1);
  EXPECT_THAT(found(), ElementsAre("different schema_ids_missing"));
  facts.mirror.chosen = {"orders"};
  facts.mirror.copies["_schemas"] = {};
  facts.source.topics["_schemas"].partitions = {{1, 0, 1}};
  EXPECT_THAT(found(), ElementsAre("behind schemas_behind"));
  facts.mirror.copies["_schemas"].is_promoted = true;
  EXPECT_THAT(found(), ElementsAre("unsafe schema_ids_late"));
}

TEST_F(MirrorComparisonTest, AccessIsComparedAndNotItsSpelling) {
  enforce({reads("app")}, {reads("app", "ord", acl::Pattern::kPrefixed), reads("x", "other")});
  EXPECT_THAT(found(), IsEmpty());
  enforce({reads("app")}, {reads("contractor")});
  EXPECT_THAT(found(), UnorderedElementsAre("different access_missing", "different access_added"));
  EXPECT_THAT(text_of("access_added"), HasSubstr("User:contractor Read on Topic orders"));
  facts.mirror.link.acls = true;
  EXPECT_THAT(found(), ElementsAre("different access_added", "behind acls_behind"));
  facts.mirror.copies["orders"].is_promoted = true;
  facts.mirror.copies["orders"].ends = {100};
  EXPECT_THAT(found(), UnorderedElementsAre("different access_missing", "different access_added"));
}

TEST_F(MirrorComparisonTest, ARestrictedTopicThatAllMayReadHereIsExposed) {
  enforce({reads("app")}, {reads("*")});
  EXPECT_THAT(found(), ElementsAre("unsafe topics_exposed"));
  enforce({reads("app")}, {});
  facts.here.acls.allows_uncovered = true;
  EXPECT_EQ(found().at(0), "unsafe topics_exposed");
  facts.source.acls.allows_uncovered = true;  // no ACL covers the group
  facts.mirror.link.acls = true;              // the copied ACL closes the topic
  EXPECT_THAT(found(), ElementsAre("behind acls_behind"));
  facts.here.acls.is_enforced = false;
  EXPECT_THAT(found(), ElementsAre("unsafe acls_not_enforced"));
  facts.source.acls.is_enforced = false;
  EXPECT_THAT(found(), ElementsAre("different no_acls_to_copy"));
}

TEST_F(MirrorComparisonTest, ATopicWithoutAclsDependsOnBothDefaults) {
  enforce({}, {});
  EXPECT_THAT(found(), IsEmpty());
  facts.here.acls.allows_uncovered = true;
  EXPECT_THAT(found(), ElementsAre("unknown source_default_unknown"));
  facts.source.acls.allows_uncovered = true;
  EXPECT_THAT(found(), IsEmpty());
  facts.source.acls.allows_uncovered = false;
  EXPECT_EQ(found().at(0), "unsafe topics_exposed");
  facts.here.acls.allows_uncovered.reset();
  EXPECT_THAT(found(), ElementsAre("unknown default_unknown"));
  facts.here.acls.is_enforced = false;
  EXPECT_THAT(found(), ElementsAre("unsafe acls_not_enforced"));
}

TEST_F(MirrorComparisonTest, ChosenTopicsWaitForTheSchemasUnlessTheirCopyFails) {
  facts.mirror.chosen = {"orders"};
  facts.source.topics["_schemas"].partitions = {{1, 0, 5}};
  Copy& schemas = facts.mirror.copies["_schemas"];
  schemas.end = 5;
  EXPECT_THAT(found(), IsEmpty());
  schemas.end = 4;
  EXPECT_THAT(found(), ElementsAre("behind schemas_behind"));
  EXPECT_TRUE(report().findings().at(0).rule.delays_promotion);
  schemas.problem = "the source responds TOPIC_AUTHORIZATION_FAILED";
  EXPECT_THAT(found(), ElementsAre("unsafe schemas_failing"));
  schemas.stopped[0] = "source_truncated";
  EXPECT_THAT(text_of("schemas_failing"), HasSubstr("source_truncated"));
}

TEST_F(MirrorComparisonTest, AGroupOfOtherTopicsDoesNotShowThatGroupsAreVisible) {
  enforce({}, {});
  facts.source.acls.sight = Sight::kDenied;
  facts.source.listing.denies_unlisted = true;
  facts.groups["billing"].has_offsets = false;
  EXPECT_THAT(found(), ElementsAre("unsafe groups_denied", "unknown source_denies_acls"));
}

TEST_F(MirrorComparisonTest, ASourceThatGrowsAfterThePromotionIsNeverEqual) {
  facts.mirror.copies["orders"].is_promoted = true;
  facts.mirror.copies["orders"].ends = {100};
  original().partitions.push_back({1, 0, 0});
  EXPECT_THAT(found(), IsEmpty());
  original().partitions[1].end = 3;
  EXPECT_THAT(text_of("late_writes"), HasSubstr("orders-1 (offsets 0 to 2)"));
  original().partitions = {{1, 10, 101}};
  EXPECT_THAT(found(), ElementsAre("different late_writes"));
  copy().partitions[0].end = 120;
  EXPECT_THAT(found(), ElementsAre("unknown source_grew"));
}

TEST_F(MirrorComparisonTest, AnExcludedTopicThatTheSourceHasDeletedRefusesNothing) {
  facts.mirror.link.exclude = "retired";
  EXPECT_THAT(found(), ElementsAre("unknown named_topics_missing"));
  facts.mirror.copies["retired"].is_promoted = true;
  EXPECT_THAT(found(), IsEmpty());
  for (const char* typo : {"Orders", "order", "ordars", "odrers"}) {
    EXPECT_TRUE(is_misspelling(typo, "orders")) << typo;
  }
  EXPECT_FALSE(is_misspelling("orders-v1", "orders-v2"));
}

TEST_F(MirrorComparisonTest, ACopiedOffsetFollowsARewindUnlessTheGroupHasMembers) {
  set_offsets(40, 90);
  facts.groups["billing"].unsettled[0].is_copied = true;
  EXPECT_THAT(found(), ElementsAre("behind offsets_behind"));
  facts.here.listing.groups["billing"].has_members = true;
  EXPECT_THAT(found(), ElementsAre("unsafe rewind_not_copied"));
}

TEST(MirrorReportTest, AFindingCountsAllSubjectsAndKeepsTheFirst) {
  Report report;
  report.add({"note", Level::kNote, "", "", ""});
  for (int i = 0; i < 500; ++i) {
    report.add({"many", Level::kUnknown, "these", "", "see NAME"}, std::to_string(i));
  }
  const Finding& finding = report.findings().at(0);
  EXPECT_EQ(report.findings().size(), 2U);
  EXPECT_EQ(finding.subjects.size(), Finding::kMaxSubjects);
  EXPECT_EQ(finding.text(), "these: 0, 1, 2, 3, 4, 5, 6, 7, 8, 9 and 490 more");
  EXPECT_EQ(finding.remedy_for("old"), "see old");
}

TEST(MirrorPatternTest, AListOfNamesIsToldFromOtherPatterns) {
  EXPECT_THAT(listed_names("^(a|b\\.c|d.e)$").value(), ElementsAre("a", "b.c", "d.e"));
  EXPECT_THAT(listed_names("^$").value(), IsEmpty());
  for (const char* other : {"", "a.*", "(a)|(b)", "a\\d", "[ab]", "a\\", "(?i)a"}) {
    EXPECT_FALSE(listed_names(other).has_value()) << other;
  }
  EXPECT_EQ(probe_name("app\\..*"), "app.barnabas-verify");
  EXPECT_EQ(probe_name("a.*|b.*"), "barnabas-verify");
  EXPECT_EQ(with_bars_for_commas("a{1,2}"), "");
}

TEST(MirrorPatternTest, EachListedNameMatchesItsPattern) {
  std::mt19937 random(3);
  const std::string alphabet = "ab.|-\\()^$*,";
  for (int round = 0; round < 2000; ++round) {
    metadata::MirrorLink link{.name = "m", .bootstrap = "a:1"};
    for (auto size = random() % 7; size > 0; --size) {
      link.groups.push_back(alphabet[random() % alphabet.size()]);
    }
    const auto names = listed_names(link.groups);
    if (!names.has_value() || !metadata::check_mirror(link).ok()) continue;
    const metadata::MirrorSelection selection(link);
    for (const std::string& name : *names) {
      ASSERT_TRUE(selection.has_group(name)) << link.groups << " " << name;
    }
  }
}

TEST(SchemaLogTest, AnIdHasTheSchemaThatTheRegistryWouldServe) {
  const auto key = [](const std::string& subject, const std::string& more = "") {
    return R"({"keytype":"SCHEMA","version":1,"subject":")" + subject + "\"" + more + "}";
  };
  const auto value = [](int id, const std::string& text) {
    return client::Json{{"id", id}, {"schema", text}}.dump();
  };
  SchemaLog log;
  log.add(0, key("a", R"(,"seq":0)"), value(1, R"("long")"));
  log.add(1, key("a", R"(,"seq":0)"), value(1, R"("string")"));  // Redpanda's void record
  log.add(2, key(":.eu:b"), value(1, R"({"type": "array", "items": "int"})"));
  log.add(3, key("c"), value(2, R"({"items":"int","type":"array"})"));
  log.add(4, key("d"), value(3, R"("long")"));
  log.add(5, key("gone"), value(4, R"("long")"));
  log.add(6, key("gone"), std::nullopt);
  log.add(7, "[[[", "{");
  log.add(8, key("e"), R"({"id":"x"})");
  const auto ids = log.by_id();
  ASSERT_EQ(ids.size(), 4U);
  EXPECT_EQ(ids.at({"", 1}).text_hash, ids.at({"", 3}).text_hash);
  EXPECT_NE(ids.at({":.eu:", 1}).text_hash, ids.at({"", 2}).text_hash);
  EXPECT_EQ(ids.at({":.eu:", 1}).normalized_hash.value(), ids.at({"", 2}).normalized_hash);
}

}  // namespace
}  // namespace barnabas::cli::verify
