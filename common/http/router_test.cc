#include "common/http/router.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "common/http/testing.h"
#include "common/random.h"

namespace barnabas::http {
namespace {

// Records the outcome of each request: "METHOD pattern name=value ...", "404" or "405".
class HttpRouter : public testing::Test {
 protected:
  HttpRouter() { reset(); }
  void reset() {
    router_.emplace([this](const Request&, int status) {
      outcome_ = absl::StrCat(status);
      return Response{.status = status, .body = "error page"};
    });
  }
  void add(const std::string& method, const std::string& pattern) {
    router_->add(method, pattern,
                 [=, this](const Request&, const PathParams& params, Respond respond) {
                   outcome_ = absl::StrCat(method, " ", pattern);
                   for (const auto& [name, value] : params) outcome_ += " " + name + "=" + value;
                   respond({.body = outcome_});
                 });
  }
  std::string route(const std::string& method, const std::string& target) {
    Request request = parse_target(target);
    request.method = method;
    outcome_.clear();
    router_->dispatch(request, Respond(nullptr, {}, 0));
    return outcome_;
  }

  std::optional<Router> router_;
  std::string outcome_;
};

TEST_F(HttpRouter, AnEncodedSlashStaysInItsParameter) {
  add("GET", "/subjects/{subject}");
  add("GET", "/subjects/{name}/versions");
  EXPECT_EQ(route("GET", "/subjects/a%2Fversions"), "GET /subjects/{subject} subject=a/versions");
  EXPECT_EQ(route("GET", "/%73ubjects/a/versions?b"), "GET /subjects/{name}/versions name=a");
  for (const char* target : {"/subjects%2Fa", "/subjects/", "/subjects/a/", "subjects/a", "*"}) {
    EXPECT_EQ(route("GET", target), "404") << target;
  }
}

TEST_F(HttpRouter, ThePathIsChosenBeforeTheMethod) {
  add("GET", "/{page...}");
  add("POST", "/api/{call...}");
  EXPECT_EQ(route("GET", "/api/topics"), "405");
  EXPECT_EQ(route("POST", "/api/a/b"), "POST /api/{call...} call=a/b");
  EXPECT_EQ(route("HEAD", "/api"), "GET /{page...} page=api");
  EXPECT_EQ(route("GET", "/"), "GET /{page...} page=");
  EXPECT_EQ(route("get", "/"), "405");
}

TEST_F(HttpRouter, AWrongMethodGets405WithAllow) {
  add("PUT", "/config/{subject}");
  add("GET", "/config/{name}");
  add("DELETE", "/config/{subject}");
  const auto server = Server::start({"127.0.0.1", 0}, {.all_methods = true},
                                    [this](const Request& request, Respond respond) {
                                      router_->dispatch(request, std::move(respond));
                                    });
  ASSERT_TRUE(server.ok());
  const Endpoint at = (*server)->endpoint();
  const std::string refused = Client(at).ask("POST /config/a HTTP/1.0\r\n\r\n");
  EXPECT_THAT(refused, testing::StartsWith("HTTP/1.1 405 "));
  EXPECT_THAT(refused, testing::EndsWith("\r\nAllow: DELETE, GET, HEAD, PUT\r\n\r\nerror page"));
  EXPECT_THAT(get(at, "/other"), testing::StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(get(at, "/config/a"), testing::EndsWith("GET /config/{name} name=a"));
}

// A pattern of the model has a character for each segment: a literal, '1' for a parameter, or '*'.
std::string pattern_text(const std::string& shape) {
  std::string pattern;
  for (size_t i = 0; i < shape.size(); ++i) {
    pattern += shape[i] == '1'   ? absl::StrCat("/{p", i, "}")
               : shape[i] == '*' ? absl::StrCat("/{p", i, "...}")
                                 : "/" + shape.substr(i, 1);
  }
  return pattern;
}

// Searches depth-first, trying a literal, a parameter and the rest of the path at each segment.
std::string model_route(const std::map<std::string, std::set<std::string>>& table,
                        const std::string& method, const std::vector<std::string>& path,
                        const std::string& shape = "", const std::string& params = "") {
  const size_t at = shape.size();
  if (at == path.size() || shape.ends_with('*')) {
    if (!table.contains(shape)) return "404";
    const std::set<std::string>& methods = table.at(shape);
    const std::string served = method == "HEAD" && !methods.contains(method) ? "GET" : method;
    return methods.contains(served) ? served + " " + pattern_text(shape) + params : "405";
  }
  const std::string bound = absl::StrCat(params, " p", at, "=");
  std::string found = "404";
  if (path[at].size() == 1) found = model_route(table, method, path, shape + path[at], params);
  if (found == "404" && !path[at].empty()) {
    found = model_route(table, method, path, shape + "1", bound + path[at]);
  }
  if (found != "404") return found;
  return model_route(table, method, path, shape + "*",
                     bound + absl::StrJoin(path.begin() + at, path.end(), "/"));
}

TEST_F(HttpRouter, RandomTablesAgreeWithAModel) {
  const std::string methods[] = {"GET", "HEAD", "PUT"};
  const std::pair<std::string, std::string> segments[] = {
      {"a", "a"}, {"b", "b"}, {"%61", "a"}, {"c", "c"}, {"a%2Fb", "a/b"}, {"", ""}};
  std::map<char, int> outcomes;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    const auto random = seeded_random(seed);
    reset();
    std::map<std::string, std::set<std::string>> table;
    for (int i = 0; i < 12; ++i) {
      std::string shape(1 + random->below(3), ' ');
      for (char& c : shape) c = "ab1"[random->below(3)];
      if (random->chance(15)) shape.back() = '*';
      const std::string& method = methods[random->below(3)];
      if (table[shape].insert(method).second) add(method, pattern_text(shape));
    }
    for (int i = 0; i < 40; ++i) {
      std::string target;
      std::vector<std::string> path(1 + random->below(4));
      for (std::string& segment : path) {
        const auto& [sent, plain] = segments[random->below(std::size(segments))];
        target += "/" + sent;
        segment = plain;
      }
      const std::string& method = methods[random->below(3)];
      ASSERT_EQ(route(method, target), model_route(table, method, path))
          << "seed " << seed << ": " << method << " " << target;
      ++outcomes[outcome_.starts_with("40") ? outcome_.back() : 'r'];
    }
  }
  for (const char outcome : {'4', '5', 'r'}) EXPECT_GT(outcomes[outcome], 500) << outcome;
}

}  // namespace
}  // namespace barnabas::http
