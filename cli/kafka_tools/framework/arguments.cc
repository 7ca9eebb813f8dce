#include "cli/kafka_tools/framework/arguments.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <set>

namespace barnabas::cli::kafka_tools {
namespace {

// By its whole name, or by a beginning that no other flag has.
Result<const Flag*> find_flag(const std::vector<Flag>& flags, const std::string& name) {
  std::vector<const Flag*> near;
  for (const Flag& flag : flags) {
    if (name == flag.name) return &flag;
    if (absl::StartsWith(flag.name, name)) near.push_back(&flag);
  }
  if (near.size() == 1) return near[0];
  if (near.empty()) {
    return input_error(absl::StrCat(name, " is not a recognized option"));
  }
  std::vector<std::string> names;
  for (const Flag* flag : near) names.emplace_back(flag->name);
  return input_error(absl::StrCat(name, " is ambiguous: it could be ", absl::StrJoin(names, ", ")));
}

// A value may start with dashes. If it is the name of a flag, the value was forgotten.
bool is_value_for(Takes takes, const std::string& word, const std::vector<Flag>& flags) {
  if (takes == Takes::kMaybe) return !word.starts_with('-');
  return !word.starts_with("--") ||
         !find_flag(flags, word.substr(2, word.find('=') - 2)).has_value();
}

}  // namespace

Result<Arguments> Arguments::parse(const std::vector<Flag>& flags,
                                   const std::vector<std::string>& words) {
  Arguments out;
  std::set<std::string> given;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--") {
      while (++i < words.size()) out.rest_.push_back(words[i]);
      break;
    }
    if (!absl::StartsWith(word, "-") || word.size() < 2) {
      out.rest_.push_back(word);
      continue;
    }
    std::string name = word.substr(absl::StartsWith(word, "--") ? 2 : 1);
    std::optional<std::string> value;
    if (const size_t equals = name.find('='); equals != std::string::npos) {
      value = name.substr(equals + 1);
      name.resize(equals);
    }
    TRY_ASSIGN(const auto flag, find_flag(flags, name));
    const Takes takes = flag->takes;
    const bool next_is_value = i + 1 < words.size() && is_value_for(takes, words[i + 1], flags);
    if (takes == Takes::kNothing && value.has_value()) {
      // Kafka's tools ignore the value, so they would execute with --execute=false.
      if (bool on = true; absl::SimpleAtob(*value, &on) && !on) {
        return input_error(absl::StrCat("Option ", name, " takes no argument"));
      }
      value.reset();
    }
    if (takes != Takes::kNothing && !value.has_value()) {
      if (next_is_value) {
        value = words[++i];
      } else if (takes != Takes::kMaybe) {
        return input_error(absl::StrCat("Option ", name, " requires an argument"));
      }
    }
    const char* const known_as = flag->stands_for == nullptr ? flag->name : flag->stands_for;
    std::vector<std::string>& values = out.values_[known_as];
    if (takes != Takes::kValues && value.has_value()) {
      if (!given.insert(flag->name).second) {
        return input_error(absl::StrCat("Found multiple arguments for option ",
                                        std::string(flag->name), ", but you asked for only one"));
      }
      // An old name counts only where the new one is not there.
      if (given.count(known_as) != 0 && flag->stands_for != nullptr) continue;
      values.clear();
    }
    if (value.has_value()) values.push_back(*std::move(value));
  }
  return out;
}

std::optional<std::string> Arguments::value(const std::string& flag) const {
  const auto found = values_.find(flag);
  if (found == values_.end() || found->second.empty()) return std::nullopt;
  return found->second.back();
}

int64_t Arguments::count(std::initializer_list<const char*> flags) const {
  return std::ranges::count_if(flags, [this](const char* flag) { return has(flag); });
}

std::string Arguments::value_or(const std::string& flag, std::string otherwise) const {
  return value(flag).value_or(std::move(otherwise));
}

std::vector<std::string> Arguments::values(const std::string& flag) const {
  const auto found = values_.find(flag);
  return found == values_.end() ? std::vector<std::string>() : found->second;
}

Result<int64_t> Arguments::number(const std::string& flag) const {
  const std::string text = value_or(flag, "");
  int64_t out = 0;
  if (absl::SimpleAtoi(text, &out)) return out;
  return input_error(absl::StrCat("Cannot parse argument '", text, "' of option ", flag));
}

Result<int64_t> Arguments::number_or(const std::string& flag, int64_t otherwise) const {
  if (!has(flag)) return otherwise;
  return number(flag);
}

Problem Arguments::out_of_range(const std::string& flag, int64_t max) const {
  return input_error(absl::StrCat("Cannot parse argument '", value_or(flag, ""), "' of option ",
                                  flag, ": it is out of range; the maximum is ", max));
}

std::string Arguments::conflict(const char* flag, std::initializer_list<const char*> others) const {
  for (const char* other : others) {
    if (!has(flag) || !has(other)) continue;
    return absl::StrCat("Option \"[", flag, "]\" can't be used with option \"[", other, "]\"");
  }
  return "";
}

std::string help_text(const std::string& purpose, const std::vector<Flag>& flags) {
  size_t width = 0;
  for (const Flag& flag : flags) width = std::max(width, std::string_view(flag.name).size());
  std::string out = purpose + "\n";
  for (const Flag& flag : flags) {
    if (flag.stands_for != nullptr) continue;
    std::string name = absl::StrCat("--", flag.name);
    name.resize(width + 4, ' ');
    absl::StrAppend(&out, name, flag.meaning, "\n");
  }
  return out;
}

}  // namespace barnabas::cli::kafka_tools
