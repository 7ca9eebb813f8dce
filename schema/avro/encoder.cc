#include "schema/avro/encoder.h"

#include <absl/strings/str_format.h>

#include <charconv>
#include <cmath>
#include <utility>

#include "common/utf8.h"
#include "common/varint.h"
#include "schema/avro/java_json.h"
#include "schema/avro/logical.h"

namespace barnabas::schema::avro {
namespace {

// Trying a branch or repeating a default reads the same text again.
constexpr size_t kTextBytesPerStep = 16;
constexpr size_t kStepsPerFailedBranch = 4;  // for wording the failure

void append_long(std::string& out, int64_t value) {
  char buffer[kMaxVarlongSize];
  out.append(buffer, put_uvarint(buffer, zigzag(value)));
}

std::optional<std::string> to_latin1(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    const CodePoint point = first_code_point(text);
    if (point.value > 0xFF) return std::nullopt;
    bytes += static_cast<char>(point.value);
    text.remove_prefix(point.size);
  }
  return bytes;
}

std::string describe_json(const JsonValue& json) {
  switch (json.kind) {
    case JsonKind::kNull:
      return "null";
    case JsonKind::kArray:
      return "an array";
    case JsonKind::kObject:
      return "an object";
    case JsonKind::kString:
      return quote(json.text);
    default:
      return json.text.size() > 40 ? json.text.substr(0, 40) + "..." : json.text;
  }
}

bool is_floating(const Node& node) {
  return node.type == Type::kFloat || node.type == Type::kDouble;
}

}  // namespace

absl::StatusOr<std::string> Encoder::encode(const Node& root, const JsonValue& json) {
  source_ = Source::kRecord;
  out_.clear();
  if (!value(root, json, 0)) return failure_.status();
  return std::move(out_);
}

absl::Status Encoder::check_default(const Node& record, size_t field) {
  source_ = Source::kDefaultCheck;
  out_.clear();
  return field_default(record, field, 0) ? absl::OkStatus() : failure_.status();
}

bool Encoder::value(const Node& node, const JsonValue& json, int depth) {
  if (!budget_.take(1 + json.text.size() / kTextBytesPerStep)) return failure_.too_many_steps();
  if (out_.size() > kMaxRecordJsonBytes) {
    return failure_.over_limit(
        absl::StrFormat("the record is longer than %d bytes", kMaxRecordJsonBytes));
  }
  const bool is_string = json.is(JsonKind::kString);
  switch (node.type) {
    case Type::kNull:
      return json.is(JsonKind::kNull) || mismatch(node, json);
    case Type::kBoolean:
      out_ += json.is_true() ? '\1' : '\0';
      return json.is(JsonKind::kBool) || mismatch(node, json);
    case Type::kInt:
    case Type::kLong:
      return integer(node, json);
    case Type::kFloat:
      return floating<float>(node, json);
    case Type::kDouble:
      return floating<double>(node, json);
    case Type::kString:
      return is_string ? put_sized(json.text) : mismatch(node, json);
    case Type::kBytes:
    case Type::kFixed:
      return (is_string && source_ == Source::kDefaultCheck) || bytes(node, json);
    case Type::kEnum: {
      if (!is_string) return mismatch(node, json);
      const std::optional<uint32_t> symbol = node.find(json.text);
      if (symbol) append_long(out_, *symbol);
      return symbol || source_ == Source::kDefaultCheck ||
             failure_.invalid(
                 absl::StrFormat("%s has no symbol %s", describe(node), quote(json.text)));
    }
    case Type::kUnion:
      return branch(node, json, depth);
    case Type::kRecord:
    case Type::kArray:
    case Type::kMap:
      break;
  }
  if (!json.is(node.shape())) return mismatch(node, json);
  if (depth == kMaxDepth) return failure_.too_deep();
  return node.type == Type::kRecord ? record(node, json, depth + 1)
                                    : collection(node, json, depth + 1);
}

bool Encoder::integer(const Node& node, const JsonValue& json) {
  std::optional<int64_t> number = json.integer();
  if (source_ == Source::kRecord && node.logical != Logical::kNone && json.is(JsonKind::kString)) {
    const absl::StatusOr<int64_t> time = parse_time(node, json.text);
    if (!time.ok()) return failure_.invalid(std::string(time.status().message()));
    number = *time;
  }
  if (!number || (node.type == Type::kInt && !std::in_range<int32_t>(*number))) {
    return mismatch(node, json);
  }
  append_long(out_, *number);
  return true;
}

template <class Float>
bool Encoder::floating(const Node& node, const JsonValue& json) {
  if (source_ == Source::kDefaultCheck) return json.is(JsonKind::kNumber) || mismatch(node, json);
  Float number = 0;
  if (const std::optional<double> non_finite = non_finite_number(json)) {
    number = static_cast<Float>(*non_finite);
  } else if (!json.is(JsonKind::kNumber)) {
    return mismatch(node, json);
  } else if (std::from_chars(json.text.data(), json.text.data() + json.text.size(), number).ec !=
             std::errc()) {
    return failure_.invalid(
        absl::StrFormat("%s is out of range for a %s", describe_json(json), node.name()));
  }
  out_.append(reinterpret_cast<const char*>(&number), sizeof number);
  return true;
}

bool Encoder::bytes(const Node& node, const JsonValue& json) {
  const Logical logical = source_ == Source::kRecord ? node.logical : Logical::kNone;
  std::optional<std::string> data;
  if (logical == Logical::kDecimal && json.is(JsonKind::kNumber)) {
    absl::StatusOr<std::string> decimal = parse_decimal(node, json.text);
    if (!decimal.ok()) return failure_.invalid(std::string(decimal.status().message()));
    data = *std::move(decimal);
  } else if (!json.is(JsonKind::kString)) {
    return mismatch(node, json);
  } else if (logical == Logical::kDecimal && looks_like_decimal(json.text)) {
    return failure_.invalid(absl::StrFormat("write the decimal %s without quotes", json.text));
  } else {
    if (logical == Logical::kUuid) data = parse_uuid(json.text);
    if (!data) data = to_latin1(json.text);
    if (!data) return failure_.invalid("a string of bytes has a character beyond U+00FF");
  }
  if (node.type == Type::kBytes) return put_sized(*data);
  out_ += *data;
  return data->size() == node.size ||
         failure_.invalid(absl::StrFormat("%s takes %d bytes, found %d", describe(node), node.size,
                                          data->size()));
}

bool Encoder::collection(const Node& node, const JsonValue& json, int depth) {
  const size_t count = json.items.size() + json.members.size();
  if (count > 0) append_long(out_, static_cast<int64_t>(count));
  for (size_t i = 0; i < json.items.size(); ++i) {
    if (!value(*node.children[0], json.items[i], depth)) return failure_.in_item(i);
  }
  for (const JsonMember& member : json.members) {
    if (!budget_.take(member.key.size() / kTextBytesPerStep)) return failure_.too_many_steps();
    put_sized(member.key);
    if (!value(*node.children[0], member.value, depth)) return failure_.in_key(member.key);
  }
  append_long(out_, 0);
  return true;
}

bool Encoder::record(const Node& node, const JsonValue& json, int depth) {
  if (!budget_.take(node.children.size() / kTextBytesPerStep)) return failure_.too_many_steps();
  std::vector<const JsonValue*> given(node.children.size());
  for (const JsonMember& member : json.members) {
    if (!budget_.take()) return failure_.too_many_steps();
    if (const std::optional<uint32_t> field = node.find(member.key)) {
      given[*field] = &member.value;
    } else if (source_ == Source::kRecord) {
      return failure_.invalid(
          absl::StrFormat("%s has no field %s", describe(node), quote(member.key)));
    }
  }
  for (size_t i = 0; i < given.size(); ++i) {
    if (given[i] ? value(*node.children[i], *given[i], depth) : field_default(node, i, depth)) {
      continue;
    }
    return failure_.in_field(node.member(i));
  }
  return true;
}

bool Encoder::field_default(const Node& record, size_t field, int depth) {
  const std::string& text = record.named->defaults[field];
  if (text.empty()) return failure_.invalid("the field is missing and has no default");
  const auto [entry, is_new] = defaults_.try_emplace(&text);
  Default& cached = entry->second;
  if (is_new) cached.value = parse_json(text).value();  // printed from a JsonValue
  if (cached.is_open) return failure_.invalid("the default contains itself");
  const Node& node = *record.children[field];
  if (source_ == Source::kDefaultCheck && is_floating(node) && non_finite_number(cached.value)) {
    return budget_.take() || failure_.too_many_steps();
  }
  const Source outer = source_;
  if (outer == Source::kRecord) source_ = Source::kDefault;
  cached.is_open = true;
  const bool fits = value(node, cached.value, depth);
  cached.is_open = false;
  source_ = outer;
  if (fits || outer != Source::kRecord || failure_.is_over_limit()) return fits;
  return failure_.invalid("the field is missing and its default is invalid: " + failure_.message());
}

bool Encoder::branch(const Node& node, const JsonValue& json, int depth) {
  const size_t start = out_.size();
  // The failure that got furthest is the most likely to be about the intended branch.
  std::optional<Failure> best;
  bool fits = false;
  // Returns whether the search is over.
  const auto attempt = [&](size_t index, const JsonValue& content, bool is_likely) {
    out_.resize(start);
    append_long(out_, static_cast<int64_t>(index));
    fits = value(*node.children[index], content, depth);
    if (fits || failure_.is_over_limit()) return true;
    if (best ? failure_.depth() > best->depth() : is_likely || failure_.depth() > 0) {
      best = std::exchange(failure_, {});
    }
    if (!budget_.take(kStepsPerFailedBranch)) failure_.too_many_steps();
    return budget_.is_spent();
  };

  if (source_ == Source::kRecord && json.members.size() == 1) {
    const std::optional<uint32_t> named = node.find(json.members[0].key);
    if (named && attempt(*named, json.members[0].value, true)) return fits;
  }
  // A string branch gets "NaN" before a double does. A default takes the first branch that fits.
  const bool is_only_shape = (node.shared_shapes & shape_bit(json.kind)) == 0;
  for (const bool is_first_pass : {true, false}) {
    if (!budget_.take(node.children.size() / kTextBytesPerStep)) return failure_.too_many_steps();
    for (size_t i = 0; i < node.children.size(); ++i) {
      const Node& child = *node.children[i];
      const bool has_shape = json.is(child.shape());
      if (!has_shape && child.logical == Logical::kNone && !is_floating(child)) continue;
      if (is_first_pass != (has_shape || source_ != Source::kRecord)) continue;
      if (attempt(i, json, has_shape && is_only_shape)) return fits;
    }
  }
  if (!best) return mismatch(node, json);
  failure_ = *std::move(best);
  return false;
}

bool Encoder::put_sized(std::string_view data) {
  append_long(out_, std::ssize(data));
  out_ += data;
  return true;
}

bool Encoder::mismatch(const Node& node, const JsonValue& json) {
  return failure_.invalid(
      absl::StrFormat("expected %s, found %s", describe(node), describe_json(json)));
}

}  // namespace barnabas::schema::avro
