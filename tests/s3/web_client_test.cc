#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "common/hex.h"
#include "common/http/server.h"
#include "common/random.h"
#include "common/tls/testing.h"
#include "security/web/client.h"

namespace barnabas::web {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(WebUrl, TakesOnlyPlainHttpUrls) {
  const Url url = parse_url("HTTP://[::1]:80/a?b=%20").value();
  EXPECT_EQ(url.host(), "::1");
  EXPECT_EQ(url.text(), "http://[::1]:80/a?b=%20");
  EXPECT_EQ(parse_url("https://a.test:443").value().host(), "a.test");
  for (const char* bad : {"", "a.test", "file:///a", "http://", "http://u:p@a.test", "http://a:0",
                          "http://a:65536", "http://a/b c", "http://a/#b", "http://a/\n"}) {
    EXPECT_FALSE(parse_url(bad).ok()) << bad;
  }
}

TEST(WebUrl, AnyBytesSurviveEncoding) {
  const auto random = seeded_random(1);
  for (int round = 0; round < 500; ++round) {
    std::string text(random->below(12), '\0');
    for (char& c : text) c = static_cast<char>(random->chance(20) ? '%' : random->next());
    EXPECT_EQ(percent_decode(percent_encode(text)), text);
    EXPECT_TRUE(parse_url("http://a/" + percent_encode(text)).ok());
  }
  EXPECT_EQ(percent_encode("a/b c~+", "/"), "a/b%20c~%2B");
  EXPECT_EQ(percent_decode("%zz%4"), "%zz%4");
}

class WebClient : public testing::Test {
 protected:
  void start(ClientOptions options = {}, std::shared_ptr<tls::Context> tls = nullptr) {
    secure_ = tls != nullptr;
    const http::Options limits{.answer_limit = std::chrono::seconds(50),
                               .tls = std::move(tls),
                               .max_body_bytes = 4 << 20,
                               .all_methods = true};
    const auto handle = [this](const http::Request& request, http::Respond respond) {
      if (request.path == "/cancel") cancelled_ = true;
      if (request.path == "/silent" || cancelled_) return unanswered_.push_back(std::move(respond));
      if (request.path == "/moved") return respond({302, "text/plain", "", {{"Location", "/"}}});
      if (request.path == "/headers") {
        return respond({200, "text/plain", "", {100, {"X-Fill", std::string(1000, 'x')}}});
      }
      respond(
          {201, "text/plain", request.method + request.body, {{"X-Echo", request.header("x")}}});
    };
    server_ = http::Server::start({"127.0.0.1", 0}, limits, handle).value();
    options.cancelled = &cancelled_;
    client_ = make_curl_client(options).value();
  }
  Request to(const std::string& path, const std::string& method = "GET") const {
    return {.method = method, .url = {secure_, to_string(server_->endpoint()), path}};
  }

  bool secure_ = false;
  std::atomic<bool> cancelled_ = false;
  std::vector<http::Respond> unanswered_;
  std::unique_ptr<http::Server> server_;
  std::unique_ptr<Client> client_;
};

TEST_F(WebClient, ThreadsSendEachMethodWithItsBodyAndHeaders) {
  start();
  std::vector<std::jthread> threads;
  for (int thread = 0; thread < 3; ++thread) {
    threads.emplace_back([this] {
      for (const auto& [method, size] :
           {std::pair("PUT", 2 << 20), std::pair("GET", 0), std::pair("PUT", 0),
            std::pair("POST", 3), std::pair("DELETE", 0)}) {
        Request request = to("/", method);
        request.headers["x"] = "value";
        request.max_response_bytes = 3 << 20;
        request.set_body(std::string(size, 'b'));
        const Response response = client_->send(request).value();
        EXPECT_EQ(response.status, 201);
        EXPECT_EQ(response.header("x-echo"), "value");
        EXPECT_TRUE(response.body == method + std::string(size, 'b')) << method;
      }
    });
  }
}

TEST_F(WebClient, ResponsesAreBoundedAndRedirectsAreNotFollowed) {
  start();
  Request request = to("/");
  request.max_response_bytes = 2;
  EXPECT_TRUE(absl::IsOutOfRange(client_->send(request).status()));
  EXPECT_TRUE(absl::IsOutOfRange(client_->send(to("/headers")).status()));
  EXPECT_EQ(client_->send(to("/moved")).value().status, 302);
}

TEST_F(WebClient, AHeaderCannotAddAnother) {
  start();
  Request request = to("/");
  request.headers["x"] = "hunter2\r\nY: z";
  const absl::Status status = client_->send(request).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status));
  EXPECT_THAT(status.ToString(), Not(HasSubstr("hunter2")));
}

TEST_F(WebClient, ASilentServerMeetsTheStallLimit) {
  start({.stall_limit = std::chrono::seconds(1)});
  EXPECT_TRUE(absl::IsUnavailable(client_->send(to("/silent")).status()));
}

TEST_F(WebClient, ARequestEndsAtItsTimeLimitOrWhenItIsCancelled) {
  start({.stall_limit = std::chrono::hours(1)});
  Request request = to("/silent");
  request.time_limit = std::chrono::milliseconds(50);
  EXPECT_TRUE(absl::IsUnavailable(client_->send(request).status()));
  EXPECT_TRUE(absl::IsCancelled(client_->send(to("/cancel")).status()));
}

TEST_F(WebClient, LoopbackSkipsTheProxyAndABadOneIsNotQuoted) {
  ::setenv("http_proxy", "unknown-scheme://127.0.0.1", 1);
  start();
  EXPECT_TRUE(client_->send(to("/")).ok());
  ::setenv("http_proxy", "unknown-scheme://user:hunter2@127.0.0.1", 1);
  Request proxied = to("/");
  proxied.url.authority.replace(0, 9, "proxied.localhost");  // libcurl takes it for loopback
  EXPECT_THAT(client_->send(proxied).status().ToString(),
              testing::AllOf(HasSubstr("is not a proxy's URL"), Not(HasSubstr("hunter2"))));
  server_.reset();
  ::unsetenv("http_proxy");
}

TEST_F(WebClient, OnlyATrustedCertificateIsAccepted) {
  const tls::TestAuthority authority;
  const tls::TestAuthority other;
  start({.tls = authority.settings("")}, authority.node("broker-1", ClientAuth::kNone));
  EXPECT_EQ(client_->send(to("/")).status(), absl::OkStatus());
  for (const TlsSettings& tls : {other.settings(""), TlsSettings()}) {
    const absl::Status status = make_curl_client({.tls = tls}).value()->send(to("/")).status();
    EXPECT_TRUE(absl::IsUnavailable(status)) << status;
    EXPECT_THAT(status.ToString(), HasSubstr("certificate"));
  }
}

}  // namespace
}  // namespace barnabas::web
