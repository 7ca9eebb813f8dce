// Asks Oracle.java and our code the same seeded questions. tests/schema/avro/fetch_avro.sh fetches
// the jars into the directory that BARNABAS_AVRO names.

#include <absl/strings/escaping.h>
#include <absl/strings/match.h>
#include <absl/strings/str_format.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iostream>
#include <map>
#include <optional>
#include <set>

#include "common/hex.h"
#include "schema/avro/avro.h"
#include "schema/avro/testing/generator.h"
#include "schema/avro/testing/samples.h"

namespace barnabas::schema::avro {
namespace {

using Words = std::vector<std::string>;

struct Response {
  bool ok;
  Words words;  // the results, or the exception

  bool threw(const char* text) const { return !ok && absl::StrContains(words[0], text); }
};

// A judge names the outcome. Any outcome that starts with this fails the test.
const std::string kDiffers = "DIFFERS: ";
using Judge = std::function<std::string(const Response&)>;

class AvroOracle : public testing::Test {
 protected:
  void SetUp() override {
    const char* jars = std::getenv("BARNABAS_AVRO");
    if (jars == nullptr || *jars == '\0') GTEST_SKIP() << "BARNABAS_AVRO is not set";
  }

  void ask(const Words& question, Judge judge) {
    questions_.emplace_back(absl::StrJoin(question, "\t"), std::move(judge));
  }

  // Starts Java once for all questions, and counts the outcomes.
  std::map<std::string, int> run() {
    const std::string directory = testing::TempDir();
    std::ofstream out(directory + "questions");
    for (const auto& [question, judge] : questions_) out << question << '\n';
    out.close();
    // JVMs in two sandboxes can have the same pid, and warn on stdout about their perf data file.
    const std::string command = absl::StrFormat(
        R"(java -Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData )"
        R"(-cp "$BARNABAS_AVRO/*" tests/schema/avro/Oracle.java <'%1$squestions' >'%1$sresponses')",
        directory);
    EXPECT_EQ(std::system(command.c_str()), 0);
    std::ifstream in(directory + "responses");
    std::map<std::string, int> counts;
    int differences = 0;
    for (const auto& [question, judge] : questions_) {
      std::string line;
      if (!std::getline(in, line)) break;
      const Words words = absl::StrSplit(line, '\t');
      if (words.size() < 2) {
        ADD_FAILURE() << "not a response: " << line;
        break;
      }
      const std::string result = judge({words[0] == "ok", {words.begin() + 1, words.end()}});
      const bool differs = result.starts_with(kDiffers);
      ++counts[differs ? kDiffers : result];
      if (differs && ++differences <= 30)
        ADD_FAILURE() << question << "\nJava: " << line << "\n" << result;
    }
    EXPECT_TRUE(in.good()) << "Java did not answer every question";
    size_t known = 0;
    for (const auto& [result, count] : counts) {
      std::cout << count << "\t" << result << "\n";
      if (result.starts_with("known")) known += count;
    }
    EXPECT_LT(known, questions_.size() / 50) << "a known difference may hide a new one";
    return counts;
  }

  const std::unique_ptr<Random> random_ = seeded_random(40);

 private:
  std::vector<std::pair<std::string, Judge>> questions_;
};

// Why Java may refuse `text`, which we accept. Each reason is a fault of Java or a tolerance of
// ours.
std::optional<std::string> known_refusal(const Response& java, const std::string& text,
                                         Strictness strictness) {
  if (java.threw("\"datum\" is null") || java.threw("Can't set a property to null")) {
    return "known: Java refuses some properties with an integer beyond 64 bits";
  }
  if (java.threw("Schema fields not set yet") || java.threw("UnresolvedSchema")) {
    return "known: Java cannot check a default against a type that is not finished yet";
  }
  if (java.threw("Can't redefine")) {
    return "known: Java refuses a repeated definition that is recursive or has other properties";
  }
  if (java.threw("Undefined schema") &&
      absl::StrContains(text, absl::StrFormat(R"("name":"%s")", short_name(java.words[0])))) {
    return "known: inside a namespace, Java cannot find an unfinished record without one";
  }
  if (strictness == Strictness::kStored &&
      (java.threw("The Enum Default") || java.threw("NumberFormatException"))) {
    return "known: we tolerate every invalid default in a stored schema";
  }
  return std::nullopt;
}

std::string judge_text(const absl::StatusOr<SchemaPtr>& ours, Strictness strictness,
                       const Response& java) {
  if (!ours.ok()) {
    if (!java.ok) return "both refuse";
    if (absl::StrContains(ours.status().message(), "a symbol must be a string")) {
      return "known: without name checks, Java takes anything for a symbol";
    }
    return kDiffers + ours.status().ToString();
  }
  const std::string& text = (*ours)->text();
  if (java.ok && text == java.words[0]) return "same text";
  return known_refusal(java, text, strictness).value_or(kDiffers + text);
}

TEST_F(AvroOracle, AcceptsAndPrintsTheSameSchemas) {
  for (int round = 0; round < 12'000; ++round) {
    Words question = {"parse", random_->chance(70) ? "new" : "stored", ""};
    std::vector<Reference> references;
    if (random_->chance(20)) {
      const std::string text = random_schema(*random_, "Ref");
      const SchemaPtr schema = must_parse(text);
      if (root_of(*schema).named) {
        references.push_back({std::string(root_of(*schema).name()), schema});
        question.push_back(text);
      }
    }
    question[2] = random_schema(*random_, "", references.empty() ? "" : references[0].name);
    if (round % 4 != 0) question[2] = damage_schema(*random_, question[2]);
    const Strictness strictness = question[1] == "new" ? Strictness::kNew : Strictness::kStored;
    const absl::StatusOr<SchemaPtr> ours = parse_avro(question[2], references, strictness);
    const Judge judge = std::bind_front(judge_text, ours, strictness);
    // Java refuses {"type": "Name"} since 1.12.2. We accept it, and print only the name.
    ask(question, [judge, accepted = ours.ok()](const Response& java) {
      return accepted && java.threw(R"("type" MUST be a primitive type)") ? "a name in an object"
                                                                          : judge(java);
    });
    if (!ours.ok()) continue;
    // Clients get our text, so Java must read that in any case.
    question[2] = (*ours)->text();
    if (!references.empty()) question[3] = references[0].schema->text();
    ask(question, judge);
  }
  auto counts = run();
  EXPECT_GT(counts["same text"], 8000);
  EXPECT_GT(counts["both refuse"], 3000);
}

std::string judge_breaks(const SchemaPtr& reader, const SchemaPtr& writer, const Response& java) {
  const std::vector<Break> breaks = reader->breaks_reading(*writer).value();
  std::set<std::string> ours;
  for (const Break& found : breaks) ours.insert(found.kind);
  const std::string difference = kDiffers + absl::StrJoin(ours, ",");
  if (java.threw("matches multiple fields") && ours.contains("AMBIGUOUS_FIELD_ALIAS")) {
    return "both find an ambiguous alias";
  }
  if (!java.ok) {
    return known_refusal(java, reader->text() + writer->text(), Strictness::kStored)
        .value_or(difference);
  }
  std::set<std::string> theirs = absl::StrSplit(java.words[0], ',', absl::SkipEmpty());
  if (ours.empty() || theirs.empty()) return ours == theirs ? "both compatible" : difference;
  if (ours == theirs) return "both incompatible";
  if (theirs.contains("MISMATCH_OR_MISSING")) {
    return "both incompatible; Java calls a missing enum field a TYPE_MISMATCH";
  }
  // We also list the breaks inside a union's branch, and a branch that leads back to a broken type.
  const bool in_branch =
      theirs.contains("MISSING_UNION_BRANCH") && std::ranges::includes(ours, theirs);
  theirs.insert("MISSING_UNION_BRANCH");
  return in_branch || ours == theirs ? "both incompatible; we list more" : difference;
}

TEST_F(AvroOracle, GivesTheSameVerdicts) {
  for (int round = 0; round < 6000; ++round) {
    const SchemaPtr before = must_parse(random_schema(*random_));
    const std::string text =
        round % 20 == 0 ? random_schema(*random_) : evolve_schema(*random_, before->text());
    const SchemaPtr after = parse_avro(text, {}, Strictness::kStored).value_or(nullptr);
    if (after == nullptr) continue;
    for (const auto& [reader, writer] : {std::pair(before, after), std::pair(after, before)}) {
      ask({"compare", reader->text(), writer->text()},
          std::bind_front(judge_breaks, reader, writer));
    }
  }
  auto counts = run();
  EXPECT_GT(counts["both compatible"], 3000);
  EXPECT_GT(counts["both incompatible"], 3000);
}

std::string judge_written(const SchemaPtr& schema, const Response& java) {
  if (!java.ok) return kDiffers + "Java cannot write";
  const std::string payload = hex_to_bytes(java.words[0]);
  const std::string json = outcome(schema->to_json(payload));
  const std::string back = outcome(schema->from_json(json, ""));
  // Java's generator ignores logical types, and only Avro's own encoding takes any date or time.
  const bool is_invalid_time = back.find("is outside the range of") != std::string::npos;
  if (!schema->validate(payload).ok() || (back != payload && !is_invalid_time) ||
      outcome(schema->to_json(hex_to_bytes(java.words[1]))) != json) {
    return kDiffers + json;
  }
  const absl::StatusOr<std::string> unwrapped =
      encode_avro(*schema, java.words[2], JsonDialect::kAvro);
  return outcome(unwrapped) == payload ? "same bytes" : kDiffers + unwrapped.status().ToString();
}

TEST_F(AvroOracle, ReadsAndRewritesJavasRecords) {
  for (int round = 0; round < 4000; ++round) {
    const SchemaPtr schema = must_parse(random_schema(*random_));
    ask({"write", schema->text(), std::to_string(round)}, std::bind_front(judge_written, schema));
  }
  EXPECT_GT(run()["same bytes"], 3900);
}

// Parsing merges the repeated keys of a damaged map, as Java does.
std::string merged_json(const Schema& schema, std::string_view payload) {
  return print_json(parse_json(schema.to_json(payload).value()).value());
}

std::string judge_read(const SchemaPtr& schema, const std::string& json, const Response& java) {
  if (!java.ok) return kDiffers + json;
  const absl::StatusOr<std::string> back = encode_avro(*schema, java.words[0], JsonDialect::kAvro);
  if (back.ok() && merged_json(*schema, *back) == json) return "same value";
  return kDiffers + json + " " + back.status().ToString();
}

TEST_F(AvroOracle, JavaReadsAllThatWeWriteOrAccept) {
  for (int round = 0; round < 6000; ++round) {
    const SchemaPtr schema = must_parse(random_schema(*random_));
    std::string payload = random_payload(*random_, root_of(*schema)).value();
    const bool is_damaged = round % 2 == 1 && !payload.empty();
    if (is_damaged) {
      payload[random_->below(payload.size())] = static_cast<char>(random_->next());
      if (!schema->validate(payload).ok()) continue;
    }
    const std::string json = merged_json(*schema, payload);
    if (!is_damaged) payload = schema->from_json(json, "").value();
    ask({"read", schema->text(), absl::BytesToHexString(payload)},
        std::bind_front(judge_read, schema, json));
  }
  EXPECT_GT(run()["same value"], 4000);
}

}  // namespace
}  // namespace barnabas::schema::avro
