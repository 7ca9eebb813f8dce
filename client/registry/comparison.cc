#include "client/registry/comparison.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include "schema/formats/formats.h"
#include "schema/json_value.h"

namespace barnabas::client {
namespace {

// A shorter value stays on one line, so that a field of a record is one line of a diff.
constexpr size_t kMaxInlineJsonBytes = 72;
constexpr size_t kMaxIndentLevels = 16;

void append_readable(const schema::JsonValue& value, size_t depth, bool is_inline,
                     std::string& out) {
  const size_t count = value.items.size() + value.members.size();
  if (count == 0) return schema::append_json(out, value);
  const bool is_object = value.is(schema::JsonValue::Kind::kObject);
  const bool lists_objects = !is_object && !value.items[0].members.empty();
  is_inline = is_inline || (depth > 0 && !lists_objects &&
                            schema::print_json(value).size() <= kMaxInlineJsonBytes);
  const auto new_line = [&](size_t level) {
    if (!is_inline) out.append("\n").append(2 * std::min(level, kMaxIndentLevels), ' ');
  };
  out += is_object ? '{' : '[';
  for (size_t i = 0; i < count; ++i) {
    if (i > 0) out += is_inline ? ", " : ",";
    new_line(depth + 1);
    if (is_object) {
      schema::append_json_string(out, value.members[i].key);
      out += ": ";
    }
    append_readable(is_object ? value.members[i].value : value.items[i], depth + 1, is_inline, out);
  }
  new_line(depth);
  out += is_object ? '}' : ']';
}

std::string readable_json(const std::string& text) {
  const auto value = schema::parse_json(text);
  if (!value.ok()) return text;
  std::string out;
  append_readable(*value, 0, false, out);
  return out;
}

std::string compared_text(const SchemaVersion& version) {
  std::string text = readable_text(version);
  for (const auto& [name, subject, number] : version.references) {
    absl::StrAppend(&text, "reference ", name, "=", subject, ":", number, "\n");
  }
  if (!version.metadata.is_null()) {
    absl::StrAppend(&text, "metadata ", readable_json(json_text(version.metadata)), "\n");
  }
  if (!version.rule_set.is_null()) {
    absl::StrAppend(&text, "rules ", readable_json(json_text(version.rule_set)), "\n");
  }
  return text;
}

std::vector<schema::Break> breaks_between(const schema::Schema& reader,
                                          const schema::Schema& writer) {
  if (reader.type() != writer.type()) {
    return {{"SCHEMA_TYPE_CHANGED", "",
             absl::StrCat("the reader is ", schema::type_name(reader.type()),
                          ", but the writer is ", schema::type_name(writer.type()))}};
  }
  auto breaks = reader.breaks_reading(writer);
  if (breaks.ok()) return *std::move(breaks);
  return {{"NOT_COMPARED", "", std::string(breaks.status().message())}};
}

// Each registry words its messages differently, so the breaks are found again here. Like a
// registry, this stops at the newest of `numbers` that has any.
Result<std::vector<SchemaBreak>> explain_breaks(RegistryClient& registry,
                                                const SchemaVersion& candidate,
                                                std::vector<int32_t> numbers,
                                                const ScopeSettings& settings) {
  const std::string level = settings.level();
  const FetchVersion fetch = versions_of(registry);
  auto strictness =
      settings.validates_new_schemas() ? schema::Strictness::kNew : schema::Strictness::kStored;
  if (strictness == schema::Strictness::kNew && !numbers.empty()) {
    const auto latest = fetch(candidate.subject, numbers.back());
    if (latest) strictness = strictness_after(latest.value(), fetch);
  }
  TRY_ASSIGN(const auto newer, load_named(candidate, fetch, strictness));
  std::vector<SchemaBreak> breaks;
  for (; !numbers.empty() && breaks.empty(); numbers.pop_back()) {
    const auto stored = fetch(candidate.subject, numbers.back());
    const auto older = stored.has_value() ? load_named(stored.value(), fetch) : stored.error();
    if (!older) break;  // the registry's own messages remain
    breaks = find_breaks(older.value(), newer, level);
    if (!level.ends_with("_TRANSITIVE")) break;
  }
  return breaks;
}

}  // namespace

std::string readable_text(const SchemaVersion& version) {
  std::string text =
      version.type == schema::SchemaType::kProtobuf ? version.text : readable_json(version.text);
  if (!text.ends_with('\n')) text += '\n';
  return text;
}

std::string SchemaBreak::heading() const {
  return absl::StrCat(reader, " cannot read all records written with ", writer);
}

std::vector<SchemaBreak> find_breaks(const NamedSchema& older, const NamedSchema& newer,
                                     const std::string& level) {
  std::vector<SchemaBreak> out;
  for (const bool backward : {true, false}) {
    if (!level.starts_with("FULL") && !level.starts_with(backward ? "BACKWARD" : "FORWARD"))
      continue;
    const NamedSchema& reader = backward ? newer : older;
    const NamedSchema& writer = backward ? older : newer;
    for (schema::Break& detail : breaks_between(*reader.parsed, *writer.parsed)) {
      absl::StrReplaceAll({{"the reader", reader.name},
                           {"The reader", reader.name},
                           {"the writer", writer.name},
                           {"The writer", writer.name}},
                          &detail.explanation);
      out.push_back({backward, reader.name, writer.name, std::move(detail)});
    }
  }
  return out;
}

Json breaks_json(const std::vector<SchemaBreak>& breaks) {
  Json list = Json::array();
  for (const SchemaBreak& one : breaks) {
    list.push_back({{"direction", one.is_backward ? "backward" : "forward"},
                    {"reader", one.reader},
                    {"writer", one.writer},
                    {"kind", one.detail.kind},
                    {"path", one.detail.path},
                    {"explanation", one.detail.explanation}});
  }
  return list;
}

schema::Strictness strictness_after(const SchemaVersion& older, const FetchVersion& fetch) {
  using enum schema::Strictness;
  return load_schema(older, fetch, kNew).has_value() ? kNew : kStored;
}

Result<NamedSchema> load_named(const SchemaVersion& version, const FetchVersion& fetch,
                               schema::Strictness strictness) {
  const bool is_stored = version.version > 0;
  TRY_ASSIGN(const auto loaded,
             load_schema(version, fetch, is_stored ? schema::Strictness::kStored : strictness));
  return NamedSchema{is_stored ? absl::StrCat("version ", version.version) : "the new schema",
                     loaded.parsed};
}

Result<SchemaChanges> compare_versions(SchemaVersion older, SchemaVersion newer,
                                       const FetchVersion& fetch) {
  TRY_ASSIGN(const auto before, load_named(older, fetch));
  TRY_ASSIGN(const auto after, newer.version > 0
                                   ? load_named(newer, fetch)
                                   : load_named(newer, fetch, strictness_after(older, fetch)));
  // Printed alike, the two differ in no comment or spelling that a registry would drop.
  older.text = before.parsed->text();
  newer.text = after.parsed->text();
  return SchemaChanges{diff_lines(compared_text(older), compared_text(newer)),
                       find_breaks(before, after, "FULL")};
}

Json changes_json(const SchemaChanges& changes) {
  Json lines = Json::array();
  for (const auto& [mark, text] : changes.lines) lines.push_back(mark + text);
  return {{"lines", std::move(lines)}, {"breaks", breaks_json(changes.breaks)}};
}

Result<CheckOutcome> check_candidate(RegistryClient& registry, const SchemaVersion& candidate,
                                     std::optional<int32_t> version, bool normalize) {
  TRY_ASSIGN(const auto settings, get_settings(registry, candidate.subject, Inherited::kYes));
  CheckOutcome outcome{settings.level()};

  auto numbers = list_version_numbers(registry, candidate.subject, Deleted::kHide);
  const bool names_number = version.value_or(kLatestVersion) != kLatestVersion;
  if (!numbers) {
    if (names_number || numbers.error().exit != ExitCode::kNotFound) return numbers.error();
    outcome.is_first = true;
    numbers = std::vector<int32_t>();
  } else {
    TRY_ASSIGN(outcome.verdict, test_compatibility(registry, candidate, version, normalize));
    if (outcome.verdict.is_compatible) return outcome;
    if (version.has_value()) numbers = std::vector{*version};
  }
  TRY_ASSIGN(outcome.breaks, explain_breaks(registry, candidate, numbers.value(), settings));
  return outcome;
}

}  // namespace barnabas::client
