// A scripted registry and a clock, for the tests of this folder.

#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/registry/registry_client.h"

namespace barnabas::client {

class FakeRegistryServer final : public web::Client {
 public:
  // An unknown request gets 40403. Status 0 is a refused connection.
  void given(const std::string& request, int status, const std::string& body) {
    responses_[request] = {.status = status, .body = body};
  }

  absl::StatusOr<web::Response> send(const web::Request& request) override {
    requests.push_back(request.method + " " + request.url.authority + request.url.target);
    const auto login = request.headers.find("authorization");
    logins.push_back(login == request.headers.end() ? "" : login->second);
    const auto found = responses_.find(requests.back());
    if (found == responses_.end()) {
      return web::Response{.status = 404, .body = R"({"error_code":40403,"message":"not found"})"};
    }
    if (found->second.status == 0) return absl::UnavailableError("connection refused");
    return found->second;
  }

  // Each of `hosts` is a server. Waiting moves `now`.
  RegistryClient client(const std::vector<std::string>& hosts = {"a"},
                        RegistryLogin login = nullptr) {
    std::vector<RegistryServer> servers;
    for (const std::string& host : hosts) servers.push_back({{true, host, ""}, login != nullptr});
    return RegistryClient(std::shared_ptr<web::Client>(this, [](web::Client*) {}), servers, login,
                          {.timeout = std::chrono::seconds(1),
                           .now = [this] { return now; },
                           .wait = [this](Duration time) { now += time; }});
  }

  std::vector<std::string> requests;  // "GET a/subjects"
  std::vector<std::string> logins;
  Instant now;

 private:
  std::map<std::string, web::Response> responses_;
};

}  // namespace barnabas::client
