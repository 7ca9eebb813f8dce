#include "common/http/server.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <vector>

#include "common/http/testing.h"

namespace barnabas::http {
namespace {

using std::chrono::milliseconds;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class HttpServer : public testing::Test {
 protected:
  void start(Options options = {}) {
    auto started =
        Server::start({"127.0.0.1", 0}, options, [this](const Request& request, Respond respond) {
          if (request.path == "/late") {
            const std::lock_guard lock(mutex_);
            return late_.push_back(std::move(respond));
          }
          if (request.path == "/dropped") return;
          if (request.path == "/empty") return respond({.status = 204, .body = "dropped"});
          if (request.is_post || request.method == "PUT") {
            return respond({200,
                            "text/plain",
                            "<" + request.body + ">",
                            {{"X-Echo", request.header("x-name")}}});
          }
          if (request.path == "/long")
            return respond({200, "text/plain", std::string(8 << 20, 'x')});
          const auto name = request.query.find("name");
          respond({200, "text/plain",
                   absl::StrCat("path ", request.path,
                                name == request.query.end() ? "" : " name " + name->second)});
        });
    ASSERT_TRUE(started.ok()) << started.status();
    server_ = *std::move(started);
  }
  Client client() { return Client(server_->endpoint()); }
  size_t late() {
    const std::lock_guard lock(mutex_);
    return late_.size();
  }

  std::mutex mutex_;
  std::vector<Respond> late_;
  std::unique_ptr<Server> server_;
};

TEST_F(HttpServer, AGetIsAnsweredWithItsDecodedPathAndQuery) {
  start();
  const std::string answer =
      client().ask("GET /a%20b?name=c%2Fd+e HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(answer, HasSubstr("Content-Length: 20\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\npath /a b name c/d e"));
}

TEST_F(HttpServer, AConnectionServesOneRequestAfterTheOtherAlsoWhenTheyArePipelined) {
  start();
  Client one = client();
  one.send("GET /1 HTTP/1.1\r\nHost: x\r\n\r\nGET /2 HTTP/1.1\r\nHost: x\r\n\r\nGET /3 HT");
  EXPECT_THAT(one.receive("/2"), HasSubstr("path /1"));
  one.send("TP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(one.receive("/3"), HasSubstr("path /3"));
}

TEST_F(HttpServer, AClientThatHangsUpWithItsRequestIsAnsweredAndThenClosed) {
  start();
  Client one = client();
  one.send("GET /1 HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(one.receive("/1"), EndsWith("path /1"));
  one.send_last("GET /2 HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_THAT(one.receive(), EndsWith("path /2"));
}

TEST_F(HttpServer, Http10ClosesAfterItsAnswer) {
  start();
  EXPECT_THAT(client().ask("GET / HTTP/1.0\r\n\r\n"), EndsWith("path /"));
}

TEST_F(HttpServer, HeadHasTheLengthButNotTheBody) {
  start();
  const std::string answer = client().ask("HEAD /x HTTP/1.1\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, HasSubstr("Content-Length: 7\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\n"));
}

TEST_F(HttpServer, OtherMethodsAndBodiesAreRefusedAndTheConnectionCloses) {
  start();
  EXPECT_THAT(client().ask("DELETE / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(client().ask("GET / HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello"),
              StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(client().ask("GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
              StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServer, APostArrivesWithItsHeadersAndItsWholeBody) {
  start({.max_body_bytes = 5});
  Client one = client();
  one.send(
      "POST / HTTP/1.1\r\nContent-Length: 1\r\n\r\na"
      "POST / HTTP/1.1\r\nX-NAME: b\r\nx-name: c\r\nContent-Length: 5\r\n\r\nhe");
  EXPECT_THAT(one.receive("<a>"), EndsWith("<a>"));
  one.send("llo");
  EXPECT_THAT(one.receive("<hello>"), EndsWith("X-Echo: b, c\r\n\r\n<hello>"));
}

TEST_F(HttpServer, APostNeedsALengthWithinTheLimit) {
  start({.max_body_bytes = 5});
  EXPECT_THAT(client().ask("POST / HTTP/1.1\r\nContent-Length: 6\r\n\r\n"),
              StartsWith("HTTP/1.1 413 "));
  EXPECT_THAT(client().ask("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"),
              StartsWith("HTTP/1.1 411 "));
  EXPECT_THAT(client().ask("PUT / HTTP/1.1\r\n\r\n"), HasSubstr("Allow: GET, HEAD, POST\r\n"));
}

TEST_F(HttpServer, AChunkedBodyFollowsContinueAndTheConnectionStaysOpen) {
  start({.max_body_bytes = 5, .all_methods = true, .chunked_bodies = true});
  Client one = client();
  one.send("PUT / HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n");
  EXPECT_EQ(one.receive("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  const std::string both =
      one.ask("2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\nDELETE /empty HTTP/1.0\r\n\r\n");
  EXPECT_THAT(both, StartsWith("HTTP/1.1 200 OK\r\n"));
  EXPECT_THAT(both, EndsWith("<hello>HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"));
}

TEST_F(HttpServer, AClientThatSendsAnOversizedBodySeesTheRefusal) {
  start({.max_body_bytes = 5});
  Client one = client();
  EXPECT_TRUE(
      one.send("POST / HTTP/1.1\r\nContent-Length: 8000000\r\n\r\n" + std::string(8'000'000, 'x')));
  EXPECT_THAT(one.receive(), StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServer, ABodyThatIsTooLongIsRefusedWithoutContinue) {
  start({.max_body_bytes = 5});
  EXPECT_THAT(client().ask("POST / HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 6\r\n\r\n"),
              StartsWith("HTTP/1.1 413 "));
}

TEST_F(HttpServer, AnUnfinishedChunkedBodyMeetsTheReadLimit) {
  start({.read_limit = milliseconds(200), .max_body_bytes = 5, .chunked_bodies = true});
  EXPECT_THAT(client().ask("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n"),
              StartsWith("HTTP/1.1 408 "));
}

TEST_F(HttpServer, UnfinishedChunkedBodiesDoNotKeepAProbeOut) {
  start({.max_connections = 1, .max_body_bytes = 5, .chunked_bodies = true});
  Client slow = client();
  slow.send("POST / HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n");
  EXPECT_THAT(slow.receive("\r\n\r\n"), StartsWith("HTTP/1.1 100 "));
  slow.send("2\r\na");
  EXPECT_THAT(get(server_->endpoint(), "/"), StartsWith("HTTP/1.1 200 "));
  EXPECT_EQ(slow.receive(), "");
}

TEST_F(HttpServer, ABodyThatTakesManyTurnsOfTheLoopArrivesWhole) {
  start({.read_limit = milliseconds(30'000), .max_body_bytes = 1 << 20, .chunked_bodies = true});
  const std::string body(1 << 20, 'x');
  const std::string response = client().ask(
      absl::StrCat("POST / HTTP/1.1\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n",
                   "100000\r\n", body, "\r\n0\r\n\r\n"));
  EXPECT_TRUE(response.ends_with("<" + body + ">"));
}

TEST_F(HttpServer, WhatIsNoHttpIsAnsweredWithBadRequest) {
  start();
  EXPECT_THAT(client().ask(std::string("\0\0\0\x1a\0\x12\0\0\r\n\r\n", 12)),
              StartsWith("HTTP/1.1 400 "));
}

TEST_F(HttpServer, AHeaderThatIsTooLongIsRefusedBeforeItIsAllThere) {
  start();
  Client one = client();
  one.send("GET / HTTP/1.1\r\n");
  for (int i = 0; i < 100; ++i)
    one.send(absl::StrCat("X-", i, ": ", std::string(100, 'y'), "\r\n"));
  EXPECT_THAT(one.receive("431"), StartsWith("HTTP/1.1 431 "));
}

TEST_F(HttpServer, ARequestThatDoesNotEndIsNotWaitedForWithoutEnd) {
  Options options;
  options.read_limit = milliseconds(20);
  start(options);
  EXPECT_THAT(client().ask("GET / HT"), StartsWith("HTTP/1.1 408 "));
}

TEST_F(HttpServer, AnIdleConnectionIsClosed) {
  Options options;
  options.read_limit = milliseconds(20);  // for its first request
  start(options);
  EXPECT_EQ(client().ask(""), "");
  options.read_limit = milliseconds(30'000);
  options.idle_limit = milliseconds(20);
  start(options);
  EXPECT_THAT(client().ask("GET / HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServer, AnAnswerThatDoesNotComeIsUnavailable) {
  Options options;
  options.answer_limit = milliseconds(20);
  start(options);
  EXPECT_THAT(client().ask("GET /late HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503 "));
  late_.clear();  // too late: answers nobody
  EXPECT_THAT(client().ask("GET / HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServer, AnAnswerThatIsDroppedIsAnError) {
  start();
  EXPECT_THAT(client().ask("GET /dropped HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 500 "));
}

TEST_F(HttpServer, AtTheLimitTheLongestIdleConnectionGivesWay) {
  Options options;
  options.max_connections = 2;
  start(options);
  Client first = client();
  first.send("GET /late HTTP/1.1\r\n\r\n");
  while (late() < 1) std::this_thread::yield();
  Client second = client();
  second.send("GET /late HTTP/1.1\r\n\r\n");
  while (late() < 2) std::this_thread::yield();
  EXPECT_THAT(client().ask("GET / HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
  EXPECT_EQ(first.receive(), "");
  late_[1]({200, "text/plain", "at last"});
  EXPECT_THAT(second.receive("at last"), HasSubstr("200 OK"));
}

TEST_F(HttpServer, OverTheLimitOfHeldBytesTheLargestBodyGivesWay) {
  start({.max_body_bytes = 1 << 20, .max_held_bytes = 100'000});
  Client small = client(), large = client();
  small.send("POST / HTTP/1.0\r\nContent-Length: 2\r\n\r\na");
  large.send("POST / HTTP/1.0\r\nContent-Length: 1000000\r\n\r\n" + std::string(200'000, 'x'));
  EXPECT_EQ(large.receive(), "");
  EXPECT_THAT(small.ask("b"), EndsWith("<ab>"));
}

TEST_F(HttpServer, ItsOwnErrorsCanHaveTheFormatOfTheApi) {
  start({.error_page = [](int status, std::string_view message) {
    return Response{status, "application/json", "[" + std::string(message) + "]"};
  }});
  EXPECT_THAT(
      client().ask("no http\r\n\r\n"),
      testing::AllOf(StartsWith("HTTP/1.1 400"), HasSubstr("application/json"), EndsWith("]")));
}

TEST_F(HttpServer, AReaderThatIsSlowGetsItAll) {
  start();
  Client one = client();
  one.send("GET /long HTTP/1.0\r\n\r\n");
  std::string all = one.receive();
  EXPECT_EQ(all.size() - all.find("\r\n\r\n") - 4, size_t{8} << 20);
}

TEST_F(HttpServer, AClientThatLeavesIsForgottenAndAnAnswerToNobodyIsDropped) {
  Options options;
  options.max_connections = 1;
  start(options);
  {
    Client gone = client();
    gone.send("GET /late HTTP/1.1\r\n\r\n");
    while (late() < 1) std::this_thread::yield();
  }
  late_[0]({200, "text/plain", std::string(1 << 20, 'x')});
  EXPECT_THAT(client().ask("GET / HTTP/1.0\r\n\r\n"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(HttpServer, AnAnswerAfterTheServerHasGoneDoesNoHarm) {
  start();
  Client one = client();
  one.send("GET /late HTTP/1.1\r\n\r\n");
  while (late() < 1) std::this_thread::yield();
  server_.reset();
  late_[0]({200, "text/plain", "too late"});
  EXPECT_EQ(one.receive(), "");
}

TEST(HttpServerPort, APortInUseIsAnErrorThatNamesItsHolder) {
  const auto first = Server::start({"127.0.0.1", 0}, {}, [](const Request&, const Respond&) {});
  ASSERT_TRUE(first.ok());
  const auto second =
      Server::start((*first)->endpoint(), {}, [](const Request&, const Respond&) {});
  EXPECT_EQ(second.status().code(), absl::StatusCode::kAlreadyExists);
  EXPECT_THAT(std::string(second.status().message()), HasSubstr("in use by process"));
}

}  // namespace
}  // namespace barnabas::http
