#include "schema/regex/character_set.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_format.h>

#include <algorithm>
#include <utility>

namespace barnabas::schema::regex {
namespace {

constexpr char32_t kFirstSurrogate = 0xD800, kLastSurrogate = 0xDFFF;

// The \s of both engines is ASCII only.
constexpr std::pair<char32_t, char32_t> kSpaces[] = {
    {'\t', '\r'},     {' ', ' '},       {0xA0, 0xA0},     {0x1680, 0x1680}, {0x2000, 0x200A},
    {0x2028, 0x2029}, {0x202F, 0x202F}, {0x205F, 0x205F}, {0x3000, 0x3000}, {0xFEFF, 0xFEFF}};

// PCRE2 knows scripts and binary properties by all their names, but general categories only by
// their short ones.
// clang-format off
constexpr std::pair<std::string_view, std::string_view> kCategories[] = {
    {"Letter", "L"}, {"Cased_Letter", "L&"}, {"LC", "L&"}, {"Uppercase_Letter", "Lu"},
    {"Lowercase_Letter", "Ll"}, {"Titlecase_Letter", "Lt"}, {"Modifier_Letter", "Lm"},
    {"Other_Letter", "Lo"},
    {"Mark", "M"}, {"Combining_Mark", "M"}, {"Nonspacing_Mark", "Mn"}, {"Spacing_Mark", "Mc"},
    {"Enclosing_Mark", "Me"},
    {"Number", "N"}, {"Decimal_Number", "Nd"}, {"digit", "Nd"}, {"Letter_Number", "Nl"},
    {"Other_Number", "No"},
    {"Punctuation", "P"}, {"punct", "P"}, {"Connector_Punctuation", "Pc"},
    {"Dash_Punctuation", "Pd"}, {"Open_Punctuation", "Ps"}, {"Close_Punctuation", "Pe"},
    {"Initial_Punctuation", "Pi"}, {"Final_Punctuation", "Pf"}, {"Other_Punctuation", "Po"},
    {"Symbol", "S"}, {"Math_Symbol", "Sm"}, {"Currency_Symbol", "Sc"}, {"Modifier_Symbol", "Sk"},
    {"Other_Symbol", "So"},
    {"Separator", "Z"}, {"Space_Separator", "Zs"}, {"Line_Separator", "Zl"},
    {"Paragraph_Separator", "Zp"},
    {"Other", "C"}, {"Control", "Cc"}, {"cntrl", "Cc"}, {"Format", "Cf"}, {"Surrogate", "Cs"},
    {"Private_Use", "Co"}, {"Unassigned", "Cn"},
};
// clang-format on

std::string spell_character(char32_t character) {
  if (character < 0x80 && absl::ascii_isalnum(character)) return {static_cast<char>(character)};
  return absl::StrFormat("\\x{%X}", static_cast<uint32_t>(character));
}

}  // namespace

void CharacterSet::add(char32_t first, char32_t last) {
  if (first >= kFirstSurrogate && first <= kLastSurrogate) first = kLastSurrogate + 1;
  if (last >= kFirstSurrogate && last <= kLastSurrogate) last = kFirstSurrogate - 1;
  if (first > last) return;
  span_ += last - first + 1;
  items_ += spell_character(first);
  if (last != first) items_ += "-" + spell_character(last);
  is_one_character_ = ++size_ == 1 && first == last;
}

void CharacterSet::add_predefined(char letter) {
  if (letter == 's') {
    for (const auto& [first, last] : kSpaces) add(first, last);
  } else if (letter == 'S') {
    char32_t next = 0;
    for (const auto& [first, last] : kSpaces) add(std::exchange(next, last + 1), first - 1);
    add(next, kLastCharacter);
  } else {
    items_ += {'\\', letter};
    if (absl::ascii_isupper(letter)) {
      // Beside a property, PCRE2 can forget that \D and \W have the characters above U+00FF. The
      // two that are left out are other cases of "s" and "k".
      add(0x100, 0x17E);
      add(0x180, 0x2129);
      add(0x212B, kLastCharacter);
    }
    ++size_;
    is_one_character_ = false;
  }
}

bool CharacterSet::add_property(std::string_view name, bool is_negated, bool ignores_case) {
  const auto is_allowed = [](char c) { return absl::ascii_isalnum(c) || c == '_' || c == '='; };
  if (name.empty() || !std::ranges::all_of(name, is_allowed)) return false;
  for (const std::string_view prefix : {"General_Category=", "gc="}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  if (name == "Assigned") return add_property("Cn", !is_negated, ignores_case);
  for (const auto& [spelled_out, abbreviated] : kCategories) {
    if (name == spelled_out) name = abbreviated;
  }
  if (ignores_case && !is_negated && (name == "Lu" || name == "Ll" || name == "Lt")) name = "L&";
  absl::StrAppendFormat(&items_, "\\%c{%s}", is_negated ? 'P' : 'p', name);
  ++size_;
  is_one_character_ = false;
  return true;
}

std::string CharacterSet::text(bool is_negated) const {
  if (items_.empty()) return is_negated ? R"([\x{0}-\x{10FFFF}])" : R"([^\x{0}-\x{10FFFF}])";
  if (is_one_character_ && !is_negated) return items_;
  return (is_negated ? "[^" : "[") + items_ + "]";
}

}  // namespace barnabas::schema::regex
