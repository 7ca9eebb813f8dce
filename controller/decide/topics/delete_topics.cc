#include "controller/decide/topics/delete_topics.h"

#include <absl/strings/str_cat.h>

#include <map>

#include "controller/decide/topics/tiers.h"
#include "metadata/schema_settings.h"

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

Decided<proto::DeleteTopicsAnswer> decide_delete_topics(const Image& image,
                                                        const proto::DeleteTopicsRequest& command,
                                                        const Limits& limits) {
  Decided<proto::DeleteTopicsAnswer> out;
  // A topic that is named twice, whether by name or by id, gets an error and is not deleted.
  std::map<Uuid, int> named;
  for (const proto::TopicName& asked : command.topics()) {
    const TopicImage* topic = nullptr;
    if (!find(image, asked, &topic).failed()) ++named[topic->id];
  }
  size_t gone = 0;
  for (const proto::TopicName& asked : command.topics()) {
    proto::DeletedTopic* answer = out.answer.add_topics();
    answer->set_name(asked.name());
    answer->set_id(asked.id());
    const TopicImage* topic = nullptr;
    Failure failure = find(image, asked, &topic);
    if (!failure.failed() && gone >= limits.max_changes) {
      failure = {ErrorCode::kPolicyViolation,
                 absl::StrCat("One request deletes at most ", limits.max_changes, " topics.")};
    }
    if (!failure.failed() && named[topic->id] > 1) {
      failure = {ErrorCode::kInvalidRequest, "The topic is named twice in one request."};
    }
    if (!failure.failed() && topic->name == metadata::kSchemasTopic &&
        metadata::schemas_owner(image) == metadata::SchemasOwner::kBuiltIn) {
      failure = {
          ErrorCode::kPolicyViolation,
          absl::StrCat("The schema registry keeps all schemas in this topic. To delete them, "
                       "first set ",
                       metadata::kSchemasOwnerKey, "=other on it.")};
    }
    if (failure.failed()) {
      set_error(answer->mutable_error(), failure);
      continue;
    }
    ++gone;
    answer->set_name(topic->name);
    answer->set_id(topic->id.bytes());
    out.decision.add_records()->mutable_remove_topic()->set_id(topic->id.bytes());
    add_deleted_tier(image, *topic, out.decision);
  }
  return out;
}

}  // namespace barnabas::controller
