// AlterConfigs (33) sets the given keys, and reverts the resource's other keys to their defaults.
// IncrementalAlterConfigs (44) sets or deletes single keys, or appends to or subtracts from lists.
// Resources that fail local validation are rejected here, and the others go to the controller in
// one request. The response is in request order.

#include "kafka/messages/alter_configs.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/api/config_resources.h"
#include "broker/api/forwarding.h"
#include "broker/api/table.h"
#include "broker/api/topic_name.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/config_keys.h"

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

void take(const proto::AlteredResource& from, ResourceOutcome& outcome) {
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
             absl::StrCat("'", outcome.name.substr(0, 249), "' cannot be the name of a topic."),
             ErrorCode::kInvalidTopicException);
    }
    return;
  }
  if (outcome.type == kGroupResource) return;
  if (outcome.type != kBrokerResource) {
    return refuse(
        entry,
        absl::StrCat("Resource type ", outcome.type,
                     " cannot be changed here: topics (2), brokers (4) and groups (32) can."));
  }
  if (outcome.name.empty()) return;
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
    if (entry.outcome.error == ErrorCode::kNone) {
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
                take(answered[static_cast<int>(i)], outcome);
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
