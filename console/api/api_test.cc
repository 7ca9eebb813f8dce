// Parameters, paging and the list of allowed commands. tests/e2e/console covers the views.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/admin_grpc.h"
#include "common/random.h"
#include "console/api/paging.h"
#include "console/api/routes.h"

namespace barnabas::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(Params, KeepAllBitsOfAnInteger) {
  Params params =
      Params::parse(R"({"a": 9223372036854775807, "b": "9007199254740993", "c": null})").value();
  EXPECT_EQ(params.number("a", 0, 0, INT64_MAX), INT64_MAX);
  EXPECT_EQ(params.number("b", 0, 0, INT64_MAX), 9007199254740993);
  EXPECT_FALSE(params.has("c"));
  EXPECT_TRUE(params.result().has_value());
  EXPECT_EQ(params.number("a", 7, 0, 10), 7);
  EXPECT_EQ(params.result().error().came_back, "a must be an integer from 0 to 10");
}

TEST(Params, AreOneFlatObject) {
  for (const char* body : {"", "1", "null", "[]", "{", R"({"a": {}})", R"({"a": [[]]})",
                           R"({"a": [{}]})", R"({"a": [null]})", R"({"a": 1, "a": 2})", "{} {}"}) {
    EXPECT_FALSE(Params::parse(body).has_value()) << body;
  }
  std::string many = R"({"a": [1)";
  for (size_t i = 1; i < kMaxParamValues; ++i) many += ",1";
  EXPECT_TRUE(Params::parse(many + "]}").has_value());
  EXPECT_FALSE(Params::parse(many + ",1]}").has_value());
}

TEST(Params, ADamagedBodyIsRejectedOrHasNoEmptyList) {
  const auto random = seeded_random(1);
  int accepted = 0;
  for (int i = 0; i < 2000; ++i) {
    std::string body = R"({"a": ["x", 2], "b": true, "c": -1.5, "d": []})";
    body[random->below(body.size())] = "{}[],:\"0n \xff"[random->below(11)];
    const auto params = Params::parse(body);
    if (!params) continue;
    ++accepted;
    for (const auto& [name, values] : params.value().values()) EXPECT_FALSE(values.empty()) << body;
  }
  EXPECT_GT(accepted, 0);
}

TEST(Paging, APageBeyondTheEndIsTheLastOne) {
  Params params = Params::parse(R"({"page": 9, "page_size": 2, "filter": "oR"})").value();
  Paging paging(params);
  std::vector<int> rows = {1, 2, 3, 4, 5};
  EXPECT_THAT(paging.select(rows), ElementsAre(5));
  EXPECT_EQ(paging.json({}), R"({"total":5,"page":3,"page_size":2,"rows":[]})");
  rows.clear();
  EXPECT_TRUE(paging.select(rows).empty());
  EXPECT_TRUE(paging.matches("Orders"));
  EXPECT_FALSE(paging.matches("board"));
}

class Commands : public testing::Test {
 protected:
  // Accepts and records every request.
  struct Recorder final : client::Controller {
    explicit Recorder(std::vector<proto::AdminRequest>& into) : requests(into) {}
    Reply call(const proto::AdminRequest& request, client::Milliseconds) override {
      requests.push_back(request);
      return {Outcome::kAnswered, {}, ""};
    }
    std::vector<proto::AdminRequest>& requests;
  };

  // The response, or the error.
  std::string run(const std::string& body, bool read_only = false) {
    const client::Milliseconds timeout(1000);
    client::AdminClient controllers(
        {"controller:1"}, [&](const std::string&) { return std::make_unique<Recorder>(requests_); },
        client::real_patience(), "", timeout);
    const client::ConnectionSettings connection;
    client::WireCluster brokers(connection, {});
    Params params = Params::parse(body).value();
    Call call{params, controllers, brokers, connection, timeout, 0, read_only};
    const auto result = run_command(call);
    logged_ = call.change;
    return result.has_value() ? result.value() : result.error().came_back;
  }

  std::vector<proto::AdminRequest> requests_;
  std::string logged_;
};

TEST_F(Commands, TheLogHasNoPassword) {
  run(R"({"command": "user add", "name": "alice", "--password": "secret"})");
  EXPECT_EQ(logged_, "run user add name=alice");
}

TEST_F(Commands, AValueIsNeverTakenForAFlag) {
  run(R"({"command": "topic create", "names": ["--help"], "--partitions": 3})");
  ASSERT_EQ(requests_.size(), 1U);
  EXPECT_EQ(requests_[0].create_topics().topics(0).name(), "--help");
  EXPECT_EQ(requests_[0].create_topics().topics(0).partitions(), 3);
}

TEST_F(Commands, OnlyListedCommandsAndOptionsRun) {
  EXPECT_THAT(run(R"({"command": "log dump"})"), HasSubstr("does not run"));
  EXPECT_THAT(
      run(R"({"command": "user add", "name": "a", "--password": "b", "--password-file": "c"})"),
      HasSubstr("takes no --password-file"));
  EXPECT_THAT(run(R"({"command": "user add", "name": "a"})"), HasSubstr("--password is missing"));
  EXPECT_THAT(run(R"({"command": "balance --plan", "--plan": false})"), HasSubstr("takes no"));
  EXPECT_THAT(run(R"({"command": "topic delete", "topics": []})"), HasSubstr("is missing"));
  EXPECT_THAT(run(R"({"command": "topic create", "names": "a", "--partitions": 0})"),
              HasSubstr("from 1 to"));
  EXPECT_THAT(run(R"({"command": "balance", "--cancel": true, "--throttle": "1MB"})"),
              HasSubstr("excludes"));
  EXPECT_TRUE(requests_.empty());
}

TEST_F(Commands, ReadOnlyModeRefusesChangesBeforeAnyRequest) {
  for (const char* body :
       {R"({"command": "topic delete", "topics": "a"})", R"({"command": "balance"})",
        R"({"command": "group seek", "group": "g", "--to": "end", "--execute": true})"}) {
    EXPECT_EQ(run(body, /*read_only=*/true), "this console is read-only");
  }
  EXPECT_TRUE(requests_.empty());
  EXPECT_THAT(run(R"({"command": "balance --plan"})", /*read_only=*/true),
              HasSubstr("\"moves\":[]"));
}

}  // namespace
}  // namespace barnabas::console
