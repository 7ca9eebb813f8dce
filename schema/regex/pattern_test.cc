#include "schema/regex/pattern.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include "common/random.h"

namespace barnabas::schema::regex {
namespace {

// "yes", "no", "over the limit", or the status.
std::string search_in(const std::string& source, const std::string& text) {
  PatternMemory memory;
  StepBudget steps = StepBudget::for_record(text.size());
  const Pattern pattern(source, memory);
  if (!pattern.status().ok()) return pattern.status().ToString();
  const std::optional<bool> found = pattern.search(text, steps);
  EXPECT_EQ(steps.is_spent(), !found.has_value());
  return !found ? "over the limit" : *found ? "yes" : "no";
}

std::string times(size_t count, const std::string& text) {
  std::string out;
  while (count-- > 0) out += text;
  return out;
}

struct PatternCase {
  std::string source, match, mismatch;
};

void expect_cases(const std::vector<PatternCase>& cases) {
  for (const auto& [source, match, mismatch] : cases) {
    // An empty lookahead keeps RE2 out.
    for (const std::string& form : {source, "(?=)" + source}) {
      EXPECT_EQ(search_in(form, match), "yes") << form;
      EXPECT_EQ(search_in(form, mismatch), "no") << form;
    }
  }
}

TEST(RegexPattern, HasTheMeaningOfEcma262) {
  expect_cases({
      {"^a$", "a", "a\n"},
      {"^.$", "😀", "\u2028"},
      {R"(^\d\w\s$)", "1_\uFEFF", "١é "},
      {R"(^[^\S\n]\v$)", "\u00A0\v", " \n"},
      {R"(\bé)", "aé", " é"},
      {R"(^[\w-.]{,2}\_]$)", "-{,2}_]", "-_]"},
      {R"(^[^\uD800-\uDFFF]\uD83D\uDE00[\b]\0$)", std::string("é😀\b\0", 8), "é"},
      {R"(^(?i:k\W)a$)", "K-a", "kSa"},
      {R"((?m)^b$)", "a\rb\nc", "ab"},
      {R"(^(?<q>['"]).*\k<q>$)", "'a'", "'a\""},
      {R"(^(?:(a)|b)\1c$)", "bc", "ac"},
  });
}

TEST(RegexPattern, KnowsUnicodeProperties) {
  expect_cases({
      {R"(^[\p{L} ]{1,255}$)", "Ada 李", "Ada 1"},
      {R"(^\p{Letter}\p{General_Category=Decimal_Number}\P{Lu}$)", "é٣a", "é٣A"},
      {R"(^\p{Script=Greek}\p{scx=Hira}\p{sc=Latn}$)", "λーa", "aーa"},
      {R"(^\p{Emoji_Presentation}\p{Alphabetic}\p{ASCII}\p{Any}\p{Assigned}$)", "😀é1éa", "😀ééé1"},
      {R"(^[^\W\p{Lu}]$)", "a", "李"},
  });
}

TEST(RegexPattern, LooksAround) {
  expect_cases({
      {R"(^(?!\.)(?!.*\.\.)[\w.]+@[\w.]+$)", "ada@example.com", "a..b@example.com"},
      {R"(^(?=.*\d)(?=.*[a-z]).{8,}$)", "secret123", "secretive"},
      {R"(^.*(?<!\.tmp)$)", "a.txt", "a.tmp"},
      {R"((?<=(?:^|,)\s*\d+)x)", "a,  12x", "a  12x"},
      {R"((?<!^a{1,3}|b+)c)", "aaaac", "aac bc"},
  });
}

TEST(RegexPattern, TakesLongRepeats) {
  expect_cases({
      {"^.{1,2048}$", times(2048, "😀"), times(2049, "a")},
      {"^[a-z]{70000,100000}$", times(100'000, "a"), times(69'999, "a")},
      {"^(.){0,2147483647}$", times(100'000, "a"), "\n"},
      {R"(^(?:[a-z]+,){3,10000}$)", times(10'000, "ab,"), times(10'001, "ab,")},
      {R"(^(.|\n){1,4000}$)", times(2000, "a\n"), times(4001, "a")},
  });
  EXPECT_EQ(search_in(R"(^(\p{L}+\s?){1,100}$)", times(98, "word ")), "yes");
  EXPECT_EQ(search_in(R"(^(\p{L}*\s?){1,40000}$)", times(98, "word ")), "yes");
  EXPECT_EQ(search_in("^(?:[A-Za-z0-9+/]{4})*$", times(500'000, "QUJD")), "yes");
}

TEST(RegexPattern, ALongRepeatOfAnAmbiguousGroupMatchesGreedily) {
  for (const size_t words : {1, 255, 256, 257, 258, 360, 513, 1281, 1500}) {
    const std::string text = times(words - 1, "word ") + "end.";
    for (const char* source : {R"(^(\S+\s*){1,1500}$)", R"(^(\S*\s*){0,2000}$)",
                               R"(^(\S+\s*){1,1500}\.$)", R"(^([a-z]+[ .,]*){1,70000}$)"}) {
      EXPECT_EQ(search_in(source, text), "yes") << source << " " << words;
    }
  }
}

TEST(RegexPattern, Re2TakesOverWhenBacktrackingCostsMore) {
  const std::string text = times(20, "The quick brown fox jumps over the lazy dog. ");
  EXPECT_EQ(search_in(R"(.{1,300}\.pdf$)", text + "a.pdf"), "yes");
  EXPECT_EQ(search_in(R"(.{1,300}\.pdf$)", text), "no");
  for (const char* source :
       {".{1,500}$", ".{1,1000}$", R"([\p{L} .]{1,40}$)", "(?m).{1,500}$", R"(.{1,500}\B$)"}) {
    EXPECT_EQ(search_in(source, text), "yes") << source;
  }
  EXPECT_EQ(search_in(R"(^(\p{L}+\s?)*$)", times(50, "word ") + "!"), "no");
  EXPECT_EQ(search_in(R"( .{1,300}\.pdf$)", times(900, " ") + "a.pdf"), "yes");
  // Too large for PCRE2.
  EXPECT_EQ(search_in(times(3000, "[a-z]"), "abc"), "no");
}

TEST(RegexPattern, ALeadingRepeatCostsOnlyItsMinimum) {
  EXPECT_EQ(search_in(".{0,500}END", times(5000, "a") + "END"), "yes");
  EXPECT_EQ(search_in(R"(.{2,3000}\.pdf$)", times(5000, "a") + ".pdf"), "yes");
  EXPECT_EQ(search_in(R"(.{2,3000}\.pdf$)", "a.pdf"), "no");
}

TEST(RegexPattern, FoldingWideRangesIsChargedBeforeCompiling) {
  const std::string wide = "[\u0100-\U0010FFF0]";
  for (const std::string& source : {"(?i)" + times(1000, wide), "(?i)" + times(1000, "[\\S]"),
                                    std::string(R"((?i)(?<=^[\S\D]{1,200}))")}) {
    EXPECT_TRUE(search_in(source, "").starts_with("RESOURCE_EXHAUSTED")) << source.substr(0, 40);
  }
  EXPECT_EQ(search_in("(?i)^a" + wide + "$", "A李"), "yes");
  EXPECT_EQ(search_in("(?i)(?=)" + times(300, "\\S"), times(300, "a")), "yes");
}

TEST(RegexPattern, ALongRepeatTakesExactlyItsCounts) {
  const auto random = seeded_random(1);
  for (int round = 0; round < 60; ++round) {
    const size_t min = random->below(1500), max = min + random->below(2000);
    const std::string source = absl::StrCat("^(?=)(?:ab|c){", min, ",", max, "}$");
    for (const size_t count : {min, max, max + 1, size_t{random->below(max + 1)}}) {
      ASSERT_EQ(search_in(source, times(count, "ab")), count >= min && count <= max ? "yes" : "no")
          << source << " " << count;
    }
  }
}

TEST(RegexPattern, BothEnginesAgree) {
  const auto random = seeded_random(2);
  const auto pick = [&](std::vector<const char*> choices) {
    return choices[random->below(choices.size())];
  };
  for (int round = 0; round < 1000; ++round) {
    std::string source, text;
    for (size_t i = random->below(5); i > 0; --i) {
      source += pick(
          {"a", "é", ".", "\\W", "\\S", "[^a\\d]", "(a|1|)", "(?:a+ )", "(?i:A)", "^", "$", "\\b"});
      source += pick({"", "", "*", "+?", "?", "{2}", "{1,3}"});
    }
    for (size_t i = random->below(6); i > 0; --i) text += pick({"a", "A", "é", "1", " ", "\n"});
    ASSERT_EQ(search_in(source, text), search_in("(?=)" + source, text)) << source << " " << text;
  }
}

TEST(RegexPattern, WorkAndMemoryAreBounded) {
  const std::string text = times(20'000, "a");
  for (const std::string& source : std::vector<std::string>{
           "^(?=a)(a+)+b", "(?=.*b)", "a{19000}b", R"((.*)\1b)", "(?<=b.*)c",
           times(40, "(?:a|a)") + "(?=b)", "(?=b)|" + times(4000, "a") + "b"}) {
    EXPECT_EQ(search_in(source, text), "over the limit") << source.substr(0, 40);
  }
  EXPECT_EQ(search_in("^(?=a)(?:a|b)*$", times(1'000'000, "a")), "over the limit");
}

TEST(RegexPattern, SaysWhatItCannotRun) {
  for (const char* source : {"(a", "a)", "[a", "a\\", "*a"}) {
    EXPECT_TRUE(search_in(source, "").starts_with("INVALID_ARGUMENT")) << source;
  }
  for (const std::string& source : std::vector<std::string>{
           "a++", "(?>a)", "(*ACCEPT)a(?C1)" + std::string(20'000, 'a'), "(?R)", R"(\Qa\E)",
           R"(\p{Klingon})", "[z-a]", R"(\1)", R"((?:(a)|b)*\1)", R"((?<=(a))\1)",
           "(?<=^a{1,9999})", times(100, "(") + times(100, ")"), times(8000, "\\s")}) {
    EXPECT_TRUE(search_in(source, "").starts_with("UNIMPLEMENTED")) << source.substr(0, 40);
  }
}

}  // namespace
}  // namespace barnabas::schema::regex
