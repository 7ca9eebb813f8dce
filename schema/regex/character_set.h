// Builds a character class in the syntax that PCRE2 and RE2 share.

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace barnabas::schema::regex {

inline constexpr char32_t kLastCharacter = 0x10FFFF;

class CharacterSet {
 public:
  // Leaves out surrogates, which UTF-8 text cannot have.
  void add(char32_t first, char32_t last);
  // `letter` is one of dDsSwW.
  void add_predefined(char letter);
  // The text between the braces of \p{}. Only PCRE2 reads the result. False if it is malformed.
  [[nodiscard]] bool add_property(std::string_view name, bool is_negated, bool ignores_case);

  size_t size() const { return size_; }
  // The code points in its ranges, with repetitions.
  size_t span() const { return span_; }
  std::string text(bool is_negated = false) const;

 private:
  std::string items_;
  size_t size_ = 0;
  size_t span_ = 0;
  bool is_one_character_ = false;
};

}  // namespace barnabas::schema::regex
