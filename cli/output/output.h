// Where a verb's words go: data to stdout, everything else to stderr. Decided once, from the
// terminal, the environment and the flags, and handed to each verb, so that tests can read it.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>

#include "cli/output/problem_text.h"
#include "cli/output/table.h"
#include "client/text/words.h"

// TRY and TRY_ASSIGN for a function that returns an exit code: `output` prints the problem.
#define TRY_OR_FAIL(output, ...) TRY_OR_RETURN_((output).fail, __VA_ARGS__)
#define ASSIGN_OR_FAIL(output, target, ...) \
  TRY_ASSIGN_OR_RETURN_((output).fail, BARNABAS_CONCAT(result_, __LINE__), target, __VA_ARGS__)

namespace barnabas::cli {

using client::counted;
using Json = nlohmann::ordered_json;

// kWide: a table with everything in it, nothing shortened and no number rounded.
enum class Format { kTable, kWide, kJson, kYaml, kJsonl };

struct Output {
  std::ostream& out;
  std::ostream& err;
  Format format = Format::kTable;
  bool quiet = false;
  bool colour = false;  // stdout is a terminal and NO_COLOR is not set
  size_t width = 0;     // of the terminal; 0: there is none
  bool headers = true;  // titles above tables
  // The topic that was probably meant by a name that no topic has; "": none. May be absent.
  std::function<std::string(const std::string& name)> nearest_topic = {};
  // "cluster ID, profile NAME", for prompts and warnings. May be absent.
  std::function<std::string()> name_cluster = {};

  // For programs: JSON, or what is made from it.
  bool data() const { return format != Format::kTable && format != Format::kWide; }
  bool wide() const { return format == Format::kWide; }
  // Prints a verb's whole data in the form that was asked for; jsonl has a line for each element
  // of its field `list`.
  void print_data(const Json& data, const char* list = "") const;
  void print_data(const std::string& json, const char* list = "") const;  // JSON text
  void print(const Table& table) const;
  // The outcome of a command: `json`, or else `line` unless --quiet is given. Returns exit code 0.
  int succeed(const Json& json, const std::string& line) const;
  // Exact if wide, else rounded.
  std::string size(int64_t bytes) const;
  // Prints it where and how it belongs; returns its exit code.
  int fail(const Problem& problem) const;
  // A word of progress or advice; nothing under --quiet.
  void note(const std::string& text) const;
  std::string painted(const std::string& text, const char* colour_code) const;
};

// For the process: stdout and stderr as they are.
Output terminal_output(Format format, bool quiet, bool headers = true);

inline constexpr const char* kGreen = "32";
inline constexpr const char* kYellow = "33";
inline constexpr const char* kRed = "31";

}  // namespace barnabas::cli
