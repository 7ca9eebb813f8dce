#include "controller/decide/topics/delete_topics.h"

#include <absl/strings/str_cat.h>

#include <map>
#include <optional>
#include <string>

#include "controller/decide/topics/trash.h"
#include "metadata/default_layers.h"
#include "metadata/settings/published_keys.h"
#include "metadata/settings/schema_settings.h"
#include "metadata/settings/topic_settings.h"

namespace barnabas::controller {

using metadata::Image;
using metadata::TopicImage;

namespace {

Failure find(const Image& image, const proto::TopicName& asked, const TopicImage** found) {
  if (asked.name().empty() == asked.id().empty()) {
    return {ErrorCode::kInvalidRequest, "Name a topic either by its name or by its id."};
  }
  if (!asked.name().empty()) {
    *found = image.topic_by_name(asked.name());
    if (*found != nullptr) return {};
    return unknown_topic(asked.name());
  }
  const absl::StatusOr<Uuid> id = Uuid::from_bytes(asked.id());
  if (id.ok()) *found = image.topic(*id);
  if (*found != nullptr) return {};
  return {ErrorCode::kUnknownTopicId, "No topic has this id."};
}

}  // namespace

Failure check_unprotected(const Image& image, const TopicImage& topic) {
  const std::string key(metadata::TopicSettings::deletion_protection_row.name);
  const metadata::ConfigMap& own =
      metadata::configs_of(image.all_configs(), metadata::ResourceType::kTopic, topic.name);
  if (own.contains(key) && own.at(key) == "true") {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("Topic '", topic.name, "' is protected. To delete it, first set ", key,
                         "=false on it.")};
  }
  if (topic.name == metadata::kSchemasTopic &&
      metadata::schemas_owner(image) == metadata::SchemasOwner::kBuiltIn) {
    return {ErrorCode::kPolicyViolation,
            absl::StrCat("The schema registry keeps all schemas in this topic. To delete them, "
                         "first set ",
                         metadata::kSchemasOwnerKey, "=other on it.")};
  }
  return {};
}

Failure check_deletion_enabled(const Image& image, const Limits& limits) {
  const auto disabled_by = [](const std::string& node) -> Failure {
    return {ErrorCode::kTopicDeletionDisabled,
            absl::StrCat("Topic deletion is disabled: the file of ", node, " has ",
                         metadata::kDeleteTopicEnable, "=false.")};
  };
  if (!limits.may_delete_topics) return disabled_by("the active controller");
  const std::optional<BrokerId> broker = metadata::broker_that_forbids_deletion(image);
  return broker.has_value() ? disabled_by(absl::StrCat("broker ", broker->value())) : Failure();
}

Decided<proto::DeleteTopicsAnswer> decide_delete_topics(const Image& image,
                                                        const proto::DeleteTopicsRequest& command,
                                                        const Limits& limits, const Clock* clock) {
  Decided<proto::DeleteTopicsAnswer> out;
  // A topic that is named twice, whether by name or by id, gets an error and is not deleted.
  std::map<Uuid, int> named;
  for (const proto::TopicName& asked : command.topics()) {
    const TopicImage* topic = nullptr;
    if (!find(image, asked, &topic).failed()) ++named[topic->id];
  }
  const Failure disabled = check_deletion_enabled(image, limits);
  TrashIntake trash(image, command.purge() ? nullptr : clock, limits);
  size_t gone = 0;
  for (const proto::TopicName& asked : command.topics()) {
    proto::DeletedTopic* answer = out.answer.add_topics();
    answer->set_name(asked.name());
    answer->set_id(asked.id());
    const TopicImage* topic = nullptr;
    Failure failure = disabled.failed() ? disabled : find(image, asked, &topic);
    if (!failure.failed() && gone >= limits.max_changes) {
      failure = {ErrorCode::kPolicyViolation,
                 absl::StrCat("One request deletes at most ", limits.max_changes, " topics.")};
    }
    if (!failure.failed() && named[topic->id] > 1) {
      failure = {ErrorCode::kInvalidRequest, "The topic is named twice in one request."};
    }
    if (!failure.failed()) failure = check_unprotected(image, *topic);
    if (failure.failed()) {
      set_error(answer->mutable_error(), failure);
      continue;
    }
    ++gone;
    answer->set_name(topic->name);
    answer->set_id(topic->id.bytes());
    answer->set_kept_until_ms(trash.add_deletion(*topic, out.decision));
  }
  return out;
}

}  // namespace barnabas::controller
