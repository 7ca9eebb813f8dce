#include "schema/protobuf/compatibility.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_cat.h>

#include <map>

#include "schema/limits.h"
#include "schema/protobuf/source.h"

namespace barnabas::schema::protobuf {
namespace {

// One type stands for all scalars that are encoded alike.
FieldType encoding_of(FieldType type) {
  switch (type) {
    case FieldProto::TYPE_INT64:
    case FieldProto::TYPE_UINT32:
    case FieldProto::TYPE_UINT64:
    case FieldProto::TYPE_BOOL:
    case FieldProto::TYPE_ENUM:
      return FieldProto::TYPE_INT32;
    case FieldProto::TYPE_SINT64:
      return FieldProto::TYPE_SINT32;
    case FieldProto::TYPE_BYTES:
      return FieldProto::TYPE_STRING;
    case FieldProto::TYPE_SFIXED32:
      return FieldProto::TYPE_FIXED32;
    case FieldProto::TYPE_SFIXED64:
      return FieldProto::TYPE_FIXED64;
    default:
      return type;
  }
}

const char* label_of(const Field& field) {
  return field.is_repeated ? "repeated" : field.is_required() ? "required" : "optional";
}

// A stored schema may use a number twice. Records then fill only one of those fields.
bool is_shadowed(const Message& message, const Field& field) {
  return message.find(field.number) != &field;
}

std::string field_text(const Field& field) {
  return absl::StrCat("field ", field.number, " (", excerpt(field.name), ")");
}

class Comparison {
 public:
  Comparison(const Types& reader, const Types& writer) : reader_(reader), writer_(writer) {}

  absl::StatusOr<std::vector<Break>> run() && {
    if (reader_.package != writer_.package) {
      add("PACKAGE_CHANGED", "",
          absl::StrCat("the reader's package is ", excerpt(reader_.package),
                       ", but the writer's is ", excerpt(writer_.package)));
    }
    match_by_name(reader_.top_level, writer_.top_level);
    // A queue instead of recursion, because a chain of fields can pass through every message.
    for (; !pending_.empty() && breaks_.size() < kMaxBreaks; pending_.pop_front()) {
      const Pair& pair = pending_.front();
      if (!budget_.take(1 + pair.reader->fields.size() + pair.writer->fields.size())) {
        return absl::ResourceExhaustedError(
            absl::StrCat("comparing the schemas takes more than ", kMaxComparisonSteps, " steps"));
      }
      const size_t before = breaks_.size();
      compare_fields(*pair.reader, *pair.writer);
      compare_oneofs(*pair.reader, *pair.writer);
      if (breaks_.size() > before && !pair.user.empty()) {
        add("FIELD_NAMED_TYPE_CHANGED", pair.user,
            "the reader's version of " + pair.reader->name + " cannot read the writer's");
      }
    }
    return std::move(breaks_);
  }

 private:
  struct Pair {
    const Message* reader;
    const Message* writer;
    std::string user;  // the path of the field that leads to an imported message
  };

  void add(const char* kind, std::string path, std::string explanation) {
    if (breaks_.size() == kMaxBreaks) return;
    breaks_.push_back({kind, std::move(path), std::move(explanation)});
  }

  void enqueue(const Message* reader, const Message* writer, const std::string& user) {
    if (reader == writer || !seen_.emplace(reader, writer).second) return;
    pending_.push_back({reader, writer, user});
  }

  void match_by_name(const std::vector<const Message*>& readers,
                     const std::vector<const Message*>& writers) {
    absl::flat_hash_map<std::string_view, const Message*> by_name;
    for (const Message* reader : readers) by_name.emplace(last_part(reader->name), reader);
    for (const Message* writer : writers) {
      if (writer->is_map_entry) continue;
      if (const Message* reader = find_or_null(by_name, last_part(writer->name))) {
        enqueue(reader, writer, "");
        match_by_name(reader->nested, writer->nested);
      } else {
        add("MESSAGE_REMOVED", writer->name,
            "the reader lacks the writer's message " + writer->name);
      }
    }
  }

  void compare_fields(const Message& reader, const Message& writer) {
    for (const Field& written : writer.fields) {
      if (!written.is_required() || reader.find(written.number) != nullptr) continue;
      add("REQUIRED_FIELD_REMOVED", qualify(writer.name, written.name),
          "the reader lacks the writer's required " + field_text(written));
    }
    for (const Field& read : reader.fields) {
      if (is_shadowed(reader, read)) continue;
      const std::string path = qualify(reader.name, read.name);
      const Field* written = writer.find(read.number);
      if (written != nullptr && !compare_types(read, *written, path)) continue;
      if (written != nullptr && read.is_number() && read.has_label && written->has_label &&
          std::string_view(label_of(read)) != label_of(*written)) {
        add("FIELD_NUMERIC_LABEL_CHANGED", path,
            absl::StrCat("the reader's ", field_text(read), " is ", label_of(read),
                         ", but the writer's is ", label_of(*written)));
      } else if (read.is_required() && (written == nullptr || !written->is_required())) {
        add("REQUIRED_FIELD_ADDED", path,
            "the reader requires " + field_text(read) + ", which the writer may omit");
      }
    }
  }

  bool compare_types(const Field& read, const Field& written, const std::string& path) {
    const char* kind = nullptr;
    if (read.is_map() != written.is_map()) {
      kind = "FIELD_KIND_CHANGED";
    } else if (!read.is_map()) {
      kind = type_break(read, written, path);
    } else {
      for (size_t i = 0; i < 2 && kind == nullptr; ++i) {
        kind = type_break(read.message->fields[i], written.message->fields[i], path);
      }
    }
    if (kind == nullptr) return true;
    add(kind, path,
        absl::StrCat("the reader reads ", field_text(read), " as ", type_text(read),
                     ", but the writer writes ", type_text(written)));
    return false;
  }

  // Null if the types match. The fields of two messages are compared later.
  const char* type_break(const Field& read, const Field& written, const std::string& path) {
    if (read.message == nullptr && written.message == nullptr) {
      const bool is_alike = encoding_of(read.type) == encoding_of(written.type);
      if (is_alike) compare_features(read, written, path);
      return is_alike ? nullptr : "FIELD_SCALAR_KIND_CHANGED";
    }
    if (read.type != written.type) return "FIELD_KIND_CHANGED";
    if (read.message->local_name() != written.message->local_name()) {
      return "FIELD_NAMED_TYPE_CHANGED";
    }
    enqueue(read.message, written.message, path);
    return nullptr;
  }

  // Presence and packing do not change what a reader can parse.
  void compare_features(const Field& read, const Field& written, const std::string& path) {
    if (read.type == FieldProto::TYPE_STRING && read.utf8 == Utf8::kVerified &&
        written.utf8 == Utf8::kAnyBytes) {
      add("FIELD_UTF8_VALIDATION_ADDED", path,
          "the reader needs UTF-8 in " + field_text(read) + ", but the writer allows any bytes");
    }
    // Confluent's rules allow the change from proto3 to proto2.
    if ((reader_.is_edition || writer_.is_edition) && read.enumeration != nullptr &&
        written.enumeration != nullptr && read.enumeration->is_closed &&
        !written.enumeration->is_closed) {
      add("ENUM_CLOSED", path,
          "the reader's enum " + read.enumeration->name +
              " is closed, but the writer can write any number");
    }
  }

  void compare_oneofs(const Message& reader, const Message& writer) {
    struct Origins {
      int plain = 0;  // fields that the writer has outside any oneof
      int exclusive = 0;
    };
    std::map<int, Origins> origins;
    absl::flat_hash_map<std::string_view, int> by_name;
    for (const Field& read : reader.fields) {
      if (read.oneof < 0 || is_shadowed(reader, read)) continue;
      by_name.emplace(reader.oneofs[read.oneof], read.oneof);
      if (const Field* written = writer.find(read.number)) {
        ++(written->oneof < 0 ? origins[read.oneof].plain : origins[read.oneof].exclusive);
      }
    }
    for (const auto& [oneof, from] : origins) {
      if (from.plain == 0 || from.plain + from.exclusive == 1) continue;
      add(from.plain > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
          qualify(reader.name, reader.oneofs[oneof]),
          "the reader keeps one field of the oneof " + excerpt(reader.oneofs[oneof]) +
              ", but the writer can set several of them");
    }
    for (const Field& written : writer.fields) {
      if (written.oneof < 0 || is_shadowed(writer, written)) continue;
      const std::string& name = writer.oneofs[written.oneof];
      const Field* read = reader.find(written.number);
      if (!by_name.contains(name) ||
          (read != nullptr && read->oneof >= 0 && reader.oneofs[read->oneof] == name)) {
        continue;
      }
      add("ONEOF_FIELD_REMOVED", qualify(writer.name, written.name),
          "the reader's oneof " + excerpt(name) + " lacks the writer's " + field_text(written));
    }
  }

  const Types& reader_;
  const Types& writer_;
  std::deque<Pair> pending_;
  absl::flat_hash_set<std::pair<const Message*, const Message*>> seen_;
  StepBudget budget_{kMaxComparisonSteps};
  std::vector<Break> breaks_;
};

}  // namespace

absl::StatusOr<std::vector<Break>> find_breaks(const Types& reader, const Types& writer) {
  return Comparison(reader, writer).run();
}

}  // namespace barnabas::schema::protobuf
