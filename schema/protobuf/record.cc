#include "schema/protobuf/record.h"

#include <absl/container/inlined_vector.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include "common/status.h"
#include "common/utf8.h"
#include "common/varint.h"
#include "schema/limits.h"
#include "schema/protobuf/source.h"
#include "schema/protobuf/wire.h"

namespace barnabas::schema::protobuf {
namespace {

std::string path_text(const Path& path) {
  std::string text = qualify(path.parent == nullptr ? "" : path_text(*path.parent), path.name);
  int64_t index = path.index;
  if (path.repeated_number != 0) {
    index = 0;
    Item item;
    for (std::string_view in = path.preceding; read_item(in, item, 0) == WireError::kNone;) {
      index += item.number == path.repeated_number;
    }
  }
  if (path.key != nullptr) absl::StrAppend(&text, "[", excerpt(*path.key), "]");
  if (index >= 0) absl::StrAppend(&text, "[", index, "]");
  return text;
}

absl::Status too_deep(const Path& path) {
  return path.error(absl::StrCat("nested more than ", kMaxDepth, " levels deep"),
                    absl::StatusCode::kResourceExhausted);
}

// Null if an index is out of range or selects a map's entry.
const Message* select_message(const Types& types, std::span<const int64_t> indexes,
                              bool counts_entries) {
  const Message* selected = nullptr;
  for (int64_t index : indexes) {
    const std::vector<const Message*>& choices =
        selected == nullptr ? types.top_level : selected->nested;
    if (!counts_entries) {
      const auto is_chosen = [&](const Message* choice) {
        return !choice->is_map_entry && index-- == 0;
      };
      index = std::ranges::find_if(choices, is_chosen) - choices.begin();
    }
    if (index >= std::ssize(choices) || choices[index]->is_map_entry) return nullptr;
    selected = choices[index];
  }
  return selected;
}

bool find_indexes(const std::vector<const Message*>& choices, const Message* wanted,
                  std::vector<int32_t>& reversed) {
  for (size_t i = 0; i < choices.size(); ++i) {
    if (choices[i] != wanted && !find_indexes(choices[i]->nested, wanted, reversed)) continue;
    reversed.push_back(static_cast<int32_t>(i));
    return true;
  }
  return false;
}

class Validator {
 public:
  Validator(const Types& types, size_t bytes)
      : types_(types), budget_(StepBudget::for_record(bytes)) {}

  absl::Status run(const Message& type, std::string_view bytes, const Path& path) {
    RETURN_IF_ERROR(message(type, bytes, path));
    return unchecked_;
  }

 private:
  absl::Status message(const Message& type, const std::string_view bytes, const Path& path) {
    RETURN_IF_ERROR(path.check_entering(type));
    absl::InlinedVector<bool, 32> has_required(type.required_count);
    for (std::string_view in = bytes; !in.empty();) {
      const std::string_view preceding = bytes.substr(0, bytes.size() - in.size());
      Item item;
      const WireError error = read_item(in, item, path.depth);
      const Field* field = types_.find_field(type, item.number);
      if (field == nullptr) {
        if (error == WireError::kNone) continue;
        return wire_error(error, path);
      }
      Path inner(path, *field);
      if (field->is_repeated && !field->is_number()) {
        inner.preceding = preceding;
        inner.repeated_number = item.number;
      }
      if (error != WireError::kNone) return wire_error(error, inner);
      RETURN_IF_ERROR(value(*field, item, inner));
      if (field->is_required() && !field->is_outside_enum(item.bits))
        has_required[field->required_index] = true;
    }
    if (std::ranges::find(has_required, false) == has_required.end()) return absl::OkStatus();
    const auto missing = std::ranges::find_if(type.fields, [&](const Field& field) {
      return field.is_required() && !has_required[field.required_index];
    });
    return Path(path, *missing).error("the required field is missing");
  }

  absl::Status value(const Field& field, const Item& item, const Path& path) {
    const WireType expected = wire_type_of(field.type);
    if (field.message != nullptr && field.message->file == nullptr) {
      // It may be an enum, so even the wire type is open.
      if (unchecked_.ok()) unchecked_ = path.check_entering(*field.message);
    } else if (is_packed_list(field, item)) {
      uint64_t bits = 0;
      for (std::string_view in = item.bytes; !in.empty();) {
        if (!read_number(in, expected, bits)) return wire_error(WireError::kCutOff, path);
      }
    } else if (item.wire_type != expected) {
      return path.error(absl::StrCat("has wire type ", static_cast<int>(item.wire_type), ", but ",
                                     type_text(field), " needs ", static_cast<int>(expected)));
    } else if (field.message != nullptr) {
      // Finding the end of a group reads it once more for each group around it.
      if (expected == WireType::kGroup && !budget_.take(item.bytes.size())) {
        return path.error("too many nested groups", absl::StatusCode::kResourceExhausted);
      }
      return message(*field.message, item.bytes, path);
    } else if (field.type == FieldProto::TYPE_STRING && field.utf8 != Utf8::kAnyBytes &&
               !is_utf8(item.bytes)) {
      return path.error("the string is not UTF-8");
    }
    return absl::OkStatus();
  }

  static absl::Status wire_error(WireError error, const Path& path) {
    if (error == WireError::kTooDeep) return too_deep(path);
    if (error == WireError::kBadTag) return path.error("invalid field number or wire type");
    if (error == WireError::kUnmatchedGroup) return path.error("a group's end has no start");
    return path.error("a value is cut off, or a varint is too long");
  }

  const Types& types_;
  StepBudget budget_;
  absl::Status unchecked_;
};

}  // namespace

absl::Status Path::error(const std::string& cause, absl::StatusCode code) const {
  constexpr size_t kEndBytes = 200;
  std::string text = path_text(*this);
  if (text.size() > 3 * kEndBytes) text.replace(kEndBytes, text.size() - 2 * kEndBytes, " ... ");
  return absl::Status(code, absl::StrCat(readable_utf8(text), ": ", cause));
}

absl::Status Path::check_entering(const Message& message) const {
  if (depth >= kMaxDepth) return too_deep(*this);
  if (message.file != nullptr) return absl::OkStatus();
  return error("the schema does not define the type " + excerpt(message.name),
               absl::StatusCode::kUnimplemented);
}

absl::StatusOr<const Message*> read_indexes(const Types& types, std::string_view& payload) {
  uint64_t bits = 0;
  bool is_valid = read_number(payload, WireType::kVarint, bits) && unzigzag(bits) >= 0 &&
                  unzigzag(bits) <= kMaxDepth;
  absl::InlinedVector<int64_t, 8> indexes(is_valid ? unzigzag(bits) : 0);
  for (int64_t& index : indexes) {
    is_valid = is_valid && read_number(payload, WireType::kVarint, bits) && unzigzag(bits) >= 0;
    index = unzigzag(bits);
  }
  if (!is_valid) return absl::InvalidArgumentError("the message indexes are missing or malformed");
  // An empty list stands for the first message.
  if (indexes.empty()) indexes.push_back(0);
  // Most serializers count the entries of maps. Java's does not if the schema says map<key, value>.
  for (const bool counts_entries : {true, false}) {
    if (const Message* message = select_message(types, indexes, counts_entries)) return message;
  }
  return absl::InvalidArgumentError(absl::StrCat("the schema has no message at the indexes [",
                                                 absl::StrJoin(indexes, ", "), "]"));
}

absl::StatusOr<const Message*> write_indexes(const Types& types, std::string_view name,
                                             std::string& out) {
  const Message* message =
      find_or_null(types.messages_by_name, name.substr(name.starts_with('.') ? 1 : 0));
  if (message == nullptr) {
    message = find_or_null(types.messages_by_name, qualify(types.package, name));
  }
  if (name.empty() && !types.top_level.empty()) message = types.top_level[0];
  if (message == nullptr || message->is_map_entry) {
    return absl::InvalidArgumentError("the schema has no message" +
                                      (name.empty() ? "" : " " + excerpt(name)));
  }
  std::vector<int32_t> reversed;
  if (message != types.top_level[0]) find_indexes(types.top_level, message, reversed);
  reversed.push_back(static_cast<int32_t>(reversed.size()));
  for (; !reversed.empty(); reversed.pop_back()) put_varint(out, zigzag(reversed.back()));
  return message;
}

absl::Status validate_message(const Types& types, const Message& message, std::string_view bytes,
                              const Path& path) {
  return Validator(types, bytes.size()).run(message, bytes, path);
}

}  // namespace barnabas::schema::protobuf
