#include "schema/protobuf/printer.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <google/protobuf/io/tokenizer.h>

#include "common/utf8.h"
#include "schema/protobuf/option_value.h"
#include "schema/protobuf/rules.h"

namespace barnabas::schema::protobuf {
namespace {

using Messages = pb::RepeatedPtrField<pb::DescriptorProto>;

// A field, a oneof or an extend block.
struct Statement {
  std::string text;
  int position = -1;  // of the first message that it declares
};

// The messages of one file or message, and which of them a field declares.
struct NestedMessages {
  explicit NestedMessages(const Messages& all) : all(all), texts(all.size()) {
    for (int i = 0; i < all.size(); ++i) undeclared.emplace(all[i].name(), i);
  }

  // The message of a group or a map field, or null for other fields.
  const pb::DescriptorProto* declare(const FieldProto& field, Statement& statement) {
    const bool is_group = field.type() == FieldProto::TYPE_GROUP;
    const auto found = undeclared.find(is_group ? last_part(field.type_name())
                                                : std::string_view(field.type_name()));
    if (found == undeclared.end()) return nullptr;
    const int position = found->second;
    if (!is_group && (!all[position].options().map_entry() || field.has_extendee() ||
                      field.label() != FieldProto::LABEL_REPEATED ||
                      field.type_name() != map_entry_name(field.name()))) {
      return nullptr;
    }
    undeclared.erase(found);
    texts[position] = "";
    if (statement.position < 0) statement.position = position;
    has_group |= is_group;
    last_declared = std::max(last_declared, position);
    ++declared;
    return &all[position];
  }

  // Joins the statements that can stay in their section, and moves the others to `texts`. Call it
  // after the last declare().
  std::string place(std::vector<Statement>& statements) {
    const bool keeps_order = !has_group && last_declared < declared;
    std::string section;
    for (Statement& statement : statements) {
      (statement.position < 0 || keeps_order ? section : *texts[statement.position]) +=
          statement.text;
    }
    return section;
  }

  const Messages& all;
  std::vector<std::optional<std::string>> texts;  // set for a message that a field declares
  absl::flat_hash_map<std::string_view, int> undeclared;
  int declared = 0;
  int last_declared = -1;
  bool has_group = false;
};

// An empty line separates the sections.
std::string block(const std::string& head, std::initializer_list<std::string> sections) {
  std::string out = head + " {";
  for (const std::string& section : sections) {
    if (!section.empty()) absl::StrAppend(&out, "\n", indent(section));
  }
  return out + "}\n";
}

std::string range_text(int first, int last, int max) {
  if (first == last) return absl::StrCat(first);
  return absl::StrCat(first, " to ", last == max ? "max" : absl::StrCat(last));
}

// The end is excluded. The parser lets it wrap around.
std::string field_range_text(const auto& range) {
  return range_text(range.start(), static_cast<int>(static_cast<unsigned>(range.end()) - 1),
                    kMaxFieldNumber);
}

std::string written_type(const FieldProto& field) {
  return field.has_type_name() ? field.type_name() : scalar_name(field.type());
}

std::string default_text(const FieldProto& field) {
  std::string value = field.default_value();
  if (field.type() == FieldProto::TYPE_BYTES) absl::CUnescape(field.default_value(), &value);
  const bool is_text =
      field.type() == FieldProto::TYPE_STRING || field.type() == FieldProto::TYPE_BYTES;
  // For a named type, the parser keeps any token.
  return is_text ? quote(value) : readable_utf8(value);
}

class Printer {
 public:
  Printer(const Source& source, bool sorted) : source_(source), sorted_(sorted) {}

  absl::StatusOr<std::string> run() {
    const pb::FileDescriptorProto& file = source_.file;
    std::string out;
    if (file.has_syntax()) {
      out = source_.is_edition() ? "edition = \"2023\";\n"
                                 : "syntax = " + quote(file.syntax()) + ";\n";
    }
    if (!file.package().empty()) absl::StrAppend(&out, "package ", file.package(), ";\n");
    NestedMessages nested(file.message_type());
    std::vector<Statement> extends = extend_blocks(file.extension(), nested);
    const std::string extend_section = nested.place(extends);
    std::string services;
    for (const auto& proto : file.service()) services += service(proto);
    for (const std::string& section :
         {imports(), option_lines(file.options().uninterpreted_option()),
          types(nested, file.enum_type()), extend_section, services}) {
      if (!section.empty()) absl::StrAppend(&out, "\n", section);
    }
    if (!status_.ok()) return status_;
    return out;
  }

 private:
  std::string reserved_names(const pb::RepeatedPtrField<std::string>& names) const {
    std::string out;
    for (const std::string& name : names) {
      // A descriptor can hold any text. In quotes, it is refused when the result is parsed.
      const bool is_bare = source_.is_edition() && pb::io::Tokenizer::IsIdentifier(name);
      absl::StrAppend(&out, "reserved ", is_bare ? name : quote(name), ";\n");
    }
    return out;
  }

  std::string imports() const {
    const pb::FileDescriptorProto& file = source_.file;
    absl::flat_hash_map<int, int> kinds;
    for (const int index : file.public_dependency()) kinds[index] = 1;
    for (const int index : file.weak_dependency()) kinds[index] = 2;
    constexpr const char* kKeywords[] = {"import ", "import public ", "import weak "};
    std::vector<std::string> lines[3];
    for (int i = 0; i < file.dependency_size(); ++i) {
      lines[kinds[i]].push_back(kKeywords[kinds[i]] + quote(file.dependency(i)) + ";\n");
    }
    std::string out;
    for (std::vector<std::string>& kind : lines) {
      if (sorted_) std::ranges::sort(kind);
      out += absl::StrJoin(kind, "");
    }
    return out;
  }

  // "name = value" for each option, and then for each of `more`.
  using Assignments = std::vector<std::pair<std::string, std::string>>;
  std::vector<std::string> assignments(const Options& options, const Assignments& more = {}) {
    Assignments all;
    for (const pb::UninterpretedOption& option : options) {
      std::optional<JsonValue> value = option_value(option);
      if (!value) {
        if (!status_.ok()) continue;
        status_ =
            source_.error(option,
                          absl::StrCat("the value of option ", excerpt(option_name(option)),
                                       " is malformed, or over ", kMaxOptionDepth, " levels deep"),
                          Source::Part::OPTION_VALUE);
        continue;
      }
      if (sorted_) sort_keys(*value);
      all.emplace_back(option_name(option), print_option_value(*value));
    }
    all.insert(all.end(), more.begin(), more.end());
    if (sorted_) {
      std::ranges::stable_sort(all, {}, [](const auto& option) {
        return std::string_view(option.first).substr(option.first.starts_with('(') ? 1 : 0);
      });
    }
    std::vector<std::string> texts;
    for (const auto& [name, value] : all) texts.push_back(absl::StrCat(name, " = ", value));
    return texts;
  }

  std::string option_lines(const Options& options) {
    std::string out;
    for (const std::string& text : assignments(options)) out += "option " + text + ";\n";
    return out;
  }

  std::string option_list(const Options& options, const Assignments& more = {}) {
    const std::vector<std::string> texts = assignments(options, more);
    if (texts.size() <= 1) return texts.empty() ? "" : " [" + texts[0] + "]";
    return " [\n" + indent(absl::StrJoin(texts, ",\n")) + "]";
  }

  void add_field(const FieldProto& field, NestedMessages& nested, Statement& statement) {
    Assignments more;
    if (field.has_default_value()) more.emplace_back("default", default_text(field));
    if (field.has_json_name()) more.emplace_back("json_name", quote(field.json_name()));
    const std::string tail = absl::StrCat(
        " = ", field.number(), option_list(field.options().uninterpreted_option(), more));
    constexpr const char* kLabels[] = {"", "optional ", "required ", "repeated "};
    const char* label = kLabels[has_label(source_, field) ? field.label() : 0];
    const pb::DescriptorProto* declared = nested.declare(field, statement);
    if (declared == nullptr) {
      absl::StrAppend(&statement.text, label, written_type(field), " ", field.name(), tail, ";\n");
    } else if (field.type() == FieldProto::TYPE_GROUP) {
      statement.text += message(absl::StrCat(label, "group ", declared->name(), tail), *declared);
    } else {
      absl::StrAppend(&statement.text, "map<", written_type(declared->field(0)), ", ",
                      written_type(declared->field(1)), "> ", field.name(), tail, ";\n");
    }
  }

  std::vector<Statement> extend_blocks(const pb::RepeatedPtrField<FieldProto>& fields,
                                       NestedMessages& nested) {
    std::vector<Statement> blocks;
    std::vector<std::string> extendees;
    size_t open = SIZE_MAX;  // the last block without a group
    for (const FieldProto& field : fields) {
      const bool is_group = field.type() == FieldProto::TYPE_GROUP;
      if (is_group || open == SIZE_MAX || extendees[open] != field.extendee()) {
        if (!is_group) open = blocks.size();
        blocks.emplace_back();
        extendees.push_back(field.extendee());
      }
      add_field(field, nested, is_group ? blocks.back() : blocks[open]);
    }
    for (size_t i = 0; i < blocks.size(); ++i) {
      blocks[i].text = block("extend " + extendees[i], {blocks[i].text});
    }
    return blocks;
  }

  std::string message(const std::string& head, const pb::DescriptorProto& proto) {
    NestedMessages nested(proto.nested_type());
    std::vector<Statement> fields, oneofs;
    absl::flat_hash_map<int, size_t> places;  // of each oneof in `oneofs`
    for (const FieldProto& field : proto.field()) {
      if (!field.has_oneof_index() || field.proto3_optional()) {
        add_field(field, nested, fields.emplace_back());
        continue;
      }
      const auto [place, is_new] = places.emplace(field.oneof_index(), oneofs.size());
      add_field(field, nested, is_new ? oneofs.emplace_back() : oneofs[place->second]);
    }
    for (int i = 0; i < proto.oneof_decl_size(); ++i) {
      if (!places.contains(i)) continue;
      const pb::OneofDescriptorProto& oneof = proto.oneof_decl(i);
      std::string& text = oneofs[places[i]].text;
      text = block("oneof " + oneof.name(),
                   {option_lines(oneof.options().uninterpreted_option()), text});
    }
    std::vector<Statement> extends = extend_blocks(proto.extension(), nested);
    const std::string extend_section = nested.place(extends);
    std::string reserved, ranges;
    for (const auto& range : proto.reserved_range()) {
      absl::StrAppend(&reserved, "reserved ", field_range_text(range), ";\n");
    }
    for (const auto& range : proto.extension_range()) {
      absl::StrAppend(&ranges, "extensions ", field_range_text(range),
                      option_list(range.options().uninterpreted_option()), ";\n");
    }
    return block(head,
                 {reserved + reserved_names(proto.reserved_name()),
                  option_lines(proto.options().uninterpreted_option()), nested.place(fields),
                  nested.place(oneofs), ranges, types(nested, proto.enum_type()), extend_section});
  }

  std::string types(const NestedMessages& nested,
                    const pb::RepeatedPtrField<pb::EnumDescriptorProto>& enums) {
    std::string out;
    for (int i = 0; i < nested.all.size(); ++i) {
      const pb::DescriptorProto& proto = nested.all[i];
      out += nested.texts[i] ? *nested.texts[i] : message("message " + proto.name(), proto);
    }
    for (const pb::EnumDescriptorProto& proto : enums) {
      std::string body;
      for (const auto& range : proto.reserved_range()) {
        body += "reserved " + range_text(range.start(), range.end(), INT32_MAX) + ";\n";
      }
      body += reserved_names(proto.reserved_name());
      body += option_lines(proto.options().uninterpreted_option());
      for (const pb::EnumValueDescriptorProto& value : proto.value()) {
        absl::StrAppend(&body, value.name(), " = ", value.number(),
                        option_list(value.options().uninterpreted_option()), ";\n");
      }
      out += block("enum " + proto.name(), {body});
    }
    return out;
  }

  std::string service(const pb::ServiceDescriptorProto& proto) {
    std::string methods;
    for (const pb::MethodDescriptorProto& method : proto.method()) {
      absl::StrAppend(&methods, "rpc ", method.name(), " (",
                      method.client_streaming() ? "stream " : "", method.input_type(),
                      ") returns (", method.server_streaming() ? "stream " : "",
                      method.output_type(), ")");
      const std::string options = option_lines(method.options().uninterpreted_option());
      methods += options.empty() ? ";\n" : " {\n" + indent(options) + "};\n";
    }
    return block("service " + proto.name(),
                 {option_lines(proto.options().uninterpreted_option()), methods});
  }

  const Source& source_;
  const bool sorted_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<std::string> print(const Source& source, bool sorted) {
  return Printer(source, sorted).run();
}

}  // namespace barnabas::schema::protobuf
