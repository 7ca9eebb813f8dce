#include "cli/kafka_tools/framework/offsets_csv.h"

#include <absl/cleanup/cleanup.h>
#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <csv.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cli/framework/text_input.h"
#include "common/escape.h"
#include "common/topic_names.h"
#include "common/utf8.h"

namespace barnabas::cli::kafka_tools {
namespace {

constexpr std::string_view kCsvDelimiters = ",;\t|";
constexpr size_t kMaxQuotedValue = 80;  // bytes of a wrong value that an error shows

struct CsvField {
  std::string text;
  bool quoted = false;
};

struct CsvRow {
  int line = 0;
  std::vector<CsvField> fields;  // without empty ones at the end; never empty
};

// Positions of the columns in a row.
struct CsvColumns {
  std::optional<size_t> group;
  size_t topic = 0;
  size_t partition = 1;
  size_t offset = 2;
};

Problem line_error(int line, const std::string& cause) {
  return input_error(absl::StrCat("line ", line, ": ", cause));
}

std::string quoted_value(const std::string& text) {
  return "'" + escape_text(text.substr(0, kMaxQuotedValue)) + "'";
}

// Apostrophes are skipped so that "=a" and "'=a" stay different after one is added.
bool looks_like_formula(std::string_view name) {
  const size_t at = name.find_first_not_of("' \n");
  return at != std::string_view::npos &&
         std::string_view("=+-@").find(name[at]) != std::string_view::npos;
}

std::string name_in(const CsvField& field) {
  const bool guarded = field.text.starts_with('\'') && looks_like_formula(field.text);
  return unescape_bytes(std::string_view(field.text).substr(guarded ? 1 : 0));
}

// Removes spaces and no-break spaces from both ends.
std::string_view trim_blanks(std::string_view text) {
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : {" ", "\t", "\xc2\xa0"}) {
      while (text.starts_with(blank)) text.remove_prefix(blank.size());
      while (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

int is_byte_of_blank(unsigned char byte) {
  return std::string_view(" \t\xc2\xa0").contains(static_cast<char>(byte)) ? 1 : 0;
}

// libcsv is fed single bytes, because it reports lines and quoting only between its calls.
Result<std::vector<CsvRow>> split_csv(std::string_view text, char delimiter) {
  struct Reader {
    csv_parser parser{};
    CsvRow row;
    std::vector<CsvRow> rows;
    bool is_in_row = false;
  } reader;
  const auto end_field = [](void* bytes, size_t size, void* state) {
    Reader& self = *static_cast<Reader*>(state);
    const std::string_view field(static_cast<const char*>(bytes), size);
    const bool quoted = self.parser.quoted != 0;
    self.row.fields.push_back({std::string(quoted ? field : trim_blanks(field)), quoted});
  };
  const auto end_row = [](int /*terminator*/, void* state) {
    Reader& self = *static_cast<Reader*>(state);
    std::vector<CsvField>& fields = self.row.fields;
    while (!fields.empty() && fields.back().text.empty()) fields.pop_back();
    if (!fields.empty()) self.rows.push_back(std::move(self.row));
    self.is_in_row = false;
  };
  csv_init(&reader.parser, 0);
  const absl::Cleanup free = [&] { csv_free(&reader.parser); };
  csv_set_delim(&reader.parser, delimiter);
  csv_set_blk_size(&reader.parser, text.size() + 2);  // it would grow a long field in small steps
  int line = 1;
  for (const char byte : std::string(text) + '\n') {
    if (!std::exchange(reader.is_in_row, true)) reader.row = {line, {}};
    // An unquoted title may hold a quote, and a no-break space may follow a closing one.
    const bool quoted = reader.parser.quoted != 0;
    csv_set_opts(&reader.parser, CSV_REPALL_NL | (quoted ? CSV_STRICT : 0));
    csv_set_space_func(&reader.parser, quoted ? is_byte_of_blank : nullptr);
    if (csv_parse(&reader.parser, &byte, 1, end_field, end_row, &reader) != 1) break;
    if (byte == '\n') ++line;
  }
  if (reader.is_in_row)
    return line_error(reader.row.line, "a quoted field does not end with a quote");
  return std::move(reader.rows);
}

std::optional<CsvColumns> header_columns(const CsvRow& row) {
  const auto find = [&](std::initializer_list<const char*> titles) -> std::optional<size_t> {
    for (size_t i = 0; i < row.fields.size(); ++i) {
      const std::string title = absl::StrReplaceAll(absl::AsciiStrToLower(row.fields[i].text),
                                                    {{" ", ""}, {"-", ""}, {"_", ""}, {"#", ""}});
      if (std::find(titles.begin(), titles.end(), title) != titles.end()) return i;
    }
    return std::nullopt;
  };
  const auto partition = find({"partition"});
  if (!partition.has_value()) return std::nullopt;
  const auto topic = find({"topic"});
  const auto offset = find({"offset", "newoffset"});
  if (!topic.has_value() || !offset.has_value()) return std::nullopt;
  const auto group = find({"group", "groupid", "consumergroup"});
  return CsvColumns{group, *topic, *partition, *offset};
}

// An unknown column may hold the group. Ignoring it would reset one group to another's offsets.
Result<void> check_header(const CsvRow& row, const CsvColumns& columns) {
  for (size_t i = 0; i < row.fields.size() && !columns.group.has_value(); ++i) {
    const std::string& title = row.fields[i].text;
    if (title.empty() || i == columns.topic || i == columns.partition || i == columns.offset)
      continue;
    return line_error(
        row.line, absl::StrCat("the column ", quoted_value(title),
                               " is unknown; remove it, or name it 'group' if it holds the group"));
  }
  return {};
}

// For a file without a header. Empty columns on the left are skipped.
Result<CsvColumns> positional_columns(const CsvRow& row) {
  size_t first = 0;
  while (row.fields[first].text.empty() && !row.fields[first].quoted) ++first;
  const size_t count = row.fields.size() - first;
  if (count == 3) return CsvColumns{std::nullopt, first, first + 1, first + 2};
  if (count == 4 && parse_whole_number(row.fields[first + 1].text).has_value() &&
      !parse_whole_number(row.fields.back().text).has_value()) {
    return line_error(row.line,
                      absl::StrCat("remove the extra field ", quoted_value(row.fields.back().text),
                                   " after topic,partition,offset"));
  }
  if (count == 4) return CsvColumns{first, first + 1, first + 2, first + 3};
  return line_error(row.line,
                    absl::StrCat("expected topic,partition,offset or group,topic,partition,offset, "
                                 "but found ",
                                 count, count == 1 ? " field" : " fields", ", starting with ",
                                 quoted_value(row.fields[first].text)));
}

Result<void> add_row(const CsvRow& row, const CsvColumns& columns, ResetPlan& plan) {
  const auto field = [&](size_t at) {
    return at < row.fields.size() ? row.fields[at] : CsvField{};
  };
  const auto wrong = [&](const char* column, size_t at, const char* expected) {
    return line_error(row.line, absl::StrCat("the ", column, " ", quoted_value(field(at).text),
                                             " is not ", expected));
  };
  if (absl::EqualsIgnoreCase(field(columns.partition).text, "partition")) {
    return line_error(row.line, "the header needs the columns topic, partition and offset");
  }
  const auto partition = parse_whole_number(field(columns.partition).text);
  if (!partition.has_value() || *partition < 0 || *partition > INT32_MAX) {
    return wrong("partition", columns.partition, "a number from 0 to 2147483647");
  }
  const auto offset = parse_whole_number(field(columns.offset).text);
  if (!offset.has_value()) {
    return wrong("offset", columns.offset, "a whole number; write digits only, such as 1200");
  }
  const std::string topic(trim_blanks(name_in(field(columns.topic))));
  if (topic.empty()) return line_error(row.line, "the topic is missing");
  if (!is_topic_name(topic)) return wrong("topic", columns.topic, kTopicNameRule);
  std::optional<std::string> group;
  if (columns.group.has_value()) {
    // decode_text() takes a '#' in a group's name for the start of a comment.
    if (!is_utf8(field(*columns.group).text))
      return line_error(row.line, "not UTF-8; save it as UTF-8");
    group = name_in(field(*columns.group));
  }
  const auto [entry, is_new] =
      plan.rows[group].insert({{topic, static_cast<int32_t>(*partition)}, *offset});
  if (is_new || entry->second == *offset) return {};
  return line_error(row.line, absl::StrCat("an earlier line sets ", topic, "-", *partition, " to ",
                                           entry->second, ", not ", *offset));
}

// A comment, Excel's "sep=;", or the warning that Kafka's tool prints into its export.
bool is_remark(const CsvRow& row) {
  const CsvField& first = row.fields.front();
  return !first.quoted && (first.text.starts_with('#') || first.text.starts_with("sep=") ||
                           first.text.starts_with("Warn: "));
}

// Whether the row ends in two numbers, as data does and a title does not.
bool ends_in_numbers(const CsvRow& row) {
  return row.fields.size() >= 3 &&
         std::all_of(row.fields.end() - 2, row.fields.end(), [](const CsvField& field) {
           return parse_whole_number(field.text).has_value();
         });
}

Result<ResetPlan> parse_with(std::string_view text, char delimiter) {
  TRY_ASSIGN(const auto rows, split_csv(text, delimiter));
  // Lines above a header are titles.
  auto row = std::find_if(rows.begin(), rows.end(), [](const CsvRow& each) {
    return ends_in_numbers(each) || header_columns(each).has_value();
  });
  if (row == rows.end() || ends_in_numbers(*row)) row = rows.begin();
  ResetPlan plan;
  std::optional<CsvColumns> header;
  int numeric_topic_line = 0;
  for (; row != rows.end(); ++row) {
    if (const auto columns = header_columns(*row)) {
      TRY(check_header(*row, *columns));
      header = columns;
      continue;
    }
    if (is_remark(*row) && !ends_in_numbers(*row)) continue;
    const auto columns =
        header.has_value() ? Result<CsvColumns>(*header) : positional_columns(*row);
    if (!columns) return columns.error();
    // "#orders,0,5" is a comment; "#group,orders,0,5" has a valid group id.
    if (is_remark(*row) && columns->group != 0) continue;
    TRY(add_row(*row, *columns, plan));
    if (!header.has_value() && columns->group.has_value() &&
        parse_whole_number(row->fields[columns->topic].text).has_value()) {
      numeric_topic_line = row->line;
    }
  }
  // "orders,0,1,200" among rows of three fields is not group "orders" and topic "0".
  if (numeric_topic_line != 0 && plan.rows.contains(std::nullopt)) {
    return line_error(numeric_topic_line,
                      "found 4 fields where other lines have 3; write the offset without a comma");
  }
  return plan;
}

}  // namespace

Offsets ResetPlan::offsets_of(const std::string& group) const {
  Offsets out;
  for (const auto& key : {std::optional(group), std::optional<std::string>()}) {
    if (const auto found = rows.find(key); found != rows.end()) {
      out.insert(found->second.begin(), found->second.end());
    }
  }
  return out;
}

std::string csv_name(std::string_view name) {
  std::string field = escape_reversibly(name, "\n");
  if (looks_like_formula(field)) field.insert(0, 1, '\'');
  if (!field.empty() && field.find_first_of(",;|\"#\n \xa0") == std::string::npos) return field;
  return "\"" + absl::StrReplaceAll(field, {{"\"", "\"\""}}) + "\"";
}

Result<ResetPlan> parse_reset_plan(std::string_view text) {
  std::string delimiters(kCsvDelimiters);
  std::stable_sort(delimiters.begin(), delimiters.end(), [&](char a, char b) {
    return std::count(text.begin(), text.end(), a) > std::count(text.begin(), text.end(), b);
  });
  // The most frequent delimiter is the likeliest, so its error is the one to report.
  auto likeliest = parse_with(text, delimiters[0]);
  if (likeliest.has_value() && !likeliest->rows.empty()) return likeliest;
  for (const char delimiter : delimiters.substr(1)) {
    if (auto plan = parse_with(text, delimiter); plan.has_value() && !plan->rows.empty())
      return plan;
  }
  return likeliest;
}

Result<ResetPlan> read_reset_plan(const std::string& file) {
  TRY_ASSIGN(const auto text, as_result(read_text_file(file, kHashComments)));
  auto plan = parse_reset_plan(text);
  if (plan) return plan;
  return input_error(absl::StrCat(file, ", ", message_of(plan.error())));
}

std::optional<int64_t> parse_whole_number(std::string_view text) {
  text = trim_blanks(text);
  if (text.ends_with(".0") || text.ends_with(".00")) text = text.substr(0, text.rfind('.'));
  int64_t number = 0;
  if (!absl::SimpleAtoi(absl::string_view(text.data(), text.size()), &number)) return std::nullopt;
  return number;
}

}  // namespace barnabas::cli::kafka_tools
