#include "schema/avro/decoder.h"

#include <absl/container/flat_hash_set.h>
#include <absl/strings/str_format.h>

#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>

#include "common/escape.h"
#include "common/status.h"
#include "common/utf8.h"
#include "common/varint.h"
#include "schema/avro/decimals.h"
#include "schema/avro/failure.h"
#include "schema/avro/java_json.h"
#include "schema/avro/logical.h"
#include "schema/limits.h"

namespace barnabas::schema::avro {
namespace {

static_assert(std::endian::native == std::endian::little, "floats are copied as they are");

// Most strings are ASCII, which takes one test for eight bytes.
bool is_valid_string(std::string_view text) {
  uint64_t bits = 0;
  size_t at = 0;
  for (uint64_t word = 0; at + sizeof word <= text.size(); at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    bits |= word;
  }
  for (; at < text.size(); ++at) bits |= static_cast<uint8_t>(text[at]);
  return (bits & 0x8080808080808080) == 0 || is_utf8(text);
}

// The elements of the binary encoding. A read that returns false has set `failure`.
class Input {
 public:
  explicit Input(std::string_view payload) : size_(payload.size()), rest_(payload) {}

  size_t position() const { return size_ - rest_.size(); }
  size_t remaining() const { return rest_.size(); }

  template <class... Args>
  [[gnu::cold, gnu::noinline]] bool fail(size_t at, const absl::FormatSpec<Args...>& format,
                                         const Args&... args) {
    return failure.invalid(
        absl::StrFormat("%s (at byte %d)", absl::StrFormat(format, args...), at));
  }

  bool read_long(int64_t& value) {
    uint64_t bits = 0;
    for (size_t i = 0; i < rest_.size(); ++i) {
      const uint64_t byte = static_cast<uint8_t>(rest_[i]);
      if (i == kMaxVarlongSize - 1 && byte > 1) return fail(position(), "a number exceeds 64 bits");
      bits |= (byte & 0x7F) << (7 * i);
      if (byte >= 0x80) continue;
      rest_.remove_prefix(i + 1);
      value = unzigzag(bits);
      return true;
    }
    return fail(position(), "the data ends early");
  }

  bool read_int(int64_t& value) {
    const size_t start = position();
    if (!read_long(value)) return false;
    return (value == static_cast<int32_t>(value) && position() - start <= kMaxVarintSize) ||
           fail(start, "an int exceeds 32 bits");
  }

  bool read_index(const Node& node, int64_t& index) {
    const size_t start = position();
    if (!read_int(index)) return false;
    return static_cast<uint64_t>(index) < node.member_count() ||
           fail(start, "%s has no index %d", describe(node), index);
  }

  bool read_fixed(size_t size, std::string_view& bytes) {
    if (size > rest_.size()) {
      return fail(position(), "the data ends early: %d of %d bytes remain", rest_.size(), size);
    }
    bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return true;
  }

  bool read_bytes(std::string_view& bytes) {
    const size_t start = position();
    int64_t size = 0;
    if (!read_long(size)) return false;
    if (size < 0) return fail(start, "the length %d is negative", size);
    return read_fixed(static_cast<size_t>(size), bytes);
  }

  bool read_string(std::string_view& text) {
    const size_t start = position();
    return read_bytes(text) && (is_valid_string(text) || fail(start, "a string is not UTF-8"));
  }

  // A count of 0 ends the array or map. `size` stays -1 if the writer gave none.
  bool read_block_header(uint64_t& count, int64_t& size) {
    const size_t start = position();
    int64_t value = 0;
    if (!read_long(value)) return false;
    count = value < 0 ? -static_cast<uint64_t>(value) : static_cast<uint64_t>(value);
    return value >= 0 ||
           (read_long(size) && (size >= 0 || fail(start, "the block size %d is negative", size)));
  }

  Failure failure;

 private:
  size_t size_;
  std::string_view rest_;
};

template <bool kPrints>
class Decoder {
 public:
  explicit Decoder(std::string_view payload)
      : in_(payload), budget_(StepBudget::for_record(payload.size())) {}

  absl::Status run(const Node& root) {
    if (!value(root, 0) || !has_room()) return in_.failure.status();
    if (in_.remaining() == 0) return absl::OkStatus();
    in_.fail(in_.position(), "more data follows the value");
    return in_.failure.status();
  }

  std::string json() && {
    if (!repeats_keys_) return std::move(out_);
    // As in every Avro library, the last value of a key counts.
    const absl::StatusOr<JsonValue> merged = parse_json(out_);
    return merged.ok() ? print_json(*merged) : std::move(out_);
  }

 private:
  bool value(const Node& node, int depth) {
    if (!budget_.take()) return in_.failure.too_many_steps();
    if (!has_room()) return false;
    int64_t number = 0;
    std::string_view bytes;
    switch (node.type) {
      case Type::kNull:
        return put("null");
      case Type::kBoolean:
        if (!in_.read_fixed(1, bytes)) return false;
        if (bytes[0] == 0 || bytes[0] == 1) return put(bytes[0] == 1 ? "true" : "false");
        return in_.fail(in_.position() - 1, "a boolean is neither 0 nor 1");
      case Type::kInt:
        return in_.read_int(number) && put_integer(node, number);
      case Type::kLong:
        return in_.read_long(number) && put_integer(node, number);
      case Type::kFloat:
        return in_.read_fixed(sizeof(float), bytes) && put_float<float>(bytes);
      case Type::kDouble:
        return in_.read_fixed(sizeof(double), bytes) && put_float<double>(bytes);
      case Type::kBytes:
        return in_.read_bytes(bytes) && put_bytes(node, bytes);
      case Type::kFixed:
        return in_.read_fixed(node.size, bytes) && put_bytes(node, bytes);
      case Type::kString:
        return in_.read_string(bytes) && put_string(bytes);
      case Type::kEnum:
        return in_.read_index(node, number) && put_string(node.member(number));
      case Type::kUnion:
        return in_.read_index(node, number) && branch(node, *node.children[number], depth);
      case Type::kRecord:
      case Type::kArray:
      case Type::kMap:
        break;
    }
    if (depth == kMaxDepth) return in_.failure.too_deep();
    return node.type == Type::kRecord ? record(node, depth + 1) : blocks(node, depth + 1);
  }

  bool record(const Node& node, int depth) {
    put("{");
    for (size_t i = 0; i < node.children.size(); ++i) {
      if constexpr (kPrints) put_key(i, node.member(i));
      if (!value(*node.children[i], depth)) return in_.failure.in_field(node.member(i));
    }
    return put("}");
  }

  bool blocks(const Node& node, int depth) {
    const bool is_map = node.type == Type::kMap;
    const Node& item = *node.children[0];
    put(is_map ? "{" : "[");
    [[maybe_unused]] std::conditional_t<kPrints, absl::flat_hash_set<std::string_view>, bool>
        keys{};
    for (size_t index = 0;;) {
      uint64_t count = 0;
      int64_t size = -1;
      if (!in_.read_block_header(count, size)) return false;
      if (count == 0) return put(is_map ? "}" : "]");
      const size_t start = in_.position();
      for (; count > 0; --count, ++index) {
        std::string_view key;
        if (is_map) {
          if (!in_.read_string(key)) return false;
          put_key(index, key);
          if constexpr (kPrints) repeats_keys_ |= !keys.insert(key).second;
        } else if (index > 0) {
          put(",");
        }
        if (value(item, depth)) continue;
        return is_map ? in_.failure.in_key(key) : in_.failure.in_item(index);
      }
      // A reader that skips this field trusts the size.
      if (size >= 0 && static_cast<size_t>(size) != in_.position() - start) {
        return in_.fail(start, "a block of %d bytes claims %d", in_.position() - start, size);
      }
    }
  }

  // Wraps the value if the encoder could otherwise choose another branch for it.
  bool branch(const Node& choice, const Node& node, int depth) {
    if constexpr (!kPrints) return value(node, depth);
    const JsonKind shape = node.shape();
    const size_t start = out_.size();
    const auto open_wrapper = [&] {
      std::string opening = "{";
      append_json_string(opening, node.name());
      out_.insert(start, opening + ":");
    };
    if ((choice.shared_shapes & shape_bit(shape)) != 0 || resembles_wrapper(choice, node)) {
      open_wrapper();
      return value(node, depth) && put("}");
    }
    if (!value(node, depth)) return false;
    if (shape != JsonKind::kString && shape != JsonKind::kNumber) return true;
    // NaN is a string, and a date in the year 20000 is a number.
    const JsonKind printed = out_[start] == '"' ? JsonKind::kString : JsonKind::kNumber;
    if (printed == shape || (choice.shapes & shape_bit(printed)) == 0) return true;
    open_wrapper();
    return put("}");
  }

  // Whether the next value is an object whose first key is the name of a branch.
  bool resembles_wrapper(const Node& choice, const Node& node) const {
    if (node.type == Type::kRecord) return node.member_count() == 1 && choice.find(node.member(0));
    if (node.type != Type::kMap) return false;
    Input ahead = in_;
    uint64_t count = 0;
    int64_t size = -1;
    std::string_view key;
    return ahead.read_block_header(count, size) && count > 0 && ahead.read_bytes(key) &&
           choice.find(key);
  }

  bool has_room() {
    return !kPrints || out_.size() <= kMaxRecordJsonBytes ||
           in_.failure.over_limit(
               absl::StrFormat("the JSON is longer than %d bytes", kMaxRecordJsonBytes));
  }

  // The put functions return true, so that they can end a condition.
  bool put(std::string_view text) {
    if constexpr (kPrints) out_ += text;
    return true;
  }

  bool put_string(std::string_view text) {
    if constexpr (kPrints) append_json_string(out_, text);
    return true;
  }

  bool put_key(size_t index, std::string_view key) {
    return put(index > 0 ? "," : "") && put_string(key) && put(":");
  }

  template <class Number>
  bool put_number(Number number) {
    char buffer[32];
    return put({buffer, std::to_chars(buffer, std::end(buffer), number).ptr});
  }

  bool put_integer(const Node& node, int64_t number) {
    if constexpr (!kPrints) return true;
    return (node.logical != Logical::kNone && append_time(out_, node, number)) ||
           put_number(number);
  }

  template <class Float>
  bool put_float(std::string_view bytes) {
    if constexpr (!kPrints) return true;
    Float number = 0;
    std::memcpy(&number, bytes.data(), sizeof number);
    return std::isfinite(number) ? put_number(number) : put_string(non_finite_name(number));
  }

  bool check_decimal(const Node& node, std::string_view bytes) {
    if (is_valid_decimal(node, bytes)) return true;
    const size_t at = in_.position() - bytes.size();
    if (node.logical == Logical::kBigDecimal) return in_.fail(at, "a big-decimal is malformed");
    return in_.fail(at, "a decimal has more digits than its precision of %d", node.precision);
  }

  bool put_bytes(const Node& node, std::string_view bytes) {
    if constexpr (!kPrints) return !node.is_decimal() || check_decimal(node, bytes);
    if (node.logical != Logical::kNone && append_logical_bytes(out_, node, bytes)) return true;
    std::string text;
    for (const char byte : bytes) append_utf8(text, static_cast<uint8_t>(byte));
    return put_string(text);
  }

  Input in_;
  StepBudget budget_;
  std::string out_;
  bool repeats_keys_ = false;
};

}  // namespace

absl::Status check_payload(const Node& root, std::string_view payload) {
  return Decoder<false>(payload).run(root);
}

absl::StatusOr<std::string> payload_to_json(const Node& root, std::string_view payload) {
  Decoder<true> decoder(payload);
  RETURN_IF_ERROR(decoder.run(root));
  return escape_json_controls(std::move(decoder).json());
}

absl::StatusOr<const Node*> payload_type(const Node& root, std::string_view payload) {
  if (root.type != Type::kUnion) return &root;
  Input in(payload);
  int64_t index = 0;
  if (!in.read_index(root, index)) return in.failure.status();
  return root.children[index];
}

}  // namespace barnabas::schema::avro
