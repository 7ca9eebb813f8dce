// AlterConfigs (33) sets the given keys, and reverts the resource's other keys to their defaults.
// IncrementalAlterConfigs (44) sets or deletes single keys, or appends to or subtracts from lists.
// Resources that fail local validation are rejected here, and the others go to the controller in
// one request. Loggers are changed here. The response is in request order.

#include "kafka/messages/alter_configs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/access_of.h"
#include "broker/api/config_resources.h"
#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "common/topic_names.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/settings/config_keys.h"
#include "metadata/settings/runtime_keys.h"

namespace barnabas::api {
namespace {

using kafka::ErrorCode;
using Change = proto::ConfigChange;

struct ResourceOutcome {
  int8_t type = 0;
  std::string name;
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::string message;
};

class ConfigChanges {
 public:
  // `replace`: keys that the request omits revert to their defaults.
  ConfigChanges(BrokerId self, bool validate_only, bool replace)
      : self_(self), validate_only_(validate_only), replace_(replace) {}

  void begin(int8_t type, std::string_view name);
  // Adds a change to the resource of the last begin(). `operation` uses Kafka's numbering.
  void add(std::string_view key, int8_t operation, std::optional<std::string_view> value);

  using Done = absl::AnyInvocable<void(std::vector<ResourceOutcome>)>;
  // `done` runs on the connection's loop.
  static void carry_out(ConfigChanges changes, Services& services, const Request& request,
                        Done done);

 private:
  struct ResourceChange {
    ResourceOutcome outcome;
    proto::ConfigResource resource;
  };
  void refuse(ResourceChange& entry, std::string why,
              kafka::ErrorCode error = kafka::ErrorCode::kInvalidRequest);
  void check_resource(ResourceChange& entry);
  void refuse_repeated();
  void check_stores(const Services& services, ResourceChange& entry);
  void change_loggers(Services& services, const Request& request, ResourceChange& entry);

  BrokerId self_;
  bool validate_only_;
  bool replace_;
  std::vector<ResourceChange> entries_;
};

std::optional<Change::Operation> operation_of(int8_t number) {
  switch (number) {
    case 0:
      return Change::SET;
    case 1:
      return Change::DELETE;
    case 2:
      return Change::APPEND;
    case 3:
      return Change::SUBTRACT;
    default:
      return std::nullopt;
  }
}

void copy_outcome(const proto::AlteredResource& from, ResourceOutcome& outcome) {
  outcome.error = static_cast<ErrorCode>(from.error().code());
  outcome.message = from.error().message();
}

void ConfigChanges::refuse(ResourceChange& entry, std::string why, ErrorCode error) {
  if (entry.outcome.error != ErrorCode::kNone) return;
  entry.outcome.error = error;
  entry.outcome.message = std::move(why);
}

void ConfigChanges::begin(int8_t type, std::string_view name) {
  ResourceChange& entry = entries_.emplace_back();
  entry.outcome.type = type;
  entry.outcome.name = name;
  entry.resource.set_type(type);
  entry.resource.set_name(entry.outcome.name);
  check_resource(entry);
}

void ConfigChanges::check_resource(ResourceChange& entry) {
  const ResourceOutcome& outcome = entry.outcome;
  if (outcome.type == kTopicResource) {
    if (outcome.name.empty()) {
      refuse(entry, "A topic must be named: defaults for topics are set for all brokers.");
    } else if (!is_topic_name(outcome.name)) {
      refuse(entry,
             absl::StrCat("'", outcome.name.substr(0, kMaxTopicNameLength),
                          "' cannot be the name of a topic."),
             ErrorCode::kInvalidTopicException);
    }
    return;
  }
  if (outcome.type == kGroupResource || outcome.type == kClientMetricsResource) return;
  if (outcome.type == kBrokerLoggerResource && replace_) {
    return refuse(entry, "Log levels are changed with IncrementalAlterConfigs.");
  }
  if (outcome.type != kBrokerResource && outcome.type != kBrokerLoggerResource) {
    return refuse(
        entry,
        absl::StrCat(
            "Resource type ", outcome.type,
            " cannot be changed: topics (2), brokers (4), loggers (8), client metrics (16) and "
            "groups (32) can."));
  }
  if (outcome.name.empty() && outcome.type == kBrokerResource) return;
  int32_t id = 0;
  if (!absl::SimpleAtoi(outcome.name, &id)) {
    return refuse(entry, absl::StrCat("Node id must be an integer, but it is: ", outcome.name));
  }
  if (id != self_.value()) {
    refuse(entry, absl::StrCat("Unexpected broker id, expected ", self_.value(), ", but received ",
                               id, ": send this to broker ", id, " itself."));
  }
}

void ConfigChanges::add(std::string_view key, int8_t operation,
                        std::optional<std::string_view> value) {
  ResourceChange& entry = entries_.back();
  const std::string name(key);
  const std::optional<Change::Operation> known = operation_of(operation);
  if (!known.has_value()) {
    return refuse(entry, absl::StrCat("Unknown operation type ", operation, " for '", name,
                                      "': it is 0 (set), 1 (delete), 2 (append) or 3 (subtract)."));
  }
  if (!value.has_value() && *known != Change::DELETE) {
    return refuse(entry, absl::StrCat("Null value not supported for : ", name));
  }
  // Deleting an unknown topic key is a no-op. Tools that mirror from an older cluster delete the
  // keys that have their default there, including keys removed in Kafka 4.0, and the other changes
  // in the same request must still apply.
  if (*known == Change::DELETE && entry.outcome.type == kTopicResource &&
      metadata::find_topic_key(name) == nullptr) {
    return;
  }
  Change& change = *entry.resource.add_changes();
  change.set_key(name);
  change.set_operation(*known);
  if (value.has_value()) change.set_value(std::string(*value));
}

void ConfigChanges::refuse_repeated() {
  std::map<std::pair<int8_t, std::string_view>, ResourceChange*> seen;
  for (ResourceChange& entry : entries_) {
    const auto [place, is_new] = seen.emplace(
        std::make_pair(entry.outcome.type, std::string_view(entry.outcome.name)), &entry);
    if (is_new) continue;
    refuse(*place->second, "Each resource must appear at most once.");
    refuse(entry, "Each resource must appear at most once.");
  }
}

// Only this broker can read its key stores, so it tries them before the controller stores the
// change.
void ConfigChanges::check_stores(const Services& services, ResourceChange& entry) {
  const auto is_store = [](const Change& change) {
    const ConfigKey* const key = metadata::find_runtime_key(change.key());
    return key != nullptr && key->has_effect && key->name != change.key();
  };
  if (entry.outcome.type != kBrokerResource || entry.outcome.name.empty() ||
      std::ranges::none_of(entry.resource.changes(), is_store)) {
    return;
  }
  metadata::ConfigMap values;
  services.session.with_image([&](const metadata::Image& image) {
    if (!replace_) values = metadata::runtime_values(image, self_);
  });
  for (const Change& change : entry.resource.changes()) {
    if (!is_store(change)) continue;
    values.erase(change.key());
    if (change.operation() == Change::DELETE) continue;
    values[change.key()] =
        metadata::normalized_value(*metadata::find_runtime_key(change.key()), change.value());
  }
  if (const absl::Status status = services.check_runtime_values(values); !status.ok()) {
    refuse(entry, std::string(status.message()));
  }
}

void ConfigChanges::change_loggers(Services& services, const Request& request,
                                   ResourceChange& entry) {
  const auto level_of = [](const Change& change) -> std::optional<std::string_view> {
    if (change.operation() == Change::DELETE) return std::nullopt;
    return change.value();
  };
  for (const Change& change : entry.resource.changes()) {
    if (change.operation() != Change::SET && change.operation() != Change::DELETE) {
      return refuse(entry, "A log level can only be set or deleted.");
    }
    if (const absl::Status status = LogLevels::check(change.key(), level_of(change));
        !status.ok()) {
      return refuse(
          entry, std::string(status.message()),
          absl::IsInvalidArgument(status) ? ErrorCode::kInvalidConfig : ErrorCode::kInvalidRequest);
    }
  }
  if (validate_only_) return;
  for (const Change& change : entry.resource.changes()) {
    audit_change(services, *request.connection, "IncrementalAlterConfigs",
                 {{"logger", change.key()}, {"level", level_of(change).value_or("")}});
    services.log_levels->set(change.key(), level_of(change));
  }
}

void ConfigChanges::carry_out(ConfigChanges changes, Services& services, const Request& request,
                              Done done) {
  changes.refuse_repeated();
  std::vector<ResourceOutcome> outcomes;
  std::vector<size_t> places;  // the indexes in `outcomes` of the forwarded resources
  proto::AdminRequest admin;
  proto::AlterConfigsRequest& alter = *admin.mutable_alter_configs();
  alter.set_validate_only(changes.validate_only_);
  alter.set_replace(changes.replace_);
  for (ResourceChange& entry : changes.entries_) {
    if (entry.outcome.error == ErrorCode::kNone) changes.check_stores(services, entry);
    if (entry.outcome.error != ErrorCode::kNone) {
      // Refused already.
    } else if (entry.outcome.type == kBrokerLoggerResource) {
      changes.change_loggers(services, request, entry);
    } else {
      places.push_back(outcomes.size());
      *alter.add_resources() = std::move(entry.resource);
    }
    outcomes.push_back(std::move(entry.outcome));
  }
  if (places.empty()) return done(std::move(outcomes));
  forward(services, request, std::move(admin), kForwardTimeoutMs,
          [outcomes = std::move(outcomes), places = std::move(places),
           done = std::move(done)](Forwarded forwarded) mutable {
            const auto& answered = forwarded.answer.alter_configs().resources();
            for (size_t i = 0; i < places.size(); ++i) {
              ResourceOutcome& outcome = outcomes[places[i]];
              if (forwarded.error != ErrorCode::kNone) {
                outcome.error = forwarded.error;
                outcome.message = forwarded.message;
              } else if (static_cast<int>(i) < answered.size()) {
                copy_outcome(answered[static_cast<int>(i)], outcome);
              }
            }
            done(std::move(outcomes));
          });
}

template <class Message>
void alter_configs(Services& services, const Request& request, Responder responder, bool replace) {
  Message message;
  if (!decode(request, message, responder)) return;
  ConfigChanges changes(services.options.self, message.validate_only, replace);
  for (const auto& resource : message.resources) {
    changes.begin(resource.resource_type, resource.resource_name);
    for (const auto& config : resource.configs) {
      int8_t operation = 0;  // set
      if constexpr (requires { config.config_operation; }) operation = config.config_operation;
      changes.add(config.name, operation, config.value);
    }
  }
  auto respond = [responder = std::move(responder)](const auto& outcomes) mutable {
    typename Message::ResponseType response;
    for (const ResourceOutcome& outcome : outcomes) {
      auto& out = response.responses.emplace_back();
      out.resource_type = outcome.type;
      out.resource_name = outcome.name;
      out.error_code = code(outcome.error);
      out.error_message.reset();
      if (out.error_code != 0) out.error_message = outcome.message;
    }
    responder.send(response, first_error_of(response.responses));
  };
  ConfigChanges::carry_out(std::move(changes), services, request, std::move(respond));
}

}  // namespace

void handle_alter_configs(Services& services, Request request, Responder responder) {
  alter_configs<kafka::AlterConfigsRequest>(services, request, std::move(responder),
                                            /*replace=*/true);
}

void handle_incremental_alter_configs(Services& services, Request request, Responder responder) {
  alter_configs<kafka::IncrementalAlterConfigsRequest>(services, request, std::move(responder),
                                                       /*replace=*/false);
}

}  // namespace barnabas::api
