#include "controller/access/admin_guard.h"

#include <absl/strings/ascii.h>
#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "controller/access/audit_json.h"
#include "controller/access/permissions.h"
#include "controller/decide/rules/decided.h"
#include "metadata/settings/group_settings.h"

namespace barnabas::controller {
namespace {

using acl::Operation;
using acl::Resource;
using google::protobuf::RepeatedPtrField;
using proto::AdminAnswer;
using proto::AdminRequest;

// The field of `kind` that is set; null if none is.
const google::protobuf::FieldDescriptor* kind_field(const google::protobuf::Message& message) {
  return message.GetReflection()->GetOneofFieldDescriptor(
      message, message.GetDescriptor()->FindOneofByName("kind"));
}

// "CreateTopics"
std::string operation_name(const AdminRequest& request) {
  const auto* const field = kind_field(request);
  if (field == nullptr) return "Unknown";
  const std::string& type = field->message_type()->name();
  return type.substr(0, type.rfind("Request"));
}

std::string kind_json(const google::protobuf::Message& message) {
  const auto* const field = kind_field(message);
  return field == nullptr ? "{}" : audit_json(message.GetReflection()->GetMessage(message, field));
}

// Owns the strings that `access` refers to.
struct AdminCaller {
  AdminCaller(acl::Authorizer* authorizer, const AdminRequest& request)
      : principal(acl::forwarded_principal(request.principal())),
        host(request.client_host()),
        api(operation_name(request)),
        access(authorizer, principal, host, /*listener=*/"", api) {}
  AdminCaller(const AdminCaller&) = delete;
  AdminCaller& operator=(const AdminCaller&) = delete;

  Failure check(Operation operation, Resource resource,
                std::string_view name = acl::kClusterName) const {
    if (access.check(operation, resource, name)) return {};
    return {resource == Resource::kTopic   ? ErrorCode::kTopicAuthorizationFailed
            : resource == Resource::kGroup ? ErrorCode::kGroupAuthorizationFailed
                                           : ErrorCode::kClusterAuthorizationFailed,
            acl::denial_message(principal.name, operation, resource)};
  }

  const Principal principal;
  const std::string host;
  const std::string api;
  const acl::Access access;
};

// Describe on the cluster lists every event. Its author, and the values in it, need the permission
// that describes its subject.
bool may_see_change(const acl::Access& access, const proto::Event& event) {
  if (event.type() == "token_changed") return access.allows(Operation::kAlter, Resource::kCluster);
  const Operation operation = event.type() == "config_changed" || event.type() == "quota_changed"
                                  ? Operation::kDescribeConfigs
                                  : Operation::kDescribe;
  if (event.has_group()) return access.allows(operation, Resource::kGroup, event.group());
  return event.topic().empty() ? access.allows(operation, Resource::kCluster)
                               : access.allows(operation, Resource::kTopic, event.topic());
}

AdminGuard::Answered without_hidden_changes(std::shared_ptr<const AdminCaller> caller,
                                            AdminGuard::Answered answered) {
  return [caller = std::move(caller), answered = std::move(answered)](AdminAnswer answer) mutable {
    if (answer.has_list_events()) {
      for (proto::Event& event : *answer.mutable_list_events()->mutable_events()) {
        if (may_see_change(caller->access, event)) continue;
        event.clear_principal();
        event.clear_host();
        event.clear_change();
        event.clear_group();
      }
    }
    answered(std::move(answer));
  };
}

// Authorizes each entry of one request separately.
class EntryGuard {
 public:
  EntryGuard(std::shared_ptr<const AdminCaller> caller, Operation operation, AdminRequest request,
             AdminGuard::Answered answered, AdminGuard::Execute execute)
      : caller_(std::move(caller)),
        operation_(operation),
        request_(std::move(request)),
        answered_(std::move(answered)),
        execute_(execute) {}

  void run(const metadata::Image& image);

 private:
  Failure check_topic(const std::string& name) const {
    return caller_->check(operation_, Resource::kTopic, name);
  }
  Failure check_deletion(const metadata::Image& image, const proto::TopicName& topic) const;
  Failure check_group_settings(const proto::ConfigResource& group) const;
  void filter_descriptions();
  void filter_deleted_topics();
  void undelete_if_allowed();

  // `judge(entry, result)` returns why an entry is denied, and names it in `result`. `results`
  // finds the list in the response, which keeps the order of the request.
  template <class Entry, class Results, class Judge>
  void execute_allowed(RepeatedPtrField<Entry>& entries, Results results, Judge judge) {
    using List = std::remove_pointer_t<std::invoke_result_t<Results, AdminAnswer&>>;
    using Result = typename List::value_type;
    std::vector<std::pair<int, Result>> denied;
    RepeatedPtrField<Entry> allowed;
    for (int i = 0; i < entries.size(); ++i) {
      Result result;
      if (const Failure failure = judge(entries[i], result); failure.failed()) {
        set_error(result.mutable_error(), failure);
        denied.emplace_back(i, std::move(result));
      } else {
        *allowed.Add() = std::move(entries[i]);
      }
    }
    entries.Swap(&allowed);
    if (denied.empty()) return execute_(request_, std::move(answered_));
    auto merge = [results, denied = std::move(denied),
                  answered = std::move(answered_)](AdminAnswer answer) mutable {
      if (answer.error().code() != 0) return answered(std::move(answer));
      List& merged = *results(answer);
      List executed;
      executed.Swap(&merged);
      int next = 0;
      for (auto& [position, result] : denied) {
        while (merged.size() < position && next < executed.size()) {
          *merged.Add() = std::move(executed[next++]);
        }
        *merged.Add() = std::move(result);
      }
      while (next < executed.size()) *merged.Add() = std::move(executed[next++]);
      answered(std::move(answer));
    };
    // To some operations an empty list means "all".
    if (entries.empty()) return merge(AdminAnswer());
    execute_(request_, std::move(merge));
  }

  const std::shared_ptr<const AdminCaller> caller_;
  const Operation operation_;
  AdminRequest request_;
  AdminGuard::Answered answered_;
  const AdminGuard::Execute execute_;
};

Failure EntryGuard::check_deletion(const metadata::Image& image,
                                   const proto::TopicName& topic) const {
  if (!topic.name().empty() || topic.id().empty()) {
    if (Failure failure = check_topic(topic.name()); failure.failed()) return failure;
  }
  if (topic.id().empty()) return {};
  const metadata::TopicImage* known = image.topic(Uuid::from_bytes(topic.id()).value_or(Uuid()));
  if (known != nullptr) return check_topic(known->name);
  // An earlier copy of this request may have deleted the topic. The handler recognizes that retry.
  if (caller_->access.allows_any(operation_, Resource::kTopic)) return {};
  return {ErrorCode::kUnknownTopicId, "No topic has this id."};
}

// Brokers write dead letters on behalf of the caller that names their topic.
Failure EntryGuard::check_group_settings(const proto::ConfigResource& group) const {
  Failure failure = caller_->check(operation_, Resource::kGroup, group.name());
  for (const proto::ConfigChange& change : group.changes()) {
    if (failure.failed() || change.key() != metadata::kDeadLetterTopicKey ||
        change.operation() == proto::ConfigChange::DELETE) {
      continue;
    }
    const std::string topic(absl::StripAsciiWhitespace(change.value()));
    if (!topic.empty()) failure = caller_->check(Operation::kWrite, Resource::kTopic, topic);
  }
  return failure;
}

void EntryGuard::filter_descriptions() {
  answered_ = [caller = caller_, answered = std::move(answered_)](AdminAnswer answer) mutable {
    if (answer.has_describe_topics()) {
      for (proto::TopicView& topic : *answer.mutable_describe_topics()->mutable_topics()) {
        if (caller->access.allows(Operation::kDescribeConfigs, Resource::kTopic, topic.name())) {
          continue;
        }
        topic.clear_configs();
      }
    }
    answered(std::move(answer));
  };
}

void EntryGuard::filter_deleted_topics() {
  answered_ = [caller = caller_, answered = std::move(answered_)](AdminAnswer answer) mutable {
    if (answer.has_list_deleted_topics()) {
      auto& topics = *answer.mutable_list_deleted_topics()->mutable_topics();
      const auto is_hidden = [&](const proto::DeletedTopicView& topic) {
        return !caller->access.allows(Operation::kDescribe, Resource::kTopic, topic.name());
      };
      topics.erase(std::remove_if(topics.begin(), topics.end(), is_hidden), topics.end());
    }
    answered(std::move(answer));
  };
}

// Without Read, a new name would show the records to a caller that could never read them. The
// cluster can stand in for a topic, as in CreateTopics and DeleteTopics. A replaced topic has the
// old name, so the same Delete covers it.
void EntryGuard::undelete_if_allowed() {
  const proto::UndeleteTopicRequest& asked = request_.undelete_topic();
  const auto check_topic_or_cluster = [this](Operation operation, const std::string& name) {
    return caller_->access.allows(operation, Resource::kCluster)
               ? Failure()
               : caller_->check(operation, Resource::kTopic, name);
  };
  Failure failure = caller_->check(Operation::kRead, Resource::kTopic, asked.name());
  if (!failure.failed()) failure = check_topic_or_cluster(Operation::kDelete, asked.name());
  if (!failure.failed()) {
    failure = check_topic_or_cluster(Operation::kCreate,
                                     asked.new_name().empty() ? asked.name() : asked.new_name());
  }
  if (!failure.failed()) return execute_(request_, std::move(answered_));
  AdminAnswer answer;
  set_error(answer.mutable_error(), failure);
  answered_(std::move(answer));
}

void EntryGuard::run(const metadata::Image& image) {
  const auto by_name = [this](const auto& topic, auto& result) {
    result.set_name(topic.name());
    return check_topic(topic.name());
  };
  const auto by_resource = [this](const proto::ConfigResource& resource, auto& result) {
    result.set_type(resource.type());
    result.set_name(resource.name());
    if (resource.type() == proto::RESOURCE_TOPIC) return check_topic(resource.name());
    if (resource.type() == proto::RESOURCE_GROUP) return check_group_settings(resource);
    return caller_->check(operation_, Resource::kCluster);
  };
  switch (request_.kind_case()) {
    case AdminRequest::kCreateTopics:
      return execute_allowed(
          *request_.mutable_create_topics()->mutable_topics(),
          [](AdminAnswer& a) { return a.mutable_create_topics()->mutable_topics(); }, by_name);
    case AdminRequest::kCreatePartitions:
      return execute_allowed(
          *request_.mutable_create_partitions()->mutable_topics(),
          [](AdminAnswer& a) { return a.mutable_create_partitions()->mutable_topics(); }, by_name);
    case AdminRequest::kDeleteTopics:
      return execute_allowed(
          *request_.mutable_delete_topics()->mutable_topics(),
          [](AdminAnswer& a) { return a.mutable_delete_topics()->mutable_topics(); },
          [&](const proto::TopicName& topic, proto::DeletedTopic& result) {
            result.set_name(topic.name());
            result.set_id(topic.id());
            return check_deletion(image, topic);
          });
    case AdminRequest::kListDeletedTopics:
      filter_deleted_topics();
      return execute_(request_, std::move(answered_));
    case AdminRequest::kUndeleteTopic:
      return undelete_if_allowed();
    case AdminRequest::kPurgeTopics:
      return execute_allowed(
          *request_.mutable_purge_topics()->mutable_topics(),
          [](AdminAnswer& a) { return a.mutable_purge_topics()->mutable_topics(); }, by_name);
    case AdminRequest::kDescribeTopics:
      // Without names, the handler lists only the topics that the caller may describe.
      filter_descriptions();
      return execute_allowed(
          *request_.mutable_describe_topics()->mutable_names(),
          [](AdminAnswer& a) { return a.mutable_describe_topics()->mutable_topics(); },
          [this](const std::string& name, proto::TopicView& result) {
            result.set_name(name);
            return check_topic(name);
          });
    case AdminRequest::kAlterConfigs:
      return execute_allowed(
          *request_.mutable_alter_configs()->mutable_resources(),
          [](AdminAnswer& a) { return a.mutable_alter_configs()->mutable_resources(); },
          by_resource);
    case AdminRequest::kDescribeConfigs:
      return execute_allowed(
          *request_.mutable_describe_configs()->mutable_resources(),
          [](AdminAnswer& a) { return a.mutable_describe_configs()->mutable_resources(); },
          by_resource);
    default:
      LOG(FATAL) << caller_->api << " has no entries to authorize";
  }
}

}  // namespace

bool AdminGuard::can_decide(const AdminRequest& request, bool active) const {
  if (authorizer_ == nullptr) return true;
  const AdminCaller caller(authorizer_, request);
  if (caller.access.unrestricted()) return true;
  const OperationPermission* const row = find_permission(request.kind_case());
  return caller.access.ready() && (active || (row != nullptr && row->on_standby));
}

std::function<bool(std::string_view)> AdminGuard::visible_topics(
    const AdminRequest& request) const {
  if (authorizer_ == nullptr || !request.has_describe_topics()) return {};
  return
      [caller = std::make_shared<const AdminCaller>(authorizer_, request)](std::string_view topic) {
        return caller->access.allows(Operation::kDescribe, Resource::kTopic, topic);
      };
}

void AdminGuard::call(const AdminRequest& request, const metadata::Image& image, Answered answered,
                      Execute execute) const {
  const OperationPermission* const row = find_permission(request.kind_case());
  const auto audit_if_change = [&](const AdminRequest& executed, Answered done) {
    const bool change = row != nullptr && row->is_change() && &audit_ != &no_audit_log();
    execute(executed, change ? audited(executed, std::move(done)) : std::move(done));
  };
  if (authorizer_ == nullptr) return audit_if_change(request, std::move(answered));
  if (request.has_describe_acls()) answered = with_settings(std::move(answered));
  auto caller = std::make_shared<const AdminCaller>(authorizer_, request);
  if (request.has_list_events()) answered = without_hidden_changes(caller, std::move(answered));
  Failure failure;
  if (caller->access.unrestricted()) {
    // Nothing to check.
  } else if (row == nullptr) {
    failure = {ErrorCode::kInvalidRequest, "This controller does not know such a request."};
  } else if (row->scope == Scope::kCluster) {
    failure = caller->check(row->operation, Resource::kCluster);
  } else if (row->scope != Scope::kTopicsOrCluster ||
             !caller->access.allows(row->operation, Resource::kCluster)) {
    EntryGuard entries(std::move(caller), row->operation, request, std::move(answered),
                       audit_if_change);
    return entries.run(image);
  }
  if (!failure.failed()) return audit_if_change(request, std::move(answered));
  AdminAnswer answer;
  set_error(answer.mutable_error(), failure);
  answered(std::move(answer));
}

AdminGuard::Answered AdminGuard::audited(const AdminRequest& request, Answered answered) const {
  const bool is_privileged =
      AdminCaller(authorizer_, request).access.allows(Operation::kAlter, Resource::kCluster);
  return [&audit = audit_, request, is_privileged,
          answered = std::move(answered)](AdminAnswer answer) mutable {
    const int32_t error = answer.error().code();
    // The client repeats such a request at the active controller, which records it.
    if (code_of(answer.error()) != ErrorCode::kNotController) {
      audit.record(
          AuditKind::kChange,
          {request.principal(), request.client_host(), "", operation_name(request), is_privileged},
          {{"error_code", std::to_string(error), true},
           {"request", kind_json(request), true},
           {"response", kind_json(answer), true}});
    }
    answered(std::move(answer));
  };
}

AdminGuard::Answered AdminGuard::with_settings(Answered answered) const {
  return [&config = authorizer_->config(),
          answered = std::move(answered)](AdminAnswer answer) mutable {
    if (answer.has_describe_acls()) {
      proto::DescribeAclsAnswer& page = *answer.mutable_describe_acls();
      page.set_authorizer_enabled(true);
      for (const std::string& user : config.super_users) page.add_super_users(readable_utf8(user));
      page.set_allow_everyone_if_no_acl_found(config.allow_everyone_if_no_acl_found);
    }
    answered(std::move(answer));
  };
}

}  // namespace barnabas::controller
