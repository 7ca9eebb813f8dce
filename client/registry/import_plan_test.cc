#include "client/registry/import_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace barnabas::client {
namespace {

using StepKind = ImportStep::Kind;

RegistryArchive sample_archive() {
  return {{{"", {{{"compatibilityLevel", "FULL"}}, "READONLY"}},
           {"z", {{{"compatibilityLevel", "NONE"}}, "READONLY"}}},
          {{.subject = "a",
            .version = 3,
            .id = 9,
            .text = R"({"type":"array","items":"E"})",
            .references = {{"E", "z", 1}},
            .deleted = true},
           {.subject = "z",
            .version = 1,
            .id = 4,
            .text = R"({"type":"enum","name":"E","symbols":["A"]})",
            .metadata = {{"properties", {{"owner", "me"}}}},
            .deleted = true},
           {.subject = ":.c:a", .version = 1, .id = 4, .text = "\"int\""}}};
}

std::vector<std::string> step_texts(const ImportPlan& plan) {
  constexpr const char* kNames[] = {"open ", "add ", "delete ", "config ", "mode "};
  std::vector<std::string> texts;
  for (const ImportStep& step : plan.steps) {
    texts.push_back(kNames[static_cast<int>(step.kind)] + step.scope);
  }
  return texts;
}

void apply_step(const ImportStep& step, RegistryArchive& registry) {
  if (step.kind == StepKind::kAdd) {
    registry.versions.emplace_back(*step.version).deleted = false;
  } else if (step.kind == StepKind::kDelete) {
    std::ranges::find(registry.versions, step.version->name(), &SchemaVersion::name)->deleted =
        true;
  } else if (step.kind == StepKind::kConfig) {
    registry.settings[step.scope].config = step.settings.config;
  } else {
    registry.settings[step.scope].mode = step.settings.mode;
  }
}

TEST(ImportPlan, AddsReferencesFirstAndDeletesThemLast) {
  const RegistryArchive wanted = sample_archive();
  EXPECT_THAT(step_texts(plan_import(wanted, {})),
              testing::ElementsAre("open :.c:a", "open z", "open a", "add :.c:a", "add z", "add a",
                                   "delete a", "delete z", "config ", "config z", "mode :.c:a",
                                   "mode a", "mode z", "mode "));
}

TEST(ImportPlan, ContinuesAfterEveryStep) {
  const RegistryArchive wanted = sample_archive();
  const ImportPlan whole = plan_import(wanted, {});
  RegistryArchive registry;
  for (size_t done = 1; done <= whole.steps.size(); ++done) {
    apply_step(whole.steps[done - 1], registry);
    const ImportPlan rest = plan_import(wanted, registry);
    EXPECT_THAT(rest.conflicts, testing::IsEmpty());
    const std::vector<std::string> all = step_texts(whole);
    EXPECT_THAT(step_texts(rest),
                testing::UnorderedElementsAreArray(all.begin() + done, all.end()));
  }
}

TEST(ImportPlan, ListsEveryConflictAndNoStep) {
  RegistryArchive wanted = sample_archive();
  wanted.versions.push_back(
      {.subject = "m", .version = 1, .id = 20, .text = "\"X\"", .references = {{"X", "gone", 1}}});
  const ImportPlan plan =
      plan_import(wanted, {{},
                           {{.subject = "other", .version = 1, .id = 9, .text = "\"long\""},
                            {.subject = "z", .version = 1, .id = 5, .text = "\"string\""}}});
  EXPECT_THAT(plan.conflicts,
              testing::ElementsAre("a:3: its id 9 belongs to another schema, other:1",
                                   "m:1: it refers to gone:1, which is missing",
                                   "z:1: it has id 4 in the file, but id 5 in the registry"));
  EXPECT_TRUE(plan.steps.empty());
}

TEST(ImportPlan, AnUnreadableVersionIsAddedUncheckedIfItIsDeletedOrAskedFor) {
  RegistryArchive wanted{{}, {{.subject = "m", .version = 1, .id = 2, .text = "\"X\""}}};
  EXPECT_EQ(plan_import(wanted, {}).conflicts.size(), 1U);
  EXPECT_TRUE(plan_import(wanted, {}, /*takes_unreadable=*/true).steps.at(1).is_unchecked);
  wanted.versions[0].deleted = true;
  EXPECT_TRUE(plan_import(wanted, {}).steps.at(1).is_unchecked);
}

TEST(ImportPlan, AnotherPrintingOfASchemaIsNoConflict) {
  RegistryArchive registry = sample_archive();
  registry.versions[2].text = R"({"type": "int"})";
  const RegistryArchive wanted = sample_archive();
  const ImportPlan plan = plan_import(wanted, registry);
  EXPECT_TRUE(plan.conflicts.empty() && plan.steps.empty());
}

TEST(Archive, RejectsAnUnknownLevelBeforeAnyImport) {
  EXPECT_EQ(parse_archive(archive_text({{{"", {{{"compatibilityLevel", "FULL."}}}}}, {}}))
                .status()
                .message(),
            "item 1 of settings: 'FULL.' is not a compatibility level");
}

TEST(Archive, ReadsItsOwnTextAndNoPartOfIt) {
  const std::string text = archive_text(sample_archive());
  EXPECT_EQ(archive_text(*parse_archive(text)), text);
  for (size_t size = 0; size + 1 < text.size(); size += 7) {
    EXPECT_FALSE(parse_archive(text.substr(0, size)).ok());
  }
  EXPECT_EQ(
      parse_archive(R"({"format":"barnabas-schemas-1","settings":[],"versions":[{"id":"1"}]})")
          .status()
          .message(),
      "item 1 of versions: the field \"id\" is missing or invalid");
}

}  // namespace
}  // namespace barnabas::client
