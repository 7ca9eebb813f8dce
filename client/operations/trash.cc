#include "client/operations/trash.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "client/operations/topics.h"
#include "common/topic_names.h"
#include "common/uuid.h"

namespace barnabas::client {
namespace {

constexpr char kListDeleted[] = "barnabas topic list --deleted";

Result<std::string> deleted_topic_id(const std::string& text) {
  if (text.empty()) return text;
  if (const absl::StatusOr<Uuid> id = Uuid::parse(text); id.ok()) return id->bytes();
  return usage_problem("--id is not a topic ID", "a topic ID has 22 characters", kListDeleted);
}

// The usual advice for these errors is about live topics.
Problem with_trash_advice(Problem problem, const std::string& name) {
  if (problem.exit == ExitCode::kNotFound) {
    problem.cause = "the name or ID is wrong, or the topic is no longer kept";
    problem.next = kListDeleted;
    problem.missing_topic.clear();
  } else if (problem.exit == ExitCode::kExists) {
    problem.cause = "another topic has the name";
    problem.next = absl::StrCat("barnabas topic undelete ", name,
                                is_internal_topic(name) ? " --replace" : " --as NEW_NAME");
  }
  return problem;
}

}  // namespace

Result<proto::ListDeletedTopicsAnswer> list_deleted_topics(AdminClient& client) {
  proto::AdminRequest request;
  request.mutable_list_deleted_topics();
  TRY_ASSIGN(const auto answer, client.call(std::move(request), "list deleted topics"));
  return answer.list_deleted_topics();
}

Result<proto::UndeleteTopicAnswer> undelete_topic(AdminClient& client,
                                                  const UndeleteOptions& options) {
  TRY_ASSIGN(const std::string id, deleted_topic_id(options.id));
  proto::AdminRequest request;
  proto::UndeleteTopicRequest& undelete = *request.mutable_undelete_topic();
  undelete.set_name(options.name);
  undelete.set_new_name(options.new_name);
  undelete.set_id(id);
  undelete.set_replace(options.replace);
  const auto answer = client.call(std::move(request), "undelete topic " + options.name);
  if (!answer) return with_trash_advice(answer.error(), options.name);
  return answer.value().undelete_topic();
}

Result<proto::DeleteTopicsAnswer> purge_topics(AdminClient& client, const PurgeOptions& options) {
  TRY_ASSIGN(const std::string id, deleted_topic_id(options.id));
  proto::AdminRequest request;
  for (const std::string& name : options.names) {
    proto::TopicName& topic = *request.mutable_purge_topics()->add_topics();
    topic.set_name(name);
    topic.set_id(id);
  }
  TRY_ASSIGN(const auto answer,
             client.call(std::move(request), with_topics("purge", options.names)));
  return answer.purge_topics();
}

std::string replacement_loss(const std::string& name) {
  return absl::StrCat("deletes the present ", name,
                      " with all that it has stored since the deletion",
                      name == kTransactionStateTopic
                          ? ". Its producers must restart, and their open transactions hang: see "
                            "barnabas txn find-hanging"
                          : "");
}

std::string undelete_warning(const proto::UndeleteTopicAnswer& topic) {
  if (topic.lost_partitions() == 0) return "";
  return absl::StrCat("no broker has a complete copy of ", topic.lost_partitions(), " of ",
                      topic.partitions(), " partitions. To accept the loss: barnabas topic elect ",
                      topic.name(), " --unclean");
}

Result<void> check_purged(const proto::DeletedTopic& topic) {
  Result<void> result = check_topic(topic);
  if (result) return {};
  result.error().tried = "purge topic " + topic.name();
  return with_trash_advice(std::move(result).error(), topic.name());
}

}  // namespace barnabas::client
