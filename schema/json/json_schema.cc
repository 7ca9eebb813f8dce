#include "schema/json/json_schema.h"

#include <algorithm>

#include "common/status.h"
#include "schema/json/comparison.h"
#include "schema/json/compiler.h"
#include "schema/json/one_line.h"
#include "schema/json/validator.h"

namespace barnabas::schema {
namespace json {
namespace {

// A tree takes about fifty times its text, so a longer record is printed without one.
constexpr size_t kMaxPrintedTreeBytes = 256 << 10;
// About a second.
constexpr size_t kMaxValidationSteps = 16'000'000;

absl::StatusOr<JsonValue> parse_within(std::string_view text, size_t limit, const char* what,
                                       RepeatedKeys repeated = RepeatedKeys::kMerge) {
  if (text.size() <= limit) return parse_json(text, repeated);
  return absl::ResourceExhaustedError(
      absl::StrCat("the ", what, " has ", text.size(), " bytes, and the limit is ", limit));
}

absl::StatusOr<JsonValue> parse_record(std::string_view payload,
                                       RepeatedKeys repeated = RepeatedKeys::kMerge) {
  return parse_within(payload, kMaxRecordJsonBytes, "record", repeated);
}

class JsonSchema final : public CompiledSchema {
 public:
  absl::Status load(const JsonValue& root, const std::vector<Reference>& references,
                    Strictness strictness) {
    text_ = print_json(root);
    text_.shrink_to_fit();
    const JsonValue* title = root.find("title");
    if (title && title->is(JsonValue::Kind::kString)) title_ = title->text;
    return compile(root, references, strictness, graph_);
  }

  SchemaType type() const override { return SchemaType::kJson; }
  const Graph& graph() const override { return graph_; }
  const std::string& text() const override { return text_; }

  std::string normalized_text() const override {
    JsonValue root = parse_json(text_).value();
    sort_keys(root);
    return print_json(root);
  }

  absl::StatusOr<std::vector<Break>> breaks_reading(const Schema& writer) const override {
    if (writer.type() != type()) {
      return absl::InvalidArgumentError("the writer's schema is not a JSON Schema");
    }
    return Comparison().run(graph_, graph_of(writer));
  }

  std::string unenforceable_part() const override { return find_unenforceable(graph_); }

  absl::StatusOr<std::string> record_name(std::string_view) const override {
    if (title_.empty()) return absl::InvalidArgumentError("the schema has no \"title\"");
    return title_;
  }

  absl::Status validate(std::string_view payload) const override {
    ASSIGN_OR_RETURN(const JsonValue value, parse_record(payload));
    return check(value, payload.size());
  }

  absl::StatusOr<std::string> to_json(std::string_view payload) const override {
    if (payload.size() > kMaxPrintedTreeBytes && payload.size() <= kMaxRecordJsonBytes) {
      return on_one_line(payload);
    }
    ASSIGN_OR_RETURN(const JsonValue value, parse_record(payload));
    return print_json(value);
  }

  absl::StatusOr<std::string> from_json(std::string_view json, std::string_view) const override {
    ASSIGN_OR_RETURN(const JsonValue value, parse_record(json, RepeatedKeys::kRefuse));
    absl::Status status = check(value, json.size());
    if (!status.ok() && !absl::IsUnimplemented(status)) return status;
    return print_json(value);
  }

 private:
  absl::Status check(const JsonValue& value, size_t bytes) const {
    StepBudget budget(std::min(kRecordSteps + kRecordStepsPerByte * bytes, kMaxValidationSteps));
    return validate_value(*graph_.root, value, budget);
  }

  std::string text_;
  std::string title_;
  Graph graph_;
};

}  // namespace
}  // namespace json

absl::StatusOr<SchemaPtr> parse_json_schema(std::string_view text,
                                            const std::vector<Reference>& references,
                                            Strictness strictness) {
  ASSIGN_OR_RETURN(const JsonValue root, json::parse_within(text, kMaxSchemaBytes, "schema"));
  auto schema = std::make_shared<json::JsonSchema>();
  RETURN_IF_ERROR(schema->load(root, references, strictness));
  return SchemaPtr(std::move(schema));
}

}  // namespace barnabas::schema
