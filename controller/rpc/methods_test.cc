#include "controller/rpc/methods.h"

#include <absl/strings/ascii.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "common/sim/simulation.h"
#include "controller/rpc/admin_service.h"

namespace barnabas::controller {
namespace {

proto::AdminAnswer answer_from(const std::string& text) {
  proto::AdminAnswer answer;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &answer));
  return answer;
}

TEST(AdminRpcs, EveryOperationHasOneRpcWithItsRequestAndResponse) {
  const auto& kind = *proto::AdminRequest::descriptor()->FindOneofByName("kind");
  for (int i = 0; i < kind.field_count(); ++i) {
    const google::protobuf::FieldDescriptor& operation = *kind.field(i);
    std::string method = operation.camelcase_name();
    method[0] = absl::ascii_toupper(static_cast<unsigned char>(method[0]));
    ASSERT_EQ(operation_of(method), &operation)
        << "add `rpc " << method << "` to proto/admin_service.proto";
    EXPECT_EQ(static_cast<int>(request_of_rpc(method, "")->kind_case()), operation.number());

    const auto* field = proto::AdminAnswer::descriptor()->FindFieldByName(operation.name());
    if (field == nullptr)
      field = proto::AdminAnswer::descriptor()->FindFieldByName("quorum_change");
    proto::AdminAnswer answer;
    proto::AdminAnswer::GetReflection()->MutableMessage(&answer, field);
    EXPECT_TRUE(response_of_rpc(method, answer).ok()) << method;
  }
  EXPECT_EQ(admin_service().method_count(), kind.field_count() + 2);  // Call and WatchEvents
}

TEST(AdminRpcs, RejectUnknownMethodsAndMalformedRequests) {
  EXPECT_TRUE(absl::IsUnimplemented(request_of_rpc("", "").status()));
  EXPECT_TRUE(absl::IsUnimplemented(request_of_rpc("Principal", "").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(request_of_rpc("CreateTopics", "\xff").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(request_of_rpc("Call", "\xff").status()));
}

TEST(AdminRpcs, ABatchFailsOnlyIfAllItsItemsDo) {
  const auto code = [](const char* method, const char* text) {
    return response_of_rpc(method, answer_from(text)).status().code();
  };
  const char* both =
      "create_topics { topics { error { code: 36 } } topics { error { code: 17 } } }";
  EXPECT_EQ(code("CreateTopics", both), absl::StatusCode::kAlreadyExists);
  EXPECT_EQ(code("Call", both), absl::StatusCode::kOk);
  EXPECT_EQ(code("CreateTopics", "create_topics { topics { error { code: 36 } } topics {} }"),
            absl::StatusCode::kOk);
  EXPECT_EQ(code("ElectLeaders", "elect_leaders { partitions { error { code: 84 } } }"),
            absl::StatusCode::kOk);
  EXPECT_EQ(code("AlterReassignments", "alter_reassignments { refused { error { code: 39 } } }"),
            absl::StatusCode::kOk);
  EXPECT_EQ(code("DrainBroker", "error { code: 31 }"), absl::StatusCode::kPermissionDenied);
}

struct HandWatcher final : GrpcTransport::Watcher {
  void tell(std::string state) override { pages.emplace_back().ParseFromString(state); }
  void end(absl::Status why) override { status = std::move(why); }
  bool is_gone() const override { return gone; }
  bool has_unsent() const override { return pages.size() > read; }
  const Caller& caller() const override { return who; }

  std::vector<proto::ListEventsAnswer> pages;
  size_t read = 0;
  absl::Status status;
  bool gone = false;
  Caller who;
};

TEST(EventStreams, WaitForSlowReadersAuthorizeEachPageAndAreLimited) {
  Simulation simulation(1);
  bool allowed = true;
  GrpcTransport::Watch open =
      event_streams(simulation.start_node("controller"),
                    [&](const Caller&, const proto::AdminRequest& request, auto answered) {
                      proto::AdminAnswer answer =
                          answer_from(allowed ? "list_events { events {} }" : "error { code: 31 }");
                      if (allowed) {
                        answer.mutable_list_events()->set_next_page_token(
                            request.list_events().page_token() + "x");
                      }
                      answered(std::move(answer));
                    });
  std::vector<std::shared_ptr<HandWatcher>> watchers;
  for (size_t i = 0; i <= kMaxEventStreams; ++i) {
    open(Buffer(), watchers.emplace_back(std::make_shared<HandWatcher>()));
  }
  EXPECT_TRUE(watchers[kMaxEventStreams - 1]->status.ok());
  EXPECT_TRUE(absl::IsResourceExhausted(watchers.back()->status));
  for (size_t i = 1; i < watchers.size(); ++i) watchers[i]->gone = true;

  HandWatcher& slow = *watchers.front();
  slow.read = 2;
  simulation.run_for(std::chrono::seconds(1));
  ASSERT_EQ(slow.pages.size(), 3u);
  EXPECT_EQ(slow.pages.back().next_page_token(), "xxx");
  open(Buffer(), watchers.emplace_back(std::make_shared<HandWatcher>()));
  EXPECT_TRUE(watchers.back()->status.ok());

  allowed = false;
  slow.read = 3;
  simulation.run_for(std::chrono::seconds(1));
  EXPECT_TRUE(absl::IsPermissionDenied(slow.status));
}

}  // namespace
}  // namespace barnabas::controller
