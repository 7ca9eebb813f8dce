#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "console/access/credentials.h"
#include "console/access/login_throttle.h"
#include "console/access/sessions.h"
#include "console/access/site.h"

namespace barnabas::console {
namespace {

using std::chrono::minutes;
using testing::HasSubstr;

http::Request request_with(std::map<std::string, std::string> headers) {
  http::Request request;
  request.headers = std::move(headers);
  return request;
}

TEST(Site, AcceptsAddressesLocalhostAndListedNames) {
  const Site site{.hosts = {"Console.example"}};
  for (const char* host : {"localhost", "LOCALHOST:1", "127.0.0.1:9680", "[::1]", "[::1]:9680",
                           "console.example:443"}) {
    EXPECT_TRUE(accepts_host(site, request_with({{"host", host}}))) << host;
  }
  for (const char* host : {"", ":9680", "other.example", "localhost.example", "127.0.0.1.example",
                           "localhost:1, other.example", "a.console.example"}) {
    EXPECT_FALSE(accepts_host(site, request_with({{"host", host}}))) << host;
  }
}

TEST(Site, OnlyNumbersAndLocalhostAreLoopback) {
  for (const char* host : {"localhost", "127.0.0.2", "::1"}) {
    EXPECT_TRUE(is_loopback_name(host)) << host;
  }
  for (const char* host : {"", "0.0.0.0", "::", "127.example"}) {
    EXPECT_FALSE(is_loopback_name(host)) << host;
  }
}

TEST(Site, TheOriginMustEqualTheHostWithItsPort) {
  const auto accepts = [](bool tls, const char* origin) {
    return accepts_origin({.tls = tls},
                          request_with({{"host", "localhost:1"}, {"origin", origin}}));
  };
  EXPECT_TRUE(accepts(false, "http://localhost:1"));
  EXPECT_TRUE(accepts(true, "https://localhost:1"));
  EXPECT_FALSE(accepts(true, "http://localhost:1"));
  for (const char* origin : {"http://localhost:2", "http://localhost:12", "null", ""}) {
    EXPECT_FALSE(accepts(false, origin)) << origin;
  }
  EXPECT_TRUE(accepts_origin({}, request_with({})));
  EXPECT_FALSE(accepts_origin({}, request_with({{"sec-fetch-site", "same-site"}})));
}

TEST(Site, FindsACookieByItsWholeName) {
  const http::Request request = request_with({{"cookie", "xa=1; ab=2; a=3"}});
  EXPECT_EQ(cookie_of(request, "a"), "3");
  EXPECT_EQ(cookie_of(request, "b"), "");
}

std::shared_ptr<Session> session_of(const std::string& user) {
  return std::make_shared<Session>(client::ConnectionSettings{.sasl = {.username = user}});
}

TEST(Sessions, EndWhenIdleAndAtTheirLifetime) {
  Sessions sessions;
  const std::string idle = sessions.add(session_of("alice"), {});
  const std::string busy = sessions.add(session_of("bob"), {});
  EXPECT_EQ(sessions.find("", {}), nullptr);
  for (Instant now{}; now < Instant{} + kSessionLifetime; now += minutes(10)) {
    ASSERT_NE(sessions.find(busy, now), nullptr);
    if (now == Instant{} + kSessionIdleLimit) {
      EXPECT_EQ(sessions.find(idle, now), nullptr);
    }
  }
  EXPECT_EQ(sessions.find(busy, Instant{} + kSessionLifetime), nullptr);
}

TEST(Sessions, SamplingTakesEachUserOnceAndKeepsNoSessionAlive) {
  Sessions sessions;
  sessions.add(session_of("idle"), {});
  const Instant later = Instant{} + kUserIsIdleAfter;
  for (const char* user : {"alice", "bob", "alice"}) sessions.add(session_of(user), later);
  const auto users = [&](size_t limit, Instant now) {
    std::string names;
    for (const auto& session : sessions.one_per_user(limit, now)) names += session->user() + " ";
    return names;
  };
  EXPECT_EQ(users(9, later), "alice bob idle ");
  EXPECT_EQ(users(2, later), "alice bob ");
  EXPECT_EQ(users(9, Instant{} + kSessionIdleLimit), "alice bob ");
}

TEST(Sessions, ALoginEndsOnlySessionsOfTheSameUser) {
  Sessions sessions;
  const std::string first = sessions.add(session_of("alice"), {});
  const Instant later = Instant{} + minutes(1);
  for (size_t i = 1; i < kMaxSessions; ++i) {
    const std::string user = i < kMaxSessionsPerUser ? "alice" : absl::StrCat("user", i);
    ASSERT_NE(sessions.add(session_of(user), later), "");
  }
  EXPECT_EQ(sessions.add(session_of("bob"), later), "");
  EXPECT_NE(sessions.add(session_of("alice"), later), "");
  EXPECT_EQ(sessions.find(first, later), nullptr);
}

TEST(LoginThrottle, CountsFailuresPerUserAndAddress) {
  LoginThrottle throttle;
  for (size_t i = 0; i < kMaxLoginFailures; ++i) {
    EXPECT_TRUE(throttle.allows("alice", "127.0.0.1", {}));
    throttle.add_failure("alice", "127.0.0.1", {});
  }
  EXPECT_FALSE(throttle.allows("alice", "127.0.0.1", {}));
  EXPECT_TRUE(throttle.allows("bob", "127.0.0.1", {}));
  EXPECT_TRUE(throttle.allows("alice", "127.0.0.2", {}));
  EXPECT_TRUE(throttle.allows("alice", "127.0.0.1", Instant{} + kLoginFailureWindow));
}

TEST(Credentials, OfTheOperatorAreDropped) {
  const auto settings = without_credentials({}, {{"security.protocol", "SASL_SSL"},
                                                 {"sasl.mechanism", "PLAIN"},
                                                 {"sasl.username", "admin"},
                                                 {"sasl.password", "secret"},
                                                 {"ssl.keystore.location", "admin.pem"}});
  ASSERT_TRUE(settings.has_value()) << settings.error().came_back;
  EXPECT_EQ(settings.value().sasl.mechanism, sasl::Mechanism::kPlain);
  EXPECT_EQ(settings.value().sasl.username + settings.value().sasl.password, "");
  EXPECT_TRUE(settings.value().tls.keystore.empty());
  EXPECT_FALSE(needs_login(without_credentials({}, {{"sasl.username", "admin"}}).value()));
}

TEST(Credentials, RequestsGoOnlyToNodesThatCheckThePassword) {
  const client::ConnectionSettings addresses{.bootstrap = "broker:9092",
                                             .controllers = {"controller:9640"},
                                             .controllers_are_guessed = true};
  const auto relayed = without_credentials(addresses, {{"security.protocol", "SASL_PLAINTEXT"}});
  ASSERT_TRUE(relayed.has_value()) << relayed.error().came_back;
  EXPECT_TRUE(relayed.value().controllers.empty());
  const auto direct =
      without_credentials(addresses, {{"controller.security.protocol", "SASL_SSL"}});
  ASSERT_TRUE(direct.has_value()) << direct.error().came_back;
  EXPECT_FALSE(direct.value().controllers_are_guessed);
}

TEST(Credentials, ARejectedLoginCountsAlthoughAnotherBrokerIsDown) {
  client::Problem problem{client::ExitCode::kUnreachable, "log in", "cannot connect to b:1", "",
                          ""};
  EXPECT_FALSE(is_rejected_login(problem));
  problem.came_back.insert(0, "the login at a:1 failed: SASL_AUTHENTICATION_FAILED 58; ");
  EXPECT_TRUE(is_rejected_login(problem));
}

TEST(Credentials, SettingsThatCannotIdentifyUsersAreRefused) {
  const auto refusal = [](std::vector<std::pair<std::string, std::string>> properties) {
    const auto settings = without_credentials({}, std::move(properties));
    return settings.has_value() ? "accepted" : settings.error().came_back;
  };
  EXPECT_THAT(refusal({{"security.protocol", "SSL"}, {"ssl.keystore.location", "admin.pem"}}),
              HasSubstr("certificate only"));
  EXPECT_THAT(refusal({{"security.protocol", "SASL_PLAINTEXT"}}), HasSubstr("do not use TLS"));
  EXPECT_THAT(refusal({{"security.protocol", "SASL_SSL"}, {"sasl.mechanism", "OAUTHBEARER"}}),
              HasSubstr("is OAUTHBEARER"));
}

}  // namespace
}  // namespace barnabas::console
