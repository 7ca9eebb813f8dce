// A setting is one row in the struct that holds its value:
//
//   struct BrokerSettings {
//     SETTING(Duration, replica_lag_max, "replica.lag.time.max.ms", kLong, "30000",
//             "How long a follower may lag before it leaves the ISR.", .min = 100);
//   };
//
// The row declares the field `replica_lag_max` with its default, and the ConfigKey
// `replica_lag_max_row`. Parsing, range checks, runtime changes, DescribeConfigs and the manual all
// find the rows through declared_settings() and declared_keys().

#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

// The arguments after `help` are further members of ConfigKey, in their order there. A duration is
// written in milliseconds, unless its key ends with .seconds or .minutes.
#define SETTING(Type, field, key, key_type, initial, help, ...)                         \
  BARNABAS_SETTING_ROW(field##_row, &field, key, key_type, initial, help, __VA_ARGS__); \
  Type field = ::barnabas::default_of<Type, field##_row>()

// A setting whose value needs a parser of its own, such as a list of listeners. It declares only
// the ConfigKey `constant`, from which that parser takes the name, the default and the range.
#define SETTING_KEY(constant, key, key_type, initial, help, ...) \
  BARNABAS_SETTING_ROW(constant, std::nullopt, key, key_type, initial, help, __VA_ARGS__)

// Each row adds one overload of setting_at(), which its line number selects.
#define BARNABAS_SETTING_ROW(constant, address, key, key_type, initial, help, ...)          \
  static_assert(__LINE__ < ::barnabas::kMaxSettingLines, "split this file");                \
  ::barnabas::DeclaredSetting setting_at(::barnabas::SettingLine<__LINE__>*) {              \
    return {constant, address};                                                             \
  }                                                                                         \
  static constexpr ::barnabas::ConfigKey constant = {.name = key,                           \
                                                     .type = ::barnabas::KeyType::key_type, \
                                                     .default_value = initial,              \
                                                     .documentation = help,                 \
                                                     __VA_ARGS__}

namespace barnabas {

enum class KeyType { kBool, kString, kInt, kLong, kDouble, kList, kPassword };  // kInt: 32 bits

// The scope in which a key can be changed while brokers run.
enum class KeyChange {
  kFile,     // none: a node reads the key from its file at startup
  kCluster,  // for all brokers, or for a topic or group
  kBroker,   // also for one broker; a key of the file only for one broker
  kRuntime,  // a key of the file, for all brokers or for one (metadata/settings/runtime_keys.h)
};

// How Kafka's DescribeConfigs differs from a key's type, or shows an empty default as "".
enum class Described { kAsDeclared, kAsShort, kAsString, kAsList, kAsInt, kWithEmptyDefault };

inline constexpr int64_t kYearInMs = int64_t{365} * 24 * 3'600'000;
inline constexpr int64_t kAnyNumber = INT64_MIN;  // as a kafka_min

struct ConfigKey {
  std::string_view name;
  KeyType type;
  std::string_view default_value;
  // Self-contained, because DescribeConfigs and `barnabas config explain` show it unchanged.
  std::string_view documentation;
  std::string_view broker_key = {};  // topics, groups: broker-level synonym, empty: none
  int64_t min = INT64_MIN;
  int64_t max = INT64_MAX;
  std::string_view allowed = {};  // comma separated, for enumerations; empty: any
  bool has_effect = true;         // false: accepted, stored and shown, but otherwise ignored
  KeyChange change = KeyChange::kFile;
  // Set if Kafka has a wider range. `barnabas start` then moves a value of at least `kafka_min`
  // into this key's range, with a warning. Any other value outside the range is an error.
  std::optional<int64_t> kafka_min = {};
  // Set if Kafka can change this key at runtime and Barnabas cannot: the reason. Such a change is
  // accepted and reported.
  std::string_view ignored_at_runtime = {};
  bool controllers_too = false;  // a key of BrokerSettings that controllers also read
  Described described = Described::kAsDeclared;

  constexpr const char* c_name() const { return name.data(); }  // a row's name is a string literal
  bool allows(std::string_view value) const;                    // by `allowed`
  bool is_in_range(double value) const;                         // of a kDouble
};

// Splits at commas, and drops blanks and empty items.
std::vector<std::string> split_setting_list(std::string_view text);

using SettingField =
    std::variant<bool*, int32_t*, int64_t*, size_t*, double*, std::chrono::microseconds*,
                 std::chrono::milliseconds*, std::string*, std::vector<std::string>*>;

// A row, and its field in one object.
struct DeclaredSetting {
  const ConfigKey& key;
  std::optional<SettingField> field;  // nullopt for a SETTING_KEY
};

// Stores `text`, which has passed the checks of `key`. Malformed text leaves the field unchanged.
void assign_setting(const ConfigKey& key, std::string_view text, SettingField field);

template <class Type, const ConfigKey& Key>
const Type& default_of() {
  static const Type* const kValue = [] {
    auto* const value = new Type();
    assign_setting(Key, Key.default_value, value);
    return value;
  }();
  return *kValue;
}

inline constexpr int kMaxSettingLines = 900;
template <int Line>
struct SettingLine;

template <class Settings, int Line>
concept HasSettingAt =
    requires(Settings settings, SettingLine<Line>* line) { settings.setting_at(line); };

// The numbers of the lines on which `Settings` has a row.
template <class Settings>
inline constexpr auto kSettingLines = []<int... Line>(std::integer_sequence<int, Line...>) {
  constexpr std::array<bool, kMaxSettingLines> kHasRow = {HasSettingAt<Settings, Line>...};
  std::pair<std::array<int, kMaxSettingLines>, size_t> found{};
  for (int line = 0; line < kMaxSettingLines; ++line) {
    if (kHasRow[static_cast<size_t>(line)]) found.first[found.second++] = line;
  }
  return found;
}(std::make_integer_sequence<int, kMaxSettingLines>());

// The rows of `settings` in the order of declaration, without those of its nested structs.
template <class Settings>
std::vector<DeclaredSetting> declared_settings(Settings& settings) {
  return [&]<size_t... Row>(std::index_sequence<Row...>) {
    return std::vector<DeclaredSetting>{settings.setting_at(
        static_cast<SettingLine<kSettingLines<Settings>.first[Row]>*>(nullptr))...};
  }(std::make_index_sequence<kSettingLines<Settings>.second>());
}

template <class... Settings>
std::vector<ConfigKey> declared_keys() {
  std::vector<ConfigKey> keys;
  const auto add = [&](auto settings) {
    for (const DeclaredSetting& setting : declared_settings(settings)) keys.push_back(setting.key);
  };
  (add(Settings()), ...);
  return keys;
}

template <class... Settings>
bool declares_key(std::string_view name) {
  for (const ConfigKey& key : declared_keys<Settings...>()) {
    if (key.name == name) return true;
  }
  return false;
}

// Stores `text` in the field of the row `name`. False if no such row has a field.
template <class Settings>
bool assign_declared(Settings& settings, std::string_view name, std::string_view text) {
  for (const DeclaredSetting& setting : declared_settings(settings)) {
    if (setting.key.name != name || !setting.field.has_value()) continue;
    assign_setting(setting.key, text, *setting.field);
    return true;
  }
  return false;
}

}  // namespace barnabas
