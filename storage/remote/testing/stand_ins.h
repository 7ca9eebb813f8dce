// An HTTP client that opens no socket, and a clock that tests move.

#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "common/clock.h"
#include "security/web/client.h"

namespace barnabas::storage {

class ScriptedClient final : public web::Client {
 public:
  absl::StatusOr<web::Response> send(const web::Request& request) override {
    requests.push_back(request);
    std::string& body = bodies.emplace_back(request.body_size, '\0');
    if (!body.empty()) {
      EXPECT_TRUE(request.read_body(0, absl::MakeSpan(body)).ok());
    }
    if (responses.empty()) return absl::InternalError("the test expects no further request");
    absl::StatusOr<web::Response> response = std::move(responses.front());
    responses.pop_front();
    return response;
  }

  void respond(int status, std::string body = "", web::Headers headers = {}) {
    responses.emplace_back(web::Response{status, std::move(headers), std::move(body)});
  }

  std::deque<absl::StatusOr<web::Response>> responses;
  std::vector<web::Request> requests;
  std::vector<std::string> bodies;
};

struct ManualClock final : public Clock {
  static constexpr WallTime kStart{std::chrono::seconds(1'369'353'600)};  // 24 May 2013

  Instant now() const override { return Instant(passed); }
  WallTime wall() const override {
    return kStart + std::chrono::duration_cast<std::chrono::milliseconds>(passed + wall_jump);
  }

  Duration passed{0};
  Duration wall_jump{0};
};

}  // namespace barnabas::storage
