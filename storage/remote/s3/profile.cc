#include "storage/remote/s3/profile.h"

#include <absl/strings/ascii.h>
#include <re2/re2.h>

namespace barnabas::storage::s3 {
namespace {

std::string trimmed(std::string_view text) {
  return std::string(without_trailing_blanks(without_leading_blanks(text)));
}

// In `config`, every section but the default one is written "[profile NAME]".
bool is_section_of(const std::string& section, const std::string& name, bool is_config) {
  if (is_config && (section.starts_with("profile ") || section.starts_with("profile\t"))) {
    return trimmed(section.substr(8)) == name;
  }
  return section == name && (!is_config || name == "default");
}

void add_settings(const std::string& name, std::string_view text, bool is_config, Profile& out) {
  static const LazyRE2 kComment = {kProfileComments.pattern, RE2::Latin1};
  bool is_wanted = false;
  bool is_nested = false;  // under a key without a value, such as "s3 ="
  for (const std::string_view raw : split_lines(text)) {
    std::string line(raw);
    RE2::Replace(&line, *kComment, "");
    const bool is_indented = without_leading_blanks(line).size() < line.size();
    line = trimmed(line);
    if (line.starts_with('[')) {
      is_wanted = is_section_of(trimmed(line.substr(1, line.find(']') - 1)), name, is_config);
      is_nested = false;
      continue;
    }
    const size_t equals = line.find('=');
    if (!is_wanted || equals == line.npos || (is_nested && is_indented)) continue;
    const std::string value = trimmed(line.substr(equals + 1));
    is_nested = value.empty();
    if (!value.empty()) out[absl::AsciiStrToLower(trimmed(line.substr(0, equals)))] = value;
  }
}

}  // namespace

Profile parse_profile(const std::string& name, std::string_view credentials,
                      std::string_view config) {
  Profile profile;
  add_settings(name, config, /*is_config=*/true, profile);
  add_settings(name, credentials, /*is_config=*/false, profile);
  return profile;
}

}  // namespace barnabas::storage::s3
