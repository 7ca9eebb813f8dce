// Settings files: Java's properties format, with the place of every setting kept for messages.
//
//   # comment          ! comment
//   key=value          key: value          key value
//   long = first part \ (at the very end of the line)
//          second part
//   \u00e9, \t, \n, \r, \f, \=, \:, \#, \!, \\ as in Java
//
// If a key is given twice the last line wins, as in Java, with a warning. text_file.h lists the
// encodings and line endings. A file that was cut is an error: one that ends inside a line, or
// holds the zero bytes of a crash.

#pragma once

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/nearest.h"

namespace barnabas {

// An error or a warning about a settings file.
struct ConfigFinding {
  int line = 0;      // from 1; 0: of the file as a whole, or not from a file
  std::string key;   // empty: of no key
  std::string text;  // a whole message, with the place
  bool is_error = true;
  bool is_warning = false;  // no error, but the line does not do what its author expects
};

// The errors among `findings`, a line each; OK if there are none.
absl::Status first_errors(const std::vector<ConfigFinding>& findings);

class Properties {
 public:
  struct Entry {
    std::string value;
    int line = 0;             // where it starts, from 1; 0 for one that is not from the file
    std::string text;         // that line as it stands in the file; of a secret, only the key
    std::string origin = {};  // not from the file: "environment", "command line"
  };

  // `source` is the file's name, for messages.
  explicit Properties(std::string source = "") : source_(std::move(source)) {}
  static absl::StatusOr<Properties> parse(std::string_view text, std::string source);
  // Returns the valid settings, and adds the problems to `findings`.
  static Properties parse_all(std::string_view bytes, std::string source,
                              std::vector<ConfigFinding>& findings, bool any_keys = false);
  static absl::StatusOr<Properties> read_file(const std::string& path);

  const std::string& source() const { return source_; }
  // About lines that were accepted.
  const std::vector<ConfigFinding>& warnings() const { return warnings_; }
  const Entry* find(std::string_view key) const;
  const std::map<std::string, Entry, std::less<>>& entries() const { return entries_; }
  // Replaces any existing value, as --set does on a command line.
  void set(std::string key, std::string value);
  // The same, with the origin that messages show.
  void put(const std::string& key, Entry entry) { entries_[key] = std::move(entry); }
  void erase(const std::string& key) { entries_.erase(key); }
  void add_warning(ConfigFinding warning) { warnings_.push_back(std::move(warning)); }
  // Takes KAFKA_* variables, which override the file: `.` is written `_`, `_` is `__`, `-` is
  // `___`. Returns a remark for each that replaces a line. The variables of Kafka's scripts
  // (KAFKA_HEAP_OPTS, ...) are skipped.
  std::vector<std::string> take_environment(const std::vector<std::string>& environment);

  // "server.properties:12: node.id=1", for messages.
  std::string where(std::string_view key) const;

 private:
  void add_warning(int line, const std::string& key, std::string_view text, std::string_view why);

  std::string source_;
  std::map<std::string, Entry, std::less<>> entries_;
  std::vector<ConfigFinding> warnings_;
};

// Reads a whole file. A read error becomes a finding.
std::string read_whole_file(const std::string& path, std::vector<ConfigFinding>& findings);

// Whether the setting holds a password, a key, a token or the like, by its name. Such values never
// appear in messages or logs.
bool is_secret(std::string_view key);

// "KAFKA_LOG_DIRS" -> "log.dirs"; "" for a variable that is none of a broker's settings.
std::string key_of_variable(std::string_view name);
// Kafka's images copy a variable into a properties file, so users escape mapping rules and PEM text
// for that. There `\\` and `\n` are unescaped; every other value stays as it is.
std::string value_of_variable(std::string_view key, std::string_view value);

}  // namespace barnabas
