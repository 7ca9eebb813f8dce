// barnabas schema check, diff.

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "cli/commands/schema/schema_file.h"
#include "cli/commands/table.h"
#include "client/registry/comparison.h"
#include "client/registry/levels.h"
#include "schema/formats/formats.h"

namespace barnabas::cli {
namespace {

using client::CheckOutcome;
using client::NamedSchema;
using client::SchemaBreak;

struct SchemaCheckOptions {
  std::string against;  // a subject, or with `files` the older file
  std::string path;
  SchemaFileOptions file;
  bool files = false;
  bool normalize = false;
  std::string level;
};

void print_breaks(const Output& output, const std::vector<SchemaBreak>& breaks) {
  std::string heading;
  for (const SchemaBreak& one : breaks) {
    if (std::exchange(heading, one.heading()) != one.heading()) {
      output.out << escape_text(heading) << ":\n";
    }
    const auto& [kind, path, explanation] = one.detail;
    output.out << "  " << escape_text(absl::StrCat(path, path.empty() ? "" : ": ", explanation))
               << '\n';
  }
}

Problem in_file(Problem problem, const std::string& path) {
  if (problem.tried == "parse the schema") problem.tried = "parse " + path;
  return problem;
}

Result<NamedSchema> parse_file(const std::string& path, const std::string& type,
                               const std::vector<schema::Reference>& references,
                               schema::Strictness strictness) {
  TRY_ASSIGN(const auto file, read_schema_file(path, type));
  const bool has_one_type = std::ranges::all_of(
      references, [&](const schema::Reference& one) { return one.schema->type() == file.type; });
  const auto parsed = has_one_type
                          ? schema::parse_schema(file.type, file.text, references, strictness)
                          : absl::InvalidArgumentError("a reference has another schema type");
  if (parsed.ok()) return NamedSchema{path, *parsed};
  return Problem{ExitCode::kFailed, "parse " + path, std::string(parsed.status().message()),
                 "the schema is not valid, or lacks a reference",
                 "correct it; --reference NAME=FILE names the schemas that it imports"};
}

Result<CheckOutcome> check_files(const SchemaCheckOptions& options) {
  using enum schema::Strictness;
  std::vector<schema::Reference> references;
  for (const auto& [name, path] : options.file.references) {
    TRY_ASSIGN(const auto imported, parse_file(path, options.file.type, references, kStored));
    references.push_back({name, imported.parsed});
  }
  TRY_ASSIGN(const auto older, parse_file(options.against, options.file.type, references, kStored));
  // The successor of a schema from a laxer registry has the same names.
  const bool is_lax =
      !schema::parse_schema(older.parsed->type(), older.parsed->text(), references, kNew).ok();
  TRY_ASSIGN(const auto newer,
             parse_file(options.path, options.file.type, references, is_lax ? kStored : kNew));
  CheckOutcome outcome{options.level.empty() ? "BACKWARD" : options.level};
  outcome.breaks = client::find_breaks(older, newer, outcome.level);
  outcome.verdict.is_compatible = outcome.breaks.empty();
  return outcome;
}

Result<CheckOutcome> check_subject(const Context& context, const std::string& registry_flag,
                                   const SchemaCheckOptions& options) {
  TRY_ASSIGN(const auto name, version_name(options.against));
  const auto& [subject, version] = name;
  TRY_ASSIGN(RegistryClient registry, open_registry(context, registry_flag));
  TRY_ASSIGN(const auto candidate, read_candidate(registry, subject, options.path, options.file));
  auto outcome = client::check_candidate(registry, candidate, version, options.normalize);
  if (!outcome) return in_file(outcome.error(), options.path);
  if (outcome.value().is_first) {
    context.output.note(subject + " has no versions, so any valid schema is compatible");
  }
  return outcome;
}

int print_outcome(const Output& output, const SchemaCheckOptions& options,
                  const CheckOutcome& outcome) {
  const bool is_compatible = outcome.verdict.is_compatible;
  output.succeed(
      {{"compatible", is_compatible},
       {"level", outcome.level},
       {"breaks", client::breaks_json(outcome.breaks)},
       {"messages", outcome.verdict.messages}},
      escape_text(absl::StrCat(options.path, is_compatible ? " is" : " is not", " compatible with ",
                               options.against, " at level ", outcome.level)));
  if (is_compatible) return 0;
  if (!output.data()) print_breaks(output, outcome.breaks);
  if (!output.data() && outcome.breaks.empty()) {
    for (const std::string& message : outcome.verdict.messages) {
      output.out << "  " << escape_text(message) << '\n';
    }
  }
  return static_cast<int>(client::kIncompatibleSchema);
}

struct SchemaDiffOptions {
  std::string subject;
  std::optional<int32_t> from;
  std::optional<int32_t> to;
  std::string path;
  SchemaFileOptions file;
};

Result<SchemaVersion> older_version(RegistryClient& registry, const SchemaDiffOptions& options,
                                    const SchemaVersion& newer) {
  if (options.from.has_value() || !options.path.empty()) {
    return client::get_version(registry, options.subject,
                               options.from.value_or(client::kLatestVersion));
  }
  TRY_ASSIGN(const auto numbers,
             client::list_version_numbers(registry, newer.subject, client::Deleted::kHide));
  const auto next = std::ranges::lower_bound(numbers, newer.version);
  if (next != numbers.begin()) return client::get_version(registry, newer.subject, next[-1]);
  return Problem{ExitCode::kNotFound, "compare the versions of " + options.subject,
                 absl::StrCat("there is no version before ", newer.version),
                 "the subject has only one", "--file FILE compares it with a file"};
}

int diff_versions(const Output& output, RegistryClient& registry,
                  const SchemaDiffOptions& options) {
  ASSIGN_OR_FAIL(output, const auto newer,
                 options.path.empty()
                     ? client::get_version(registry, options.subject,
                                           options.to.value_or(client::kLatestVersion))
                     : read_candidate(registry, options.subject, options.path, options.file));
  ASSIGN_OR_FAIL(output, const auto older, older_version(registry, options, newer));
  const auto changes = client::compare_versions(older, newer, client::versions_of(registry));
  if (!changes) return output.fail(in_file(changes.error(), options.path));
  const std::string from = older.name();
  const std::string to = options.path.empty() ? newer.name() : options.path;
  if (output.data()) {
    Json json{{"from", from}, {"to", to}};
    json.update(client::changes_json(changes.value()));
    return output.succeed(json, "");
  }
  output.out << "--- " << escape_text(from) << "\n+++ " << escape_text(to) << '\n';
  for (const auto& [mark, text] : changes.value().lines) {
    const std::string line = escape_text(mark == '@' ? "@@ " + text : mark + text);
    const char* const colour = mark == '+' ? kGreen : mark == '-' ? kRed : nullptr;
    output.out << (colour == nullptr ? line : output.painted(line, colour)) << '\n';
  }
  print_breaks(output, changes.value().breaks);
  if (changes.value().breaks.empty()) {
    output.note(changes.value().lines.empty() ? "no differences"
                                              : "each can read the other's records");
  }
  return 0;
}

}  // namespace

void define_schema_check(Command& command) {
  auto& options = command.store<SchemaCheckOptions>();
  command.option("subject", options.against, "SUBJECT[:VERSION], or with --files the older file")
      .required();
  command.option("file", options.path, "The new schema's file, or - for stdin").required();
  schema_file_options(command, options.file);
  command.option("--normalize", options.normalize, "Check the schema's normal form");
  command.option("--files", options.files,
                 "Compare two files without a registry; a reference is then NAME=FILE");
  command.option("--compatibility", options.level, "The level for --files (default: BACKWARD)")
      .one_of(client::compatibility_levels());
  command.validate([&](const Input&) -> Result<void> {
    if (options.files || options.level.empty()) return {};
    return usage_problem("--compatibility needs --files", "a subject has its own level",
                         "barnabas schema diff SUBJECT --file FILE   shows both directions");
  });
  command.run = [&, &flag = registry_option(command)](const Context& context) {
    ASSIGN_OR_FAIL(context.output, const auto outcome,
                   options.files ? check_files(options) : check_subject(context, flag, options));
    return print_outcome(context.output, options, outcome);
  };
}

void define_schema_diff(Command& command) {
  auto& options = command.store<SchemaDiffOptions>();
  command.option("subject", options.subject, "Subject").required();
  command.option("older", options.from, "Version (default: the one before the newer)")
      .range<int32_t>(1, INT32_MAX);
  command.option("newer", options.to, "Version (default: latest)").range<int32_t>(1, INT32_MAX);
  command.option("--file", options.path, "Take this schema file as the newer version")
      .excludes("newer");
  schema_file_options(command, options.file);
  run_with_registry(command, [&](const Context& context, RegistryClient& registry) {
    return diff_versions(context.output, registry, options);
  });
}

}  // namespace barnabas::cli
