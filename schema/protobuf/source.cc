#include "schema/protobuf/source.h"

#include <absl/strings/ascii.h>
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include "common/status.h"
#include "common/utf8.h"
#include "schema/limits.h"
#include "schema/protobuf/option_value.h"

namespace barnabas::schema::protobuf {
namespace {

using pb::io::Tokenizer;

// For nearly every token, the parser allocates a location that holds the path from the root. So a
// token weighs a fixed amount plus its depth. The limit admits about 300,000 tokens.
constexpr size_t kTokenWeight = 8;
constexpr size_t kMaxWeight = 3'000'000;
constexpr int kMaxNamesakes = 8;
constexpr size_t kMaxCauseBytes = 1500;

// libprotobuf counts lines and columns from 0.
absl::Status error_at(int line, int column, const std::string& cause,
                      absl::StatusCode code = absl::StatusCode::kInvalidArgument) {
  const std::string position =
      line < 0 ? "" : absl::StrCat(" at line ", line + 1, ", column ", column + 1);
  return absl::Status(code, absl::StrCat("invalid Protobuf schema", position, ": ",
                                         printable_utf8(cut_utf8(cause, kMaxCauseBytes))));
}

// Tokenizes a text and keeps the first error.
struct Tokens final : pb::io::ErrorCollector {
  explicit Tokens(std::string_view text)
      : stream(text.data(), static_cast<int>(text.size())), tokenizer(&stream, this) {}

  void AddError(int line, int column, const std::string& cause) override {
    if (status.ok()) status = error_at(line, column, cause);
  }

  absl::Status status;
  pb::io::ArrayInputStream stream;
  Tokenizer tokenizer;
};

// The parser's error recovery recurses without a bound, so the first error ends its input.
struct StopAtError final : pb::io::ErrorCollector {
  StopAtError(Tokens& tokens, int added_lines) : tokens(tokens), added_lines(added_lines) {}

  void AddError(int line, int column, const std::string& cause) override {
    tokens.AddError(line - added_lines, column, cause);
    while (tokens.tokenizer.Next()) {
    }
  }

  Tokens& tokens;
  const int added_lines;
};

// Refuses tokens that would make the parser recurse too deeply, or take too much time or memory.
class TokenLimits {
 public:
  explicit TokenLimits(Tokenizer& tokenizer)
      : token_(tokenizer.current()), previous_(tokenizer.previous()) {}

  // Checks the tokenizer's current token.
  absl::Status check() {
    const char symbol = token_.type == Tokenizer::TYPE_SYMBOL ? token_.text[0] : ' ';
    RETURN_IF_ERROR(check_nesting(symbol));
    RETURN_IF_ERROR(check_names(symbol));
    weight_ += (kTokenWeight + open_.size() + token_.text.size() / 16) * copies(symbol);
    if (weight_ <= kMaxWeight) return absl::OkStatus();
    return over_limit("too many tokens; split the schema into references");
  }

 private:
  struct Bracket {
    char closer;
    absl::flat_hash_map<std::string, int> optional_fields = {};
  };

  absl::Status over_limit(const std::string& cause) const {
    return error_at(token_.line, token_.column, cause, absl::StatusCode::kResourceExhausted);
  }

  absl::Status check_nesting(char symbol) {
    constexpr std::string_view kOpeners = "{[(", kClosers = "}])";
    if (const size_t kind = kOpeners.find(symbol); kind != std::string_view::npos) {
      open_.push_back({kClosers[kind]});
    } else if (kClosers.find(symbol) != std::string_view::npos) {
      if (open_.empty() || open_.back().closer != symbol) {
        return error_at(token_.line, token_.column, "unmatched " + excerpt(token_.text));
      }
      open_.pop_back();
    }
    if (open_.size() <= kMaxNesting) return absl::OkStatus();
    return over_limit(absl::StrCat("nested more than ", kMaxNesting, " levels deep"));
  }

  absl::Status check_names(char symbol) {
    // The parser copies the name of an extended message into each of its extensions.
    const bool is_word = token_.type == Tokenizer::TYPE_IDENTIFIER;
    if (symbol != '.' && !(is_word && is(previous_, "."))) name_size_ = 0;
    if (is_word || symbol == '.') name_size_ += token_.text.size();
    if (name_size_ > 2 * kMaxNameBytes) {
      return over_limit(absl::StrCat("a name is over ", kMaxNameBytes, " bytes"));
    }
    // It takes cubic time to name the hidden oneofs of optional fields that share a name.
    in_optional_field_ |= is(token_, "optional");
    if (symbol == '=' && std::exchange(in_optional_field_, false) && !open_.empty() &&
        ++open_.back().optional_fields[previous_.text] > kMaxNamesakes) {
      return error_at(previous_.line, previous_.column,
                      excerpt(previous_.text) + " is already defined");
    }
    return absl::OkStatus();
  }

  // The parser copies the options of `extensions 1, 5 to 7 [...]` for each range.
  size_t copies(char symbol) {
    if (ranges_ == 0) {
      ranges_ = is(token_, "extensions") ? 1 : 0;
      ranges_depth_ = open_.size();
      return 1;
    }
    const size_t depth = open_.size() - (symbol == '{' ? 1 : 0);
    if (depth > ranges_depth_) return ranges_;
    if (symbol == ',') ++ranges_;
    if (depth < ranges_depth_ || symbol == ';' || symbol == '{') ranges_ = 0;
    return 1;
  }

  static bool is(const Tokenizer::Token& token, std::string_view text) {
    return token.text == text;
  }

  const Tokenizer::Token& token_;
  const Tokenizer::Token& previous_;
  std::vector<Bracket> open_;
  size_t weight_ = 0;
  size_t name_size_ = 0;
  bool in_optional_field_ = false;
  size_t ranges_ = 0;  // so far, in an `extensions` statement
  size_t ranges_depth_ = 0;
};

// The parser logs some tokens that the tokenizer has refused, so it never gets them.
absl::Status check_tokens(std::string_view text) {
  if (text.size() > kMaxSchemaBytes) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the schema's text is longer than ", kMaxSchemaBytes, " bytes"));
  }
  Tokens tokens(text);
  TokenLimits limits(tokens.tokenizer);
  while (tokens.tokenizer.Next() && tokens.status.ok()) RETURN_IF_ERROR(limits.check());
  return tokens.status;
}

// The grammar of edition 2023 is that of proto3, except that reserved names have no quotes. Tokens
// keep their lines and, up to such a name, their columns.
absl::StatusOr<std::string> edition_as_proto3(std::string_view text) {
  std::vector<Tokenizer::Token> all;
  for (Tokens tokens(text); tokens.tokenizer.Next();) all.push_back(tokens.tokenizer.current());
  const auto text_at = [&](size_t i) {
    return i < all.size() ? std::string_view(all[i].text) : "";
  };
  if (text_at(1) != "=" || (text_at(2) != "\"2023\"" && text_at(2) != "'2023'")) {
    return error_at(all[0].line, all[0].column, "the only supported edition is \"2023\"");
  }
  all[0].text = "syntax";
  all[2].text = "'proto3'";
  std::string out;
  int line = 0, column = 0;
  bool is_reserving = false;
  for (size_t i = 0; i < all.size(); ++i) {
    const Tokenizer::Token& token = all[i];
    if (token.line > line) {
      out.append(token.line - line, '\n');
      line = token.line;
      column = 0;
    }
    if (is_reserving && token.type == Tokenizer::TYPE_STRING) {
      return error_at(token.line, token.column, "in an edition, a reserved name has no quotes");
    }
    const bool is_name = is_reserving && token.type == Tokenizer::TYPE_IDENTIFIER &&
                         (text_at(i - 1) == "reserved" || text_at(i - 1) == ",");
    const std::string spelling = is_name ? '"' + token.text + '"' : token.text;
    const bool was_apart = i > 0 && column > 0 && all[i - 1].end_column < token.column;
    const int gap = std::max(token.column - column, was_apart ? 1 : 0);
    out.append(gap, ' ') += spelling;
    column += gap + static_cast<int>(spelling.size());
    // A type may be named `reserved` too.
    if (token.text == "reserved" && !is_name && text_at(i - 1).find_first_of("{};") == 0) {
      is_reserving = text_at(i + 2) == "," || text_at(i + 2) == ";";
    }
    if (token.text == ";" || token.text == "}") is_reserving = false;
  }
  return out;
}

// As protoc does, for the key and the value.
void copy_map_features(pb::DescriptorProto& message) {
  absl::flat_hash_map<std::string_view, pb::DescriptorProto*> entries;
  for (pb::DescriptorProto& nested : *message.mutable_nested_type()) {
    copy_map_features(nested);
    if (nested.options().map_entry()) entries.emplace(nested.name(), &nested);
  }
  for (const FieldProto& field : message.field()) {
    const auto entry = entries.find(field.type_name());
    if (entry == entries.end()) continue;
    for (const pb::UninterpretedOption& option : field.options().uninterpreted_option()) {
      if (!is_feature(option)) continue;
      for (FieldProto& part : *entry->second->mutable_field()) {
        *part.mutable_options()->add_uninterpreted_option() = option;
      }
    }
    entries.erase(entry);
  }
}

}  // namespace

absl::Status Source::parse(std::string_view text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  RETURN_IF_ERROR(check_tokens(text));
  Tokens start(text);
  start.tokenizer.Next();
  const Tokenizer::Token& first = start.tokenizer.current();
  std::string rewritten;
  const bool has_edition = first.text == "edition";
  if (has_edition) {
    ASSIGN_OR_RETURN(rewritten, edition_as_proto3(text));
    text = rewritten;
  }
  // The parser logs a warning for a file without a syntax.
  if (!has_edition && first.text != "syntax") {
    rewritten = "syntax = \"proto2\";\n" + std::string(text);
    text = rewritten;
    added_lines_ = 1;
  }
  Tokens tokens(text);
  StopAtError errors(tokens, added_lines_);
  pb::compiler::Parser parser;
  parser.RecordErrorsTo(&errors);
  parser.RecordSourceLocationsTo(&locations_);
  parser.Parse(&tokens.tokenizer, &file);
  delete file.release_source_code_info();
  if (added_lines_ > 0) file.clear_syntax();
  if (has_edition && tokens.status.ok()) {
    file.set_syntax(kEditionsSyntax);
    for (pb::DescriptorProto& message : *file.mutable_message_type()) copy_map_features(message);
  }
  return tokens.status;
}

bool Source::decode(std::string_view text) {
  const bool is_base64 = std::ranges::all_of(text, [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("+/=\r\n").find(c) != std::string_view::npos;
  });
  if (!is_base64 || text.size() > kMaxSchemaBytes) return false;
  const QuietStrings quiet;
  std::string bytes;
  // A plain word can be valid base64 for a few unknown fields.
  return absl::Base64Unescape({text.data(), text.size()}, &bytes) &&
         file.ParsePartialFromString(bytes) &&
         (file.has_name() || file.has_syntax() || file.message_type_size() > 0 ||
          file.enum_type_size() > 0);
}

absl::Status Source::error(const pb::Message& element, const std::string& cause,
                           Part::ErrorLocation part) const {
  const pb::Message* origin = find_or_null(origins_, &element);
  if (origin == nullptr) origin = &element;
  int line = -1, column = 0;
  for (const Part::ErrorLocation tried : {part, Part::NAME, Part::NUMBER}) {
    if (locations_.Find(origin, tried, &line, &column)) break;
  }
  return error_at(line - added_lines_, column, cause);
}

absl::Status Source::import_error(const std::string& path, const std::string& cause) const {
  int line = -1, column = 0;
  locations_.FindImport(&file, path, &line, &column);
  return error_at(line - added_lines_, column, "the import " + excerpt(path) + " " + cause);
}

std::string excerpt(std::string_view text) {
  const std::string_view start = cut_utf8(text, 200);
  return absl::StrCat("\"", printable_utf8(start), start.size() < text.size() ? "...\"" : "\"");
}

}  // namespace barnabas::schema::protobuf
