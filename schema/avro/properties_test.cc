#include <gtest/gtest.h>

#include <algorithm>

#include "common/bytes.h"
#include "schema/avro/avro.h"
#include "schema/avro/testing/generator.h"
#include "schema/avro/testing/samples.h"

namespace barnabas::schema::avro {
namespace {

// Reads one value as a consumer would, by recursion over the data. Without a reader, skips it.
bool resolves(const Node* reader, const Node& writer, ByteReader& in) {
  if (writer.type == Type::kUnion) return resolves(reader, *writer.children[in.read_varlong()], in);
  if (reader != nullptr && reader->type == Type::kUnion) {
    return std::ranges::any_of(reader->children, [&](const Node* branch) {
      ByteReader trial = in;
      return resolves(branch, writer, trial) && resolves(nullptr, writer, in);
    });
  }
  if (reader != nullptr && reader->type != writer.type) {
    const std::string pair = describe(writer) + ">" + describe(*reader) + ";";
    constexpr std::string_view kPromotions =
        "int>long;int>float;int>double;long>float;long>double;float>double;bytes>string;string>"
        "bytes;";
    return kPromotions.find(pair) != std::string_view::npos && resolves(nullptr, writer, in);
  }
  if (reader != nullptr && reader->named &&
      short_name(reader->name()) != short_name(writer.name()) &&
      std::ranges::count(reader->named->aliases, writer.name()) == 0) {
    return false;
  }
  switch (writer.type) {
    case Type::kNull:
      return true;
    case Type::kFloat:
    case Type::kDouble:
      return !in.read_bytes(writer.type == Type::kFloat ? 4 : 8).empty();
    case Type::kBytes:
    case Type::kString:
      in.read_bytes(in.read_varlong());
      return true;
    case Type::kFixed:
      in.read_bytes(writer.size);
      return reader == nullptr || reader->size == writer.size;
    case Type::kEnum: {
      const std::string_view symbol = writer.member(in.read_varlong());
      return reader == nullptr || reader->has_default_symbol || reader->find(symbol);
    }
    case Type::kArray:
    case Type::kMap:
      while (const int64_t count = in.read_varlong()) {
        if (count < 0) in.read_varlong();
        for (int64_t i = 0; i < std::abs(count); ++i) {
          if (writer.type == Type::kMap) in.read_bytes(in.read_varlong());
          if (!resolves(reader ? reader->children[0] : nullptr, *writer.children[0], in))
            return false;
        }
      }
      return true;
    case Type::kRecord:
      break;
    default:
      in.read_varlong();
      return true;
  }
  std::vector<std::string> unfilled = reader ? reader->named->defaults : std::vector<std::string>();
  for (size_t i = 0; i < writer.member_count(); ++i) {
    for (uint32_t target = 0; target < unfilled.size(); ++target) {
      const auto is_alias = [&](const FieldAlias& alias) {
        return alias.field == target && alias.name == writer.member(i);
      };
      if (reader->member(target) != writer.member(i) &&
          std::ranges::none_of(reader->named->field_aliases, is_alias)) {
        continue;
      }
      ByteReader copy = in;
      if (!resolves(reader->children[target], *writer.children[i], copy)) return false;
      unfilled[target] = "filled";
    }
    resolves(nullptr, *writer.children[i], in);
  }
  return std::ranges::count(unfilled, "") == 0;
}

TEST(AvroProperties, PrintingIsAFixedPoint) {
  const auto random = seeded_random(1);
  for (int round = 0; round < 1000; ++round) {
    const SchemaPtr schema = must_parse(random_schema(*random));
    const SchemaPtr again = must_parse(schema->text());
    const SchemaPtr normalized = must_parse(schema->normalized_text());
    ASSERT_EQ(again->text(), schema->text());
    ASSERT_EQ(normalized->text(), schema->normalized_text());
    ASSERT_EQ(normalized->normalized_text(), normalized->text());
    ASSERT_TRUE(normalized->breaks_reading(*schema).value().empty()) << schema->text();
  }
}

TEST(AvroProperties, JsonRoundTripsAndEveryPrefixIsRefused) {
  const auto random = seeded_random(2);
  for (int round = 0; round < 1000; ++round) {
    const SchemaPtr schema = must_parse(random_schema(*random));
    SCOPED_TRACE(schema->text());
    for (int i = 0; i < 5; ++i) {
      const std::string payload = random_payload(*random, root_of(*schema)).value();
      ASSERT_EQ(schema->validate(payload), absl::OkStatus());
      const std::string json = schema->to_json(payload).value();
      const absl::StatusOr<std::string> back = schema->from_json(json, "");
      ASSERT_EQ(outcome(back.ok() ? schema->to_json(*back) : back), json);
      if (payload.empty()) continue;
      ASSERT_FALSE(schema->validate(payload.substr(0, random->below(payload.size()))).ok());
    }
  }
}

TEST(AvroProperties, AnAcceptedReaderResolvesGeneratedData) {
  const auto random = seeded_random(3);
  int accepted = 0;
  int refused = 0;
  int confirmed = 0;
  for (int round = 0; round < 2000; ++round) {
    SchemaPtr writer = must_parse(random_schema(*random));
    SchemaPtr reader = parse_avro(evolve_schema(*random, writer->text()), {}, Strictness::kStored)
                           .value_or(nullptr);
    if (reader == nullptr) continue;
    if (random->chance(50)) std::swap(reader, writer);
    bool resolves_all = true;
    for (int i = 0; i < 20 && resolves_all; ++i) {
      const std::optional<std::string> payload = random_payload(*random, root_of(*writer));
      if (!payload) continue;
      ByteReader in(*payload);
      resolves_all = resolves(&root_of(*reader), root_of(*writer), in) && in.ok() && in.at_end();
    }
    const bool is_accepted = reader->breaks_reading(*writer).value().empty();
    ASSERT_TRUE(resolves_all || !is_accepted) << reader->text() << "\n" << writer->text();
    ++(is_accepted ? accepted : refused);
    confirmed += resolves_all ? 0 : 1;
  }
  EXPECT_GT(accepted, 400);
  EXPECT_GT(refused, 400);
  // A break deep in a union may not show in 20 records.
  EXPECT_GT(confirmed, refused * 8 / 10);
}

}  // namespace
}  // namespace barnabas::schema::avro
