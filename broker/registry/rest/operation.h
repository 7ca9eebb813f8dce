// A request to the registry, parsed but not yet executed. The server that embeds the registry does:
//
//   1. parse_operation(), and then follow_alias()
//   2. authorize by `scope`, `access` and `subject`; audit by `name`
//   3. execute()
//   4. append the records as one batch, wait until they are committed and replayed, and respond
//
// error_response() turns the failure of any step into a response.

#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "broker/registry/decide/candidate.h"
#include "broker/registry/decide/environment.h"
#include "broker/registry/decide/errors.h"
#include "common/http/request.h"

namespace barnabas::registry {

// Reading includes lookups and compatibility checks. Settings are configs and modes.
enum class Access { kRead, kWrite, kDelete, kReadSettings, kChangeSettings };

// The object that a client needs the access to.
enum class Scope {
  kSubject,
  kRegistry,         // also for a whole context, which `subject` then names
  kVisibleSubjects,  // execute() checks each subject with Environment::is_visible
};

// How old the state may be from which a successful response comes.
enum class Age {
  kCurrent,
  kKnown,  // serializers need it, so an older state will do while the leader is out of reach
  kAny,    // only a permanent deletion could change it
};

struct Page {
  size_t offset = 0;
  size_t limit = std::numeric_limits<size_t>::max();
};

// From the path, the query and the body. Each operation uses some of them.
struct Arguments {
  std::optional<int32_t> version;  // may be kLatest
  int32_t id = 0;
  std::string guid;
  std::string subject_prefix;  // for Store::for_each_subject()
  std::string context_prefix;
  Page page;
  Properties properties;
  Submission submission;
  Config config;
  Mode mode = Mode::kReadWrite;
  bool deleted = false, deleted_only = false, latest_only = false;
  bool permanent = false, force = false, inherit = false, verbose = false;
  bool serialized = false, qualified_references = false, with_highest_id = false;
};

struct Route;

struct Operation {
  const char* name;  // stable, such as "RegisterSchema"
  bool writes;       // it may need records
  Access access;
  Scope scope;
  Age age;
  std::string subject;  // qualified (names.h); with an id, it only selects the context
  Arguments arguments;
  const Route* route;
};

// Ignores headers, unknown parameters and unknown fields. It parses no schema.
absl::StatusOr<Operation> parse_operation(const http::Request& request, const Limits& limits);
absl::StatusOr<Operation> parse_operation(std::string_view method, std::string_view target,
                                          std::string_view body, const Limits& limits);

// Replaces the subject by its alias, if its config has one. Settings stay with the alias itself.
void follow_alias(const Store& store, Operation& operation);

struct Outcome {
  http::Response response;
  Records records = {};  // none unless the operation writes and succeeds
  std::optional<Error> error = {};
};

Outcome failure(const absl::Status& status);
Outcome execute(const Environment& env, const Operation& operation);

// For a status from errors.h. Any other gives 500.
http::Response error_response(const absl::Status& status);

}  // namespace barnabas::registry
