// The matrix of every admin operation against anonymous, denied and allowed callers, and the ACL
// operations on a whole controller.

#include "controller/access/admin_guard.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "controller/access/audit_json.h"
#include "controller/access/permissions.h"
#include "controller/decide/acls.h"
#include "controller/testing/controller_fixture.h"
#include "security/acl/acl_fields.h"
#include "security/acl/acl_set.h"

namespace barnabas::controller {
namespace {

using acl::Resource;
using proto::AdminAnswer;
using proto::AdminRequest;
using testing::HasSubstr;
using testing::Not;
using Op = acl::Operation;

AdminRequest parsed(const std::string& text) {
  AdminRequest request;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
  return request;
}

acl::Acl alice(Op operation, Resource resource, acl::Effect effect = acl::Effect::kAllow,
               std::string topic = "board") {
  return {resource,
          resource == Resource::kTopic ? std::move(topic) : "kafka-cluster",
          acl::Pattern::kLiteral,
          "User:alice",
          "*",
          operation,
          effect};
}

// The operation with one entry for the topic "board", if it has entries.
AdminRequest sample_request(const google::protobuf::FieldDescriptor& field, Scope scope) {
  if (field.name() == "undelete_topic")
    return parsed("undelete_topic {name: 'old' new_name: 'board'}");
  const char* entry = scope == Scope::kCluster            ? ""
                      : scope == Scope::kConfigResources  ? "resources {type: 2 name: 'board'}"
                      : field.name() == "describe_topics" ? "names: 'board'"
                                                          : "topics {name: 'board'}";
  return parsed(field.name() + " {" + entry + "}");
}

TEST(AdminMatrix, EveryOperationHasARowAndNeedsExactlyItsPermission) {
  acl::Authorizer authorizer({true, {"User:root"}, false}, no_audit_log());
  const AdminGuard guard(&authorizer, no_audit_log());
  const google::protobuf::OneofDescriptor& kinds =
      *AdminRequest::descriptor()->FindOneofByName("kind");
  for (int i = 0; i < kinds.field_count(); ++i) {
    SCOPED_TRACE(kinds.field(i)->name());
    const auto* row =
        find_permission(static_cast<AdminRequest::KindCase>(kinds.field(i)->number()));
    ASSERT_NE(row, nullptr) << "add it to controller/access/permissions.h";
    if (row->kind == AdminRequest::kListDeletedTopics) continue;  // it is filtered, never refused
    AdminRequest request = sample_request(*kinds.field(i), row->scope);
    const auto outcome = [&](const char* principal, const std::vector<acl::Acl>& acls) {
      auto set = std::make_shared<acl::AclSet>();
      for (const acl::Acl& acl : acls) set->insert(acl);
      for (const Op on_old : {Op::kRead, Op::kDelete}) {
        set->insert(alice(on_old, Resource::kTopic, acl::Effect::kAllow, "old"));
      }
      authorizer.publish(std::move(set));
      request.set_principal(principal);
      std::string said;
      guard.call(
          request, {}, [&](const AdminAnswer& answer) { said += answer.ShortDebugString(); },
          [&](const AdminRequest&, AdminGuard::Answered) { said += "executed"; });
      return said;
    };
    const Resource resource = row->scope == Scope::kCluster ? Resource::kCluster : Resource::kTopic;
    const auto denied =
        testing::AllOf(HasSubstr(resource == Resource::kTopic ? "code: 29" : "code: 31"),
                       Not(HasSubstr("executed")));
    const acl::Acl exact = alice(row->operation, resource);
    EXPECT_EQ(outcome("User:alice", {exact}), "executed");
    EXPECT_EQ(outcome("User:root", {}), "executed");
    EXPECT_EQ(outcome("Node:1", {}), "executed");
    EXPECT_THAT(outcome("User:ANONYMOUS", {exact}), denied);
    EXPECT_THAT(outcome("", {exact}), denied);
    EXPECT_THAT(outcome("User:alice",
                        {alice(Op::kAll, Resource::kTopic), alice(Op::kAll, Resource::kCluster),
                         alice(row->operation, Resource::kTopic, acl::Effect::kDeny),
                         alice(row->operation, Resource::kCluster, acl::Effect::kDeny)}),
                denied);
    if (row->scope == Scope::kTopicsOrCluster) {
      EXPECT_EQ(outcome("User:alice", {alice(row->operation, Resource::kCluster)}), "executed");
    }
  }
}

TEST(AdminMatrix, NamingADeadLetterTopicNeedsTheGroupAndWriteOnTheTopic) {
  acl::Authorizer authorizer({true, {}, false}, no_audit_log());
  const AdminGuard guard(&authorizer, no_audit_log());
  const auto outcome = [&](const std::vector<acl::Acl>& acls) {
    auto set = std::make_shared<acl::AclSet>();
    for (const acl::Acl& acl : acls) set->insert(acl);
    authorizer.publish(std::move(set));
    std::string said;
    guard.call(
        parsed("principal: 'User:alice' alter_configs {resources {type: 32 name: 'g' changes {"
               "key: 'errors.deadletterqueue.topic.name' value: ' dlq.g'}}}"),
        {}, [&](const AdminAnswer& answer) { said += answer.ShortDebugString(); },
        [&](const AdminRequest&, AdminGuard::Answered) { said += "executed"; });
    return said;
  };
  acl::Acl on_group = alice(Op::kAlterConfigs, Resource::kGroup);
  on_group.name = "g";
  const acl::Acl on_topic = alice(Op::kWrite, Resource::kTopic, acl::Effect::kAllow, "dlq.g");
  EXPECT_THAT(outcome({on_topic, alice(Op::kAll, Resource::kCluster)}), HasSubstr("code: 30"));
  EXPECT_THAT(outcome({on_group}), HasSubstr("code: 29"));
  EXPECT_EQ(outcome({on_group, on_topic}), "executed");
}

TEST(AuditJson, LeavesOutKeysAndValuesThatMayBeSecret) {
  const std::string users =
      audit_json(parsed("alter_users {users {name: 'bob' set {salt: 'S3CRET' stored_key: 'S3CRET' "
                        "server_key: 'S3CRET' "
                        "iterations: 4096}}}"));
  EXPECT_EQ(users, R"({"alter_users":{"users":[{"name":"bob","set":[{"iterations":4096}]}]}})");
  const std::string configs = audit_json(parsed(
      "alter_configs {resources {changes {key: 'retention.ms' value: '5'} "
      "changes {key: 'ssl.key.password' value: 'S3CRET'} changes {key: 'typo' value: 'S3CRET'}}}"));
  EXPECT_THAT(configs, HasSubstr(R"("value":"5")"));
  EXPECT_THAT(configs, Not(HasSubstr("S3CRET")));
}

TEST(AuditJson, AHugeRequestIsCutToValidJson) {
  AdminRequest request;
  for (int i = 0; i < 600; ++i)
    request.mutable_delete_topics()->add_topics()->set_name(std::string(2000, 'x'));
  const std::string text = audit_json(request);
  EXPECT_LT(text.size(), kMaxAuditJsonBytes + 10'000);
  EXPECT_EQ(nlohmann::json::parse(text)["delete_topics"]["topics"].back(), "...");
}

// Declared first, so that it outlives the controller.
struct GuardedParts : AuditLog {
  void record(AuditKind kind, const AuditSource& source,
              std::initializer_list<AuditField> fields) override {
    if (kind != AuditKind::kChange) return;
    std::string& line = changes.emplace_back(source.principal);
    line.append(" ").append(source.api);
    for (const AuditField& field : fields) line.append(" ").append(field.value);
  }
  std::vector<std::string> changes;
  std::optional<acl::Authorizer> authorizer;
};

class GuardedController : public GuardedParts, public ControllerTest {
 protected:
  GuardedController() {
    restart_guarded();
    lead_with_brokers();
  }
  void restart_guarded() {
    authorizer_ = &authorizer.emplace(AuthorizerConfig{true, {"User:root"}, false}, *this);
    audit_ = this;
    restart();
  }
  AdminAnswer ask_as(const std::string& user, const AdminRequest& request) {
    std::optional<AdminAnswer> answer;
    controller_->call(request, [&](AdminAnswer given) { answer = std::move(given); },
                      {.principal = {"User:" + user, std::nullopt}});
    EXPECT_TRUE(run_until([&] { return answer.has_value(); }));
    return answer.value_or(AdminAnswer());
  }
  AdminAnswer add(const std::vector<acl::Acl>& acls) {
    AdminRequest request;
    for (const acl::Acl& acl : acls) write_fields(acl, *request.mutable_create_acls()->add_acls());
    return ask_as("root", request);
  }
  AdminAnswer remove(const std::vector<acl::Filter>& filters) {
    AdminRequest request;
    for (const acl::Filter& filter : filters)
      write_fields(filter, *request.mutable_delete_acls()->add_filters());
    return ask_as("root", request);
  }
};

TEST_F(GuardedController, ACallerCannotClaimAPrincipal) {
  for (const char* claimed : {"User:root", "Node:1", ""}) {
    AdminRequest request = parsed("describe_cluster {}");
    request.set_principal(claimed);
    EXPECT_EQ(ask_as("eve", request).error().code(), 31) << claimed;
  }
}

TEST_F(GuardedController, ExecutesTheAllowedEntriesAndKeepsTheirOrder) {
  add({alice(Op::kCreate, Resource::kTopic)});
  AdminRequest request = create("first");
  request.MergeFrom(create("board"));
  request.MergeFrom(create("last"));
  const AdminAnswer answer = ask_as("alice", request);
  std::vector<int> codes;
  for (const auto& topic : answer.create_topics().topics()) codes.push_back(topic.error().code());
  EXPECT_THAT(codes, testing::ElementsAre(29, 0, 29));
  EXPECT_EQ(image().topics_by_name().size(), 1U);
  EXPECT_THAT(changes.back(),
              testing::StartsWith(R"(User:alice CreateTopics 0 {"topics":[{"name":"board")"));
}

TEST_F(GuardedController, AListingAndItsPageTokenShowOnlyDescribableTopics) {
  for (const char* name : {"a", "board", "c", "d"}) {
    AdminRequest request = create(name);
    proto::ConfigEntry& config = *request.mutable_create_topics()->mutable_topics(0)->add_configs();
    config.set_key("retention.ms");
    config.set_value("1000");
    ask_as("root", request);
  }
  add({alice(Op::kRead, Resource::kTopic),
       alice(Op::kAll, Resource::kTopic, acl::Effect::kAllow, "d")});
  const auto first = ask_as("alice", parsed("describe_topics {page_size: 1}")).describe_topics();
  EXPECT_EQ(first.next_page_token(), "board!");
  EXPECT_EQ(first.topics(0).configs_size(), 0);
  const auto second =
      ask_as("alice", parsed("describe_topics {page_token: 'board!'}")).describe_topics();
  ASSERT_EQ(second.topics_size(), 1);
  EXPECT_EQ(second.topics(0).configs_size(), 1);
  // Removing the only name must not turn the request into a listing.
  EXPECT_EQ(ask_as("alice", parsed("describe_topics {names: 'a'}")).describe_topics().topics_size(),
            1);
  AdminRequest by_id;
  by_id.mutable_delete_topics()->add_topics()->set_id(image().topic_by_name("a")->id.bytes());
  const proto::DeletedTopic refused = ask_as("alice", by_id).delete_topics().topics(0);
  EXPECT_EQ(refused.error().code(), 29);
  EXPECT_EQ(refused.name(), "");
}

TEST(AdminMatrix, AnUndeleteNeedsReadAndDeleteOnTheOldNameAndCreateOnTheNew) {
  acl::Authorizer authorizer({true, {}, false}, no_audit_log());
  const AdminGuard guard(&authorizer, no_audit_log());
  const std::vector<acl::Acl> needed = {
      alice(Op::kRead, Resource::kTopic), alice(Op::kDelete, Resource::kTopic),
      alice(Op::kCreate, Resource::kTopic, acl::Effect::kAllow, "new")};
  for (size_t missing = 0; missing <= needed.size(); ++missing) {
    auto set = std::make_shared<acl::AclSet>();
    for (size_t i = 0; i < needed.size(); ++i) {
      if (i != missing) set->insert(needed[i]);
    }
    authorizer.publish(std::move(set));
    bool executed = false;
    guard.call(
        parsed("principal: 'User:alice' undelete_topic {name: 'board' new_name: 'new'}"), {},
        [](const AdminAnswer& answer) { EXPECT_EQ(answer.error().code(), 29); },
        [&](const AdminRequest&, AdminGuard::Answered) { executed = true; });
    EXPECT_EQ(executed, missing == needed.size()) << missing;
  }
}

TEST_F(GuardedController, TheListOfDeletedTopicsHasOnlyThoseThatTheCallerMayDescribe) {
  for (const std::string name : {"a", "board"}) {
    ask_as("root", create(name));
    ask_as("root", parsed("delete_topics {topics {name: '" + name + "'}}"));
  }
  add({alice(Op::kDescribe, Resource::kTopic)});
  const AdminRequest list = parsed("list_deleted_topics {}");
  EXPECT_EQ(ask_as("root", list).list_deleted_topics().topics_size(), 2);
  const auto shown = ask_as("alice", list).list_deleted_topics();
  ASSERT_EQ(shown.topics_size(), 1);
  EXPECT_EQ(shown.topics(0).name(), "board");
}

TEST_F(GuardedController, AnEventHasItsAuthorAndValueForThoseWhoMayDescribeItsSubject) {
  for (const std::string name : {"a", "board"}) {
    ask_as("root", create(name));
    ask_as("root", parsed("alter_configs {resources {type: 2 name: '" + name +
                          "' changes {key: 'retention.ms' value: '5000'}}}"));
  }
  ask_as("root", parsed("alter_quotas {entities {entity {type: 'user' name: 'bob'} "
                        "values {key: 'producer_byte_rate' value: 1024}}}"));
  add({alice(Op::kDescribe, Resource::kCluster), alice(Op::kDescribeConfigs, Resource::kTopic)});
  const auto seen_by = [&](const char* user) {
    const AdminAnswer answer = ask_as(
        user, parsed("list_events {types: ['config_changed', 'quota_changed', 'acl_changed']}"));
    std::vector<std::string> lines;
    for (const proto::Event& event : answer.list_events().events()) {
      lines.push_back(event.topic() + "|" + event.change() + "|" + event.principal());
    }
    return lines;
  };
  EXPECT_THAT(seen_by("root"),
              testing::ElementsAre("a|set retention.ms=5000|User:root",
                                   "board|set retention.ms=5000|User:root",
                                   "|set producer_byte_rate=1024 for user bob|User:root",
                                   "||User:root", "||User:root"));
  EXPECT_THAT(seen_by("alice"), testing::ElementsAre("a||", "board|set retention.ms=5000|User:root",
                                                     "||", "||User:root", "||User:root"));
}

TEST_F(GuardedController, ARepeatedDeletionByIdGetsItsFirstResponse) {
  ask_as("root", create("board"));
  add({alice(Op::kDelete, Resource::kTopic)});
  ASSERT_NE(image().topic_by_name("board"), nullptr);
  AdminRequest request = parsed("client: 'sixteen bytes...' sequence: 1");
  request.mutable_delete_topics()->add_topics()->set_id(image().topic_by_name("board")->id.bytes());
  for (int copy = 0; copy < 2; ++copy) {
    EXPECT_EQ(ask_as("alice", request).delete_topics().topics(0).error().code(), 0);
  }
  request.set_sequence(2);
  EXPECT_EQ(ask_as("alice", request).delete_topics().topics(0).error().code(), 100);
}

TEST_F(GuardedController, AclsSurviveRestartsAndCountOnlyOnceItHasCaughtUp) {
  const acl::Acl describe = alice(Op::kDescribe, Resource::kCluster);
  const acl::Acl read = alice(Op::kRead, Resource::kTopic);
  const auto results = add({describe, read, describe, {}}).create_acls().results();
  EXPECT_FALSE(results[0].existed());
  EXPECT_TRUE(results[2].existed());
  EXPECT_EQ(results[3].error().code(), 42);
  run(seconds(1));
  const acl::Filter reads{.operation = Op::kRead};
  EXPECT_EQ(remove({reads, reads}).delete_acls().results(1).acls_size(), 1);
  EXPECT_EQ(metadata::Image::from_proto(image().to_proto()).hash(), image().hash());
  run(seconds(1));
  ASSERT_TRUE(store_.flush().ok());
  for (const int id : {1, 2, 3}) kill_broker(id);
  run(seconds(1));
  restart_guarded();
  EXPECT_EQ(image().acls()->size(), 1U);
  EXPECT_EQ(ask_as("alice", parsed("describe_quorum {}")).error().code(), 41);
  EXPECT_EQ(ask_as("root", parsed("describe_quorum {}")).error().code(), 0);
  node_->lead();
  run(seconds(1));
  EXPECT_EQ(ask_as("alice", parsed("describe_quorum {}")).error().code(), 0);
}

TEST_F(GuardedController, LimitsRefuseAWholeRequestAndListsComeInPages) {
  std::vector<acl::Acl> many;
  for (size_t i = 0; i <= acl::kMaxAclsPerRequest; ++i) {
    many.push_back(alice(Op::kRead, Resource::kTopic, acl::Effect::kAllow, std::to_string(i)));
  }
  EXPECT_EQ(add(many).error().code(), 42);
  add({many.back()});
  many.pop_back();
  EXPECT_EQ(add(many).error().code(), 0);
  AdminRequest list = parsed("describe_acls {}");
  const auto page = ask_as("root", list).describe_acls();
  ASSERT_TRUE(page.more());
  EXPECT_TRUE(page.authorizer_enabled());
  *list.mutable_describe_acls()->mutable_after() = *page.acls().rbegin();
  EXPECT_EQ(ask_as("root", list).describe_acls().acls_size(), 1);
  EXPECT_THAT(remove({acl::Filter()}).error().message(), HasSubstr("none was deleted"));
  EXPECT_EQ(
      ask_as("root", parsed("delete_acls {filters {}}")).delete_acls().results(0).error().code(),
      42);
  EXPECT_EQ(image().acls()->size(), acl::kMaxAclsPerRequest + 1);
}

}  // namespace
}  // namespace barnabas::controller
