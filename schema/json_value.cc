#include "schema/json_value.h"

#include <absl/container/flat_hash_map.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/utf8.h"
#include "schema/limits.h"

namespace barnabas::schema {
namespace {

using Kind = JsonValue::Kind;

// nlohmann/json quotes the whole token that it failed on.
constexpr size_t kMaxCauseBytes = 200;

// Returns one of the keys that were repeated.
std::optional<std::string> merge_repeated_keys(std::vector<JsonMember>& members) {
  std::optional<std::string> repeated;
  if (members.size() < 2) return repeated;
  absl::flat_hash_map<std::string, size_t> places;
  size_t kept = 0;
  for (JsonMember& member : members) {
    const auto [place, is_new] = places.emplace(member.key, kept);
    if (is_new) ++kept;
    if (!is_new && !repeated) repeated = member.key;
    if (&members[place->second] != &member) members[place->second] = std::move(member);
  }
  members.resize(kept);
  return repeated;
}

class TreeBuilder final : public nlohmann::json::json_sax_t {
 public:
  TreeBuilder(std::string_view text, RepeatedKeys repeated) : text_(text), repeated_(repeated) {}

  bool null() override { return add(Kind::kNull, ""); }
  bool boolean(bool value) override { return add(Kind::kBool, value ? "true" : "false"); }
  // Only numbers with a minus sign arrive here.
  bool number_integer(int64_t value) override {
    return add(Kind::kNumber, value == 0 ? "-0" : std::to_string(value));
  }
  bool number_unsigned(uint64_t value) override {
    return add(Kind::kNumber, std::to_string(value));
  }
  bool number_float(double, const std::string& spelling) override {
    return add(Kind::kNumber, spelling);
  }
  bool string(std::string& value) override { return add(Kind::kString, std::move(value)); }
  bool binary(binary_t&) override { return false; }
  bool start_object(size_t) override { return open(Kind::kObject); }
  bool key(std::string& key) override {
    open_.back()->members.push_back({std::move(key), {}});
    return true;
  }
  bool end_object() override {
    const std::optional<std::string> key = merge_repeated_keys(open_.back()->members);
    if (!key || repeated_ == RepeatedKeys::kMerge) return end_array();
    status_ = absl::InvalidArgumentError(
        absl::StrCat("the JSON sets ", path_to(*key), " twice, so one value would be lost"));
    return false;
  }
  bool start_array(size_t) override { return open(Kind::kArray); }
  bool end_array() override {
    open_.pop_back();
    return true;
  }
  bool parse_error(size_t position, const std::string&,
                   const nlohmann::json::exception& error) override {
    std::string_view cause = error.what();
    for (const std::string_view prefix_end : {"] ", " - "}) {
      const size_t at = cause.find(prefix_end);
      if (at != std::string_view::npos) cause.remove_prefix(at + prefix_end.size());
    }
    return fail_at(position, printable_utf8(cut_utf8(cause, kMaxCauseBytes)));
  }

  // `position` counts from 1.
  bool fail_at(size_t position, const std::string& cause) {
    const std::string_view before = text_.substr(0, std::max<size_t>(position, 1) - 1);
    status_ = absl::InvalidArgumentError(absl::StrFormat(
        "invalid JSON at line %d, column %d: %s", std::ranges::count(before, '\n') + 1,
        before.size() + 1 - (before.rfind('\n') + 1), cause));
    return false;
  }

  absl::StatusOr<JsonValue> result() && {
    if (!status_.ok()) return status_;
    return std::move(root_);
  }

 private:
  // Such as "items[2].price", for a key of the innermost object.
  std::string path_to(const std::string& key) const {
    std::string path;
    for (const JsonValue* parent : open_) {
      if (parent->is(Kind::kArray)) {
        absl::StrAppend(&path, "[", parent->items.size() - 1, "]");
      } else {
        absl::StrAppend(&path, path.empty() ? "" : ".",
                        parent == open_.back() ? key : parent->members.back().key);
      }
    }
    return '"' + printable_utf8(cut_utf8(path, kMaxCauseBytes)) + '"';
  }

  JsonValue& next() {
    if (open_.empty()) return root_;
    JsonValue& parent = *open_.back();
    return parent.is(Kind::kArray) ? parent.items.emplace_back() : parent.members.back().value;
  }
  bool add(Kind kind, std::string text) {
    JsonValue& value = next();
    value.kind = kind;
    value.text = std::move(text);
    return true;
  }
  bool open(Kind kind) {
    if (open_.size() == kMaxDepth) {
      status_ = absl::ResourceExhaustedError(
          absl::StrCat("the JSON is nested more than ", kMaxDepth, " levels deep"));
      return false;
    }
    open_.push_back(&next());
    open_.back()->kind = kind;
    return true;
  }

  const std::string_view text_;
  const RepeatedKeys repeated_;
  JsonValue root_;
  std::vector<JsonValue*> open_;  // only the innermost one grows, so the others stay in place
  absl::Status status_;
};

}  // namespace

const JsonValue* JsonValue::find(std::string_view key) const {
  const auto found = std::ranges::find(members, key, &JsonMember::key);
  return found == members.end() ? nullptr : &found->value;
}

std::optional<int64_t> JsonValue::integer() const {
  int64_t value = 0;
  if (kind != Kind::kNumber || !absl::SimpleAtoi(text, &value)) return std::nullopt;
  return value;
}

absl::StatusOr<JsonValue> parse_json(std::string_view text, RepeatedKeys repeated) {
  TreeBuilder builder(text, repeated);
  // nlohmann/json takes a zero byte for the end of the text.
  if (const size_t zero = text.find('\0'); zero != std::string_view::npos) {
    builder.fail_at(zero + 1, "unexpected zero byte");
  } else {
    nlohmann::json::sax_parse(text, &builder);
  }
  return std::move(builder).result();
}

void append_json_string(std::string& out, std::string_view utf8) {
  constexpr std::string_view kNamed = "\b\f\n\r\t", kNames = "bfnrt";
  constexpr size_t kLongestEscape = 6;
  // A schema has a quote every few bytes, and each append to a string is a call.
  char chunk[256];
  char* end = chunk;
  *end++ = '"';
  for (const char c : utf8) {
    if (static_cast<size_t>(std::end(chunk) - end) <= kLongestEscape) {
      out.append(chunk, std::exchange(end, chunk) - chunk);
    }
    if (static_cast<unsigned char>(c) >= 0x20) {
      if (c == '"' || c == '\\') *end++ = '\\';
      *end++ = c;
    } else if (const size_t named = kNamed.find(c); named != std::string_view::npos) {
      *end++ = '\\';
      *end++ = kNames[named];
    } else {
      end += absl::SNPrintF(end, kLongestEscape + 1, "\\u%04X", c);
    }
  }
  *end++ = '"';
  out.append(chunk, end - chunk);
}

void append_json(std::string& out, const JsonValue& value) {
  switch (value.kind) {
    case Kind::kNull:
      out += "null";
      return;
    case Kind::kBool:
    case Kind::kNumber:
      out += value.text;
      return;
    case Kind::kString:
      return append_json_string(out, value.text);
    case Kind::kArray:
      out += '[';
      for (const JsonValue& item : value.items) {
        if (&item != &value.items.front()) out += ',';
        append_json(out, item);
      }
      out += ']';
      return;
    case Kind::kObject:
      out += '{';
      for (const JsonMember& member : value.members) {
        if (&member != &value.members.front()) out += ',';
        append_json_string(out, member.key);
        out += ':';
        append_json(out, member.value);
      }
      out += '}';
      return;
  }
}

std::string print_json(const JsonValue& value) {
  std::string out;
  append_json(out, value);
  return out;
}

void sort_keys(JsonValue& value) {
  std::ranges::sort(value.members, {}, &JsonMember::key);
  for (JsonValue& item : value.items) sort_keys(item);
  for (JsonMember& member : value.members) sort_keys(member.value);
}

}  // namespace barnabas::schema
