// The endpoints of the API and their handlers.

#pragma once

#include <absl/status/statusor.h>

#include <span>
#include <string>

#include "broker/registry/rest/operation.h"

namespace barnabas::registry {

// The result is the body of the response.
using Reply = absl::StatusOr<Decision<std::string>>;
using Handler = Reply(const Environment& env, const Operation& operation);

enum class Body { kIgnored, kSchema, kConfig, kMode };

struct Route {
  const char* method;
  const char* pattern;  // a segment in braces is an argument
  const char* name;
  Access access;
  Handler* handler;
  Body body = Body::kIgnored;
  Age age = Age::kCurrent;
};

std::span<const Route> routes();

// schema_handlers.cc
Handler handle_list_types, handle_list_schemas, handle_get_id, handle_get_id_text,
    handle_list_id_subjects, handle_list_id_versions, handle_get_guid, handle_list_guid_ids;
// subject_handlers.cc
Handler handle_list_subjects, handle_lookup, handle_delete_subject, handle_get_by_metadata,
    handle_list_versions, handle_register, handle_get_version, handle_get_version_text,
    handle_delete_version, handle_list_referrers, handle_test_compatibility;
// setting_handlers.cc
Handler handle_get_config, handle_update_config, handle_delete_config, handle_get_mode,
    handle_set_mode, handle_delete_mode, handle_list_contexts, handle_delete_context;

}  // namespace barnabas::registry
