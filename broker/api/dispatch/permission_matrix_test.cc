// Every served API, in every version, against anonymous, denied and allowed callers. The requests
// are generated from the schemas, and the expected outcomes from the permission table.

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "broker/api/access/permissions.h"
#include "broker/testing/kafka_port.h"
#include "kafka/messages/registry.h"
#include "security/acl/acl_set.h"
#include "security/acl/authorizer.h"

namespace barnabas::api {
namespace {

const std::map<acl::Resource, std::pair<std::string, int16_t>> kNameAndError = {
    {acl::Resource::kTopic, {"board", 29}},
    {acl::Resource::kGroup, {"crew", 30}},
    {acl::Resource::kCluster, {"kafka-cluster", 31}},
    {acl::Resource::kTransactionalId, {"ledger", 53}}};

// Ignores every field.
class PassiveVisitor : public kafka::FieldVisitor {
 public:
  void field(const char*, bool&) override {}
  void field(const char*, int8_t&) override {}
  void field(const char*, int16_t&) override {}
  void field(const char*, uint16_t&) override {}
  void field(const char*, int32_t&) override {}
  void field(const char*, uint32_t&) override {}
  void field(const char*, int64_t&) override {}
  void field(const char*, double&) override {}
  void field(const char*, Uuid&) override {}
  void field(const char*, std::string_view&) override {}
  void field(const char*, std::optional<std::string_view>&) override {}
  void field(const char*, Buffer&) override {}
  void field(const char*, std::optional<Buffer>&) override {}
  void bytes(const char*, std::string_view&) override {}
  void bytes(const char*, std::optional<std::string_view>&) override {}
  bool wants(const char*, bool) override { return true; }
  bool enter_struct(const char*, bool present) override { return present; }
  std::optional<size_t> enter_array(const char*, std::optional<size_t> size) override {
    return size;
  }
  void enter_element(size_t) override {}
  void leave() override {}
  void unknown_tags(kafka::UnknownTags&) override {}
};

// One way to use an API, for those where the permission depends on the request.
struct Usage {
  std::set<acl::Resource> resources = {};  // those of the row that it names; empty: all
  std::map<std::string, int, std::less<>> numbers = {};
  int16_t from_version = 0;
  int16_t to_version = INT16_MAX;
  bool by_topic_id = false;  // in an API that takes either a name or an id
};

std::vector<Usage> usages_of(kafka::ApiKey key) {
  using enum acl::Resource;
  using kafka::ApiKey;
  switch (key) {
    case ApiKey::kProduce:
      return {{}, {{kTopic}}};
    case ApiKey::kFetch:
      return {{{kTopic}, {{"replicaId", -1}}}, {{kCluster}, {{"replicaId", 1}}, 15}};
    case ApiKey::kMetadata:
      return {{}, {.from_version = 12, .by_topic_id = true}};
    case ApiKey::kDeleteTopics:
      return {{}, {.from_version = 6, .by_topic_id = true}};
    case ApiKey::kFindCoordinator:
      return {{{kGroup}}, {{kTransactionalId}, {{"keyType", 1}}, 1}};
    case ApiKey::kConsumerGroupDescribe:  // the topic needs a group: see broker/api/groups
    case ApiKey::kShareFetch:             // the topic needs a session: see broker/api/share
    case ApiKey::kShareAcknowledge:
    case ApiKey::kShareGroupDescribe:  // the topic needs a group: see broker/api/share_groups
    case ApiKey::kDescribeShareGroupOffsets:
    case ApiKey::kStreamsGroupHeartbeat:  // the topic needs a topology: see broker/api/streams
    case ApiKey::kStreamsGroupDescribe:
      return {{{kGroup}}};
    case ApiKey::kInitProducerId:
      return {{{kTransactionalId}}, {{kCluster}}};
    case ApiKey::kAddPartitionsToTxn:
      return {{{kTransactionalId, kTopic}, {}, 0, 3}, {{kCluster}, {}, 4}};
    case ApiKey::kDescribeConfigs:
    case ApiKey::kAlterConfigs:
    case ApiKey::kIncrementalAlterConfigs:
      return {{{kTopic}, {{"resourceType", 2}}},
              {{kGroup}, {{"resourceType", 32}}},
              {{kCluster}, {{"resourceType", 4}}}};
    default:
      return {{}};
  }
}

// Gives every list one element, and every name the value of kNameAndError.
class RequestFiller final : public PassiveVisitor {
 public:
  RequestFiller(kafka::ApiKey key, const Usage& usage, Uuid topic)
      : usage_(usage),
        topic_(topic),
        name_or_id_(key == kafka::ApiKey::kMetadata || key == kafka::ApiKey::kDeleteTopics) {}

  using PassiveVisitor::field;
  void field(const char* name, int8_t& value) override { set_number(name, value); }
  void field(const char* name, int16_t& value) override { set_number(name, value); }
  void field(const char* name, int32_t& value) override { set_number(name, value); }
  void field(const char* name, Uuid& value) override {
    if (std::string_view(name) == "topicId" && (!name_or_id_ || usage_.by_topic_id)) value = topic_;
  }
  void field(const char* name, std::string_view& value) override { value = text(name); }
  void field(const char* name, std::optional<std::string_view>& value) override {
    value = text(name);
    const bool unused_id = value == "ledger" && !names(acl::Resource::kTransactionalId);
    if (unused_id || (usage_.by_topic_id && std::string_view(name) == "name")) value.reset();
  }
  std::optional<size_t> enter_array(const char* name, std::optional<size_t>) override {
    array_ = name;
    return array_ == "forgottenTopicsData" ? 0 : 1;
  }

 private:
  bool names(acl::Resource resource) const {
    return usage_.resources.empty() || usage_.resources.contains(resource);
  }
  template <class Number>
  void set_number(std::string_view name, Number& value) const {
    if (name == "acks" || name == "brokerId") value = 1;
    if (name == "sessionEpoch") value = -1;
    const auto found = usage_.numbers.find(name);
    if (found != usage_.numbers.end()) value = static_cast<Number>(found->second);
  }
  std::string_view text(std::string_view name) const {
    if (name.empty()) name = array_;
    if (name == "key" || name == "coordinatorKeys") {
      return names(acl::Resource::kGroup) ? "crew" : "ledger";
    }
    if (name == "resourceName" && usage_.resources.contains(acl::Resource::kGroup)) return "crew";
    if (name.find("ransactionalId") != std::string_view::npos) return "ledger";
    return name.starts_with("group") ? "crew" : "board";
  }

  const Usage& usage_;
  const Uuid topic_;
  const bool name_or_id_;
  std::string_view array_;
};

class DenialCollector final : public PassiveVisitor {
 public:
  using PassiveVisitor::field;
  void field(const char* name, int16_t& value) override {
    const std::string_view text(name);
    if (text != "errorCode" && text != "partitionErrorCode") return;
    for (const auto& [resource, known] : kNameAndError) {
      if (value == known.second) errors.insert(value);
    }
  }
  std::set<int16_t> errors;
};

std::unique_ptr<kafka::AnyMessage> new_api_message(int16_t key, std::string_view kind) {
  for (const kafka::MessageType& type : kafka::all_message_types()) {
    if (type.entry_kind == "api" && type.number == key && type.kind == kind) return type.create();
  }
  return nullptr;
}

struct MatrixOutcome final : ResponseSink {
  void respond(uint64_t, BufferChain response, int16_t) override { bytes = flatten(response); }
  void respond_nothing(uint64_t) override { bytes = ""; }
  void keep(uint64_t, std::shared_ptr<void> call) override { parked = std::move(call); }
  void close_because(std::string_view) override { closed = true; }

  std::optional<std::string> bytes;
  bool closed = false;
  std::shared_ptr<void> parked;
  std::set<int16_t> denials;
  size_t forwarded = 0;  // requests to the controller
};

class MatrixBroker {
 public:
  explicit MatrixBroker(bool with_topic) {
    port_.services.authorizer = &authorizer_;
    port_.add_topic("__consumer_offsets");
    if (with_topic) topic = port_.add_topic("board");
    port_.simulation.run_for(std::chrono::milliseconds(20));  // the group coordinator loads
  }

  std::shared_ptr<MatrixOutcome> call(const Api& api, int16_t version, const Buffer& body,
                                      const Principal& principal,
                                      const std::vector<acl::Acl>* acls) {
    if (acls != nullptr) {
      auto set = std::make_shared<acl::AclSet>();
      for (const acl::Acl& acl : *acls) set->insert(acl);
      authorizer_.publish(std::move(set));
    }
    auto facts = std::make_shared<ConnectionFacts>();
    facts->listener = "PLAINTEXT";
    facts->peer = {"10.0.0.7", 40000};
    facts->loop = &port_.broker;
    facts->principal = principal;
    const Request request{api.key, version,     1,     "test",
                          body,    body.view(), facts, port_.broker.now()};
    const auto outcome = std::make_shared<MatrixOutcome>();
    port_.broker.post([&] {
      authorize_and_handle(api, port_.services, request, Responder(outcome, 0, request));
    });
    EXPECT_TRUE(port_.until(
        [&] {
          fail_forwarded(*outcome);
          return outcome->closed || outcome->bytes.has_value();
        },
        std::chrono::minutes(2)));
    outcome->parked.reset();
    if (!outcome->bytes.has_value()) return outcome;
    ByteReader in(*outcome->bytes);
    kafka::ResponseHeader header;
    EXPECT_TRUE(header.read(in, kafka::response_header_version(api.key, version)).ok());
    const auto response = new_api_message(api.key, "response");
    EXPECT_TRUE(response->read(in, version).ok());
    DenialCollector collector;
    response->visit(collector, version);
    outcome->denials = collector.errors;
    return outcome;
  }

  Uuid topic;

 private:
  void fail_forwarded(MatrixOutcome& outcome) {
    for (auto& [request, done] : std::exchange(port_.session.admin_requests, {})) {
      // The broker's own requests, which create internal topics, are retried in the background.
      if (!request.principal().empty()) ++outcome.forwarded;
      done(absl::DeadlineExceededError("there is no controller"));
    }
    for (auto& done : std::exchange(port_.session.blocks, {})) {
      done(absl::DeadlineExceededError("there is no controller"));
    }
  }

  acl::Authorizer authorizer_{{true, {"User:root"}, false}, no_audit_log()};
  testing_support::KafkaPort port_;
};

acl::Acl grant(const Permission& permission, acl::Effect effect = acl::Effect::kAllow) {
  return {permission.resource,
          kNameAndError.at(permission.resource).first,
          acl::Pattern::kLiteral,
          "User:alice",
          "*",
          permission.operation,
          effect};
}

// Everything but `permission` and what implies or replaces it.
std::vector<acl::Acl> all_but(const Permission& permission, const ApiPermissions& row) {
  std::vector<acl::Acl> out = {grant(permission, acl::Effect::kDeny)};
  for (const auto& [resource, known] : kNameAndError)
    out.push_back(grant({acl::Operation::kAll, resource}));
  if (row.or_on_cluster != acl::Operation::kUnknown) {
    out.push_back(grant({row.or_on_cluster, acl::Resource::kCluster}, acl::Effect::kDeny));
  }
  if (permission.operation == acl::Operation::kIdempotentWrite) {
    out.push_back(grant({acl::Operation::kWrite, acl::Resource::kTopic}, acl::Effect::kDeny));
  }
  return out;
}

Buffer matrix_request(const Api& api, int16_t version, const Usage& usage, const Uuid& topic) {
  const auto message = new_api_message(api.key, "request");
  RequestFiller filler(static_cast<kafka::ApiKey>(api.key), usage, topic);
  message->visit(filler, version);
  kafka::MessageWriter out;
  EXPECT_TRUE(message->write(out, version).ok());
  return Buffer::own(flatten(out.finish()));
}

// Returns the number of calls.
int check_callers(const Api& api, int16_t version, const Usage& usage, MatrixBroker& broker,
                  MatrixBroker& without_topic) {
  const ApiPermissions& row = *find_permissions(api.key);
  const Buffer body = matrix_request(api, version, usage, broker.topic);
  const Principal alice{"User:alice", std::nullopt};
  int calls = 0;
  const auto call = [&](const Principal& principal, const std::vector<acl::Acl>& acls) {
    ++calls;
    return broker.call(api, version, body, principal, &acls);
  };
  const auto expect_allowed = [&](const Principal& principal, const std::vector<acl::Acl>& acls) {
    const auto outcome = call(principal, acls);
    EXPECT_FALSE(outcome->closed) << principal.name;
    EXPECT_EQ(outcome->denials, std::set<int16_t>()) << principal.name;
  };
  std::vector<Permission> needs;
  std::vector<acl::Acl> exact;
  for (const Permission& permission : row.needs) {
    if (permission.resource == acl::Resource::kUnknown) continue;
    if (!usage.resources.empty() && !usage.resources.contains(permission.resource)) continue;
    needs.push_back(permission);
    exact.push_back(grant(permission));
  }
  if (needs.empty()) {
    EXPECT_EQ(call({}, {})->denials, std::set<int16_t>());
    return calls;
  }
  expect_allowed(alice, exact);
  expect_allowed({"User:root", std::nullopt}, {});
  expect_allowed({"User:CN=broker-1", 1}, {});
  if (row.or_on_cluster != acl::Operation::kUnknown) {
    expect_allowed(alice, {grant({row.or_on_cluster, acl::Resource::kCluster})});
  }
  // These only filter their lists (access_test.cc). DescribeLogDirs had no error field before 3.
  if (row.key == kafka::ApiKey::kListGroups || row.key == kafka::ApiKey::kListTransactions)
    return calls;
  if (row.key == kafka::ApiKey::kDescribeLogDirs && version < 3) {
    EXPECT_EQ(call({}, exact)->bytes.value_or("board").find("board"), std::string::npos);
    return calls;
  }
  const auto anonymous = call({}, exact);
  EXPECT_EQ(anonymous->denials, std::set{kNameAndError.at(needs[0].resource).second});
  EXPECT_EQ(anonymous->forwarded, 0U);
  // Only a topic's id, which cannot be guessed, tells whether the topic exists.
  if (body.view().find(broker.topic.view()) == std::string_view::npos) {
    EXPECT_EQ(without_topic.call(api, version, body, {}, &exact)->bytes, anonymous->bytes);
  } else {
    EXPECT_EQ(anonymous->bytes.value_or("board").find("board"), std::string::npos);
  }
  for (const Permission& missing : needs) {
    const auto denied = call(alice, all_but(missing, row));
    EXPECT_EQ(denied->denials, std::set{kNameAndError.at(missing.resource).second})
        << "without " << name_of(missing.operation) << " on " << name_of(missing.resource);
    EXPECT_EQ(denied->forwarded, 0U);
  }
  return calls;
}

TEST(PermissionMatrix, EveryServedApiHasARow) {
  for (const Api& api : all_apis()) {
    EXPECT_NE(find_permissions(api.key), nullptr)
        << "add " << api.name << " to broker/api/access/permissions.cc";
  }
}

TEST(PermissionMatrix, EveryApiNeedsExactlyThePermissionsOfItsRow) {
  int calls = 0;
  for (const Api& api : all_apis()) {
    if (find_permissions(api.key) == nullptr) continue;
    MatrixBroker broker(/*with_topic=*/true);
    MatrixBroker without_topic(/*with_topic=*/false);
    for (const Usage& usage : usages_of(static_cast<kafka::ApiKey>(api.key))) {
      for (int16_t version = std::max(api.served_min, usage.from_version);
           version <= std::min(api.max, usage.to_version); ++version) {
        SCOPED_TRACE(std::string(api.name) + " version " + std::to_string(version));
        calls += check_callers(api, version, usage, broker, without_topic);
      }
    }
  }
  RecordProperty("calls", calls);
  EXPECT_GT(calls, 1000);
}

TEST(PermissionMatrix, NoApiIsServedBeforeTheAclsHaveLoaded) {
  MatrixBroker broker(/*with_topic=*/true);
  for (const Api& api : all_apis()) {
    const Buffer body = matrix_request(api, api.max, {}, broker.topic);
    EXPECT_TRUE(broker.call(api, api.max, body, {}, nullptr)->closed) << api.name;
  }
}

}  // namespace
}  // namespace barnabas::api
