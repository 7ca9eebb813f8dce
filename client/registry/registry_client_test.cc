#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/registry/connect.h"
#include "client/registry/fake_server.h"
#include "client/registry/requests.h"

namespace barnabas::client {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

TEST(RegistryClient, FailsOverAndStaysWithTheServerThatResponded) {
  FakeRegistryServer server;
  server.given("GET a/subjects", 0, "");
  server.given("GET b/subjects", 503, "<html>");
  server.given("GET c/subjects", 200, R"(["y","x"])");
  RegistryClient registry = server.client({"a", "b", "c"});
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(list_subjects(registry, Deleted::kHide).value(), ElementsAre("x", "y"));
  }
  EXPECT_THAT(server.requests,
              ElementsAre("GET a/subjects", "GET b/subjects", "GET c/subjects", "GET c/subjects"));
}

TEST(RegistryClient, RetriesABusyServerUntilTheTimeoutButNotARefusedConnection) {
  FakeRegistryServer server;
  server.given("GET a/busy", 500, R"({"error_code":50004,"message":"no leader"})");
  server.given("GET a/down", 0, "");
  RegistryClient registry = server.client();
  EXPECT_EQ(registry.call("GET", "/down", "").error().exit, ExitCode::kUnreachable);
  EXPECT_EQ(server.requests.size(), 1U);
  const Problem busy = registry.call("GET", "/busy", "").error();
  EXPECT_EQ(busy.exit, ExitCode::kTimedOut);
  EXPECT_EQ(busy.came_back, "50004: no leader");
  EXPECT_EQ(server.requests.size(), 11U);
}

TEST(RegistryClient, MapsErrorsToExitCodes) {
  FakeRegistryServer server;
  RegistryClient registry = server.client();
  for (const auto& [code, exit] : std::map<int, int>{
           {40101, 5}, {40301, 5}, {40401, 3}, {404, 1}, {409, 10}, {42201, 1}, {42205, 8}}) {
    server.given("GET a/x", code < 1000 ? code : code / 100, json_text({{"error_code", code}}));
    EXPECT_EQ(static_cast<int>(registry.call("GET", "/x", "").error().exit), exit) << code;
  }
}

TEST(RegistryClient, RejectsResponsesOfOtherServers) {
  FakeRegistryServer server;
  RegistryClient registry = server.client();
  for (const std::string& body :
       std::vector<std::string>{"<html>", "{}", "[1]", R"({"schema":7})", std::string(9999, '[')}) {
    server.given("GET a/subjects", 200, body);
    server.given("GET a/subjects/s/versions/latest", 200, body);
    EXPECT_FALSE(list_subjects(registry, Deleted::kHide).has_value());
    EXPECT_FALSE(get_version(registry, "s", kLatestVersion).has_value());
  }
}

TEST(RegistryClient, GetsANewTokenOnlyAfterA401) {
  FakeRegistryServer server;
  server.given("GET a/ok", 200, "{}");
  server.given("GET a/expired", 401, "");
  int tokens = 0;
  RegistryClient registry = server.client({"a"}, [&] { return std::to_string(++tokens); });
  for (const char* path : {"/ok", "/ok", "/expired"})
    static_cast<void>(registry.call("GET", path, ""));
  EXPECT_THAT(server.logins, ElementsAre("1", "1", "1", "2"));
}

TEST(RegistryRequests, EncodeSubjectsAndResolveLatestBeforeDeleting) {
  FakeRegistryServer server;
  RegistryClient registry = server.client();
  server.given("GET a/subjects/a%2Fb/versions", 200, "[1,4]");
  server.given("DELETE a/subjects/a%2Fb/versions/4", 404, R"({"error_code":40406})");
  server.given("DELETE a/subjects/a%2Fb/versions/4?permanent=true", 200, "4");
  EXPECT_THAT(delete_versions(registry, {"a/b", kLatestVersion}, true).value(), ElementsAre(4));
  static_cast<void>(set_mode(registry, ".", "", false));
  EXPECT_EQ(server.requests.back(), "DELETE a/mode/%2E");
}

TEST(VersionName, SeparatesContextsSubjectsAndVersions) {
  const auto parsed = [](const std::string& text) -> std::string {
    const auto name = parse_version_name(text);
    return name.ok() ? name->subject + " " + std::to_string(name->version.value_or(0)) : "error";
  };
  EXPECT_EQ(parsed("a:3"), "a 3");
  EXPECT_EQ(parsed(":.ctx:7"), ":.ctx:7 0");
  EXPECT_EQ(parsed(":.ctx:a:latest"), ":.ctx:a -1");
  EXPECT_EQ(parsed("a:1:all"), "a:1 0");
  EXPECT_EQ(parsed("a:"), "a: 0");
  for (const char* bad : {"", ":3", ":.ctx:", "a:0", "a:99999999999"})
    EXPECT_EQ(parsed(bad), "error");
}

TEST(RegistrySettings, ReadsListsAndKeepsSecretsOutOfErrors) {
  const auto settings =
      read_registry_settings("", {{"schema.registry.url", "http://a:1/api/, https://b"},
                                  {"schema.registry.basic.auth.user.info", "u:p"},
                                  {"schema.registry.ssl.truststore.location", "ca.pem"}});
  EXPECT_EQ(settings.value().urls.at(0).text(), "http://a:1/api");
  EXPECT_EQ(settings.value().urls.at(1).text(), "https://b");
  EXPECT_EQ(settings.value().authorization, "Basic dTpw");
  EXPECT_EQ(settings.value().tls->truststore.location, "ca.pem");
  EXPECT_THAT(to_json(read_registry_settings("http://u:hunter2@a", {}).error()),
              Not(HasSubstr("hunter2")));
  EXPECT_THAT(to_json(read_registry_settings("", {{"basic.auth.user.info", "hunter2"}}).error()),
              Not(HasSubstr("hunter2")));
}

class RegistryRouteTest : public testing::Test {
 protected:
  // The `authorization` header that the first server gets.
  std::string login_at(const std::string& typed, const std::string& announced) {
    settings.urls = read_registry_settings(typed, {}).value().urls;
    route = route_to_registry(settings, cluster, [&](size_t) {
              return read_registry_settings(announced, {}).value().urls;
            }).value();
    return route.servers.at(0).gets_login ? *route.login() : "";
  }

  ConnectionSettings cluster{
      .sasl = {.mechanism = sasl::Mechanism::kScramSha256, .username = "u", .password = "p"},
      .protocol = SecurityProtocol::kSaslSsl,
      .tls = {.keystore = {.location = "client.pem"}}};
  RegistrySettings settings;
  RegistryRoute route;
};

TEST_F(RegistryRouteTest, OnlyAnAnnouncedServerGetsTheClustersCredentials) {
  EXPECT_EQ(login_at("", "https://own:1"), "Basic dTpw");
  EXPECT_TRUE(route.servers.at(0).gets_cluster_login);
  EXPECT_EQ(login_at("https://OWN:1/contexts/.a", "https://other,https://own:1"), "Basic dTpw");
  EXPECT_EQ(route.tls.keystore.location, "client.pem");
  for (const char* typed : {"https://own:2", "http://own:1", "https://foreign,https://own:1"}) {
    EXPECT_EQ(login_at(typed, "https://own:1"), "") << typed;
    EXPECT_TRUE(route.tls.keystore.empty());
  }
  settings.authorization = "Bearer shared";
  EXPECT_EQ(login_at("https://foreign", "https://own:1"), "Bearer shared");
  EXPECT_FALSE(route.servers.at(0).gets_cluster_login);
}

TEST_F(RegistryRouteTest, APasswordCrossesHttpOnlyIfItCrossesKafkaInTheClear) {
  EXPECT_EQ(login_at("", "http://own"), "");
  cluster.protocol = SecurityProtocol::kSaslPlaintext;
  EXPECT_EQ(login_at("", "http://own"), "");
  cluster.sasl.mechanism = sasl::Mechanism::kPlain;
  EXPECT_EQ(login_at("", "http://own"), "Basic dTpw");
  cluster.protocol = SecurityProtocol::kSaslSsl;
  EXPECT_EQ(login_at("", "http://own"), "");
}

TEST_F(RegistryRouteTest, RegistryCredentialsWinUnlessEachUserLogsIn) {
  settings.authorization = "Bearer t";
  EXPECT_EQ(login_at("", "http://own"), "Bearer t");
  settings.prefers_cluster_login = true;
  EXPECT_EQ(login_at("https://own", "https://own"), "Basic dTpw");
  EXPECT_EQ(login_at("https://foreign", "https://own"), "Bearer t");
}

}  // namespace
}  // namespace barnabas::client
