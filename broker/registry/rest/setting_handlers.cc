// The endpoints under /config, /mode and /contexts.

#include "broker/registry/decide/configure.h"
#include "broker/registry/decide/deletion.h"
#include "broker/registry/rest/responses.h"
#include "broker/registry/state/names.h"
#include "common/status.h"

namespace barnabas::registry {
namespace {

std::string config_json(const Config& config, const char* level_field = kLevelField) {
  JsonObject out;
  return config.add_to(out, level_field).text();
}

std::string mode_json(Mode mode) { return JsonObject().string("mode", mode_name(mode)).text(); }

// A context is hidden if all of its subjects are.
bool is_context_visible(const Environment& env, const std::string& name) {
  bool is_empty = true, is_visible = false;
  env.store.for_each_subject(name_of_context(name), [&](const std::string& subject, const auto&) {
    is_empty = false;
    is_visible = is_visible || env.is_visible(subject);
  });
  return is_empty || is_visible;
}

}  // namespace

Reply handle_get_config(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const Config config,
                   get_config(env.store, operation.subject, operation.arguments.inherit));
  return reply(config_json(config));
}

Reply handle_update_config(const Environment& env, const Operation& operation) {
  const Config& changes = operation.arguments.config;
  ASSIGN_OR_RETURN(Records records, update_config(env, operation.subject, changes));
  return reply(config_json(changes, kRequestLevelField), std::move(records));
}

Reply handle_delete_config(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(auto deleted, delete_config(env, operation.subject));
  return reply(config_json(deleted.result), std::move(deleted.records));
}

Reply handle_get_mode(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(const Mode mode,
                   get_mode(env.store, operation.subject, operation.arguments.inherit));
  return reply(mode_json(mode));
}

Reply handle_set_mode(const Environment& env, const Operation& operation) {
  const Arguments& arguments = operation.arguments;
  ASSIGN_OR_RETURN(Records records,
                   set_mode(env, operation.subject, arguments.mode, arguments.force));
  return reply(mode_json(arguments.mode), std::move(records));
}

Reply handle_delete_mode(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(auto deleted, delete_mode(env, operation.subject));
  return reply(mode_json(deleted.result), std::move(deleted.records));
}

Reply handle_list_contexts(const Environment& env, const Operation& operation) {
  const std::string& prefix = operation.arguments.context_prefix;
  Listing listing(env, operation.arguments.page);
  if (std::string_view(kDefaultContext).starts_with(prefix)) listing.add_string(kDefaultContext);
  for (const auto& [name, context] : env.store.contexts()) {
    if (name != kDefaultContext && name.starts_with(prefix) && context.exists() &&
        is_context_visible(env, name)) {
      listing.add_string(name);
    }
  }
  return listing.finish();
}

Reply handle_delete_context(const Environment& env, const Operation& operation) {
  ASSIGN_OR_RETURN(Records records, delete_context(env, operation.subject));
  return reply("", std::move(records));
}

}  // namespace barnabas::registry
