#include "schema/avro/encoder.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/utf8.h"
#include "common/varint.h"
#include "schema/avro/java_json.h"
#include "schema/avro/logical.h"
#include "schema/exact_values.h"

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

// Avro's JSON encoding has the bytes of a logical type as a string. They differ from mistyped text,
// such as "12,50", only by a control character. Text in the wrong character set can have those from
// U+0080 on, as in an amount with a euro sign.
bool is_surely_binary(const std::string& bytes) {
  // An amount with a stray control character behind it, such as DOS's end of file.
  static const RE2* const amount = new RE2(R"([-+]?\d+([.,]\d+)+[[:cntrl:] ]+)", RE2::Latin1);
  if (RE2::FullMatch(bytes, *amount)) return false;
  const bool has_digit = std::ranges::any_of(bytes, absl::ascii_isdigit);
  return std::ranges::any_of(bytes, [&](unsigned char byte) {
    return byte < 0x80 ? absl::ascii_iscntrl(byte) && !absl::ascii_isspace(byte)
                       : byte < 0xA0 && !has_digit;
  });
}

// The order in which the branches of a union get a value that does not name one.
enum class Fit : uint8_t {
  kExact,
  kConverted,  // 1.0 as a long, or text as bytes
  kRoundedToDouble,
  kRoundedToFloat,
  kOtherShape,  // "NaN" as a double, "12.50" as a decimal, or a number as a date
  kNone,
};

Fit fit_of(const Node& node, const JsonValue& json) {
  const bool is_plain = node.logical == Logical::kNone;
  if (!json.is(node.shape())) return is_plain && !is_floating(node) ? Fit::kNone : Fit::kOtherShape;
  if (!is_plain) return Fit::kExact;
  switch (node.type) {
    case Type::kInt:
    case Type::kLong:
      return json.integer() ? Fit::kExact : Fit::kConverted;
    case Type::kFloat:
      return is_representable<float>(json.text) ? Fit::kExact : Fit::kRoundedToFloat;
    case Type::kDouble:
      return survives_as_double(json.text) ? Fit::kExact : Fit::kRoundedToDouble;
    case Type::kBytes:
    case Type::kFixed:
      return Fit::kConverted;
    default:
      return Fit::kExact;
  }
}

// Whether a value that fits both branches means something else in each, as with two kinds of event.
bool differ_in_meaning(const Node& first, const Node& second, const JsonValue& json) {
  return json.is(JsonKind::kObject) || (first.named && second.named) ||
         (json.is(JsonKind::kNumber) && first.is_time() && second.is_time());
}

}  // namespace

absl::StatusOr<std::string> Encoder::encode(const Node& root, const JsonValue& json,
                                            JsonDialect dialect) {
  source_ = Source::kRecord;
  dialect_ = dialect;
  is_ambiguous_ = false;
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
      return is_string ? string_value(node, json) : mismatch(node, json);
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

bool Encoder::string_value(const Node& node, const JsonValue& json) {
  if (node.annotation == Annotation::kUuidString && checks_logical_values() &&
      !is_uuid_text(json.text)) {
    return failure_.invalid("expected a UUID with hyphens, found " + quote(json.text));
  }
  return put_sized(json.text);
}

bool Encoder::integer(const Node& node, const JsonValue& json) {
  std::optional<int64_t> number = json.integer();
  if (!number && source_ == Source::kRecord && json.is(JsonKind::kNumber)) {
    number = exact_integer<int64_t>(json.text);
  }
  if (source_ == Source::kRecord && node.logical != Logical::kNone && json.is(JsonKind::kString)) {
    const absl::StatusOr<int64_t> time = parse_time(node, json.text);
    if (!time.ok()) return failure_.invalid(std::string(time.status().message()));
    number = *time;
  }
  if (!number || (node.type == Type::kInt && !std::in_range<int32_t>(*number))) {
    return mismatch(node, json);
  }
  if (node.is_time() && checks_logical_values() && !is_valid_time(node, *number)) {
    std::string example;
    append_time(example, node, 0);
    return failure_.invalid(absl::StrFormat(
        "%s is outside the range of %s; a number counts from %s, and a string has that form",
        describe_json(json), node.logical == Logical::kTime ? "one day" : "the years 1 to 9999",
        example));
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
  } else {
    // Every reader rounds a default.
    const absl::StatusOr<Float> read = source_ == Source::kRecord ? checked_float<Float>(json.text)
                                                                  : nearest_float<Float>(json.text);
    if (!read.ok()) {
      return failure_.invalid(
          absl::StrFormat("%s %s", describe_json(json), read.status().message()));
    }
    number = *read;
  }
  out_.append(reinterpret_cast<const char*>(&number), sizeof number);
  return true;
}

bool Encoder::bytes(const Node& node, const JsonValue& json) {
  const bool takes_number = node.is_decimal() && source_ == Source::kRecord;
  if (!json.is(JsonKind::kString) && !(takes_number && json.is(JsonKind::kNumber))) {
    return mismatch(node, json);
  }
  const absl::StatusOr<std::string> data = bytes_of(node, json);
  if (!data.ok()) return failure_.invalid(std::string(data.status().message()));
  if (node.type == Type::kBytes) return put_sized(*data);
  out_ += *data;
  return data->size() == node.size ||
         failure_.invalid(absl::StrFormat("%s takes %d bytes, found %d", describe(node), node.size,
                                          data->size()));
}

absl::StatusOr<std::string> Encoder::bytes_of(const Node& node, const JsonValue& json) const {
  if (json.is(JsonKind::kNumber)) return parse_logical_bytes(node, json.text);
  std::optional<std::string> raw = to_latin1(json.text);
  if (node.annotation == Annotation::kInvalidDecimal && checks_logical_values() &&
      !(raw && is_surely_binary(*raw))) {
    return absl::InvalidArgumentError(absl::StrFormat(
        "%s would be stored as text, because the schema's decimal is invalid: it needs an integer "
        "precision of at least 1, and an integer scale from 0 to the precision. Correct the "
        "schema, or pass --avro-json if the string holds the bytes",
        quote(json.text)));
  }
  if (node.logical != Logical::kNone && dialect_ == JsonDialect::kReadable) {
    absl::StatusOr<std::string> readable = parse_logical_bytes(node, json.text);
    const bool has_form = !absl::IsNotFound(readable.status());
    if (source_ == Source::kRecord) {
      if (has_form || !raw) return readable;
      if (!is_surely_binary(*raw)) {
        return absl::InvalidArgumentError(absl::StrFormat(
            "%s; only if the input is in Avro's own JSON encoding, pass --avro-json",
            readable.status().message()));
      }
    } else if (has_form) {
      return absl::InvalidArgumentError(
          absl::StrFormat("Avro reads %s as bytes, which is another value", quote(json.text)));
    }
  }
  if (!raw) return absl::InvalidArgumentError("a string of bytes has a character beyond U+00FF");
  return *std::move(raw);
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
  const bool may_be_wrapped = source_ == Source::kRecord && json.members.size() == 1;
  const std::optional<uint32_t> named =
      may_be_wrapped ? node.find(json.members[0].key) : std::nullopt;
  if (!named) return plain_branch(node, json, depth, std::nullopt);
  if (try_branch(node, *named, json.members[0].value, depth)) return true;
  return !ends_search() && plain_branch(node, json, depth, std::exchange(failure_, {}));
}

// `best` is the failure that got furthest, which is the most likely to be about the intended
// branch.
bool Encoder::plain_branch(const Node& node, const JsonValue& json, int depth,
                           std::optional<Failure> best) {
  if (!budget_.take(node.children.size() / kTextBytesPerStep)) return failure_.too_many_steps();
  // A default takes the first branch that fits.
  const bool is_ranked = source_ == Source::kRecord;
  std::vector<std::pair<Fit, size_t>> order;
  for (size_t i = 0; i < node.children.size(); ++i) {
    const Fit fit = fit_of(*node.children[i], json);
    if (fit != Fit::kNone) order.emplace_back(is_ranked ? fit : Fit::kExact, i);
  }
  std::ranges::sort(order);

  const bool is_only_shape = (node.shared_shapes & shape_bit(json.kind)) == 0;
  const std::pair<Fit, size_t>* chosen = nullptr;
  for (const auto& candidate : order) {
    const Node& child = *node.children[candidate.second];
    if (chosen != nullptr) {
      if (!is_ranked || candidate.first != chosen->first) break;
      if (!differ_in_meaning(*node.children[chosen->second], child, json)) continue;
    }
    if (try_branch(node, candidate.second, json, depth)) {
      const auto* first = std::exchange(chosen, &candidate);
      if (first == nullptr) continue;
      is_ambiguous_ = true;
      return failure_.invalid(
          absl::StrFormat("the value fits both %1$s and %2$s; name one, as in {\"%1$s\": VALUE}",
                          node.member(first->second), child.name()));
    }
    if (ends_search()) return false;
    const bool is_likely = json.is(child.shape())
                               ? is_only_shape || json.is(JsonKind::kNumber)
                               : child.logical != Logical::kNone && !json.text.empty();
    if (best ? failure_.depth() > best->depth() : is_likely || failure_.depth() > 0) {
      best = std::exchange(failure_, {});
    }
  }
  if (chosen != nullptr) return true;
  if (!best) return mismatch(node, json);
  failure_ = *std::move(best);
  return false;
}

// Appends nothing if it fails.
bool Encoder::try_branch(const Node& node, size_t index, const JsonValue& json, int depth) {
  const size_t start = out_.size();
  append_long(out_, static_cast<int64_t>(index));
  if (value(*node.children[index], json, depth)) return true;
  out_.resize(start);
  if (!ends_search() && !budget_.take(kStepsPerFailedBranch)) failure_.too_many_steps();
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
