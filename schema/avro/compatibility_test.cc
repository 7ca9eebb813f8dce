#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "schema/avro/testing/samples.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

using testing::ElementsAre;

std::vector<Break> breaks(std::string_view reader, std::string_view writer) {
  return must_parse(reader)->breaks_reading(*must_parse(writer)).value();
}

std::string verdict(std::string_view reader, std::string_view writer) {
  return absl::StrJoin(breaks(reader, writer), "; ", [](std::string* out, const Break& found) {
    *out += found.kind + " " + found.path;
  });
}

template <class Item>
std::string joined(int count, Item item) {
  std::vector<std::string> items;
  for (int i = 0; i < count; ++i) items.push_back(item(i));
  return absl::StrJoin(items, ",");
}

TEST(AvroCompatibility, PromotesOnlyWhatTheSpecificationLists) {
  const std::set<std::string> promotions = {"int long",     "int float",   "int double",
                                            "long float",   "long double", "float double",
                                            "string bytes", "bytes string"};
  const std::string names[] = {"null",  "boolean", "int",   "long",
                               "float", "double",  "bytes", "string"};
  for (const std::string& writer : names) {
    for (const std::string& reader : names) {
      const bool reads = writer == reader || promotions.contains(writer + " " + reader);
      EXPECT_EQ(verdict('"' + reader + '"', '"' + writer + '"'),
                reads ? "" : "TYPE_MISMATCH " + reader);
      EXPECT_EQ(breaks("[\"" + reader + "\"]", '"' + writer + '"').empty(), reads);
    }
  }
}

TEST(AvroCompatibility, ANewFieldNeedsADefault) {
  const std::string empty = record_text("a.R", "");
  const std::string required = record_text("a.R", field_text("f", R"(["null","int"])"));
  EXPECT_THAT(
      breaks(required, empty),
      ElementsAre(Break{"READER_FIELD_MISSING_DEFAULT_VALUE", "R.f",
                        "The reader's field f has no default, and the writer has no such field."}));
  EXPECT_EQ(verdict(empty, required), "");
  EXPECT_EQ(verdict(record_text("R", field_text("f", R"("null")", R"(,"default":null)")), empty),
            "");
}

TEST(AvroCompatibility, TheReadersAliasesRename) {
  const std::string before = record_text("a.Old", field_text("f", R"("int")"));
  const std::string field = field_text("g", R"("int")", R"(,"aliases":["f"])");
  const std::string after = record_text("a.New", field, R"(,"aliases":["Old"])");
  EXPECT_EQ(verdict(after, before), "");
  EXPECT_EQ(verdict("[" + after + "]", before), "");
  EXPECT_EQ(verdict(before, after), "NAME_MISMATCH Old; READER_FIELD_MISSING_DEFAULT_VALUE Old.f");
  EXPECT_EQ(verdict(after, record_text("New", field + "," + field_text("f", R"("int")"))),
            "AMBIGUOUS_FIELD_ALIAS New.g");
}

TEST(AvroCompatibility, EnumsAndFixedTypes) {
  const std::string wide = R"({"type":"enum","name":"E","symbols":["C","B","A"]})";
  const std::string narrow = R"({"type":"enum","name":"E","symbols":["A"])";
  EXPECT_EQ(verdict(wide, narrow + "}"), "");
  EXPECT_EQ(verdict(narrow + R"(,"default":"A"})", wide), "");
  EXPECT_THAT(breaks(narrow + "}", wide),
              ElementsAre(Break{
                  "MISSING_ENUM_SYMBOLS", "E",
                  "The reader's enum E has no default and lacks the writer's symbols C, B."}));
  EXPECT_EQ(
      verdict(R"({"type":"fixed","name":"F","size":1})", R"({"type":"fixed","name":"F","size":2})"),
      "FIXED_SIZE_MISMATCH F");
}

TEST(AvroCompatibility, AUnionNamesTheBreakInsideItsBranch) {
  const auto text = [](std::string_view type) {
    const std::string line =
        record_text("Line", field_text("a", type) + "," + field_text("b", type));
    return record_text("Order", field_text("lines", array_text("[\"null\"," + line + "]")));
  };
  EXPECT_EQ(verdict(text(R"("int")"), text(R"("long")")),
            "MISSING_UNION_BRANCH Order.lines[]; TYPE_MISMATCH Order.lines[].a; "
            "TYPE_MISMATCH Order.lines[].b");
  EXPECT_EQ(verdict(R"("long")", R"(["int","long"])"), "");
  EXPECT_EQ(verdict(R"("long")", R"(["null","long"])"), "TYPE_MISMATCH long");
}

// While a.A is compared, b.B seems to work, because it depends only on a.A.
TEST(AvroCompatibility, ACycleFailsAsAWhole) {
  const auto cycle = [](std::string_view type) {
    return record_text(
        "a.A", field_text("b", record_text("b.B", field_text("a", array_text("\"a.A\"")))) + "," +
                   field_text("n", type));
  };
  const auto top = [](const std::string& first) {
    return record_text("Top", field_text("x", first) + "," + field_text("y", "\"b.B\""));
  };
  const std::string writer = top(cycle(R"("long")"));
  EXPECT_EQ(verdict(top(cycle(R"("double")")), writer), "");
  EXPECT_EQ(verdict(top("[" + cycle(R"("int")") + "," + record_text("other.A", "") + "]"), writer),
            "TYPE_MISMATCH Top.y.a[].n");
}

TEST(AvroCompatibility, LongChainsOfSharedTypesAreCheap) {
  const auto text = [](std::string_view type) {
    return "[" +
           joined(3000,
                  [&](int i) {
                    const std::string inner =
                        i == 0 ? std::string(type) : absl::StrFormat("\"R%d\"", i - 1);
                    return record_text(absl::StrFormat("R%d", i),
                                       field_text("a", inner) + "," + field_text("b", inner));
                  }) +
           "]";
  };
  EXPECT_EQ(verdict(text(R"("long")"), text(R"("int")")), "");
  EXPECT_EQ(breaks(text(R"("int")"), text(R"("long")")).size(), kMaxBreaks);
}

TEST(AvroCompatibility, WorkIsLimited) {
  const std::string namesakes =
      "[" + joined(600, [](int i) { return record_text(absl::StrFormat("n%d.R", i), ""); }) + "]";
  EXPECT_EQ(must_parse(namesakes)->breaks_reading(*must_parse(namesakes)).status().code(),
            absl::StatusCode::kResourceExhausted);
}

}  // namespace
}  // namespace barnabas::schema::avro
