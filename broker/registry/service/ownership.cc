#include "broker/registry/service/ownership.h"

#include <absl/strings/str_cat.h>
#include <glog/logging.h>

#include <utility>

#include "broker/registry/state/names.h"
#include "proto/admin.pb.h"

namespace barnabas::registry {
namespace {

using metadata::SchemasOwner;

constexpr Duration kClaimWait = std::chrono::seconds(3);

coordinator::InternalTopicOptions schemas_topic_options(int32_t replication) {
  return {.partitions = 1,
          .replication = replication,
          .configs = {{"acks.durability", "durable"},
                      {"delete.retention.ms", "86400000"},
                      {"min.insync.replicas", "2"},
                      {metadata::kSchemasOwnerKey, "builtin"},
                      {"unclean.leader.election.enable", "false"}}};
}

}  // namespace

Ownership::Ownership(const LogParts& parts, Follower& follower)
    : parts_(parts),
      follower_(follower),
      topic_({metadata::kSchemasTopic, "schemas", "schema.registry.topic.replication.factor"},
             schemas_topic_options(parts.replication), parts.session) {
  topic_.registered(parts.loop.now());
}

std::string Ownership::obstacle() const {
  const TopicState& topic = follower_.topic();
  if (topic.owner == SchemasOwner::kOther) {
    return absl::StrCat("_schemas has ", metadata::kSchemasOwnerKey, "=other");
  }
  if (!topic.unfit.empty()) return topic.unfit;
  if (follower_.unreadable().empty() || parts_.skips_bad_records) return "";
  return follower_.unreadable() + ". If it holds no schema, set coordinator.skip.bad.records=true";
}

void Ownership::watch() {
  if (is_stopped_) return;
  const TopicState& topic = follower_.topic();
  if (topic.exists() && topic.owner == SchemasOwner::kAuto) {
    find_other_registry(parts_, [weak = weak_from_this()](const OtherRegistry& found) {
      if (const auto self = weak.lock()) self->searched(found);
    });
  } else {
    searched(std::nullopt);
  }
  parts_.loop.after(kWatchInterval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->watch();
  });
}

void Ownership::searched(const OtherRegistry& found) {
  if (found.ok()) {
    other_registry_ =
        !found->has_value()
            ? ""
            : absl::StrCat("another schema registry runs, in group ", quote(**found),
                           ". Stop it first. If it does not use _schemas, run: barnabas config set "
                           "--topic _schemas ",
                           metadata::kSchemasOwnerKey, "=builtin");
  }
  const bool is_meant =
      follower_.topic().owner == SchemasOwner::kOther || follower_.topic().is_mirrored;
  const std::string why = obstacle();
  parts_.conditions->set(Condition::kSchemasReadOnly, "",
                         is_meant ? "" : (why.empty() ? other_registry_ : why));
}

void Ownership::acquire(Done done) {
  if (!follower_.topic().exists()) {
    return topic_.create(parts_.loop,
                         [done = std::move(done)]() mutable { done(absl::OkStatus()); });
  }
  find_other_registry(parts_, [weak = weak_from_this(),
                               done = std::move(done)](const OtherRegistry& found) mutable {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->searched(found);
    if (!found.ok()) {
      return done(absl::UnavailableError(
          absl::StrCat("cannot tell whether another registry runs: ", found.status().message())));
    }
    if (found->has_value()) return done(absl::FailedPreconditionError(self->other_registry_));
    self->claim(std::move(done));
  });
}

void Ownership::claim(Done done) {
  if (is_stopped_) return done(absl::UnavailableError("this broker is stopping"));
  LOG(INFO) << "taking over _schemas: no other schema registry runs";
  proto::AdminRequest request;
  proto::ConfigResource& resource = *request.mutable_alter_configs()->add_resources();
  resource.set_type(static_cast<int32_t>(metadata::ResourceType::kTopic));
  resource.set_name(metadata::kSchemasTopic);
  proto::ConfigChange& change = *resource.add_changes();
  change.set_key(metadata::kSchemasOwnerKey);
  change.set_value("builtin");
  parts_.session.admin(
      std::move(request), kClaimWait,
      [&loop = parts_.loop,
       done = std::move(done)](absl::StatusOr<proto::AdminAnswer> answer) mutable {
        std::string error(answer.ok() ? answer->error().message() : answer.status().message());
        if (answer.ok()) {
          for (const auto& one : answer->alter_configs().resources())
            error += one.error().message();
        }
        loop.post(std::bind_front(
            std::move(done), error.empty()
                                 ? absl::OkStatus()
                                 : absl::UnavailableError("cannot take over _schemas: " + error)));
      });
}

}  // namespace barnabas::registry
